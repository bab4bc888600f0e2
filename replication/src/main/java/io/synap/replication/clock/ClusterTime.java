package io.synap.replication.clock;

/**
 * The time of a cluster, as one of its members knows it.
 *
 * @param stateMillis the time of the state
 * @param wallAheadMillis how far the member's wall clock is ahead of it
 * @param shownAheadMillis how far the clock that clients see is ahead of it
 * @param estimated whether the member has only its wall clock to tell how much time has passed before its start
 */
public record ClusterTime(long stateMillis, long wallAheadMillis, long shownAheadMillis, boolean estimated) {
    /** The time of a member that has it from a leader. */
    public ClusterTime(long stateMillis, long wallAheadMillis, long shownAheadMillis) {
        this(stateMillis, wallAheadMillis, shownAheadMillis, false);
    }
}
