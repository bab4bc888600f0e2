package io.synap.server.transport.resp;

import io.synap.engine.CpuCachePrefetcher;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationType;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.StreamService;
import io.synap.server.transport.resp.codec.CaseInsensitiveNameTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.limit.RespSettings;
import io.synap.server.transport.resp.stats.RespCommandCounters;
import io.synap.server.transport.resp.stats.RespCommandMetrics;
import org.jspecify.annotations.Nullable;

/**
 * Executes a plain {@code GET key}, {@code SET key value} or {@code XADD room * field value …} directly from the
 * socket's buffer, without allocation. Confined to one event loop. Every other request, and one that is incomplete or
 * exceeds a limit, is left to the parser, which gives the same replies.
 */
final class FastPath {
    /** The result of {@link #execute} for a request that the fast path does not execute. */
    static final long NOT_FAST = 0;

    /** The result if the operation log has no space for the request. */
    static final long LOG_FULL = -1;

    private static final int HEAD_BYTES = 13;
    private static final int SHORTEST_BYTES = HEAD_BYTES + 8;
    private static final long THREE_OF_THREE = CaseInsensitiveNameTable.word("*3\r\n$3\r\n", 0);
    private static final long TWO_OF_THREE = CaseInsensitiveNameTable.word("*2\r\n$3\r\n", 0);
    /** Makes three letters upper case and keeps CR and LF: the first five bytes of a long. */
    private static final long NAME_MASK = 0xff_ff_df_df_dfL;

    private static final long SET = CaseInsensitiveNameTable.word("SET\r\n", 0);
    private static final long GET = CaseInsensitiveNameTable.word("GET\r\n", 0);
    /** The start of an XADD with one to three fields, except for the digit in the second place. */
    private static final long ODD_OF_MANY = CaseInsensitiveNameTable.word("*0\r\n$4\r\n", 0);

    private static final long COUNT_MASK = ~0xff00L;
    private static final long APPEND_MASK = 0xff_ff_df_df_df_dfL;
    private static final long APPEND = CaseInsensitiveNameTable.word("XADD\r\n", 0);
    private static final int APPEND_HEAD_BYTES = 14;
    private static final long AUTOMATIC_ID = CaseInsensitiveNameTable.word("$1\r\n*\r\n", 0);
    private static final long AUTOMATIC_ID_MASK = 0xff_ff_ff_ff_ff_ff_ffL;
    private static final int AUTOMATIC_ID_BYTES = 7;

    /** The key of a longer request is not prefetched: reading it twice would cost more. */
    private static final int ARGUMENTS_AHEAD_MAX = 16;

    private static final int SAME_KEY_REQUESTS = 4;

    private static final int APPEND_INDEX = CommandCatalogue.indexOf("XADD");
    private static final int SET_INDEX = CommandCatalogue.indexOf("SET");
    private static final int GET_INDEX = CommandCatalogue.indexOf("GET");

    private final ShardAccessor access;
    private final AccessControl control;
    private final RespCommandTable commands;
    private final RespReplyEncoder reply;
    private final RespCommandMetrics metrics;
    private final RespCommandCounters counts;
    private final CpuCachePrefetcher lookahead;
    private final int valueBytesMax;
    private final StreamService rooms;
    private final OperationResultSink added = this::noteAdded;
    private long addedMillis;
    private long addedNumber;
    private @Nullable RespClientState client;
    private boolean hasRules;
    private EffectivePermissions rights = EffectivePermissions.NONE;
    private boolean readsAll;
    private boolean writesAll;
    private boolean appendsToAll;
    private long aheadStart;
    private long aheadEnd;
    /** The last result of {@link #length}. */
    private int length;

    private @Nullable String last;

    FastPath(
            ShardAccessor access,
            AccessControl control,
            RespCommandTable commands,
            RespReplyEncoder reply,
            RespCommandMetrics metrics,
            RespCommandCounters counts,
            RespSettings settings) {
        this.counts = counts;
        this.access = access;
        this.control = control;
        this.commands = commands;
        this.reply = reply;
        this.metrics = metrics;
        this.lookahead = access.newLookahead();
        this.valueBytesMax = settings.limits().bulkBytesMax();
        this.rooms = new StreamService(access, settings.eventBytesMax()).onAppended(metrics::appended);
    }

    /**
     * Prefetches the keys of the next requests, a few at a time, when execution has reached the end of the last
     * prefetch. This never changes the result of a request.
     */
    void lookAhead(long start, long end) {
        if (start < aheadStart || start >= aheadEnd) {
            aheadStart = start;
            aheadEnd = loadAhead(start, end);
        }
    }

    /**
     * Starts a batch of a client. Forgets the range of the last prefetch, because the next batch may be in
     * another buffer.
     */
    void beginBatch(RespClientState sender) {
        EffectivePermissions ofClient = sender.identity().rights();
        aheadEnd = 0;
        client = sender;
        hasRules = !control.isOpen();
        rights = ofClient;
        readsAll = ofClient.allowAll(PermissionDomain.KV, Permission.READ);
        writesAll = ofClient.allowAll(PermissionDomain.KV, Permission.WRITE);
        appendsToAll = ofClient.allowAll(PermissionDomain.STREAM, Permission.WRITE);
    }

    /** Whether the rules allow a command, which is then executed. For a refused one the general path replies with the error. */
    private boolean isAllowed(int command) {
        if (!hasRules) {
            return true;
        }
        if (client == null || control.refusal(CommandCatalogue.ALL.get(command), client) != null) {
            return false;
        }
        client.rateLimitCharged(true);
        return true;
    }

    private void executed(String command) {
        last = command;
        if (hasRules && client != null) {
            client.rateLimitCharged(false);
        }
    }

    private long loadAhead(long start, long end) {
        long at = start;
        for (int requests = 0; requests < CpuCachePrefetcher.KEYS_MAX && end - at >= SHORTEST_BYTES; requests++) {
            long next = addKey(at, end);
            if (next == 0) {
                break;
            }
            at = next;
            if (requests == SAME_KEY_REQUESTS && !lookahead.isUseful(access.database())) {
                // A batch about one small key gains nothing.
                at = end;
            }
        }
        if (lookahead.isUseful(access.database())) {
            lookahead.load(access.database());
        } else {
            lookahead.clear();
        }
        // Skips at least one byte, so that a request of another form is not examined twice.
        return Math.max(at, start + 1);
    }

    /** Adds the first key of a request. Returns the address after it; 0 if it is incomplete, has many arguments or has no key. */
    private long addKey(long start, long end) {
        if (isGet(start)) {
            return addKey(start + HEAD_BYTES, end, 1, 0, -1);
        }
        if (isSet(start)) {
            return addKey(start + HEAD_BYTES, end, 2, 0, -1);
        }
        long head = isAppend(start) ? 0 : number('*', start, end);
        int count = length;
        long name = head == 0 || count > ARGUMENTS_AHEAD_MAX ? 0 : length(head, end);
        long arguments = name + length + 2;
        RespCommandEntry command = name == 0 || arguments > end ? null : commands.find(name, length);
        if (command == null || command.spec().domain() != PermissionDomain.KV) {
            return 0;
        }
        KeySpec keys = command.spec().keys();
        int key = keys.first() == 0 && keys.countAt() > 0 ? keys.countAt() + 1 : keys.first();
        return key == 0 || key >= count ? 0 : addKey(arguments, end, count - 1, key - 1, command.memberAt() - 1);
    }

    /**
     * Adds a key among the arguments that begin at an address, and a member after it. Returns the address after all; 0 if they are
     * incomplete.
     */
    private long addKey(long start, long end, int arguments, int keyIndex, int memberIndex) {
        long at = start;
        for (int i = 0; i < arguments; i++) {
            long argument = length(at, end);
            at = argument + length + 2;
            if (argument == 0 || at > end) {
                return 0;
            }
            if (i == keyIndex && length > EncodedOperation.KEY_BYTES_MAX) {
                return 0;
            }
            if (i == keyIndex) {
                lookahead.add(argument, length);
            } else if (i == memberIndex && i > keyIndex) {
                lookahead.addMember(argument, length);
            }
        }
        return at;
    }

    private static boolean isGet(long at) {
        return RawMemory.getLong(at) == TWO_OF_THREE && (RawMemory.getLong(at + 8) & NAME_MASK) == GET;
    }

    private static boolean isSet(long at) {
        return RawMemory.getLong(at) == THREE_OF_THREE && (RawMemory.getLong(at + 8) & NAME_MASK) == SET;
    }

    private static boolean isAppend(long at) {
        int count = RawMemory.getByte(at + 1);
        return (RawMemory.getLong(at + 8) & APPEND_MASK) == APPEND
                && (RawMemory.getLong(at) & COUNT_MASK) == (ODD_OF_MANY & COUNT_MASK)
                && (count == '5' || count == '7' || count == '9');
    }

    /** Executes the request and returns the address after it, or {@link #NOT_FAST} or {@link #LOG_FULL}. */
    long execute(long start, long end) {
        if (end - start < SHORTEST_BYTES) {
            return NOT_FAST;
        }
        if (isGet(start)) {
            return get(start + HEAD_BYTES, end);
        }
        if (isSet(start)) {
            return set(start + HEAD_BYTES, end);
        }
        if (isAppend(start)) {
            return append(start + APPEND_HEAD_BYTES, end, (RawMemory.getByte(start + 1) - '3') / 2);
        }
        return NOT_FAST;
    }

    /** The last command that was executed since the previous call; null if there was none. */
    @Nullable
    String takeLast() {
        String name = last;
        last = null;
        return name;
    }

    private long get(long at, long end) {
        long key = length(at, end);
        int keyLength = length;
        long next = key + keyLength + 2;
        if (key == 0 || keyLength > EncodedOperation.KEY_BYTES_MAX || next > end) {
            return NOT_FAST;
        }
        if (!readsAll && !rights.allow(PermissionDomain.KV, Permission.READ, key, keyLength)) {
            return NOT_FAST;
        }
        if (!isAllowed(GET_INDEX)) {
            return NOT_FAST;
        }
        long entry = access.openEntry(key, keyLength);
        try {
            if (entry == 0) {
                if (access.rooms().find(access.openShard(), key, keyLength) != null) {
                    return NOT_FAST;
                }
                access.missed(key, keyLength);
                reply.nullBulk();
                metrics.missed(GET_INDEX);
                counts.calls[GET_INDEX]++;
            } else if (!KeyValueEntry.isSmallString(entry)) {
                return NOT_FAST;
            } else {
                reply.small(entry);
                metrics.done(GET_INDEX);
                counts.calls[GET_INDEX]++;
            }
        } finally {
            access.close();
        }
        executed("get");
        return next;
    }

    private long set(long at, long end) {
        long key = length(at, end);
        int keyLength = length;
        if (key == 0 || keyLength > EncodedOperation.KEY_BYTES_MAX || key + keyLength > end) {
            return NOT_FAST;
        }
        if (!writesAll && !rights.allow(PermissionDomain.KV, Permission.WRITE, key, keyLength)) {
            return NOT_FAST;
        }
        long value = length(key + keyLength + 2, end);
        int valueLength = length;
        long next = value + valueLength + 2;
        if (value == 0 || valueLength > valueBytesMax || next > end) {
            return NOT_FAST;
        }
        long bytes = EncodedOperation.HEADER_BYTES + keyLength + (long) valueLength;
        if (!access.hasLogSpace(bytes)) {
            return LOG_FULL;
        }
        if (!isAllowed(SET_INDEX)) {
            return NOT_FAST;
        }
        long operation = access.scratch(bytes);
        long body = EncodedOperation.putPrefix(operation, OperationType.SET, 0, keyLength, valueLength, 0, 0);
        RawMemory.copy(key, body, keyLength);
        RawMemory.copy(value, body + keyLength, valueLength);
        access.beginCommand();
        OperationOutcome outcome = access.write(operation, ShardAccessor.noSink());
        ErrorCode error = outcome.rejection();
        if (error == null) {
            reply.ok();
            metrics.done(SET_INDEX);
            counts.calls[SET_INDEX]++;
        } else {
            reply.error(error);
            metrics.failed(SET_INDEX);
            counts.calls[SET_INDEX]++;
            counts.failures[SET_INDEX]++;
        }
        executed("set");
        return next;
    }

    private long append(long start, long end, int fields) {
        long room = length(start, end);
        int roomLength = length;
        long at = room + roomLength + 2;
        if (room == 0
                || roomLength > EncodedOperation.KEY_BYTES_MAX
                || end - at < Long.BYTES
                || (RawMemory.getLong(at) & AUTOMATIC_ID_MASK) != AUTOMATIC_ID) {
            return NOT_FAST;
        }
        if (access.isReservedRoom(room, roomLength)
                || (!appendsToAll && !rights.allow(PermissionDomain.STREAM, Permission.WRITE, room, roomLength))) {
            return NOT_FAST;
        }
        access.beginCommand();
        rooms.beginAppend(room, roomLength, false).beginEvent();
        at += AUTOMATIC_ID_BYTES;
        for (int i = 0; i < fields; i++) {
            at = field(at, end);
            if (at == 0) {
                return NOT_FAST;
            }
        }
        if (!access.hasLogSpace(EncodedOperation.HEADER_BYTES + roomLength + rooms.encodedBytes())) {
            return LOG_FULL;
        }
        if (!isAllowed(APPEND_INDEX) || rooms.append(added).rejection() != null) {
            // Nothing has changed: the general path creates the room or replies with the error.
            return NOT_FAST;
        }
        reply.wrote(StreamIdCodec.putBulk(reply.reserve(StreamIdCodec.BULK_BYTES_MAX), addedMillis, addedNumber));
        metrics.about(room, roomLength);
        metrics.done(APPEND_INDEX);
        counts.calls[APPEND_INDEX]++;
        executed("xadd");
        return at;
    }

    /** Reads a field of an event. Returns the address after it, 0 if it is incomplete or too large. */
    private long field(long at, long end) {
        long name = length(at, end);
        int nameLength = length;
        long value = name == 0 ? 0 : length(name + nameLength + 2, end);
        int valueLength = length;
        long next = value + valueLength + 2;
        if (value == 0 || nameLength > valueBytesMax || valueLength > valueBytesMax || next > end) {
            return 0;
        }
        rooms.field(name, nameLength, value, valueLength);
        return next;
    }

    private void noteAdded(long event) {
        addedMillis = StoredStreamEvent.idMillis(event);
        addedNumber = StoredStreamEvent.idNumber(event);
    }

    /** Reads {@code $<digits> CR LF} into {@link #length}. Returns the address after it, 0 for any other text. */
    private long length(long from, long end) {
        return number('$', from, end);
    }

    private long number(char type, long from, long end) {
        // The shortest form: the type, a digit, CR, LF.
        if (end - from < 4 || RawMemory.getByte(from) != type) {
            return 0;
        }
        int number = RawMemory.getByte(from + 1) - '0';
        if (number < 0 || number > 9) {
            return 0;
        }
        long at = from + 2;
        // Eight digits never overflow; the parser reads longer numbers.
        long stop = Math.min(end - 1, from + 9);
        while (at < stop) {
            int digit = RawMemory.getByte(at) - '0';
            if (digit < 0 || digit > 9) {
                break;
            }
            number = number * 10 + digit;
            at++;
        }
        if (at + 1 >= end || RawMemory.getUnsignedShort(at) != ('\r' | '\n' << 8)) {
            return 0;
        }
        length = number;
        return at + 2;
    }
}
