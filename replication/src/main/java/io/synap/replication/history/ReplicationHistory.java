package io.synap.replication.history;

import java.util.Optional;

/**
 * A period of a data directory's life in which no operation was lost, like a replication ID in Redis or a timeline in
 * PostgreSQL. Within a history, a vector of sequences identifies the state exactly. Two histories share only the
 * operations before their branch point.
 *
 * @param startedMillis the start time in milliseconds since 1970
 */
public record ReplicationHistory(ReplicationHistoryId id, Origin origin, long startedMillis) {
    /** A history's origin. */
    public sealed interface Origin {
        /** The history began in an empty directory. */
        record Initial() implements Origin {}

        /** The history continues its parent, whose operations it contains up to the {@code branch} sequences. */
        record Branched(ReplicationHistoryId parent, ShardSequenceVector branch, Cause cause) implements Origin {}
    }

    /** Whether it branched off another history at exactly these sequences. */
    public boolean branchesAt(ShardSequenceVector sequences) {
        return origin instanceof Origin.Branched branched && branched.branch().equals(sequences);
    }

    /**
     * Returns the cause of this history, if it began with a possible loss of operations that clients saw, and has not
     * skipped their numbers yet. The latter holds if any shard is still at the branch point.
     */
    public Optional<Cause> unfinishedForkAt(ShardSequenceVector sequences) {
        return origin instanceof Origin.Branched branched
                        && branched.cause() != Cause.HARD_STOP
                        && branched.branch().equalsInAnyShard(sequences)
                ? Optional.of(branched.cause())
                : Optional.empty();
    }

    /** Why a new history was started. */
    public enum Cause {
        /** The server was not closed properly, so operations that clients saw may be missing. */
        UNCLEAN_START,
        /** The server was not closed properly, but clients had seen only synced data. */
        HARD_STOP,
        REPAIR,
        RESTORE,
        /** A replica became the primary. The former primary may have had operations that the replica never received. */
        PROMOTION;

        /** Whether any amount of the previous history may be missing, including its own crashes and recoveries. */
        public boolean isRecovery() {
            return this == REPAIR || this == RESTORE || this == PROMOTION;
        }
    }
}
