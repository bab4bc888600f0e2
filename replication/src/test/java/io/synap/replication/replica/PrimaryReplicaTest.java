package io.synap.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.EpochSequenceNumbers;
import io.synap.protocol.oplog.ShardControlOperation;
import io.synap.replication.AwaitConditions;
import io.synap.replication.TestNode;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import io.synap.replication.segment.WalSegmentNames;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PrimaryReplicaTest {
    private static byte[] text(int number) {
        return ("value " + number).getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void emptyReplicaGetsOneFullSyncAndThenReplicatesIncrementally() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(1)) {
            for (int i = 0; i < 500; i++) {
                pair.primary.set(i % 64, "key" + i, text(i));
            }
            pair.runUntil(() -> pair.shown && pair.isSame());
            assertThat(pair.copies).isEqualTo(1);

            for (int i = 0; i < 500; i++) {
                pair.primary.set(i % 64, "later" + i, text(i));
                pair.step();
            }
            pair.primary.setBoth(3, 40, "both", text(1));
            pair.runUntil(pair::isSame);
            assertThat(pair.copies).isEqualTo(1);
        }
    }

    @Test
    void replicaResumesWithoutFullSyncAfterDisconnectAndRestart() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(2)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.cut();
            pair.primary.set(2, "second", text(2));
            pair.runUntil(pair::isSame);
            pair.cut();
            pair.reopenReplica();
            pair.primary.set(3, "third", text(3));
            pair.runUntil(() -> pair.shown && pair.isSame());
            assertThat(pair.copies).isEqualTo(1);
        }
    }

    @Test
    void slowReplayDoesNotCountAsSilenceOfThePrimary() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(2, /* stepped= */ true)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            // Both records are sent within the announcement interval, so no message follows the second one.
            pair.primary.set(2, "second", text(2));
            pair.primary.log().step();
            var _ = pair.stepSender();
            var _ = pair.follower.step();
            pair.primary.set(3, "third", text(3));
            pair.primary.log().step();
            var _ = pair.stepSender();
            pair.replayNanos = 2 * ReplicationSender.SILENCE_NANOS_MAX;

            var _ = pair.follower.step();

            assertThat(pair.isSame()).isTrue();
            assertThat(pair.follower.status().stage()).isEqualTo(PrimaryStatus.Stage.STREAMING);
        }
    }

    @Test
    void lagCountsOperationsNotAcknowledgedByReplica() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(3)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.runUntil(() -> pair.replicas.status().getFirst().synced().equals(ReplicationLag.NONE));

            for (int i = 0; i < 7; i++) {
                pair.primary.set(1, "key" + i, text(i));
            }
            ReplicaStatus behind = pair.replicas.status().getFirst();
            assertThat(behind.applied().operations()).isEqualTo(7);
            assertThat(behind.name()).isEqualTo("replica");
            pair.runUntil(() -> pair.replicas.status().getFirst().applied().equals(ReplicationLag.NONE));
        }
    }

    @Test
    void lagAndSentOperationsAreCorrectAcrossSequenceOverflow() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(3)) {
            pair.primary.execute(1, new ShardControlOperation.LoadMigrationChunks(EpochSequenceNumbers.SKIPPED - 3));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.runUntil(() -> pair.replicas.status().getFirst().synced().equals(ReplicationLag.NONE));
            long sent = pair.replicas.sentOperations();

            for (int i = 0; i < 7; i++) {
                pair.primary.set(1, "key" + i, text(i));
            }

            assertThat(pair.replicas.status().getFirst().applied().operations()).isEqualTo(7);
            pair.runUntil(() -> pair.replicas.status().getFirst().applied().equals(ReplicationLag.NONE));
            assertThat(pair.isSame()).isTrue();
            assertThat(pair.replicas.sentOperations() - sent).isEqualTo(7);
        }
    }

    @Test
    void writeCountsAsReplicatedOnlyAfterTheReplicaAcknowledgesIt() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(6)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(
                    () -> pair.replicas.countAcknowledged(pair.primary.log().appended(), true) == 1);
            for (int round = 0; round < 5; round++) {
                pair.cut();
                assertThat(pair.replicas.countAcknowledged(0, false)).isZero();
                pair.primary.set(2, "during the cut " + round, text(round));
                long position = pair.primary.log().appended();
                pair.runUntil(() -> {
                    boolean counts = pair.replicas.countAcknowledged(position, false) == 1;
                    assertThat(!counts || pair.isSame()).isTrue();
                    return counts;
                });
                pair.runUntil(() -> {
                    boolean counts = pair.replicas.countAcknowledged(position, true) == 1;
                    OperationLog log = pair.replica.log();
                    assertThat(!counts || log.synced() == log.appended()).isTrue();
                    return counts;
                });
                assertThat(pair.replicas.countAcknowledged(position + 1, false)).isZero();
            }
            assertThat(pair.copies).isEqualTo(1);
        }
    }

    @Test
    void neitherRecordsNorWaitingClientsWaitForTheAnnouncementInterval() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(7, /* stepped= */ true)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            // The clock stands still from here on, so only the first of these writes can be announced.
            for (int i = 0; i < 2; i++) {
                pair.primary.set(1, "key", text(i));
                exchangeMessages(pair);
                assertThat(pair.isSame()).isTrue();
            }
            long position = pair.primary.log().appended();
            assertThat(pair.replicas.countAcknowledged(position, false)).isZero();
            assertThat(pair.stepSender()).isBetween(1L, 5_000_000L);

            AtomicBoolean woken = new AtomicBoolean();
            pair.replicas.setSenderWakeup(() -> woken.set(true));
            pair.replicas.requestReplication(position, false);
            assertThat(woken).isTrue();
            exchangeMessages(pair);
            assertThat(pair.replicas.countAcknowledged(position, false)).isOne();

            // The announcement between two frames does not delay that of the log's end.
            pair.pass(5_000_000);
            pair.primary.set(1, "small", new byte[5_000]);
            long end = pair.primary.set(1, "does not fit into the same frame", new byte[62_000]);
            for (int i = 0; i < 4; i++) {
                pair.replica.log().step();
                exchangeMessages(pair);
            }
            assertThat(pair.replicas.countAcknowledged(end, false)).isOne();
        }
    }

    private static void exchangeMessages(ReplicaPair pair) {
        pair.primary.log().step();
        pair.stepSender();
        pair.follower.step();
        pair.stepSender();
    }

    @Test
    void replicaFsyncsOnDemandForWaitingClients() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(7)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            // It syncs nothing by itself.
            pair.replicaFsync = FsyncPolicy.OS;
            pair.reopenReplica();
            for (int i = 0; i < 20; i++) {
                pair.primary.set(1, "key" + i, text(i));
                long position = pair.primary.log().appended();
                pair.replicas.requestReplication(position, true);
                pair.runUntil(() -> pair.replicas.countAcknowledged(position, true) == 1);
            }
        }
    }

    @Test
    void lagTimeIncludesUnsentOperations() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(7)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.rate = 100_000;
            for (int i = 0; i < 60; i++) {
                pair.primary.set(1, "key" + i, new byte[5_000]);
            }
            // The test's operations have times of long ago, so the age is large as soon as it is that of an operation.
            pair.runUntil(() -> pair.replicas.status().getFirst().applied().millis() > 1_000_000_000);
        }
    }

    @Test
    void lagTimeIsAgeOfOldestUnacknowledgedOperation() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(10)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.rate = 50_000;
            pair.primary.set(1, "small", new byte[5_000]);
            long position = pair.primary.set(1, "does not fit into the same frame", new byte[62_000]);
            assertThat(pair.primary.awaitSynced(position)).isTrue();
            pair.runUntil(() -> {
                ReplicationLag lag = pair.replicas.status().getFirst().applied();
                assertThat(lag.operations() != 1 || lag.millis() > 1_000_000_000)
                        .isTrue();
                return lag.equals(ReplicationLag.NONE);
            });
        }
    }

    @Test
    void successfulFullSyncIncrementsFullSyncMetricOnce() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(8)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            assertThat(pair.replicas.fullSyncs()).isEqualTo(1);
            assertThat(pair.replicas.failedFullSyncs()).isZero();
        }
    }

    @Test
    void continuouslyLaggingReplicaStillAcknowledgesProgress() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(9)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.rate = 1_000_000;
            byte[] value = new byte[5_000];
            for (int i = 0; i < 120; i++) {
                pair.primary.set(1, "key", value);
            }
            long position = pair.primary.log().appended();
            pair.runUntil(() -> {
                // More is written than can be sent in a step.
                pair.primary.set(1, "key", value);
                return pair.replicas.countAcknowledged(position, false) == 1;
            });
            assertThat(pair.isSame()).isFalse();
        }
    }

    @Test
    void replicaReportsFullDiskAndResumesWhenSpaceIsFreed() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(11)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.replicaFiles.fillUpAfter(0);
            for (int i = 0; i < 100; i++) {
                pair.primary.set(1, "key" + i, new byte[500]);
            }
            pair.runUntil(() -> pair.follower.status().problem().contains("no space is left on the disk"));
            for (int seconds = 0; seconds < 60; seconds++) {
                pair.pass(TimeUnit.SECONDS.toNanos(1));
                pair.step();
                assertThat(pair.follower.status().stage()).isEqualTo(PrimaryStatus.Stage.STREAMING);
            }
            pair.replicaFiles.fillUpAfter(Long.MAX_VALUE);
            pair.runUntil(pair::isSame);
            assertThat(pair.follower.status().problem()).isEmpty();
        }
    }

    @Test
    void corruptWalSegmentTriggersSingleFullSync() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(12)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.cut();
            long segment = pair.primary.log().writtenFilePosition().segment();
            for (int i = 0; i < 100; i++) {
                pair.primary.set(1, "key" + i, new byte[500]);
            }
            assertThat(pair.primary.awaitSynced(pair.primary.log().appended())).isTrue();
            // After the snapshot that the replica has received.
            Path damaged = WalSegmentNames.path(TestNode.DIRECTORY, segment);
            pair.primaryFiles.flip(damaged, pair.primaryFiles.content(damaged).length * 4L);
            pair.runUntil(() -> pair.shown && pair.isSame());
            assertThat(pair.copies).isEqualTo(2);
        }
    }

    @Test
    void replicaServesOldDataAgainAfterAbortedFullSync() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(13)) {
            for (int i = 0; i < 60; i++) {
                pair.primary.set(1, "key" + i, new byte[5_000]);
            }
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.replicas.requireFullSync("replica");
            pair.rate = 50_000;
            pair.cut();
            pair.runUntil(() -> pair.copies == 2);
            assertThat(pair.shown).isFalse();

            pair.secret = "another";
            pair.cut();
            pair.runUntil(() -> pair.follower.status().problem().contains("secret"));
            assertThat(pair.shown).isTrue();
            assertThat(pair.isSame()).isTrue();
        }
    }

    @Test
    void restartedPrimaryDoesNotCountAReplicaAsInSyncUntilItHasCaughtUp() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(14)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.cut();
            pair.primary.set(1, "before the restart", text(2));
            pair.reopenPrimary(pair.primaryFiles);

            pair.runUntil(() -> {
                boolean counts = pair.replicas.countAcknowledged(0, false) == 1;
                assertThat(!counts || pair.isSame()).isTrue();
                return counts;
            });
        }
    }

    @Test
    void replicaRefusesToFollowAPrimaryWhoseDataWasReplacedByAnOlderCopy() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(15)) {
            pair.primary.set(1, "first", text(1));
            pair.primary.close();
            SimulatedFileStore older = pair.primaryFiles.copy();
            pair.openPrimary(pair.primaryFiles);
            pair.primary.set(1, "only in the replica", text(2));
            pair.runUntil(() -> pair.shown && pair.isSame());

            pair.reopenPrimary(older);
            pair.runUntil(() -> pair.follower.status().problem().contains("replaced by an older one"));

            // The primary overtakes the replica, so that the sequences do not show the difference any more.
            pair.primary.passTime(60_000);
            pair.primary.set(1, "other", text(3));
            assertThat(pair.primary.awaitSynced(pair.primary.set(1, "more", text(4))))
                    .isTrue();
            pair.reopenReplica();
            pair.runUntil(() -> pair.follower.status().problem().contains("replaced by an older one"));

            pair.replaces = true;
            pair.reopenReplica();
            pair.runUntil(() -> pair.shown && pair.isSame());
        }
    }

    @Test
    void promotedReplicaRefusesToFollowFormerPrimary() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(16)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.cut();
            var _ = pair.replica.persistence().promote();
            pair.replica.set(1, "of the later primary", text(2));
            pair.reopenReplica();

            pair.runUntil(() -> pair.follower.status().problem().contains("replaced by another primary"));
            assertThat(pair.copies).isEqualTo(1);
        }
    }

    @Test
    void fullSyncWithCorruptSnapshotSucceedsOnSecondAttemptWithFreshSnapshot() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(17)) {
            pair.primary.set(1, "first", new byte[5_000]);
            Path snapshot = pair.primary
                    .persistence()
                    .snapshots()
                    .requestSnapshot()
                    .join()
                    .path(TestNode.DIRECTORY);
            pair.primaryFiles.flip(snapshot, pair.primaryFiles.content(snapshot).length * 4L);

            pair.runUntil(() -> pair.shown && pair.isSame());

            assertThat(pair.copies).isEqualTo(2);
        }
    }

    @Test
    void fullSyncSucceedsEvenIfTheExistingSnapshotOnThePrimaryIsTruncated() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(17)) {
            pair.primary.set(1, "first", new byte[5_000]);
            Path snapshot = pair.primary
                    .persistence()
                    .snapshots()
                    .requestSnapshot()
                    .join()
                    .path(TestNode.DIRECTORY);
            try (var file = pair.primaryFiles.open(snapshot)) {
                file.setSize(file.size() / 2);
            }

            pair.runUntil(() -> pair.shown && pair.isSame());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reconnectingReplicaGetsAFullSyncIfANeededWalSegmentIsTruncatedOrMissing(boolean missing) throws IOException {
        try (ReplicaPair pair = new ReplicaPair(12)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.cut();
            for (int i = 0; i < 100; i++) {
                // Not zeros, because a later mark record would restore them as a hole in the truncated file.
                pair.primary.set(1, "key" + i, "v".repeat(500).getBytes(StandardCharsets.UTF_8));
            }
            assertThat(pair.primary.awaitSynced(pair.primary.log().appended())).isTrue();
            WalPosition end = pair.primary.log().writtenFilePosition();
            if (missing) {
                pair.primaryFiles.delete(WalSegmentNames.path(TestNode.DIRECTORY, end.segment() - 1));
            } else {
                try (var file = pair.primaryFiles.open(WalSegmentNames.path(TestNode.DIRECTORY, end.segment()))) {
                    file.setSize(end.offset() - 300);
                }
            }

            pair.runUntil(() -> pair.shown && pair.isSame());

            assertThat(pair.copies).isEqualTo(2);
        }
    }

    @Test
    void corruptActiveSegmentTriggersSingleFullSync() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(18)) {
            pair.primary.set(1, "first", text(1));
            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.cut();
            assertThat(pair.primary.awaitSynced(pair.primary.set(1, "damaged", new byte[500])))
                    .isTrue();
            WalPosition end = pair.primary.log().writtenFilePosition();
            pair.primaryFiles.flip(WalSegmentNames.path(TestNode.DIRECTORY, end.segment()), (end.offset() - 300) * 8);

            pair.runUntil(() -> pair.shown && pair.isSame());
            pair.primary.set(1, "later", text(2));
            pair.runUntil(pair::isSame);

            assertThat(pair.copies).isEqualTo(2);
        }
    }

    @Test
    void primaryRetainsWalForSlowFullSyncBeyondTheByteLimitOnlyWhileItsDiskHasSpace() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(19)) {
            for (int i = 0; i < 60; i++) {
                pair.primary.set(1, "large" + i, new byte[5_000]);
            }
            pair.rate = 1_000;
            pair.runUntil(() -> pair.copies == 1);
            pair.pass(TimeUnit.SECONDS.toNanos(2));
            pair.step();
            ShardSequenceVector needed = pair.primary
                    .persistence()
                    .manifest()
                    .manifest()
                    .snapshots()
                    .getFirst()
                    .sequences();

            writeSnapshots(pair);
            assertThat(pair.primary.log().oldestSequences().isWithin(needed)).isTrue();
            assertThat(pair.replicas.status().getFirst().applied().operations()).isGreaterThan(100);

            pair.primary.log().retentionHolds().setBytesMax(1_000);
            writeSnapshots(pair);
            assertThat(pair.primary.log().oldestSequences().isWithin(needed)).isTrue();

            pair.primary.persistence().historyFiles().setOptions(new HistoryFileStoreOptions(0, Long.MAX_VALUE));
            writeSnapshots(pair);
            pair.runUntil(() -> pair.follower.status().problem().contains("replication.log_bytes_max"));

            pair.rate = 0;
            pair.runUntil(() -> pair.shown && pair.isSame());
        }
    }

    @Test
    void replicaThatLoadsItsSnapshotWhileMoreThanTheByteLimitIsWrittenNeedsOneFullSync() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(22)) {
            pair.primary.log().retentionHolds().setBytesMax(1_000);
            writeSnapshots(pair);
            TestNode beforeFullSync = pair.replica;
            pair.runUntil(() -> pair.copies == 1 && !pair.replica.equals(beforeFullSync));
            pair.cut();

            writeSnapshots(pair);

            pair.runUntil(() -> pair.shown && pair.isSame());
            assertThat(pair.copies).isEqualTo(1);
        }
    }

    @Test
    void fullDiskEndsTheWalHoldOfAnAbsentReplica() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(21)) {
            pair.primary.set(1, "key", new byte[5]);
            pair.runUntil(() -> pair.shown && pair.isSame());
            ShardSequenceVector needed = ShardSequenceVector.of(pair.replica.state()::sequence);
            pair.cut();
            DiskHistoryFileStore history = pair.primary.persistence().historyFiles();
            history.setOptions(new HistoryFileStoreOptions(0, Long.MAX_VALUE));
            history.recordRefusedAppend();
            writeSnapshots(pair);
            assertThat(pair.primary.log().oldestSequences().isWithin(needed)).isTrue();

            pair.skippedMillis.set(60_000);

            AwaitConditions.awaitTrue(
                    () -> !pair.primary.log().oldestSequences().isWithin(needed));
            pair.runUntil(() -> pair.shown && pair.isSame());
        }
    }

    /** Takes enough snapshots that the primary itself no longer needs its earlier WAL segments. */
    private static void writeSnapshots(ReplicaPair pair) {
        for (int snapshot = 0; snapshot < 3; snapshot++) {
            for (int i = 0; i < 100; i++) {
                pair.primary.set(1, "key", new byte[2_000]);
            }
            var _ = pair.primary.persistence().snapshots().requestSnapshot().join();
        }
    }

    @Test
    void replicaRejectsLogDataFromUnauthenticatedPrimary() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(20)) {
            pair.greetsWith(
                    new ReplicationMessage.Challenge(ReplicationSender.PROTOCOL_VERSION, new byte[32]),
                    new ReplicationMessage.LogBytes(new byte[1]));

            pair.runUntil(() -> pair.follower.status().problem().contains("unexpected message"));
        }
    }

    @Test
    void replicaRejectsAPrimaryWithADifferentReplicationProtocolVersion() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(21)) {
            pair.greetsWith(new ReplicationMessage.Challenge(ReplicationSender.PROTOCOL_VERSION + 1, new byte[32]));

            pair.runUntil(() -> pair.follower.status().problem().contains("both need the same version"));
        }
    }

    @Test
    void replicaWithWrongSecretIsRejected() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(4)) {
            pair.secret = "another";
            pair.runUntil(() -> pair.follower.status().problem().contains("secret"));
            assertThat(pair.copies).isZero();
        }
    }

    @Test
    void replicaThatDiscardedItsDataIsIncompleteWithoutItsStateFileUntilItHasCaughtUp() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(5)) {
            pair.replica.set(1, "own", text(1));
            pair.replaces = true;
            pair.reopenReplica();
            ReplicaPair.FOLLOWING.updateMarker(pair.replicaFiles, ReplicaPair.REPLICA);
            ReplicationReceiver beforeFullSync = pair.follower;
            pair.runUntil(() -> !pair.follower.equals(beforeFullSync));
            assertThat(pair.copies).isEqualTo(1);
            assertThat(isCompleteWithoutStateFile(pair)).isFalse();

            pair.runUntil(() -> pair.shown);
            assertThat(isCompleteWithoutStateFile(pair)).isTrue();
        }
    }

    private static boolean isCompleteWithoutStateFile(ReplicaPair pair) throws IOException {
        pair.replicaFiles.delete(ReplicaPair.REPLICA.resolve(ReplicaOfState.NAME));
        return ReplicaOfState.load(pair.replicaFiles, ReplicaPair.REPLICA, ReplicaPair.FOLLOWING.primary())
                .completeAt()
                .isWithin(ShardSequenceVector.ZERO);
    }

    @Test
    void fullSyncOverwritesAReplicasOwnDataOnlyIfExplicitlyAllowed() throws IOException {
        try (ReplicaPair pair = new ReplicaPair(5)) {
            pair.replica.set(1, "own", text(1));
            pair.runUntil(() -> pair.follower.status().problem().contains("1 operation of its own"));
            assertThat(pair.copies).isZero();

            pair.replaces = true;
            pair.reopenReplica();
            pair.runUntil(() -> pair.shown && pair.isSame());
            assertThat(pair.replicaFiles.list(ReplicaPair.REPLICA.resolve("replaced")))
                    .isEmpty();
        }
    }
}
