package io.synap.replication.undo;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;

/**
 * Decides which bases the undo archive keeps. The oldest of them determines its segments and history files. Confined to
 * the lock of its {@link UndoArchive}.
 *
 * <ol>
 *   <li>A base expires when the next one is older than the window.
 *   <li>A snapshot is dropped if its neighbours are at most a spacing apart, both in time and in bytes of the log. The
 *       spacing is a quarter of the window and of the limit, so the loss of the oldest base never takes much more.
 *   <li>The oldest bases are dropped while the archive exceeds its limit.
 * </ol>
 *
 * @param segmentBytes the sizes of the archived segments, by their numbers
 * @param historyBytes the sizes of the archived history files, by the first snapshot that does not need them
 */
record UndoRetention(
        UndoOptions options,
        UndoChain chain,
        NavigableMap<Long, Long> segmentBytes,
        NavigableMap<Long, Long> historyBytes) {
    private static final int SPACINGS = 4;

    /** The automatic limit of small data. It holds minutes of the fastest log, and a day of 1,500 small writes a second. */
    private static final long AUTO_BYTES_MIN = 16L << 30;

    /** The automatic limit of large data, in snapshots: enough for the spaced ones and their log. */
    private static final int AUTO_SNAPSHOTS = 8;

    /**
     * Returns the bases to keep, oldest first, including the live ones.
     *
     * @param numberMin the lowest number of a base that may be kept
     * @param availableBytes the disk space that would be free without the archive
     */
    List<UndoBase> keptBases(long numberMin, long nowMillis, long availableBytes) {
        long bytesMax = bytesMax(availableBytes);
        List<UndoBase> kept = new ArrayList<>(chain.bases());
        kept.removeIf(base -> base.number() < numberMin);
        while (canDropOldest(kept) && kept.get(1).stateMillis() <= nowMillis - options.windowMillis()) {
            kept.removeFirst();
        }
        int i = 1;
        while (i + 1 < kept.size() && isArchived(kept.get(i))) {
            if (isWithinSpacing(kept.get(i - 1), kept.get(i + 1), bytesMax)) {
                kept.remove(i);
            } else {
                i++;
            }
        }
        while (canDropOldest(kept) && bytesOf(kept) > bytesMax) {
            kept.removeFirst();
        }
        return kept;
    }

    /**
     * The automatic limit follows the largest base and not the present data, because after a flush the archive must
     * still hold the data from before it. History files are part of that data, although no snapshot contains them.
     */
    private long bytesMax(long availableBytes) {
        long nextSnapshotBytes =
                chain.bases().isEmpty() ? 0 : chain.bases().getLast().bytes();
        long spareBytes = Math.max(0, availableBytes - options.diskReserveBytes() - nextSnapshotBytes);
        if (options.bytesMax() > 0) {
            return Math.min(options.bytesMax(), spareBytes);
        }
        long largestBytes =
                chain.bases().stream().mapToLong(UndoBase::bytes).max().orElse(0);
        long wantedBytes = Math.max(AUTO_BYTES_MIN, AUTO_SNAPSHOTS * largestBytes) + sum(historyBytes);
        return Math.min(wantedBytes, spareBytes / 2);
    }

    private boolean canDropOldest(List<UndoBase> bases) {
        return bases.size() > 1 && isArchived(bases.getFirst());
    }

    private boolean isArchived(UndoBase base) {
        return base.number() < UndoChain.oldestLiveNumber(chain.manifest());
    }

    /** The empty state replaces no snapshot: while its segment is live, it outlasts the history files that it needs. */
    private boolean isWithinSpacing(UndoBase previous, UndoBase next, long bytesMax) {
        long logBytes = sum(segmentBytes.tailMap(previous.firstSegment(), true))
                - sum(segmentBytes.tailMap(next.firstSegment(), true));
        return previous.snapshot().isPresent()
                && next.stateMillis() - previous.stateMillis() <= options.windowMillis() / SPACINGS
                && logBytes <= bytesMax / SPACINGS;
    }

    /** The size of the archive with these bases. */
    long bytesOf(List<UndoBase> bases) {
        if (bases.isEmpty()) {
            return 0;
        }
        return bases.stream()
                        .filter(this::isArchived)
                        .mapToLong(UndoBase::bytes)
                        .sum()
                + sum(segmentBytes.tailMap(bases.getFirst().firstSegment(), true))
                + sum(historyBytes.tailMap(bases.getFirst().number(), false));
    }

    private static long sum(NavigableMap<Long, Long> sizes) {
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }
}
