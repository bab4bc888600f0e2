package io.synap.replication.history;

/**
 * A part of a data directory's life in which no operation was lost. Within a history, a vector of sequences identifies
 * the state exactly. Two histories have only the operations before their branch in common.
 *
 * @param startedMillis milliseconds since 1970
 */
public record ReplicationHistory(ReplicationHistoryId id, Origin origin, long startedMillis) {
    /** A history's origin. */
    public sealed interface Origin {
        /** In an empty directory. */
        record Initial() implements Origin {}

        /** As a continuation of another history, which it contains up to these sequences. */
        record Branched(ReplicationHistoryId parent, ShardSequenceVector branch, Cause cause) implements Origin {}
    }

    /** Whether it branched off another history at exactly these sequences. */
    public boolean branchesAt(ShardSequenceVector sequences) {
        return origin instanceof Origin.Branched branched && branched.branch().equals(sequences);
    }

    /**
     * Whether operations after these sequences that clients saw may be missing, and no requests were served since. The
     * second is the case if a shard is still at the branch, because numbers are skipped in all shards first.
     */
    public boolean beginsAfterLossAt(ShardSequenceVector sequences) {
        return origin instanceof Origin.Branched branched
                && branched.cause() != Cause.HARD_STOP
                && branched.branch().meets(sequences);
    }

    /** Why a new history was started. */
    public enum Cause {
        /** The server was not closed properly, so operations that clients saw may be missing. */
        UNCLEAN_START,
        /** The server was not closed properly, but clients had seen only synced data. */
        HARD_STOP,
        REPAIR,
        RESTORE,
        /** A copy became the primary. The former primary may have had operations that the copy never received. */
        PROMOTION
    }
}
