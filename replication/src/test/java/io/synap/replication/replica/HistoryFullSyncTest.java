package io.synap.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.replication.AwaitConditions;
import io.synap.replication.TestNode;
import io.synap.replication.tiering.DiskHistoryFileStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The transfer of history files. The test adds runs to the primary's store itself, so nothing refers to them on the replica. */
class HistoryFullSyncTest {
    private static final int RUN_BYTES = 200 << 10;

    private ReplicaPair pair;

    @BeforeEach
    void start() throws IOException {
        open(1);
    }

    private void open(long seed) throws IOException {
        pair = new ReplicaPair(seed, true);
        write(1);
    }

    private void write(int keys) {
        for (int i = 0; i < keys; i++) {
            byte[] value = new byte[900];
            pair.random.nextBytes(value);
            pair.primary.set(1, "key" + i, value);
            pair.primary.log().step();
        }
    }

    @AfterEach
    void stop() throws IOException {
        pair.close();
    }

    private DiskHistoryFileStore source() {
        return pair.primary.persistence().historyFiles();
    }

    private DiskHistoryFileStore target() {
        return pair.replica.persistence().historyFiles();
    }

    private List<HistoryFileId> received() {
        return HistoryWorkload.stored(pair.replica.persistence(), pair.replicaFiles);
    }

    /** Adds runs to the primary, and writes their files. */
    private List<HistoryFileId> seal(int count) {
        List<HistoryFileId> runs = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            runs.add(add(source()));
        }
        return runs;
    }

    private HistoryFileId add(DiskHistoryFileStore store) {
        HistoryFileId fileId = HistoryFileId.random(pair.random);
        byte[] content = new byte[RUN_BYTES];
        pair.random.nextBytes(content);
        store.add(fileId, RUN_BYTES, address -> RawMemory.copy(content, 0, address, RUN_BYTES));
        store.retain(fileId, RUN_BYTES);
        assertThat(store.step()).isTrue();
        return fileId;
    }

    /** Lets the node delete all files and log segments that nothing holds. */
    private static void reclaim(TestNode node) {
        for (int i = 0; i < 2; i++) {
            var taken = node.persistence().snapshots().requestSnapshot();
            node.persistence().snapshots().step();
            assertThat(taken).isCompleted();
        }
        while (node.persistence().historyFiles().step()) {
            // Each step deletes a file.
        }
    }

    private void awaitCopyWith(List<HistoryFileId> runs) {
        pair.runUntil(() -> pair.shown && pair.isSame());
        for (HistoryFileId fileId : runs) {
            assertThat(target().isStored(fileId)).as("%s", fileId).isTrue();
            assertThat(pair.replicaFiles.content(target().path(fileId)))
                    .isEqualTo(pair.primaryFiles.content(source().path(fileId)));
        }
    }

    /** Adds a run after the replica has fetched all others, and has asked for the snapshot. */
    private HistoryFileId sealJustBeforeTheSnapshot() {
        pair.takesSnapshots = false;
        for (int i = 0; i < 20; i++) {
            pair.step();
        }
        pair.takesSnapshots = true;
        return add(source());
    }

    @Test
    void replicaReceivesAStreamSegmentEvenIfThePrimaryCouldNotWriteItToDisk() {
        HistoryFileId fileId = HistoryFileId.random(pair.random);
        pair.primaryFiles.fillUpFor(file -> file.toString().contains(fileId.toString()));
        source().add(fileId, RUN_BYTES, address -> RawMemory.fill(address, RUN_BYTES, (byte) 7));
        source().retain(fileId, RUN_BYTES);

        pair.runUntil(() -> pair.shown && pair.isSame());
        var _ = target().step();

        assertThat(source().isStored(fileId)).isFalse();
        assertThat(target().isStored(fileId)).isTrue();
    }

    @Test
    void fullSyncSucceedsIfWalIsTrimmedWhileStreamSegmentFilesAreTransferred() {
        List<HistoryFileId> runs = seal(8);
        pair.primary.log().retentionHolds().setBytesMax(1);
        pair.rate = 1 << 20;

        for (int copied = 1; copied < runs.size() - 1; copied++) {
            int wanted = copied;
            pair.runUntil(() -> received().size() >= wanted);
            write(30);
            reclaim(pair.primary);
        }

        awaitCopyWith(runs);
        assertThat(pair.copies).isEqualTo(1);
        assertThat(pair.replicas.failedFullSyncs()).isZero();
    }

    @Test
    void streamSegmentsCreatedDuringFullSyncAreSentBeforeTheSnapshot() {
        List<HistoryFileId> runs = seal(6);
        pair.rate = 1 << 20;
        pair.runUntil(() -> !received().isEmpty());
        PrimaryStatus status = pair.follower.status();
        assertThat(status.stage()).isEqualTo(PrimaryStatus.Stage.COPYING);
        assertThat(status.copyBytes()).isEqualTo(6 * source().fileBytes(runs.getFirst()));

        runs.addAll(seal(2));
        pair.runUntil(() -> pair.copies == 1);

        assertThat(received()).containsExactlyInAnyOrderElementsOf(runs);
    }

    @Test
    void replicaWithASlowDiskStaysConnectedWhileItStoresFiles() {
        List<HistoryFileId> runs = seal(8);
        pair.replicaFiles.failSyncs(file -> {
            if (runs.stream().anyMatch(fileId -> file.toString().contains(fileId.toString()))) {
                pair.pass(ReplicationSender.SILENCE_NANOS_MAX / 3);
                var _ = pair.stepSender();
            }
            return false;
        });

        pair.runUntil(
                () -> pair.copies == 1 || !pair.follower.status().problem().isEmpty());

        assertThat(pair.follower.status().problem()).isEmpty();
        assertThat(received()).containsExactlyInAnyOrderElementsOf(runs);
    }

    @Test
    void filesReferencedBySnapshotAreRetainedUntilTransferred() {
        write(300);
        HistoryFileId late = sealJustBeforeTheSnapshot();
        pair.rate = 1 << 20;
        pair.runUntil(() -> pair.copies == 1);
        assertThat(received()).isEmpty();

        source().release(late);
        reclaim(pair.primary);

        pair.runUntil(() -> pair.replica.state().sequence(1) > 0);
        assertThat(received()).containsExactly(late);
        pair.runUntil(() -> HistoryWorkload.stored(pair.primary.persistence(), pair.primaryFiles)
                .isEmpty());
    }

    @Test
    void transferResumesAfterDisconnectAndReplicaRestart() throws IOException {
        List<HistoryFileId> runs = seal(10);
        pair.rate = 1 << 20;
        pair.runUntil(() -> received().size() >= 3);
        pair.cut();
        reclaim(pair.replica);
        pair.runUntil(() -> received().size() >= 7);

        pair.cut();
        pair.follower.close();
        // A server stores this at each start.
        ReplicaPair.FOLLOWING.write(pair.replicaFiles, ReplicaPair.REPLICA);
        pair.reopenReplica();
        reclaim(pair.replica);

        awaitCopyWith(runs);
        assertThat(pair.replicas.sentBytes()).isLessThan((runs.size() + 2L) * RUN_BYTES);
    }

    @Test
    void replicaDeletesItsOldStreamSegmentsOnlyAfterFullSyncHasCaughtUp() {
        HistoryFileId earlier = add(target());
        pair.runUntil(() -> pair.replica.state().sequence(1) > 0);
        reclaim(pair.replica);
        assertThat(received()).as("until it has caught up").containsExactly(earlier);

        pair.runUntil(() -> pair.shown);
        reclaim(pair.replica);

        assertThat(received()).isEmpty();
    }

    @Test
    void replicaThatCatchesUpDeletesTheFilesThatItsReplayHasReleased() {
        HistoryFileId copied = seal(1).getFirst();
        pair.runUntil(() -> pair.replica.state().sequence(1) > 0);

        target().release(add(target()));
        reclaim(pair.replica);

        assertThat(pair.shown).isFalse();
        assertThat(received()).containsExactly(copied);
    }

    @Test
    void repeatedFullSyncDropsTheReceivedFilesThatThePrimaryNoLongerHas() {
        List<HistoryFileId> mergedAway = seal(4);
        pair.rate = 1 << 20;
        pair.runUntil(() -> received().size() >= 2);
        pair.cut();
        mergedAway.forEach(source()::release);
        reclaim(pair.primary);
        List<HistoryFileId> current = seal(4);

        pair.runUntil(() -> received().contains(current.getFirst()));
        reclaim(pair.replica);

        assertThat(received()).containsExactly(current.getFirst());
        awaitCopyWith(current);
    }

    @Test
    void fileThatIsDeletedBeforeItsTransferIsNoReadError() {
        List<HistoryFileId> runs = seal(9);
        pair.rate = 1 << 20;
        pair.runUntil(() -> !received().isEmpty());

        source().release(runs.removeLast());
        reclaim(pair.primary);

        awaitCopyWith(runs);
        assertThat(source().stats().readErrors()).isZero();
    }

    @Test
    void fullSyncCompletesAndSkipsStreamSegmentsMissingOrCorruptOnThePrimary() throws IOException {
        List<HistoryFileId> runs = seal(9);
        pair.rate = 1 << 20;
        pair.runUntil(() -> !received().isEmpty());

        pair.primaryFiles.delete(source().path(runs.removeLast()));
        pair.primaryFiles.flip(source().path(runs.removeLast()), 8L * RUN_BYTES / 2);
        source().release(runs.removeLast());
        reclaim(pair.primary);

        awaitCopyWith(runs);
        assertThat(received()).hasSameSizeAs(runs);
        assertThat(source().missingOrDamagedFiles()).hasSize(2);
        assertThat(pair.replicas.failedFullSyncs()).isZero();
    }

    @Test
    void replicaDiscardsAStreamSegmentThatIsCorruptedDuringFullSync() throws IOException {
        HistoryFileId fileId = seal(1).getFirst();
        pair.rate = 100 << 10;
        pair.runUntil(() -> pair.follower.status().copiedBytes() > 0);

        pair.primaryFiles.flip(source().path(fileId), 8L * (RUN_BYTES - 1_000));

        awaitCopyWith(List.of());
        assertThat(pair.replicaFiles.list(ReplicaPair.REPLICA.resolve("history")))
                .isEmpty();
    }

    @Test
    void fullSyncPausesWhileTheReplicaDiskIsFullAndCompletesOnceSpaceIsFreed() {
        List<HistoryFileId> runs = seal(2);
        pair.replicaFiles.fillUpAfter(1 << 20);

        pair.runUntil(() -> pair.follower.status().problem().contains("the disk has no space for a history file"));

        pair.replicaFiles.fillUpAfter(Long.MAX_VALUE);
        awaitCopyWith(runs);
    }

    @Test
    @Tag("nightly")
    void powerLossDuringFullSyncLeavesOldDataOrCompleteCopy() throws IOException {
        boolean interrupted = true;
        for (int writes = 0; interrupted; writes++) {
            pair.close();
            open(writes);
            List<HistoryFileId> runs = seal(1);
            pair.replicaFiles.cutPowerAfter(writes);
            runs.add(sealJustBeforeTheSnapshot());
            pair.runUntil(() -> pair.shown || !pair.replicaFiles.hasPower());
            interrupted = !pair.replicaFiles.hasPower();

            pair.reopenReplicaAfterPowerCut();

            if (pair.replica.state().sequence(1) > 0) {
                assertThat(received()).as("after %d writes", writes).containsAll(runs);
            }
            awaitCopyWith(runs);
        }
    }

    @Test
    void replicaPausesReplicationUntilItsBacklogOfSegmentFilesIsWrittenToDisk() {
        awaitCopyWith(List.of());
        int bytes = (int) DiskHistoryFileStore.UNWRITTEN_BYTES_MAX;
        target().add(HistoryFileId.random(pair.random), bytes, address -> RawMemory.fill(address, bytes, (byte) 0));

        write(2);
        for (int i = 0; i < 100; i++) {
            pair.step();
        }
        assertThat(pair.isSame()).isFalse();

        assertThat(target().step()).isTrue();
        pair.runUntil(pair::isSame);
    }

    @Test
    void primaryRefusesFullSyncToAReplicaThatCannotReadItsFeatureLevel() {
        pair.level = pair.replicaLevelMax + 1;

        pair.runUntil(() -> pair.follower.status().problem().contains("data has feature level " + pair.level));
        assertThat(pair.copies).isZero();

        pair.level = pair.replicaLevelMax;
        awaitCopyWith(List.of());
    }

    @Test
    void downloadingStreamSegmentFilesRequiresTheReplicationSecret() throws IOException {
        List<HistoryFileId> runs = seal(1);
        HistoryFileId unknown = HistoryFileId.random(pair.random);

        assertThatThrownBy(() -> fetch("another", runs)).hasMessageContaining("the secret differs");
        assertThat(received()).isEmpty();

        fetch(pair.secret, List.of(unknown, runs.getFirst()));
        assertThat(received()).containsExactlyInAnyOrderElementsOf(runs);
        assertThat(pair.replicas.status()).as("it is no replica").isEmpty();
    }

    @Test
    void replicaRejectsSegmentFilesFromServerThatLacksTheReplicationSecret() {
        pair.greetsWith(
                new ReplicationMessage.Challenge(ReplicationSender.PROTOCOL_VERSION, new byte[32]),
                new ReplicationMessage.HistoryFilesOffered(new byte[32], 1));

        pair.runUntil(() -> pair.follower.status().problem().contains("does not know the secret"));
    }

    @Test
    void receiverRequestsAsManyFilesAtOnceAsTheSenderAllows() throws IOException {
        ReplicationLink link = pair.connect();
        ReplicationChannel channel = new ReplicationChannel(link);
        byte[] challenge = ((ReplicationMessage.Challenge) requireNonNull(channel.receive())).nonce();
        byte[] nonce = new byte[ReplicaHandshake.NONCE_BYTES];
        channel.send(new ReplicationMessage.HistoryFileHello(
                nonce, new ReplicationSecret(pair.secret).proof("replica", challenge, nonce)));
        var _ = pair.stepSender();
        var offer = (ReplicationMessage.HistoryFilesOffered) requireNonNull(channel.receive());

        try (var receiver = new HistoryFileReceiver(
                pair.replica.persistence().replicationStorage(1), channel, offer.requestsMax())) {
            receiver.fetch(Stream.generate(() -> HistoryFileId.random(pair.random))
                    .limit(300)
                    .toList());
        }

        int responses = 0;
        for (int step = 0; step < 300; step++) {
            var _ = pair.stepSender();
            responses += link.receive() == null ? 0 : 1;
        }
        assertThat(responses).isEqualTo(256);
    }

    @Test
    void repairKeepsFewerRequestsInFlightThanTheSenderAllows() {
        ReplicationLink link = pair.connect();
        AtomicInteger consecutiveSends = new AtomicInteger();
        AtomicInteger consecutiveSendsMax = new AtomicInteger();
        var recordingLink = (ReplicationLink) Proxy.newProxyInstance(
                ReplicationLink.class.getClassLoader(),
                new Class<?>[] {ReplicationLink.class},
                (_, method, arguments) -> {
                    switch (method.getName()) {
                        case "send" ->
                            consecutiveSendsMax.accumulateAndGet(consecutiveSends.incrementAndGet(), Math::max);
                        case "receive" -> consecutiveSends.set(0);
                        default -> {}
                    }
                    return method.invoke(link, arguments);
                });

        fetch(
                recordingLink,
                pair.secret,
                Stream.generate(() -> HistoryFileId.random(pair.random))
                        .limit(100)
                        .toList());

        assertThat(consecutiveSendsMax).hasValue(32);
    }

    private void fetch(String secret, List<HistoryFileId> runs) {
        fetch(pair.connect(), secret, runs);
    }

    private void fetch(ReplicationLink link, String secret, List<HistoryFileId> runs) {
        HistoryFileFetcher fetcher = new HistoryFileFetcher(
                pair.replica.persistence().replicationStorage(1), new Random(1), System::nanoTime);
        CompletableFuture<Void> done = CompletableFuture.runAsync(() -> {
            try {
                fetcher.fetch(link, new ReplicationSecret(secret), runs);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        AwaitConditions.awaitTrue(60, () -> {
            var _ = pair.stepSender();
            return done.isDone();
        });
        done.join();
    }
}
