package io.synap.replication.snapshot;

import static io.synap.replication.AwaitConditions.awaitTrue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.replication.PersistenceOptions;
import io.synap.replication.TestNode;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.log.FsyncPolicy;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** Automatic snapshots. */
final class SnapshotTriggerTest {
    private static final long LOG_BYTES = 10_000;
    private static final Duration MOMENT = Duration.ofMillis(1);

    private final SimulatedFileStore files = new SimulatedFileStore();

    private TestNode node(long logBytes, Duration interval) throws IOException {
        SnapshotOptions options = new SnapshotOptions(logBytes, interval.toMillis(), 0, 3);
        return new TestNode(TestNode.DIRECTORY, files, TestNode.options(FsyncPolicy.OS, options), 1);
    }

    private static void write(TestNode node, long bytes) {
        for (long written = 0; written < bytes; written += 300) {
            node.set(2, "key", new byte[300]);
        }
    }

    @Test
    void walGrowthBeyondThresholdTriggersSnapshot() throws IOException {
        try (TestNode node = node(LOG_BYTES, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            write(node, LOG_BYTES);
            awaitChecking(snapshots, () -> snapshots.completedCount() == 1);
            write(node, LOG_BYTES);
            awaitChecking(snapshots, () -> snapshots.completedCount() == 2);
        }
        try (TestNode node = node(LOG_BYTES, Duration.ZERO)) {
            assertThat(node.persistence().recovery().snapshot()).isPresent();
        }
    }

    @Test
    void requestedSnapshotsKeepTheFallbackWhileItIsNeeded() throws IOException {
        try (TestNode node = node(Long.MAX_VALUE, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            AtomicBoolean isDisconnected = new AtomicBoolean();
            snapshots.keepFallbackWhile(isDisconnected::get);
            SnapshotInfo fallback = writeAndSave(node);
            var _ = writeAndSave(node);

            isDisconnected.set(true);
            var _ = writeAndSave(node);
            SnapshotInfo newest = writeAndSave(node);

            assertThat(node.persistence().manifest().manifest().snapshots()).containsExactly(newest, fallback);
            assertThat(files.exists(fallback.path(TestNode.DIRECTORY))).isTrue();
            assertThat(node.log().oldestSequences().isWithin(fallback.sequences()))
                    .isTrue();

            isDisconnected.set(false);
            SnapshotInfo next = writeAndSave(node);
            assertThat(node.persistence().manifest().manifest().snapshots()).containsExactly(next, newest);
        }
    }

    @Test
    void onlySnapshotBecomesTheFallbackIfTheLogStartsAtIt() throws IOException {
        try (TestNode node = node(Long.MAX_VALUE, Duration.ZERO)) {
            SnapshotInfo only = writeAndSave(node);
            var _ = writeAndSave(node);
            // A full sync leaves one snapshot, and no log before it.
            node.persistence().manifest().change(manifest -> manifest.withSnapshots(List.of(only)));
            assertThat(node.log().oldestSequences().total()).isPositive();
            node.persistence().snapshots().keepFallbackWhile(() -> true);

            var _ = writeAndSave(node);
            SnapshotInfo newest = writeAndSave(node);

            assertThat(node.persistence().manifest().manifest().snapshots()).containsExactly(newest, only);
            assertThat(node.log().oldestSequences().isWithin(only.sequences())).isTrue();
        }
    }

    private static SnapshotInfo writeAndSave(TestNode node) {
        write(node, LOG_BYTES);
        return node.persistence().snapshots().requestSnapshot().join();
    }

    @Test
    void snapshotIsNotUsedForRecoveryUntilAllItsWritesAreCommitted() throws IOException {
        AtomicBoolean agreed = new AtomicBoolean();
        try (TestNode node = node(Long.MAX_VALUE, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            AtomicLong checks = new AtomicLong();
            snapshots.setCommitCheck(shown -> {
                boolean committed = agreed.get();
                checks.incrementAndGet();
                return committed;
            });
            write(node, 300);
            CompletableFuture<SnapshotInfo> taken = snapshots.requestSnapshot();
            try {
                awaitTrue(() -> checks.get() > 0);
                assertThatThrownBy(() -> taken.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
                assertThat(node.persistence().manifest().manifest().snapshots()).isEmpty();
            } finally {
                agreed.set(true);
            }
            assertThat(taken.join().sequences().total()).isPositive();
        }
    }

    @Test
    void snapshotCompletesOnlyAfterWritesCommittedDuringItAreFsyncedToWal() throws IOException {
        try (TestNode node = node(Long.MAX_VALUE, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            AtomicLong agreed = new AtomicLong();
            // The log of a member gets operations after the image was written.
            snapshots.setCommitCheck(shown -> {
                agreed.set(node.set(2, "key", new byte[1]));
                return true;
            });

            snapshots.requestSnapshot().join();

            assertThat(node.log().synced()).isGreaterThanOrEqualTo(agreed.get()).isPositive();
        }
    }

    @Test
    void intervalTriggersSnapshotOnlyIfDataChanged() throws IOException {
        try (TestNode node = node(Long.MAX_VALUE, Duration.ofDays(1))) {
            write(node, 300);
            awaitALook(node.persistence().snapshots());
            assertThat(node.persistence().snapshots().completedCount()).isZero();
        }
        try (TestNode node = node(Long.MAX_VALUE, MOMENT)) {
            Snapshotter snapshots = node.persistence().snapshots();
            // Because of the log that was found at the start.
            awaitChecking(snapshots, () -> snapshots.completedCount() == 1);
            awaitALook(snapshots);
            assertThat(snapshots.completedCount()).isEqualTo(1);
            write(node, 300);
            awaitTrue(() -> snapshots.completedCount() == 2);
        }
    }

    /** Waits until the snapshotter has checked whether a snapshot is due, and has taken it. */
    private static void awaitALook(Snapshotter snapshots) {
        // One check may have started before this call, and the result of the next one is complete before the third.
        long enough = snapshots.dueCheckCount() + 3;
        awaitChecking(snapshots, () -> snapshots.dueCheckCount() >= enough);
    }

    /**
     * Evaluates the condition on the snapshotter's thread, so never during a snapshot. Each such task also causes a
     * check whether a snapshot is due, which otherwise happens only once per second.
     */
    private static void awaitChecking(Snapshotter snapshots, BooleanSupplier condition) {
        awaitTrue(() -> snapshots.runExclusive(condition::getAsBoolean).join());
    }

    @Test
    void failedAutomaticSnapshotIsCountedAndRetriedAtNextTrigger() throws IOException {
        try (TestNode node = node(LOG_BYTES, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            files.fillUpFor(path -> path.toString().endsWith(".writing"));
            write(node, LOG_BYTES);
            awaitChecking(snapshots, () -> snapshots.failedCount() == 1);
            assertThat(snapshots.lastFailure()).hasMessageContaining("No space left");
            files.fillUpFor(path -> false);
            write(node, LOG_BYTES);
            awaitChecking(snapshots, () -> snapshots.completedCount() == 1);
            assertThat(snapshots.failedCount()).isEqualTo(1);
            assertThat(snapshots.lastFailure()).isNull();
            assertThat(node.log().failed()).isFalse();
        }
    }

    @Test
    void snapshotsAreReportedAsFailingFromTheSecondFailureUntilOneSucceeds() throws IOException {
        try (TestNode node = node(Long.MAX_VALUE, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            files.fillUpFor(path -> path.toString().endsWith(".writing"));
            for (int failures = 1; failures <= 3; failures++) {
                assertThatThrownBy(() -> snapshots.requestSnapshot().join()).hasMessageContaining("No space left");
                assertThat(snapshots.isFailing()).isEqualTo(failures > 1);
            }
            files.fillUpFor(path -> false);
            snapshots.requestSnapshot().join();
            assertThat(snapshots.isFailing()).isFalse();
        }
    }

    /** Otherwise each attempt would use more of a full disk. */
    @Test
    void snapshotFileIsDeletedIfManifestWriteFails() throws IOException {
        try (TestNode node = node(Long.MAX_VALUE, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            files.fillUpFor(path -> path.endsWith("MANIFEST.writing"));
            assertThatThrownBy(() -> snapshots.requestSnapshot().join()).hasMessageContaining("No space left");
            assertThat(SnapshotFiles.list(files, TestNode.DIRECTORY)).isEmpty();
            files.fillUpFor(path -> false);
            // The new manifest is in place, but it is unknown whether it is on the disk.
            int[] syncs = new int[1];
            files.failSyncs(path -> path.equals(TestNode.DIRECTORY)
                    && Thread.currentThread().getName().equals("synap-snapshot")
                    && ++syncs[0] == 2);
            assertThatThrownBy(() -> snapshots.requestSnapshot().join()).hasMessageContaining("simulated");
            assertThat(SnapshotFiles.list(files, TestNode.DIRECTORY)).hasSize(1);
            files.failSyncs(path -> false);
            snapshots.requestSnapshot().join();
            snapshots.requestSnapshot().join();
            assertThat(SnapshotFiles.list(files, TestNode.DIRECTORY)).hasSize(2);
        }
    }

    /** A server that is restarted more often than the interval still takes snapshots. */
    @Test
    void restartDoesNotResetTheTimerForPeriodicSnapshots() throws IOException {
        Duration interval = Duration.ofDays(1);
        try (TestNode node = node(Long.MAX_VALUE, interval)) {
            write(node, 300);
        }
        Clock later = Clock.offset(Clock.systemUTC(), interval);
        PersistenceOptions options =
                TestNode.options(FsyncPolicy.OS, new SnapshotOptions(Long.MAX_VALUE, interval.toMillis(), 0, 3));
        try (TestNode node = new TestNode(TestNode.DIRECTORY, files, options, later, 2)) {
            awaitTrue(() -> node.persistence().snapshots().completedCount() == 1);
        }
    }

    @Test
    void outOfMemoryErrorCountsAsFailedSnapshot() throws IOException {
        try (TestNode node = node(LOG_BYTES, Duration.ZERO)) {
            Snapshotter snapshots = node.persistence().snapshots();
            node.state().failImagesFor(new OutOfMemoryError("no native memory"));
            write(node, LOG_BYTES);
            awaitChecking(snapshots, () -> snapshots.failedCount() == 1);
            assertThat(snapshots.lastFailure()).hasMessage("no native memory");
            awaitTrue(() -> noneBeingWritten());
        }
    }

    private boolean noneBeingWritten() {
        try {
            return files.list(TestNode.DIRECTORY).stream().noneMatch(name -> name.endsWith(".writing"));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
