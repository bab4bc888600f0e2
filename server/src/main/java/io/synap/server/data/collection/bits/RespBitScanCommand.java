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
    private final int wanted;

    private final long buffer;
    private @Nullable LargeValueHandle retained;

    /** The first and the last of the bits that remain. */
    private long from;

    private long to = -1;

    /** The count so far, or the position; until one is found, the reply for none. */
    private long result;

    private RespBitScanCommand(int wanted, long buffer) {
        this.wanted = wanted;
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
            examine();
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
            result = wanted == COUNT || (entry == 0 && wanted == 0) ? 0 : -1;
            if (entry != 0) {
                readRange(request, KeyValueEntry.valueLength(entry));
            }
            if (from <= to) {
                KeyValueEntry.copyValue(entry, (int) (from / 8), stepBytes(), buffer);
                examine();
            }
            if (from <= to) {
                retained = StringValueAccessor.retain(request, 1, entry);
            }
        } finally {
            request.access().commit();
        }
    }

    private void readRange(RespCommandContext request, long length) {
        int first = wanted == COUNT ? 2 : 3;
        int given = request.count() - first;
        if (given > 3) {
            throw CollectionArgumentParser.syntax();
        }
        long start = given > 0 ? request.integer(first) : 0;
        // The two commands check their arguments in different orders.
        if (wanted == COUNT && given > 1 && start > request.integer(first + 1) && start < 0) {
            return;
        }
        int unit = given == 3 && CollectionArgumentParser.isFirstOf(request, first + 2, "BIT", "BYTE") ? 1 : 8;
        long end = given > 1 ? request.integer(first + 1) : -1;
        long units = length * 8 / unit;
        from = Math.clamp(start < 0 ? units + start : start, 0, units) * unit;
        to = Math.min(units - 1, Math.max(0, end < 0 ? units + end : end)) * unit + unit - 1;
        if (wanted == 0 && given < 2 && from <= to) {
            // Without an end, zeros follow the string.
            result = to + 1;
        }
    }

    private int stepBytes() {
        return (int) Math.min(STEP_BYTES, to / 8 - from / 8 + 1);
    }

    /** Examines the words in the buffer, which starts with the byte of the first bit. */
    private void examine() {
        long base = from / 8 * 8;
        int words = Math.ceilDiv(stepBytes(), 8);
        long inverse = wanted == 0 ? -1 : 0;
        long count = 0;
        for (int i = 0; i < words; i++) {
            long word = Long.reverseBytes(RawMemory.getLong(buffer + 8L * i)) ^ inverse;
            if (i == 0 || i == words - 1) {
                long start = base + 64L * i;
                word &= -1L >>> Math.max(0, from - start) & -1L << Math.max(0, start + 63 - to);
            }
            if (wanted != COUNT && word != 0) {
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
