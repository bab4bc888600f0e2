package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.resp.RespText;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;

/**
 * SETBIT, GETBIT and BITFIELD: read and write single bits, and integers of up to 64 bits. Bit 0 is the highest bit of the first
 * byte. Confined to one event loop.
 */
final class RespBitFieldCommands {

    /** The number of bits in Redis's largest string. */
    private static final long OFFSET_LIMIT = 1L << 32;

    /** An integer of 64 bits can touch nine bytes. */
    private static final int WINDOW_BYTES = 9;

    private enum Subcommand {
        GET,
        SET,
        INCRBY
    }

    private enum Overflow {
        WRAP,
        SAT,
        FAIL
    }

    /** The bytes of the string that contain the current field. */
    private final NativeBuffer window = new NativeBuffer(WINDOW_BYTES);

    // The current subcommand.
    private Subcommand subcommand = Subcommand.GET;
    private Overflow overflow = Overflow.WRAP;
    private boolean isSigned;
    private int bitWidth;
    private long bitOffset;
    private long operand;

    /** The keyspace event of the next write. Only a command's first write has one. */
    private KeyspaceEventType nextWriteEvent = KeyspaceEventType.SETBIT;

    /** GETBIT. Runs in a shard transaction. */
    void getBit(RespCommandContext request) {
        parseSingleBitField(request);
        request.reply().integer(loadWindowAndReadField(StringValueAccessor.read(request, 1)));
    }

    /** SETBIT. Runs in a shard transaction. */
    void setBit(RespCommandContext request) {
        parseSingleBitField(request);
        long bit = request.integerOr(3, -1);
        if (bit != 0 && bit != 1) {
            throw CollectionArgumentParser.error("bit is not an integer or out of range");
        }
        nextWriteEvent = KeyspaceEventType.SETBIT;
        long entryAddress = StringValueAccessor.find(request, 1);
        long oldValue = loadWindowAndReadField(entryAddress);
        if (oldValue != bit || bitOffset / 8 >= StringValueAccessor.length(entryAddress)) {
            writeField(request, bit);
        }
        request.reply().integer(oldValue);
    }

    private void parseSingleBitField(RespCommandContext request) {
        isSigned = false;
        bitWidth = 1;
        bitOffset = checkedOffset(request.integerOr(2, -1), 1);
    }

    private static long checkedOffset(long number, int bitsPerUnit) {
        if (number < 0 || number >= OFFSET_LIMIT || number * bitsPerUnit >= OFFSET_LIMIT) {
            throw CollectionArgumentParser.error("bit offset is not an integer or out of range");
        }
        return number * bitsPerUnit;
    }

    void bitField(RespCommandContext request, boolean isReadOnly) {
        // The subcommands are parsed twice: first to validate them all, and then to execute them.
        int count = 0;
        long lastWrittenBit = -1;
        for (int argumentIndex = parseNextSubcommand(request, 2);
                argumentIndex > 0;
                argumentIndex = parseNextSubcommand(request, argumentIndex)) {
            count++;
            lastWrittenBit =
                    subcommand == Subcommand.GET ? lastWrittenBit : Math.max(lastWrittenBit, bitOffset + bitWidth - 1);
        }
        boolean writes = lastWrittenBit >= 0;
        if (writes && isReadOnly) {
            throw CollectionArgumentParser.error("BITFIELD_RO only supports the GET subcommand");
        }
        if (writes) {
            long logBytes = (count + 1L) * (EncodedOperation.PREFIX_BYTES_MAX + request.length(1));
            request.access().transactionLimit().check(logBytes, "the writes, each with the key,");
            if (!request.ensureLogSpaceOrPostpone(logBytes)) {
                return;
            }
        }
        nextWriteEvent = KeyspaceEventType.SETBIT;
        overflow = Overflow.WRAP;
        request.access().begin(request.shardMaskOf(1, 1));
        try {
            long entryAddress = writes ? StringValueAccessor.find(request, 1) : StringValueAccessor.read(request, 1);
            // Grow the string to its final length first. Only growth can be refused, so the command cannot fail
            // halfway.
            if (writes && lastWrittenBit / 8 >= StringValueAccessor.length(entryAddress)) {
                RawMemory.putByte(window.address(), (byte) 0);
                writeWindow(request, lastWrittenBit / 8, 1);
            }
            request.reply().array(count);
            for (int argumentIndex = parseNextSubcommand(request, 2);
                    argumentIndex > 0;
                    argumentIndex = parseNextSubcommand(request, argumentIndex)) {
                executeSubcommand(request, writes ? StringValueAccessor.find(request, 1) : entryAddress);
            }
        } finally {
            request.access().commit();
        }
    }

    /**
     * Parses the next subcommand into the fields. Returns the index of the argument after it, or 0 if there is no
     * further subcommand.
     */
    private int parseNextSubcommand(RespCommandContext request, int from) {
        int argumentIndex = from;
        for (; argumentIndex + 1 < request.count() && request.is(argumentIndex, "OVERFLOW"); argumentIndex += 2) {
            overflow = parseOverflow(request, argumentIndex + 1);
        }
        if (argumentIndex == request.count()) {
            return 0;
        }
        subcommand = request.is(argumentIndex, "GET")
                ? Subcommand.GET
                : CollectionArgumentParser.isFirstOf(request, argumentIndex, "SET", "INCRBY")
                        ? Subcommand.SET
                        : Subcommand.INCRBY;
        int end = argumentIndex + (subcommand == Subcommand.GET ? 3 : 4);
        if (end > request.count()) {
            throw CollectionArgumentParser.syntaxError();
        }
        isSigned = integerAfterPrefix(request, argumentIndex + 1, 'i') >= 0;
        long width = integerAfterPrefix(request, argumentIndex + 1, isSigned ? 'i' : 'u');
        if (width < 1 || width > (isSigned ? 64 : 63)) {
            throw CollectionArgumentParser.error(
                    "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but"
                            + " i64 is.");
        }
        bitWidth = (int) width;
        // An offset of the form #N counts in multiples of the field width.
        long index = integerAfterPrefix(request, argumentIndex + 2, '#');
        bitOffset = index >= 0
                ? checkedOffset(index, bitWidth)
                : checkedOffset(request.integerOr(argumentIndex + 2, -1), 1);
        operand = subcommand == Subcommand.GET ? 0 : request.integer(argumentIndex + 3);
        return end;
    }

    private static Overflow parseOverflow(RespCommandContext request, int index) {
        for (Overflow mode : Overflow.values()) {
            if (request.is(index, mode.name())) {
                return mode;
            }
        }
        throw CollectionArgumentParser.error("Invalid OVERFLOW type specified");
    }

    /** Parses an argument that consists of a prefix character and an integer; -1 if it has another form. */
    private static long integerAfterPrefix(RespCommandContext request, int index, char prefix) {
        long address = request.address(index);
        int length = request.length(index);
        boolean matches =
                length > 1 && RawMemory.getByte(address) == prefix && RespText.isLong(address + 1, length - 1);
        return matches ? RespText.toLong(address + 1, length - 1) : -1;
    }

    private void executeSubcommand(RespCommandContext request, long entryAddress) {
        long oldValue = loadWindowAndReadField(entryAddress);
        if (subcommand == Subcommand.GET) {
            request.reply().integer(oldValue);
            return;
        }
        // The largest value of the field has all bits set, except the sign bit.
        long max = -1L >>> (64 - bitWidth) >>> (isSigned ? 1 : 0);
        long min = isSigned ? ~max : 0;
        long base = subcommand == Subcommand.SET ? 0 : oldValue;
        long newValue = base + operand;
        boolean overflowsLong = ((base ^ newValue) & (operand ^ newValue)) < 0;
        if (overflowsLong || newValue < min || newValue > max) {
            if (overflow == Overflow.FAIL) {
                request.reply().nullBulk();
                return;
            }
            // For SET of an unsigned field, Redis reads a negative value as a large one.
            boolean isAbove = operand > 0 || (subcommand == Subcommand.SET && !isSigned);
            newValue = overflow == Overflow.WRAP ? truncateToWidth(newValue) : isAbove ? max : min;
        }
        if (newValue != oldValue) {
            writeField(request, newValue);
        }
        request.reply().integer(subcommand == Subcommand.SET ? oldValue : newValue);
    }

    private long truncateToWidth(long value) {
        return isSigned ? value << (64 - bitWidth) >> (64 - bitWidth) : value << (64 - bitWidth) >>> (64 - bitWidth);
    }

    private int windowBytes() {
        return ((int) (bitOffset % 8) + bitWidth + 7) / 8;
    }

    /** Fills the window, with zeros beyond the end of the string, and returns the field. */
    private long loadWindowAndReadField(long entryAddress) {
        long windowAddress = window.address();
        RawMemory.putLong(windowAddress, 0);
        RawMemory.putByte(windowAddress + 8, (byte) 0);
        long availableBytes = Math.min(windowBytes(), StringValueAccessor.length(entryAddress) - bitOffset / 8);
        if (availableBytes > 0) {
            KeyValueEntry.copyValue(entryAddress, (int) (bitOffset / 8), (int) availableBytes, windowAddress);
        }
        int skipped = (int) (bitOffset % 8);
        // Read the window as big-endian, and shift the field's first bit to the top. The ninth byte supplies the lowest
        // bits.
        long word = Long.reverseBytes(RawMemory.getLong(windowAddress)) << skipped
                | RawMemory.getUnsignedByte(windowAddress + 8) >>> (8 - skipped);
        return truncateToWidth(word >>> (64 - bitWidth));
    }

    /** Sets the field's bits in the window, which must already be loaded, and writes the window back to the string. */
    private void writeField(RespCommandContext request, long value) {
        for (int i = 0; i < bitWidth; i++) {
            int position = (int) (bitOffset % 8) + i;
            long address = window.address() + position / 8;
            int mask = 0x80 >>> (position % 8);
            int others = RawMemory.getByte(address) & ~mask;
            RawMemory.putByte(address, (byte) ((value >>> (bitWidth - 1 - i) & 1) == 0 ? others : others | mask));
        }
        writeWindow(request, bitOffset / 8, windowBytes());
    }

    private void writeWindow(RespCommandContext request, long byteOffset, int length) {
        StringValueAccessor.patch(request, 1, nextWriteEvent, byteOffset, window.address(), length);
        nextWriteEvent = KeyspaceEventType.NONE;
    }
}
