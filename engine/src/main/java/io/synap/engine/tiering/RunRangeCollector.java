package io.synap.engine.tiering;

import io.synap.protocol.tiering.RunCacheMissException;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import java.util.ArrayList;
import java.util.List;

/** Collects the ranges that a read needs, and joins those that are close to each other. Confined to its owner. */
public final class RunRangeCollector {
    /** A miss asks for about this much, unless one event is larger. */
    public static final int BYTES_MAX = 4 << 20;

    /** A store loads whole blocks, so a separate range costs about this much more than its length. */
    private static final int RANGE_BYTES = 64 << 10;

    private static final int GAP_BYTES_MAX = 16 << 10;

    private final List<RunRange> ranges = new ArrayList<>();
    private long bytes;

    /** Adds a range of a run. */
    public void add(RunId run, int position, int length) {
        int from = position;
        int to = position + length;
        RunRange last = ranges.isEmpty() ? null : ranges.getLast();
        if (last != null
                && last.run().equals(run)
                && from - GAP_BYTES_MAX <= last.position() + last.length()
                && last.position() - GAP_BYTES_MAX <= to) {
            from = Math.min(from, last.position());
            to = Math.max(to, last.position() + last.length());
            bytes -= ranges.removeLast().length();
        } else {
            bytes += RANGE_BYTES;
        }
        ranges.add(new RunRange(run, from, to - from));
        bytes += to - from;
    }

    public boolean isFull() {
        return bytes >= BYTES_MAX;
    }

    public RunCacheMissException miss() {
        return new RunCacheMissException(List.copyOf(ranges));
    }
}
