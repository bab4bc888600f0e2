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
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationType;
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
 * Executes a plain {@code GET key}, {@code SET key value} or {@code XADD room * field value …} directly from the socket
 * buffer, without allocation. Every other request, and any request that is incomplete or exceeds a limit, falls back to
 * the general parser, which gives the same replies.
 *
 * <p>Commands are recognized by comparing eight bytes at a time with precomputed constants. Parameters such as
 * {@code start} and {@code end} are native memory addresses. Confined to one event loop.
 */
final class FastPath {
    private static final int CRLF_BYTES = 2;

    /** The result of {@link #tryExecute} for a request that the fast path does not execute. */
    static final long FALL_BACK = 0;

    /** The result if the operation log has no space for the request. */
    static final long LOG_FULL = -1;

    /** The length of the array header and the command name of a GET or SET. */
    private static final int PREFIX_BYTES = 13;

    /** The minimum input for the fast path, so that its eight-byte reads stay within the buffer. */
    private static final int REQUEST_BYTES_MIN = PREFIX_BYTES + 8;

    private static final long SET_HEADER = CaseInsensitiveNameTable.packWord("*3\r\n$3\r\n", 0);
    private static final long GET_HEADER = CaseInsensitiveNameTable.packWord("*2\r\n$3\r\n", 0);
    /**
     * Masks a little-endian word down to a three-letter name and CR LF. Each 0xdf clears the ASCII lower-case bit of
     * one letter.
     */
    private static final long NAME_MASK = 0xff_ff_df_df_dfL;

    private static final long SET_NAME = CaseInsensitiveNameTable.packWord("SET\r\n", 0);
    private static final long GET_NAME = CaseInsensitiveNameTable.packWord("GET\r\n", 0);
    /**
     * The first eight bytes of an XADD with one to three fields. The second byte, the argument count, is masked out.
     */
    private static final long XADD_HEADER = CaseInsensitiveNameTable.packWord("*0\r\n$4\r\n", 0);

    private static final long IGNORE_COUNT_MASK = ~0xff00L;

    /** Like {@link #NAME_MASK}, for a four-letter name. */
    private static final long XADD_NAME_MASK = 0xff_ff_df_df_df_dfL;

    private static final long XADD_NAME = CaseInsensitiveNameTable.packWord("XADD\r\n", 0);
    private static final int XADD_PREFIX_BYTES = 14;

    /** The encoded argument {@code *}, which asks XADD to generate the entry ID. */
    private static final long AUTOMATIC_ID = CaseInsensitiveNameTable.packWord("$1\r\n*\r\n", 0);

    private static final long AUTOMATIC_ID_MASK = 0xff_ff_ff_ff_ff_ff_ffL;
    private static final int AUTOMATIC_ID_BYTES = 7;

    /**
     * The key of a request with more arguments is not prefetched, because parsing it twice would cost more than it
     * saves.
     */
    private static final int PREFETCH_ARGUMENTS_MAX = 16;

    /**
     * After this many requests, the scan for keys stops if prefetching would not help, as when all of them use the same
     * key.
     */
    private static final int PREFETCH_SAMPLE_REQUESTS = 4;

    private static final int XADD_INDEX = CommandCatalogue.indexOf("XADD");
    private static final int SET_INDEX = CommandCatalogue.indexOf("SET");
    private static final int GET_INDEX = CommandCatalogue.indexOf("GET");

    private final ShardAccessor access;
    private final AccessControl accessControl;
    private final RespCommandTable commands;
    private final RespReplyEncoder reply;
    private final RespCommandMetrics metrics;
    private final RespCommandCounters counters;
    private final CpuCachePrefetcher prefetcher;
    private final int valueBytesMax;
    private final StreamService streamService;
    private final OperationResultSink appendResultSink = this::recordAppendedId;

    /** The timestamp part of the ID that the last XADD generated. */
    private long appendedIdMillis;

    /** The sequence part of the ID that the last XADD generated. */
    private long appendedIdSequence;

    private @Nullable RespClientState client;
    private boolean checksAccess;
    private EffectivePermissions permissions = EffectivePermissions.NONE;
    private boolean canReadAllKeys;
    private boolean canWriteAllKeys;
    private boolean canAppendToAllRooms;

    /** The start address of the input range whose keys were last prefetched. */
    private long prefetchStart;

    private long prefetchEnd;
    /** The number that {@link #parseHeader} parsed last. */
    private int parsedLength;

    private @Nullable String lastCommand;

    FastPath(
            ShardAccessor access,
            AccessControl accessControl,
            RespCommandTable commands,
            RespReplyEncoder reply,
            RespCommandMetrics metrics,
            RespCommandCounters counters,
            RespSettings settings) {
        this.counters = counters;
        this.access = access;
        this.accessControl = accessControl;
        this.commands = commands;
        this.reply = reply;
        this.metrics = metrics;
        this.prefetcher = access.newPrefetcher();
        this.valueBytesMax = settings.limits().bulkBytesMax();
        this.streamService =
                new StreamService(access, settings.eventBytesMax()).withAppendListener(metrics::recordAppend);
    }

    /**
     * Loads the data of the next few requests' keys into the CPU cache, once execution has passed the previously
     * prefetched range. This never changes the result of a request.
     */
    void prefetch(long start, long end) {
        if (start < prefetchStart || start >= prefetchEnd) {
            prefetchStart = start;
            prefetchEnd = prefetchKeys(start, end);
        }
    }

    /**
     * Starts a batch of requests from a client. Resets the prefetched range, because this batch may be in another
     * buffer.
     */
    void beginBatch(RespClientState sender) {
        EffectivePermissions clientPermissions = sender.identity().permissions();
        prefetchEnd = 0;
        client = sender;
        checksAccess = !accessControl.isOpen();
        permissions = clientPermissions;
        canReadAllKeys = clientPermissions.allowsAll(PermissionDomain.KV, Permission.READ);
        canWriteAllKeys = clientPermissions.allowsAll(PermissionDomain.KV, Permission.WRITE);
        canAppendToAllRooms = clientPermissions.allowsAll(PermissionDomain.STREAM, Permission.WRITE);
    }

    /**
     * Returns whether access control allows a command, and charges the rate limit. The general path sends the error for
     * a refused command.
     */
    private boolean authorizeAndCharge(int commandIndex) {
        if (!checksAccess) {
            return true;
        }
        if (client == null || accessControl.refusal(CommandCatalogue.ALL.get(commandIndex), client) != null) {
            return false;
        }
        // If the request falls back to the general path, this mark prevents a second charge.
        client.setRateLimitCharged(true);
        return true;
    }

    /** Records the last command, and clears the mark that the request was charged to the rate limit. */
    private void recordExecuted(String command) {
        lastCommand = command;
        if (checksAccess && client != null) {
            client.setRateLimitCharged(false);
        }
    }

    private long prefetchKeys(long start, long end) {
        long position = start;
        for (int requests = 0;
                requests < CpuCachePrefetcher.KEYS_MAX && end - position >= REQUEST_BYTES_MIN;
                requests++) {
            long next = addPrefetchKey(position, end);
            if (next == 0) {
                break;
            }
            position = next;
            if (requests == PREFETCH_SAMPLE_REQUESTS && !prefetcher.isUseful(access.database())) {
                // A batch that uses a single small key gains nothing from prefetching.
                position = end;
            }
        }
        if (prefetcher.isUseful(access.database())) {
            prefetcher.load(access.database());
        } else {
            prefetcher.clear();
        }
        // Skips at least one byte, so that a request of another form is not examined twice.
        return Math.max(position, start + 1);
    }

    /**
     * Adds the first key of a request to the prefetcher. Returns the address after the request, or 0 if the request is
     * incomplete, has too many arguments or has no key.
     */
    private long addPrefetchKey(long start, long end) {
        if (isGet(start)) {
            return prefetchFromArguments(start + PREFIX_BYTES, end, /* arguments= */ 1, /* keyIndex= */ 0, null);
        }
        if (isSet(start)) {
            return prefetchFromArguments(start + PREFIX_BYTES, end, /* arguments= */ 2, /* keyIndex= */ 0, null);
        }
        // XADD has no key to prefetch. In the following steps, an address of 0 means failure.
        long afterArrayHeader = isXadd(start) ? 0 : parseHeader('*', start, end);
        int count = parsedLength;
        long nameAddress =
                afterArrayHeader == 0 || count > PREFETCH_ARGUMENTS_MAX ? 0 : parseBulkLength(afterArrayHeader, end);
        long argumentsAddress = nameAddress + parsedLength + CRLF_BYTES;
        RespCommandEntry command =
                nameAddress == 0 || argumentsAddress > end ? null : commands.find(nameAddress, parsedLength);
        if (command == null || command.spec().domain() != PermissionDomain.KV) {
            return 0;
        }
        KeySpec keys = command.spec().keys();
        // In a command with a numkeys argument and no fixed key position, the first key follows numkeys.
        int keyPosition = keys.first() == 0 && keys.countAt() > 0 ? keys.countAt() + 1 : keys.first();
        return keyPosition == 0 || keyPosition >= count
                ? 0
                : prefetchFromArguments(argumentsAddress, end, count - 1, keyPosition - 1, command);
    }

    /**
     * Scans the arguments at {@code start}, and adds the key and the collection member to the prefetcher. The key's
     * index counts from the first argument after the command name; {@code command} is null for GET and SET. Returns the
     * address after the last argument, or 0 if the arguments are incomplete.
     */
    private long prefetchFromArguments(
            long start, long end, int arguments, int keyIndex, @Nullable RespCommandEntry command) {
        long position = start;
        for (int i = 0; i < arguments; i++) {
            long argumentAddress = parseBulkLength(position, end);
            position = argumentAddress + parsedLength + CRLF_BYTES;
            if (argumentAddress == 0 || position > end) {
                return 0;
            }
            if (i == keyIndex && parsedLength > EncodedOperation.KEY_BYTES_MAX) {
                return 0;
            }
            if (i == keyIndex) {
                prefetcher.add(argumentAddress, parsedLength);
            } else if (command != null && i == command.memberIndex() - 1 && i > keyIndex) {
                prefetcher.addMember(argumentAddress, parsedLength, command.writes());
            }
        }
        return position;
    }

    private static boolean isGet(long position) {
        return RawMemory.getLong(position) == GET_HEADER && (RawMemory.getLong(position + 8) & NAME_MASK) == GET_NAME;
    }

    private static boolean isSet(long position) {
        return RawMemory.getLong(position) == SET_HEADER && (RawMemory.getLong(position + 8) & NAME_MASK) == SET_NAME;
    }

    private static boolean isXadd(long position) {
        int count = RawMemory.getByte(position + 1);
        return (RawMemory.getLong(position + 8) & XADD_NAME_MASK) == XADD_NAME
                && (RawMemory.getLong(position) & IGNORE_COUNT_MASK) == (XADD_HEADER & IGNORE_COUNT_MASK)
                && (count == '5' || count == '7' || count == '9');
    }

    /** Executes the request and returns the address after it, or {@link #FALL_BACK} or {@link #LOG_FULL}. */
    long tryExecute(long start, long end) {
        if (end - start < REQUEST_BYTES_MIN) {
            return FALL_BACK;
        }
        if (isGet(start)) {
            return tryGet(start + PREFIX_BYTES, end);
        }
        if (isSet(start)) {
            return trySet(start + PREFIX_BYTES, end);
        }
        if (isXadd(start)) {
            // The second byte is the argument count as an ASCII digit. After XADD, the room and "*", each field takes
            // two arguments.
            return tryXadd(start + XADD_PREFIX_BYTES, end, (RawMemory.getByte(start + 1) - '3') / 2);
        }
        return FALL_BACK;
    }

    /** The last command that was executed since the previous call; null if there was none. */
    @Nullable
    String takeLastCommand() {
        String name = lastCommand;
        lastCommand = null;
        return name;
    }

    private long tryGet(long position, long end) {
        long keyAddress = parseBulkLength(position, end);
        int keyLength = parsedLength;
        long next = keyAddress + keyLength + CRLF_BYTES;
        if (keyAddress == 0 || keyLength > EncodedOperation.KEY_BYTES_MAX || next > end) {
            return FALL_BACK;
        }
        if (!canReadAllKeys && !permissions.allows(PermissionDomain.KV, Permission.READ, keyAddress, keyLength)) {
            return FALL_BACK;
        }
        if (!authorizeAndCharge(GET_INDEX)) {
            return FALL_BACK;
        }
        // This locks the key's shard until access.close(). The address is 0 if the key does not exist.
        long entryAddress = access.openEntry(keyAddress, keyLength);
        try {
            if (entryAddress == 0) {
                // The name belongs to a room (a stream), so the general path decides the reply.
                if (access.rooms().findVisibleRoom(access.lockedShard(), keyAddress, keyLength) != null) {
                    return FALL_BACK;
                }
                access.notifyKeyMiss(keyAddress, keyLength);
                reply.nullBulk();
                metrics.recordMiss(GET_INDEX);
                counters.fastPathCalls[GET_INDEX]++;
            } else if (!KeyValueEntry.isSmallString(entryAddress)) {
                return FALL_BACK;
            } else {
                reply.smallValue(entryAddress);
                metrics.recordSuccess(GET_INDEX);
                counters.fastPathCalls[GET_INDEX]++;
            }
        } finally {
            access.close();
        }
        recordExecuted("get");
        return next;
    }

    private long trySet(long position, long end) {
        long keyAddress = parseBulkLength(position, end);
        int keyLength = parsedLength;
        if (keyAddress == 0 || keyLength > EncodedOperation.KEY_BYTES_MAX || keyAddress + keyLength > end) {
            return FALL_BACK;
        }
        if (!canWriteAllKeys && !permissions.allows(PermissionDomain.KV, Permission.WRITE, keyAddress, keyLength)) {
            return FALL_BACK;
        }
        long valueAddress = parseBulkLength(keyAddress + keyLength + CRLF_BYTES, end);
        int valueLength = parsedLength;
        long next = valueAddress + valueLength + CRLF_BYTES;
        if (valueAddress == 0 || valueLength > valueBytesMax || next > end) {
            return FALL_BACK;
        }
        long bytes = EncodedOperation.HEADER_BYTES + keyLength + (long) valueLength;
        if (!access.hasLogSpace(bytes)) {
            return LOG_FULL;
        }
        if (!authorizeAndCharge(SET_INDEX)) {
            return FALL_BACK;
        }
        // Encode the SET as a log operation (header, key, value), which write() applies and logs.
        long operationAddress = access.scratch(bytes);
        long bodyAddress = EncodedOperation.putPrefix(
                operationAddress,
                OperationType.SET,
                /* flags= */ 0,
                keyLength,
                valueLength,
                /* deadline= */ 0,
                /* argument= */ 0);
        RawMemory.copy(keyAddress, bodyAddress, keyLength);
        RawMemory.copy(valueAddress, bodyAddress + keyLength, valueLength);
        access.beginCommand();
        OperationOutcome outcome = access.write(operationAddress, ShardAccessor.noSink());
        ErrorCode error = outcome.rejection();
        if (error == null) {
            reply.ok();
            metrics.recordSuccess(SET_INDEX);
            counters.fastPathCalls[SET_INDEX]++;
        } else {
            reply.error(error);
            metrics.recordFailure(SET_INDEX);
            counters.fastPathCalls[SET_INDEX]++;
            counters.failures[SET_INDEX]++;
        }
        recordExecuted("set");
        return next;
    }

    private long tryXadd(long start, long end, int fieldCount) {
        long roomAddress = parseBulkLength(start, end);
        int roomLength = parsedLength;
        long position = roomAddress + roomLength + CRLF_BYTES;
        if (roomAddress == 0
                || roomLength > EncodedOperation.KEY_BYTES_MAX
                || end - position < Long.BYTES
                || (RawMemory.getLong(position) & AUTOMATIC_ID_MASK) != AUTOMATIC_ID) {
            return FALL_BACK;
        }
        if (access.isReservedRoom(roomAddress, roomLength)
                || (!canAppendToAllRooms
                        && !permissions.allows(PermissionDomain.STREAM, Permission.WRITE, roomAddress, roomLength))) {
            return FALL_BACK;
        }
        access.beginCommand();
        streamService.beginAppend(roomAddress, roomLength, /* create= */ false).beginEvent();
        position += AUTOMATIC_ID_BYTES;
        for (int i = 0; i < fieldCount; i++) {
            position = parseAndAppendField(position, end);
            if (position == 0) {
                return FALL_BACK;
            }
        }
        if (!access.hasLogSpace(EncodedOperation.HEADER_BYTES + roomLength + streamService.encodedBytes())) {
            return LOG_FULL;
        }
        if (!authorizeAndCharge(XADD_INDEX)
                || streamService.append(appendResultSink).rejection() != null) {
            // Nothing has changed: the general path creates the room or replies with the error.
            return FALL_BACK;
        }
        reply.advanceTo(StreamIdCodec.putBulk(
                reply.reserve(StreamIdCodec.BULK_BYTES_MAX), appendedIdMillis, appendedIdSequence));
        metrics.setResourceName(roomAddress, roomLength);
        metrics.recordSuccess(XADD_INDEX);
        counters.fastPathCalls[XADD_INDEX]++;
        recordExecuted("xadd");
        return position;
    }

    /** Reads a field of an event. Returns the address after it, 0 if it is incomplete or too large. */
    private long parseAndAppendField(long position, long end) {
        long nameAddress = parseBulkLength(position, end);
        int nameLength = parsedLength;
        long valueAddress = nameAddress == 0 ? 0 : parseBulkLength(nameAddress + nameLength + CRLF_BYTES, end);
        int valueLength = parsedLength;
        long next = valueAddress + valueLength + CRLF_BYTES;
        if (valueAddress == 0 || nameLength > valueBytesMax || valueLength > valueBytesMax || next > end) {
            return 0;
        }
        streamService.field(nameAddress, nameLength, valueAddress, valueLength);
        return next;
    }

    private void recordAppendedId(long eventAddress) {
        appendedIdMillis = StoredStreamEvent.idMillis(eventAddress);
        appendedIdSequence = StoredStreamEvent.idNumber(eventAddress);
    }

    /**
     * Parses {@code $<digits> CR LF} into {@link #parsedLength}. Returns the address after it, or 0 for any other text.
     */
    private long parseBulkLength(long from, long end) {
        return parseHeader('$', from, end);
    }

    /**
     * Parses a RESP type character, digits and CR LF into {@link #parsedLength}. Returns the address after them, or 0
     * for any other text.
     */
    private long parseHeader(char type, long from, long end) {
        // The shortest form: the type, a digit, CR, LF.
        if (end - from < 4 || RawMemory.getByte(from) != type) {
            return 0;
        }
        int number = RawMemory.getByte(from + 1) - '0';
        if (number < 0 || number > 9) {
            return 0;
        }
        long position = from + 2;
        // Eight digits cannot overflow an int. Longer numbers are left to the general parser.
        long stop = Math.min(end - 1, from + 9);
        while (position < stop) {
            int digit = RawMemory.getByte(position) - '0';
            if (digit < 0 || digit > 9) {
                break;
            }
            number = number * 10 + digit;
            position++;
        }
        if (position + 1 >= end || RawMemory.getUnsignedShort(position) != ('\r' | '\n' << 8)) {
            return 0;
        }
        parsedLength = number;
        return position + CRLF_BYTES;
    }
}
