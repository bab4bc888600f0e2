package io.synap.monitoring.window;

import java.util.List;

/**
 * The rollup position in a project's records. It is stored atomically with the windows that it describes. Immutable.
 *
 * @param commit counts the commits
 * @param epoch of the room of the records
 * @param offset of the next batch in that room
 * @param closedMs windows that end until this time take no further record
 * @param sealedMs windows that end until this time are in the rooms of their levels, and in the next level
 * @param open the other windows. An hour has only its sealed minutes, and a day only its sealed hours
 */
record RollupCheckpoint(
        long commit, long epoch, long offset, long closedMs, long sealedMs, List<Open> open, Counts counts) {
    static final RollupCheckpoint NONE = new RollupCheckpoint(0, 0, 0, 0, 0, List.of(), new Counts(0, 0, 0, 0));

    /**
     * @param commit the one that has written it
     * @param offset of its event. That commit does not know it, and stores the negative distance to its progress
     */
    record Open(RollupInterval span, long commit, long offset) {}

    /** With the real offsets of all windows, if it was read at this one. */
    RollupCheckpoint withAbsoluteOffsets(long checkpointOffset) {
        List<Open> resolved = open.stream()
                .map(window -> window.offset < 0 ? new Open(window.span, window.commit, checkpointOffset + window.offset) : window)
                .toList();
        return new RollupCheckpoint(commit, epoch, offset, closedMs, sealedMs, resolved, counts);
    }

    /** @param lostBatches those that were removed before they were read, or that are damaged */
    record Counts(long folded, long late, long future, long lostBatches) {
        Counts plus(Counts more) {
            return new Counts(
                    folded + more.folded, late + more.late, future + more.future, lostBatches + more.lostBatches);
        }
    }
}
