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

    private static final int COUNT = -1;

    /** The bit that BITPOS looks for, or {@link #COUNT}. */
    private final int targetBit;

    private final long buffer;
    private @Nullable LargeValueHandle retained;

    /** The first and the last of the bits that remain. */
    private long from;

    private long to = -1;

    /** BITCOUNT: the count so far. BITPOS: the position, or the "not found" reply until the bit is found. */
    private long result;

    private RespBitScanCommand(int targetBit, long buffer) {
        this.targetBit = targetBit;
        this.buffer = buffer;
    }

    static void count(RespCommandContext request, long buffer) {
        request.run(new RespBitScanCommand(COUNT, buffer));
    }

    static void position(RespCommandContext request, long buffer) {
        long bit = request.integer(2);
        if (bit != 0 && bit != 1) {
            throw CollectionArgumentParser.error("The bit argument must be 1 or 0.");
        }
        request.run(new RespBitScanCommand((int) bit, buffer));
    }

    @Override
    public boolean step(RespCommandContext request) {
        if (retained == null) {
            start(request);
        } else {
            retained.copy((int) (from / 8), stepBytes(), buffer);
            scanBuffer();
        }
        if (from > to) {
            request.reply().integer(result);
        }
        return from > to;
    }

    private void start(RespCommandContext request) {
        request.access().begin(request.shardsOf(1, 1));
        try {
            long entry = StringValueAccessor.read(request, 1);
            result = targetBit == COUNT || (entry == 0 && targetBit == 0) ? 0 : -1;
            if (entry != 0) {
                parseRange(request, KeyValueEntry.valueLength(entry));
            }
            if (from <= to) {
                KeyValueEntry.copyValue(entry, (int) (from / 8), stepBytes(), buffer);
                scanBuffer();
            }
            if (from <= to) {
                retained = StringValueAccessor.retain(request, 1, entry);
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
        // The two commands check their arguments in different orders.
        if (targetBit == COUNT && rangeArguments > 1 && start > request.integer(first + 1) && start < 0) {
            return;
        }
        int unit = rangeArguments == 3 && CollectionArgumentParser.isFirstOf(request, first + 2, "BIT", "BYTE") ? 1 : 8;
        long end = rangeArguments > 1 ? request.integer(first + 1) : -1;
        long units = length * 8 / unit;
        from = Math.clamp(start < 0 ? units + start : start, 0, units) * unit;
        to = Math.min(units - 1, Math.max(0, end < 0 ? units + end : end)) * unit + unit - 1;
        if (targetBit == 0 && rangeArguments < 2 && from <= to) {
            // Without an end argument, the string counts as padded with zeros.
            result = to + 1;
        }
    }

    private int stepBytes() {
        return (int) Math.min(STEP_BYTES, to / 8 - from / 8 + 1);
    }

    /** Examines the words in the buffer, which starts with the byte of the first bit. */
    private void scanBuffer() {
        long base = from / 8 * 8;
        int words = Math.ceilDiv(stepBytes(), 8);
        long inverse = targetBit == 0 ? -1 : 0;
        long count = 0;
        for (int i = 0; i < words; i++) {
            long word = Long.reverseBytes(RawMemory.getLong(buffer + 8L * i)) ^ inverse;
            if (i == 0 || i == words - 1) {
                long start = base + 64L * i;
                word &= -1L >>> Math.max(0, from - start) & -1L << Math.max(0, start + 63 - to);
            }
            if (targetBit != COUNT && word != 0) {
                result = base + 64L * i + Long.numberOfLeadingZeros(word);
                from = to + 1;
                return;
            }
            count += Long.bitCount(word);
        }
        result += count;
        from = base + 64L * words;
    }

    @Override
    public void close() {
        if (retained != null) {
            retained.close();
        }
    }
}
