package io.synap.logs.query.index;

import java.util.Comparator;

/**
 * A record's position in time order. It stays valid when the index is rebuilt. Immutable.
 *
 * @param position in the room; it orders the records of the same time
 */
public record SearchHit(long timeNanos, long position) {
    static final Comparator<SearchHit> ASCENDING =
            Comparator.comparingLong(SearchHit::timeNanos).thenComparingLong(SearchHit::position);
}
