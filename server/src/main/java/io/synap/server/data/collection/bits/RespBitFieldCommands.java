package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;

/**
 * SETBIT, GETBIT and BITFIELD: read and write single bits, and integers of up to 64 bits. Bit 0 is the highest bit of the first
 * byte. Confined to one event loop.
 */
final class RespBitFieldCommands {

    /** The bits of the largest string of Redis. */
    private static final long OFFSETS = 1L << 32;

    /** An integer of 64 bits can touch nine bytes. */
    private static final int WINDOW_BYTES = 9;

    private enum Verb {
        GET,
        SET,
        INCRBY
    }

    private enum Overflow {
        WRAP,
        SAT,
        FAIL
    }

    /** The bytes of the string that contain the present field. */
    private final NativeBuffer window = new NativeBuffer(WINDOW_BYTES);

    // The present subcommand.
    private Verb verb = Verb.GET;
    private Overflow overflow = Overflow.WRAP;
    private boolean isSigned;
    private int bits;
    private long offset;
    private long operand;

    /** That of the next write. */
    private KeyspaceEventType event = KeyspaceEventType.SETBIT;

    /** In a shard transaction. */
    void getBit(RespCommandContext request) {
        readBit(request);
        request.reply().integer(load(StringValueAccessor.read(request, 1)));
    }

    /** In a shard transaction. */
    void setBit(RespCommandContext request) {
        readBit(request);
        long bit = request.integerOr(3, -1);
        if (bit != 0 && bit != 1) {
            throw CollectionArgumentParser.error("bit is not an integer or out of range");
        }
        event = KeyspaceEventType.SETBIT;
        long entry = StringValueAccessor.find(request, 1);
        long before = load(entry);
        if (before != bit || offset / 8 >= StringValueAccessor.length(entry)) {
            store(request, bit);
        }
        request.reply().integer(before);
    }

    private void readBit(RespCommandContext request) {
        isSigned = false;
        bits = 1;
        offset = offset(request.integerOr(2, -1), 1);
    }

    private static long offset(long number, int unit) {
        if (number < 0 || number >= OFFSETS || number * unit >= OFFSETS) {
            throw CollectionArgumentParser.error("bit offset is not an integer or out of range");
        }
        return number * unit;
    }

    void bitField(RespCommandContext request, boolean onlyReads) {
        int count = 0;
        long lastWritten = -1;
        for (int at = next(request, 2); at > 0; at = next(request, at)) {
            count++;
            lastWritten = verb == Verb.GET ? lastWritten : Math.max(lastWritten, offset + bits - 1);
        }
        boolean writes = lastWritten >= 0;
        if (writes && onlyReads) {
            throw CollectionArgumentParser.error("BITFIELD_RO only supports the GET subcommand");
        }
        if (writes) {
            long logBytes = (count + 1L) * (EncodedOperation.PREFIX_BYTES_MAX + request.length(1));
            request.access().transactionLimit().check(logBytes, "the writes, each with the key,");
            if (!request.hasLogSpace(logBytes)) {
                return;
            }
        }
        event = KeyspaceEventType.SETBIT;
        overflow = Overflow.WRAP;
        request.access().begin(request.shardsOf(1, 1));
        try {
            long entry = writes ? StringValueAccessor.find(request, 1) : StringValueAccessor.read(request, 1);
            // The string grows first, because only that can be refused.
            if (writes && lastWritten / 8 >= StringValueAccessor.length(entry)) {
                RawMemory.putByte(window.address(), (byte) 0);
                patch(request, lastWritten / 8, 1);
            }
            request.reply().array(count);
            for (int at = next(request, 2); at > 0; at = next(request, at)) {
                execute(request, writes ? StringValueAccessor.find(request, 1) : entry);
            }
        } finally {
            request.access().commit();
        }
    }

    /** Reads the subcommand at or after an argument. Returns the argument after it, or 0 if there is no further one. */
    private int next(RespCommandContext request, int from) {
        int at = from;
        for (; at + 1 < request.count() && request.is(at, "OVERFLOW"); at += 2) {
            overflow = overflow(request, at + 1);
        }
        if (at == request.count()) {
            return 0;
        }
        verb = request.is(at, "GET")
                ? Verb.GET
                : CollectionArgumentParser.isFirstOf(request, at, "SET", "INCRBY") ? Verb.SET : Verb.INCRBY;
        int end = at + (verb == Verb.GET ? 3 : 4);
        if (end > request.count()) {
            throw CollectionArgumentParser.syntax();
        }
        isSigned = afterLetter(request, at + 1, 'i') >= 0;
        long width = afterLetter(request, at + 1, isSigned ? 'i' : 'u');
        if (width < 1 || width > (isSigned ? 64 : 63)) {
            throw CollectionArgumentParser.error(
                    "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but"
                            + " i64 is.");
        }
        bits = (int) width;
        long index = afterLetter(request, at + 2, '#');
        offset = index >= 0 ? offset(index, bits) : offset(request.integerOr(at + 2, -1), 1);
        operand = verb == Verb.GET ? 0 : request.integer(at + 3);
        return end;
    }

    private static Overflow overflow(RespCommandContext request, int index) {
        for (Overflow each : Overflow.values()) {
            if (request.is(index, each.name())) {
                return each;
            }
        }
        throw CollectionArgumentParser.error("Invalid OVERFLOW type specified");
    }

    /** The integer that follows a first character in an argument; -1 if it has another form. */
    private static long afterLetter(RespCommandContext request, int index, char first) {
        long address = request.address(index);
        int length = request.length(index);
        boolean matches = length > 1 && RawMemory.getByte(address) == first && RespText.isLong(address + 1, length - 1);
        return matches ? RespText.toLong(address + 1, length - 1) : -1;
    }

    private void execute(RespCommandContext request, long entry) {
        long before = load(entry);
        if (verb == Verb.GET) {
            request.reply().integer(before);
            return;
        }
        long max = -1L >>> (64 - bits) >>> (isSigned ? 1 : 0);
        long min = isSigned ? ~max : 0;
        long base = verb == Verb.SET ? 0 : before;
        long after = base + operand;
        boolean wraps = ((base ^ after) & (operand ^ after)) < 0;
        if (wraps || after < min || after > max) {
            if (overflow == Overflow.FAIL) {
                request.reply().nullBulk();
                return;
            }
            // For SET of an unsigned field, Redis reads a negative value as a large one.
            boolean isAbove = operand > 0 || (verb == Verb.SET && !isSigned);
            after = overflow == Overflow.WRAP ? narrowed(after) : isAbove ? max : min;
        }
        if (after != before) {
            store(request, after);
        }
        request.reply().integer(verb == Verb.SET ? before : after);
    }

    private long narrowed(long value) {
        return isSigned ? value << (64 - bits) >> (64 - bits) : value << (64 - bits) >>> (64 - bits);
    }

    private int windowBytes() {
        return ((int) (offset % 8) + bits + 7) / 8;
    }

    /** Fills the window, with zeros beyond the end of the string, and returns the field. */
    private long load(long entry) {
        long bytes = window.address();
        RawMemory.putLong(bytes, 0);
        RawMemory.putByte(bytes + 8, (byte) 0);
        long present = Math.min(windowBytes(), StringValueAccessor.length(entry) - offset / 8);
        if (present > 0) {
            KeyValueEntry.copyValue(entry, (int) (offset / 8), (int) present, bytes);
        }
        int skipped = (int) (offset % 8);
        long word = Long.reverseBytes(RawMemory.getLong(bytes)) << skipped
                | RawMemory.getUnsignedByte(bytes + 8) >>> (8 - skipped);
        return narrowed(word >>> (64 - bits));
    }

    private void store(RespCommandContext request, long value) {
        for (int i = 0; i < bits; i++) {
            int position = (int) (offset % 8) + i;
            long address = window.address() + position / 8;
            int mask = 0x80 >>> (position % 8);
            int others = RawMemory.getByte(address) & ~mask;
            RawMemory.putByte(address, (byte) ((value >>> (bits - 1 - i) & 1) == 0 ? others : others | mask));
        }
        patch(request, offset / 8, windowBytes());
    }

    private void patch(RespCommandContext request, long at, int length) {
        StringValueAccessor.patch(request, 1, event, at, window.address(), length);
        event = KeyspaceEventType.NONE;
    }
}
