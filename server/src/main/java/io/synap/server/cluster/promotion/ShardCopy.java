package io.synap.server.cluster.promotion;

import java.util.Comparator;

/**
 * The data that one replica has of a shard. Immutable.
 *
 * @param group the shard group of the replica
 * @param epoch the ownership epoch under which the data was last written
 * @param sequence the position of the copy in the replica's log, if it has to be rebuilt; otherwise 0
 */
public record ShardCopy(int shard, int group, Kind kind, long epoch, long sequence) {
    /** The last copy in this order has the most writes. */
    static final Comparator<ShardCopy> BY_RECENCY =
            Comparator.comparingLong(ShardCopy::epoch).thenComparing(ShardCopy::kind);

    /** The origins of a copy, from the worst to the best among the copies of one epoch. */
    public enum Kind {
        /** No replica has any data of the shard. */
        EMPTY,
        /** The target of an unfinished migration has loaded an earlier state of the shard. */
        ARRIVING,
        /** The group keeps the shard, but does not serve it. */
        SUPERSEDED,
        /** The shard has migrated away, and the source's snapshot and log still have its last state. */
        DEPARTED,
        /** The group serves the shard, or has frozen it for a cutover. */
        OWNED
    }

    /** Whether the data comes from the snapshot and the log, and not from the replica's current state. */
    boolean needsRebuild() {
        return kind == Kind.ARRIVING || kind == Kind.DEPARTED;
    }
}
