package io.synap.logs.query.index;

import java.util.Comparator;

/**
 * A record's sort key in time order, which stays valid across index rebuilds. Immutable.
 *
 * @param position the record's position in the room, which breaks timestamp ties
 */
public record SearchHit(long timeNanos, long position) {
    static final Comparator<SearchHit> ASCENDING =
            Comparator.comparingLong(SearchHit::timeNanos).thenComparingLong(SearchHit::position);
}
