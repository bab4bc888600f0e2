package io.synap.logs.query.index;

import java.util.ArrayList;
import java.util.List;

/**
 * A range of offsets in a records room, with the time range of its records. Immutable.
 *
 * @param next the exclusive end offset
 * @param latestNanos inclusive; less than {@code earliestNanos} if there are no records
 */
record BatchRange(long first, long next, long earliestNanos, long latestNanos) {
    static BatchRange emptyAt(long offset) {
        return new BatchRange(offset, offset, Long.MAX_VALUE, Long.MIN_VALUE);
    }

    BatchRange withOffsets(long otherFirst, long otherNext) {
        return new BatchRange(otherFirst, otherNext, earliestNanos, latestNanos);
    }

    BatchRange withTime(long nanos) {
        return new BatchRange(first, next, Math.min(earliestNanos, nanos), Math.max(latestNanos, nanos));
    }

    boolean overlapsTimes(long fromNanos, long toNanos) {
        return latestNanos >= fromNanos && earliestNanos < toNanos;
    }

    boolean overlapsOffsets(BatchRange other) {
        return first < other.next && other.first < next;
    }

    /** Returns the parts of [first, next) that the sorted ranges do not cover. Their time ranges are unbounded. */
    static List<BatchRange> gaps(long first, long next, List<BatchRange> covered) {
        List<BatchRange> gaps = new ArrayList<>();
        long at = first;
        for (BatchRange each : covered) {
            if (at < Math.min(each.first, next)) {
                gaps.add(new BatchRange(at, Math.min(each.first, next), Long.MIN_VALUE, Long.MAX_VALUE));
            }
            at = Math.max(at, each.next);
        }
        if (at < next) {
            gaps.add(new BatchRange(at, next, Long.MIN_VALUE, Long.MAX_VALUE));
        }
        return gaps;
    }
}
