package io.synap.engine.tiering;

import io.synap.protocol.tiering.HistoryFileCacheMissException;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileRange;
import java.util.ArrayList;
import java.util.List;

/** Collects the history file ranges that a read needs, and merges nearby ranges. Confined to its owner. */
public final class HistoryFileRangeCollector {
    /** A cache miss requests about this many bytes, unless one event is larger. */
    public static final int BYTES_MAX = 4 << 20;

    /** A store loads whole blocks, so a separate range costs about this much more than its length. */
    private static final int RANGE_BYTES = 64 << 10;

    private static final int GAP_BYTES_MAX = 16 << 10;

    private final List<HistoryFileRange> ranges = new ArrayList<>();
    private long bytes;

    /** Adds a byte range of a history file. */
    public void add(HistoryFileId fileId, int position, int length) {
        int from = position;
        int to = position + length;
        HistoryFileRange last = ranges.isEmpty() ? null : ranges.getLast();
        if (last != null
                && last.fileId().equals(fileId)
                && from - GAP_BYTES_MAX <= last.position() + last.length()
                && last.position() - GAP_BYTES_MAX <= to) {
            from = Math.min(from, last.position());
            to = Math.max(to, last.position() + last.length());
            bytes -= ranges.removeLast().length();
        } else {
            bytes += RANGE_BYTES;
        }
        ranges.add(new HistoryFileRange(fileId, from, to - from));
        bytes += to - from;
    }

    /** The approximate number of bytes that a store loads for the ranges. */
    public long loadBytes() {
        return bytes;
    }

    public boolean isFull() {
        return bytes >= BYTES_MAX;
    }

    public HistoryFileCacheMissException toCacheMiss() {
        return new HistoryFileCacheMissException(List.copyOf(ranges));
    }
}
