package io.synap.server.data.collection.bits;

import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.memory.LargeValueHandle;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.data.collection.CollectionArgumentParser;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import org.jspecify.annotations.Nullable;

/** One BITCOUNT or BITPOS. A long range is read in steps, from the value as it was at the start. Confined to one event loop. */
final class RespBitScanCommand implements ResumableCommand {

    /** The size of the buffer, and so of a step. */
    static final int STEP_BYTES = 64 * 1024;

    /** The value of {@link #targetBit} for BITCOUNT. */
    private static final int COUNT = -1;

    /** The bit that BITPOS looks for, or {@link #COUNT}. */
    private final int targetBit;

    private final long bufferAddress;
    private @Nullable LargeValueHandle valueSnapshot;

    /** The inclusive range of bits that remain to be scanned. The scan is complete when firstBit exceeds lastBit. */
    private long firstBit;

    private long lastBit = -1;

    /** BITCOUNT: the count so far. BITPOS: the position, or the "not found" reply until the bit is found. */
    private long result;

    private RespBitScanCommand(int targetBit, long bufferAddress) {
        this.targetBit = targetBit;
        this.bufferAddress = bufferAddress;
    }

    static void count(RespCommandContext request, long bufferAddress) {
        request.runResumable(new RespBitScanCommand(COUNT, bufferAddress));
    }

    static void position(RespCommandContext request, long bufferAddress) {
        long bit = request.integer(2);
        if (bit != 0 && bit != 1) {
            throw CollectionArgumentParser.error("The bit argument must be 1 or 0.");
        }
        request.runResumable(new RespBitScanCommand((int) bit, bufferAddress));
    }

    @Override
    public boolean step(RespCommandContext request) {
        if (valueSnapshot == null) {
            start(request);
        } else {
            valueSnapshot.copy((int) (firstBit / 8), stepBytes(), bufferAddress);
            scanBuffer();
        }
        if (firstBit > lastBit) {
            request.reply().integer(result);
        }
        return firstBit > lastBit;
    }

    private void start(RespCommandContext request) {
        request.access().begin(request.shardMaskOf(1, 1));
        try {
            long entry = StringValueAccessor.read(request, 1);
            // A count starts at 0. A search starts at -1 (not found), except that a missing key has a 0 bit at position
            // 0.
            result = targetBit == COUNT || (entry == 0 && targetBit == 0) ? 0 : -1;
            if (entry != 0) {
                parseRange(request, KeyValueEntry.valueLength(entry));
            }
            if (firstBit <= lastBit) {
                KeyValueEntry.copyValue(entry, (int) (firstBit / 8), stepBytes(), bufferAddress);
                scanBuffer();
            }
            if (firstBit <= lastBit) {
                valueSnapshot = StringValueAccessor.retain(request, 1, entry);
            }
        } finally {
            request.access().commit();
        }
    }

    private void parseRange(RespCommandContext request, long length) {
        int first = targetBit == COUNT ? 2 : 3;
        int rangeArguments = request.count() - first;
        if (rangeArguments > 3) {
            throw CollectionArgumentParser.syntaxError();
        }
        long start = rangeArguments > 0 ? request.integer(first) : 0;
        // As in Redis, BITCOUNT returns 0 for a reversed negative range before it validates the BIT or BYTE argument.
        if (targetBit == COUNT && rangeArguments > 1 && start > request.integer(first + 1) && start < 0) {
            return;
        }
        int bitsPerUnit =
                rangeArguments == 3 && CollectionArgumentParser.isFirstOf(request, first + 2, "BIT", "BYTE") ? 1 : 8;
        long end = rangeArguments > 1 ? request.integer(first + 1) : -1;
        long units = length * 8 / bitsPerUnit;
        firstBit = Math.clamp(start < 0 ? units + start : start, 0, units) * bitsPerUnit;
        lastBit = Math.min(units - 1, Math.max(0, end < 0 ? units + end : end)) * bitsPerUnit + bitsPerUnit - 1;
        if (targetBit == 0 && rangeArguments < 2 && firstBit <= lastBit) {
            // Without an end argument, the string counts as padded with zeros.
            result = lastBit + 1;
        }
    }

    private int stepBytes() {
        return (int) Math.min(STEP_BYTES, lastBit / 8 - firstBit / 8 + 1);
    }

    /**
     * Counts or searches the bits in the buffer, 64 at a time. The buffer starts with the byte that contains firstBit.
     */
    private void scanBuffer() {
        long base = firstBit / 8 * 8;
        int words = Math.ceilDiv(stepBytes(), 8);
        // To find a 0 bit, invert each word and look for a 1.
        long inverse = targetBit == 0 ? -1 : 0;
        long count = 0;
        for (int i = 0; i < words; i++) {
            long word = Long.reverseBytes(RawMemory.getLong(bufferAddress + 8L * i)) ^ inverse;
            if (i == 0 || i == words - 1) {
                long start = base + 64L * i;
                // Clear the bits before and after the range.
                word &= -1L >>> Math.max(0, firstBit - start) & -1L << Math.max(0, start + 63 - lastBit);
            }
            if (targetBit != COUNT && word != 0) {
                result = base + 64L * i + Long.numberOfLeadingZeros(word);
                firstBit = lastBit + 1;
                return;
            }
            count += Long.bitCount(word);
        }
        result += count;
        firstBit = base + 64L * words;
    }

    @Override
    public void close() {
        if (valueSnapshot != null) {
            valueSnapshot.close();
        }
    }
}
