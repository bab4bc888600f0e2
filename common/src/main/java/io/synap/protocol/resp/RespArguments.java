package io.synap.protocol.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A request's arguments as ranges of native memory. Confined to its parser's thread; valid until the parser continues
 * or the memory moves.
 */
public final class RespArguments implements RespWords {
    /** The maximum length of the range array that is retained between requests. */
    private static final int RETAINED_LENGTH_MAX = 16 * 1024;

    /**
     * The maximum bytes that one command may copy to the heap. A request can be larger than the heap, and a handler may
     * copy a string several times.
     */
    private static final long COPIED_BYTES_MAX =
            Math.min(16L << 20, Runtime.getRuntime().maxMemory() / 16);

    private static final int COPY_OVERHEAD_BYTES = 48;

    /** The backing memory of an instance made by {@link #copy}; otherwise null. */
    private @Nullable NativeBuffer memory;

    private long base;
    /** An offset from the base address and a length for each argument. */
    private int[] ranges = new int[32];

    private int count;
    private long copiedBytes;

    @Override
    public int count() {
        return count;
    }

    public long address(int index) {
        return base + ranges[index << 1];
    }

    public int length(int index) {
        return ranges[(index << 1) + 1];
    }

    /** Returns the total size in bytes of the arguments from index {@code first} on. */
    public long totalLengthFrom(int first) {
        long bytes = 0;
        for (int i = first; i < count; i++) {
            bytes += length(i);
        }
        return bytes;
    }

    /** The heap memory of the ranges if there are very many arguments; 0 for normal requests. */
    public long oversizedRangeArrayBytes() {
        return ranges.length <= RETAINED_LENGTH_MAX ? 0 : (long) ranges.length * Integer.BYTES;
    }

    @Override
    public boolean is(int index, String upperCaseWord) {
        return RespText.equalsIgnoreCase(address(index), length(index), upperCaseWord);
    }

    @Override
    public long integerOrZero(int index) {
        return RespText.isLong(address(index), length(index)) ? RespText.toLong(address(index), length(index)) : 0;
    }

    /** An argument as a string, each byte decoded as Latin-1, so that it can be converted back exactly. */
    public String latin1(int index) {
        return new String(bytes(index), StandardCharsets.ISO_8859_1);
    }

    /** The start of an argument as a string. */
    public String latin1Prefix(int index, int lengthMax) {
        return new String(prefix(index, lengthMax), StandardCharsets.ISO_8859_1);
    }

    /** The start of an argument. It does not count towards the command's limit on heap copies. */
    public byte[] prefix(int index, int lengthMax) {
        return RawMemory.toArray(address(index), Math.min(length(index), lengthMax));
    }

    /** A copy that has its own memory. */
    public RespArguments copy() {
        RespArguments copy = new RespArguments();
        copy.memory = new NativeBuffer(Math.toIntExact(totalLengthFrom(0)));
        copy.base = copy.memory.address();
        long offset = 0;
        for (int i = 0; i < count; i++) {
            RawMemory.copy(address(i), copy.base + offset, length(i));
            copy.add(offset, length(i));
            offset += length(i);
        }
        return copy;
    }

    /**
     * Copies an argument to the heap.
     *
     * @throws SynapException LIMIT_REACHED, see {@link #chargeHeapCopy}
     */
    public byte[] bytes(int index) {
        chargeHeapCopy(index);
        return RawMemory.toArray(address(index), length(index));
    }

    /**
     * Charges an argument against the command's limit on heap copies. The command must call this before it changes any
     * data.
     *
     * @throws SynapException LIMIT_REACHED if the limit is exceeded
     */
    public void chargeHeapCopy(int index) {
        copiedBytes += COPY_OVERHEAD_BYTES + (long) length(index);
        if (copiedBytes > COPIED_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED,
                    "the names, patterns and options of a command can take " + COPIED_BYTES_MAX
                            + " bytes of the heap (1/16 of -Xmx, at most 16 MiB)");
        }
    }

    /** Resets the count of copied bytes, before each attempt to execute the command. */
    public void resetCopiedBytes() {
        copiedBytes = 0;
    }

    /** Removes all arguments. */
    public void clear() {
        resetCopiedBytes();
        count = 0;
        if (ranges.length > RETAINED_LENGTH_MAX) {
            ranges = new int[32];
        }
    }

    /** Sets the address to which the offsets of {@link #add} are relative. */
    public void setBaseAddress(long start) {
        base = start;
    }

    /** Adds a range; its offset is relative to the request's first byte. */
    public void add(long offset, int length) {
        int slot = count << 1;
        if (slot == ranges.length) {
            ranges = Arrays.copyOf(ranges, ranges.length * 2);
        }
        ranges[slot] = (int) offset;
        ranges[slot + 1] = length;
        count++;
    }
}
