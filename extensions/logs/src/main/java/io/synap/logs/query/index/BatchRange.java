package io.synap.logs.query.index;

import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive offsets of a room of records, and the times of their records. Immutable.
 *
 * @param next not included
 * @param latestNanos included; less than {@code earliestNanos} if there is no record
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

    /** The offsets from one to before another that are in none of these sorted ranges. Their records can have any time. */
    static List<BatchRange> gaps(long first, long next, List<BatchRange> known) {
        List<BatchRange> gaps = new ArrayList<>();
        long at = first;
        for (BatchRange each : known) {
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
