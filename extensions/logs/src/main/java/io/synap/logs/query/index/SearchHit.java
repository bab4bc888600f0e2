package io.synap.logs.query.index;

import java.util.Comparator;

/**
 * A record's position in time order. It stays valid when the index is rebuilt. Immutable.
 *
 * @param place in the room; it orders the records of the same time
 */
public record SearchHit(long timeNanos, long place) {
    static final Comparator<SearchHit> ASCENDING =
            Comparator.comparingLong(SearchHit::timeNanos).thenComparingLong(SearchHit::place);
}
