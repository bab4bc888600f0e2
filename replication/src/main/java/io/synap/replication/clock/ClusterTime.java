package io.synap.replication.clock;

/**
 * The cluster's time, as one member knows it.
 *
 * @param stateMillis the monotonic time of the state machine, which operations carry
 * @param wallAheadMillis how far the member's wall clock is ahead of that time
 * @param shownAheadMillis how far the clock that clients see is ahead of that time
 * @param estimated whether the member had to estimate its downtime from its wall clock alone
 * @param correctionId identifies the last clock correction that {@code shownAheadMillis} includes; 0 if there was none
 */
public record ClusterTime(
        long stateMillis, long wallAheadMillis, long shownAheadMillis, boolean estimated, long correctionId) {
    /** Creates a time that includes no correction. */
    public ClusterTime(long stateMillis, long wallAheadMillis, long shownAheadMillis, boolean estimated) {
        this(stateMillis, wallAheadMillis, shownAheadMillis, estimated, 0);
    }

    /** Creates a time that was received from a leader, and so is not estimated. */
    public ClusterTime(long stateMillis, long wallAheadMillis, long shownAheadMillis) {
        this(stateMillis, wallAheadMillis, shownAheadMillis, /* estimated= */ false);
    }

    /** The time on the member's wall clock. */
    public long wallMillis() {
        return stateMillis + wallAheadMillis;
    }

    /** The time on the clock that clients see. */
    public long shownMillis() {
        return stateMillis + shownAheadMillis;
    }

    /** The skew of the member's wall clock against the cluster clock; positive if it is ahead. */
    public long skewMillis() {
        return wallAheadMillis - shownAheadMillis;
    }
}
