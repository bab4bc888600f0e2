package io.synap.monitoring.window;

import java.util.List;

/**
 * The rollup's position in a project's request records, committed atomically with the windows. Immutable.
 *
 * @param commit the commit sequence number
 * @param epoch the epoch of the request room
 * @param offset the offset of the next batch to aggregate
 * @param closedMs windows ending at or before this time accept no more records
 * @param sealedMs windows ending at or before this time are stored in their resolution's room and merged into the
 *     next coarser window
 * @param open the unsealed windows; an hour contains only its sealed minutes, and a day only its sealed hours
 */
record RollupCheckpoint(
        long commit, long epoch, long offset, long closedMs, long sealedMs, List<Open> open, Counts counts) {
    static final RollupCheckpoint NONE = new RollupCheckpoint(
            /* commit= */ 0,
            /* epoch= */ 0,
            /* offset= */ 0,
            /* closedMs= */ 0,
            /* sealedMs= */ 0,
            List.of(),
            new Counts(/* folded= */ 0, /* late= */ 0, /* future= */ 0, /* lostBatches= */ 0));

    /**
     * A reference to an unsealed window.
     *
     * @param commit the commit that last wrote the window
     * @param offset the offset of the window's event; negative means relative to the checkpoint event, because a
     *     commit does not know its own offsets
     */
    record Open(RollupInterval span, long commit, long offset) {}

    /** Returns a copy with relative window offsets resolved against the checkpoint's own offset. */
    RollupCheckpoint withAbsoluteOffsets(long checkpointOffset) {
        List<Open> resolved = open.stream()
                .map(window -> window.offset < 0
                        ? new Open(window.span, window.commit, checkpointOffset + window.offset)
                        : window)
                .toList();
        return new RollupCheckpoint(commit, epoch, offset, closedMs, sealedMs, resolved, counts);
    }

    /**
     * The cumulative counters of the rollup.
     *
     * @param folded the records that were aggregated
     * @param late the records whose window was closed
     * @param future the records counted at their arrival, because their time was too far ahead
     * @param lostBatches batches that were corrupt or were removed before they were read
     */
    record Counts(long folded, long late, long future, long lostBatches) {
        Counts plus(Counts more) {
            return new Counts(
                    folded + more.folded, late + more.late, future + more.future, lostBatches + more.lostBatches);
        }
    }
}
