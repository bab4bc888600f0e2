package io.synap.replication.undo;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.snapshot.SnapshotInfo;
import io.synap.replication.snapshot.StorageManifest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The automatic limit, with sizes that no test can write. */
final class UndoRetentionTest {
    private static final long GB = 1L << 30;
    private static final long SMALL = 1 << 20;
    private static final long LARGE_DISK = 1000 * GB;

    @Test
    void flushDoesNotShrinkTheLimitBelowTheDataBeforeIt() {
        assertThat(keptNumbers(LARGE_DISK, GB, 50 * GB, SMALL, SMALL)).containsExactly(1L, 2L, 3L);
    }

    @Test
    void smallDataKeepsGigabytesOfAFastLog() {
        List<Long> kept = keptNumbers(LARGE_DISK, 5 * GB, SMALL, SMALL, SMALL, SMALL, SMALL, SMALL, SMALL);

        assertThat(kept).containsExactly(3L, 4L, 5L, 6L, 7L);
    }

    @Test
    void archiveTakesAtMostHalfOfTheSpareSpace() {
        assertThat(keptNumbers(22 * GB, 5 * GB, SMALL, SMALL, SMALL, SMALL, SMALL))
                .containsExactly(2L, 3L, 4L, 5L);
    }

    @Test
    void flushedHistoryFilesExtendTheLimitUpToHalfOfTheSpareSpace() {
        NavigableMap<Long, Long> history = new TreeMap<>(Map.of(2L, 50 * GB));

        assertThat(keptNumbers(history, LARGE_DISK, GB, SMALL, SMALL, SMALL)).containsExactly(1L, 2L, 3L);
        assertThat(keptNumbers(history, 90 * GB, GB, SMALL, SMALL, SMALL)).containsExactly(2L, 3L);
    }

    private static List<Long> keptNumbers(long availableBytes, long logBytes, long... snapshotBytes) {
        return keptNumbers(new TreeMap<>(), availableBytes, logBytes, snapshotBytes);
    }

    /** The snapshots are a second apart, with one segment between them. The last two are live. */
    private static List<Long> keptNumbers(
            NavigableMap<Long, Long> historyBytes, long availableBytes, long logBytes, long... snapshotBytes) {
        List<UndoBase> bases = new ArrayList<>();
        List<SnapshotInfo> snapshots = new ArrayList<>();
        NavigableMap<Long, Long> segmentBytes = new TreeMap<>();
        for (long bytes : snapshotBytes) {
            long number = bases.size() + 1L;
            snapshots.addFirst(new SnapshotInfo(number, ReplicationHistoryId.NONE, 0, bytes, ShardSequenceVector.ZERO));
            bases.add(new UndoBase(Optional.of(snapshots.getFirst()), number * 1000, number));
            if (number <= snapshotBytes.length - 2) {
                segmentBytes.put(number, logBytes);
            }
        }
        ReplicationHistory history =
                new ReplicationHistory(ReplicationHistoryId.NONE, new ReplicationHistory.Origin.Initial(), 0);
        StorageManifest manifest = new StorageManifest(List.of(history), snapshots.subList(0, 2), 0);
        UndoRetention retention = new UndoRetention(
                new UndoOptions(86_400_000, 0, GB),
                new UndoChain(manifest, List.of(), bases),
                segmentBytes,
                historyBytes);
        return retention.keptBases(0, 10_000, availableBytes).stream()
                .map(UndoBase::number)
                .toList();
    }
}
