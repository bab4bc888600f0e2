package io.synap.engine.stream;

import io.synap.protocol.tiering.RunCacheMissException;
import io.synap.protocol.tiering.RunId;
import io.synap.protocol.tiering.RunRange;
import java.util.ArrayList;
import java.util.List;

/** Collects the ranges that a read needs, and joins those that are close to each other. Confined to its owner. */
final class RunRangeCollector {
    /** A miss asks for about this much, unless one event is larger. */
    static final int BYTES_MAX = 4 << 20;

    /** A store loads whole blocks, so a separate range costs about this much more than its length. */
    private static final int RANGE_BYTES = 64 << 10;

    private static final int GAP_BYTES_MAX = 16 << 10;

    private final List<RunRange> ranges = new ArrayList<>();
    private long bytes;

    /** Adds the fields of an event if it is sealed. */
    void add(long event) {
        if (!StoredStreamEvent.isSealed(event)) {
            return;
        }
        RunId run = SealedEventReference.run(event);
        int from = SealedEventReference.position(event);
        int to = from + SealedEventReference.length(event);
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

    boolean isFull() {
        return bytes >= BYTES_MAX;
    }

    RunCacheMissException miss() {
        return new RunCacheMissException(List.copyOf(ranges));
    }
}
