package io.synap.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.OperationCodec;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.history.ReplicationHistory;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalPosition;
import io.synap.replication.segment.WalSegmentNames;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Full disks, failed fsyncs, failed snapshots, directories in use. */
final class DiskFailureTest {
    private final SimulatedFileStore files = new SimulatedFileStore();

    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void walStaysFailedAfterAnFsyncErrorEvenIfTheDiskRecovers(FsyncPolicy policy) throws IOException {
        TestNode node = new TestNode(files, policy, 1);
        assertThat(node.awaitSynced(node.set(0, "a", new byte[5]))).isTrue();
        long synced = node.log().synced();
        files.failSyncs(path -> path.toString().contains("log-"));
        assertThat(node.awaitSynced(node.set(0, "b", new byte[5]))).isFalse();
        files.failSyncs(path -> false);
        assertThat(node.log().failed()).isTrue();
        assertThat(node.log().hasCapacity(10)).isFalse();
        assertThat(node.log().synced()).isEqualTo(synced);
        assertThatThrownBy(node::close).hasMessageContaining("failed");
    }

    /** After a failed fsync, startup reads the data from the page cache although it never reached the disk. */
    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void writeWhoseFsyncFailedIsMadeDurableByTheNextStartup(FsyncPolicy policy) throws IOException {
        TestNode node = new TestNode(files, policy, 1);
        assertThat(node.awaitSynced(node.set(0, "a", new byte[600]))).isTrue();
        files.failSyncs(path -> path.toString().contains("log-"));
        assertThat(node.awaitSynced(node.set(0, "b", new byte[600]))).isFalse();
        files.failSyncs(path -> false);
        files.killProcess();
        node.abandon();
        TestNode second = new TestNode(files, policy, 2);
        assertThat(second.state().operations(0)).isEqualTo(2);
        assertThat(second.awaitSynced(second.set(0, "c", new byte[5]))).isTrue();
        files.cutPower();
        second.abandon();
        files.restorePower(new Random(1));
        try (TestNode third = new TestNode(files, policy, 3)) {
            assertThat(third.state().operations(0)).isEqualTo(3);
        }
    }

    @Test
    void failedFsyncOnCloseCountsAsUncleanShutdown() throws IOException {
        TestNode node = new TestNode(files, FsyncPolicy.ALWAYS, 1);
        node.awaitSynced(node.set(0, "a", new byte[5]));
        files.failSyncs(path -> path.toString().contains("log-"));
        assertThatThrownBy(node::close).hasMessageContaining("failed");
        files.failSyncs(path -> false);
        try (TestNode after = new TestNode(files, FsyncPolicy.ALWAYS, 2)) {
            assertThat(after.state().operations(0)).isEqualTo(1);
            assertThat(after.persistence().recovery().describe()).contains("had not been closed");
        }
    }

    /** Segments reserve their space in advance, so a full disk is detected while there is space for deletes. */
    @ParameterizedTest
    @EnumSource(FsyncPolicy.class)
    void writesResumeWithoutDataLossOnceAFullDiskHasFreeSpaceAgain(FsyncPolicy policy) throws IOException {
        int written = 0;
        PersistenceOptions usual = TestNode.options(policy);
        PersistenceOptions options =
                new PersistenceOptions(usual.log().withSegmentBytes(64 << 10), usual.snapshots(), usual.loadThreads());
        try (TestNode node = new TestNode(TestNode.DIRECTORY, files, options, 1)) {
            files.fillUpAfter(0);
            for (LogCapacity capacity : new LogCapacity[] {LogCapacity.REMOVALS_ONLY, LogCapacity.NONE}) {
                while (node.log().capacity().compareTo(capacity) < 0) {
                    long position = node.set(0, "a" + written++, new byte[400]);
                    node.log().requestSync();
                    // Data that was accepted just before the disk was known to be full waits for space.
                    AwaitConditions.awaitTrue(
                            () -> node.log().synced() >= position || node.log().capacity() == LogCapacity.NONE);
                }
            }
            files.fillUpAfter(Long.MAX_VALUE);
            AwaitConditions.awaitTrue(() -> node.log().capacity() == LogCapacity.ENOUGH);
            for (int i = 0; i < 100; i++) {
                node.set(0, "a" + written++, new byte[100]);
            }
        }
        try (TestNode after = new TestNode(files, policy, 2)) {
            assertThat(after.state().operations(0)).isEqualTo(written);
        }
    }

    /** A transient cause, such as a lack of file descriptors, can be gone long before the segment is needed. */
    @Test
    void failedSegmentPreallocationIsRetried() throws IOException {
        PersistenceOptions usual = TestNode.options(FsyncPolicy.ALWAYS);
        PersistenceOptions options =
                new PersistenceOptions(usual.log().withSegmentBytes(8 << 10), usual.snapshots(), usual.loadThreads());
        AtomicBoolean hasFailed = new AtomicBoolean();
        files.failSyncs(path -> path.toString().contains("log-0000000000000002") && !hasFailed.getAndSet(true));
        try (TestNode node = new TestNode(TestNode.DIRECTORY, files, options, 1)) {
            for (int i = 0; i < 30; i++) {
                assertThat(node.awaitSynced(node.set(0, "a", new byte[400]))).isTrue();
            }
            assertThat(hasFailed).isTrue();
        }
    }

    /** The fsync of the directory follows the rename, and needs one more file descriptor. */
    @Test
    void segmentPreallocationThatFailsAfterRenameIsRetried() throws IOException {
        PersistenceOptions usual = TestNode.options(FsyncPolicy.ALWAYS);
        PersistenceOptions options =
                new PersistenceOptions(usual.log().withSegmentBytes(8 << 10), usual.snapshots(), usual.loadThreads());
        AtomicBoolean hasFailed = new AtomicBoolean();
        files.failSyncs(path -> path.equals(TestNode.DIRECTORY)
                && Thread.currentThread().getName().equals("synap-log-prepare")
                && !hasFailed.getAndSet(true));
        try (TestNode node = new TestNode(TestNode.DIRECTORY, files, options, 1)) {
            for (int i = 0; i < 30; i++) {
                assertThat(node.awaitSynced(node.set(0, "a", new byte[400]))).isTrue();
            }
            assertThat(hasFailed).isTrue();
        }
        try (TestNode after = new TestNode(files, FsyncPolicy.ALWAYS, 2)) {
            assertThat(after.state().operations(0)).isEqualTo(30);
        }
    }

    /** Segments shrink as the disk fills up. The first segment after a startup on a full disk is small too. */
    @Test
    void walOnFullDiskStillHasSpaceForDeletesEvenWithSmallSegments() throws IOException {
        PersistenceOptions usual = TestNode.options(FsyncPolicy.ALWAYS);
        PersistenceOptions options =
                new PersistenceOptions(usual.log().withSegmentBytes(8 << 10), usual.snapshots(), usual.loadThreads());
        files.fillUpFor(path -> path.toString().contains("0000000000000002"));
        try (TestNode node = new TestNode(TestNode.DIRECTORY, files, options, 1)) {
            AwaitConditions.awaitTrue(() -> node.log().capacity() != LogCapacity.ENOUGH);
            for (int i = 0; i < 10; i++) {
                assertThat(node.log().capacity()).isEqualTo(LogCapacity.REMOVALS_ONLY);
                assertThat(node.awaitSynced(node.set(0, "a", new byte[0]))).isTrue();
            }
        }
    }

    /** A snapshot requests a segment after history was trimmed, which is the remedy for a full disk. */
    @Test
    void walKeepsWritingToItsCurrentSegmentIfTheDiskIsTooFullForANewOne() throws IOException {
        PersistenceOptions usual = TestNode.options(FsyncPolicy.ALWAYS);
        PersistenceOptions options =
                new PersistenceOptions(usual.log().withSegmentBytes(64 << 10), usual.snapshots(), usual.loadThreads());
        files.fillUpFor(path -> path.toString().contains("log-0000000000000002"));
        try (TestNode node = new TestNode(TestNode.DIRECTORY, files, options, 1)) {
            node.log().requestSegmentRoll();
            long position = node.set(0, "a", new byte[5]);
            AwaitConditions.awaitTrue(
                    () -> node.log().synced() >= position || node.log().capacity() == LogCapacity.NONE);
            assertThat(node.log().capacity()).isEqualTo(LogCapacity.ENOUGH);
            node.persistence().snapshots().requestSnapshot().join();

            files.fillUpFor(path -> false);
            AwaitConditions.awaitTrue(() -> {
                // This only wakes the writer.
                node.log().requestSync();
                return node.log().writtenFilePosition().segment() == 2;
            });
        }
    }

    @Test
    void pendingRecordIsSyncedOnceDiskSpaceIsFreed() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.EVERYSEC, 1)) {
            files.fillUpAfter(1000);
            // Larger than a segment, so its space was not reserved.
            long position = node.set(0, "large", new byte[20_000]);
            AwaitConditions.awaitTrue(() -> node.log().capacity() == LogCapacity.NONE);
            files.fillUpAfter(Long.MAX_VALUE);
            assertThat(node.awaitSynced(position)).isTrue();
        }
        try (TestNode after = new TestNode(files, FsyncPolicy.EVERYSEC, 2)) {
            assertThat(after.state().operations(0)).isEqualTo(1);
        }
    }

    @Test
    void startupErrorOnFullDiskNamesDataDirectory() {
        files.fillUpAfter(100);
        assertThatThrownBy(() -> new TestNode(files, FsyncPolicy.OS, 1))
                .isInstanceOf(UnusableDataDirectoryException.class)
                .hasMessageContaining("no space is left for " + TestNode.DIRECTORY);
    }

    @Test
    void fullDiskDuringSnapshotFailsSnapshotButNotWal() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.EVERYSEC, 1)) {
            node.set(0, "a", new byte[5]);
            files.fillUpFor(path -> path.toString().endsWith(".writing"));
            assertThatThrownBy(() ->
                            node.persistence().snapshots().requestSnapshot().join())
                    .isInstanceOf(CompletionException.class)
                    .hasMessageContaining("No space left");
            assertThat(files.list(TestNode.DIRECTORY)).noneMatch(n -> n.endsWith(".writing"));
            files.fillUpFor(path -> false);
            assertThat(node.log().failed()).isFalse();
            assertThat(node.awaitSynced(node.set(0, "b", new byte[5]))).isTrue();
            node.persistence().snapshots().requestSnapshot().join();
            assertThat(node.persistence().snapshots().completedCount()).isEqualTo(1);
        }
    }

    @Test
    void snapshotAbortedByTooManyConcurrentWritesIsRetriedTwiceBeforeFailing() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
                node.set(shard, "a", new byte[5]);
            }
            node.state().failImages(2);
            node.persistence().snapshots().requestSnapshot().join();
            node.state().failImages(3);
            assertThatThrownBy(() ->
                            node.persistence().snapshots().requestSnapshot().join())
                    .hasMessageContaining("too much changed");
        }
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 2)) {
            assertThat(node.state().operations(63)).isEqualTo(1);
            assertThat(node.persistence().recovery().snapshot()).isPresent();
        }
    }

    @Test
    void powerLossDuringSnapshotKeepsPreviousSnapshotUsable() throws IOException {
        for (int cut = 0; cut < 40; cut++) {
            SimulatedFileStore each = new SimulatedFileStore();
            TestNode node = new TestNode(each, FsyncPolicy.ALWAYS, cut);
            for (int i = 0; i < 40; i++) {
                node.set(i % 4, "key" + i, new byte[300]);
            }
            node.persistence().snapshots().requestSnapshot().join();
            node.awaitSynced(node.set(5, "after", new byte[5]));
            each.cutPowerAfter(cut);
            node.persistence()
                    .snapshots()
                    .requestSnapshot()
                    .exceptionally(e -> null)
                    .join();
            each.cutPower();
            node.abandon();
            each.restorePower(new Random(cut));
            try (TestNode after = new TestNode(each, FsyncPolicy.ALWAYS, 2)) {
                assertThat(after.state().operations(5)).isEqualTo(1);
                assertThat(after.persistence().recovery().sequences().total()).isEqualTo(41);
                assertThat(after.persistence().recovery().snapshot()).isPresent();
            }
        }
    }

    @Test
    void walTrimmingKeepsTwoSnapshotsAndAllWritesRemainRecoverable() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            for (int i = 0; i < 300; i++) {
                node.set(i % 4, "key" + i, new byte[300]);
                if (i % 60 == 59) {
                    node.persistence().snapshots().requestSnapshot().join();
                }
            }
            assertThat(files.list(TestNode.DIRECTORY))
                    .filteredOn(name -> name.endsWith(".snapshot"))
                    .hasSize(2);
            assertThat(files.exists(TestNode.DIRECTORY.resolve("log-0000000000000001.segment")))
                    .isFalse();
        }
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 2)) {
            assertThat(node.persistence().recovery().sequences().total()).isEqualTo(300);
        }
    }

    @Test
    void failedSegmentDeletionLeavesNoGapInWal() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            files.failDeletions(path -> path.toString().endsWith("2.segment"));
            for (int i = 0; i < 300; i++) {
                node.set(i % 4, "key" + i, new byte[300]);
                if (i % 60 == 59) {
                    node.persistence()
                            .snapshots()
                            .requestSnapshot()
                            .exceptionally(e -> null)
                            .join();
                }
            }
            List<Long> kept = WalSegmentNames.list(files, TestNode.DIRECTORY);
            assertThat(kept.getFirst()).isEqualTo(2);
            assertThat(kept.getLast() - kept.getFirst()).isEqualTo(kept.size() - 1);
            assertThat(node.log().bytesAfter(new WalPosition(2, 0)))
                    .as("the undeleted segment counts towards the log size")
                    .isGreaterThan(node.log().bytesAfter(new WalPosition(3, 0)));
            files.failDeletions(path -> false);
            node.persistence().snapshots().requestSnapshot().join();
            assertThat(WalSegmentNames.list(files, TestNode.DIRECTORY).getFirst())
                    .isGreaterThan(2);
        }
    }

    @Test
    void startupFailsIfAnotherServerIsUsingTheDataDirectory() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            assertThat(node.persistence().directory()).isEqualTo(TestNode.DIRECTORY);
            assertThatThrownBy(() -> new TestNode(files, FsyncPolicy.OS, 2))
                    .isInstanceOf(UnusableDataDirectoryException.class)
                    .hasMessageContaining("in use by another server");
        }
    }

    @Test
    void replicationIdChangesAfterCrashButNotAfterCleanRestart() throws IOException {
        ReplicationHistory founded;
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1)) {
            founded = node.persistence().history();
            node.awaitSynced(node.set(3, "a", new byte[5]));
        }
        TestNode second = new TestNode(files, FsyncPolicy.OS, 2);
        assertThat(second.persistence().history()).isEqualTo(founded);
        files.killProcess();
        second.abandon();
        try (TestNode third = new TestNode(files, FsyncPolicy.OS, 3)) {
            assertThat(third.persistence().history().origin())
                    .isInstanceOfSatisfying(ReplicationHistory.Origin.Branched.class, branched -> {
                        assertThat(branched.parent()).isEqualTo(founded.id());
                        assertThat(branched.branch().get(3)).isEqualTo(1);
                    });
        }
    }

    @Test
    void appendToFullWalBufferBlocksInsteadOfLosingRecords() throws IOException {
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 1);
                FileIoBuffer operation = new FileIoBuffer(1024)) {
            int length = OperationCodec.encode(TestOperations.set("a", new byte[800]), operation.address());
            for (int i = 1; i <= 500; i++) {
                node.log().append(i % 2, (i + 1) / 2, 1, operation.address(), length);
            }
            assertThat(node.log().failed()).isFalse();
        }
        try (TestNode node = new TestNode(files, FsyncPolicy.OS, 2)) {
            assertThat(node.persistence().recovery().replayed()).isEqualTo(500);
        }
    }

    @Test
    void appendToFailedWalThrowsInsteadOfOverwritingUnsyncedRecords() throws IOException {
        TestNode node = new TestNode(files, FsyncPolicy.OS, 1);
        FileIoBuffer operation = new FileIoBuffer(1024);
        files.failSyncs(path -> true);
        node.awaitSynced(node.set(0, "a", new byte[5]));
        assertThat(node.log().failed()).isTrue();
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100; i++) {
                        node.log().append(1, i + 1, 1, operation.address(), 800);
                    }
                })
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("the log has failed");
        node.abandon();
        operation.close();
    }
}
