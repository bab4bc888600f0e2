package io.synap.server.cluster.replica;

import static io.synap.server.process.SealedRoom.awaitSameFiles;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.HashSlots;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.stream.SmallSealedRooms;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Replicas of a primary that has sealed events. */
@Tag("nightly")
@Timeout(180)
class ReplicaHistoryTest {
    @TempDir
    Path folder;

    private Path primaryData;
    private Path replicaData;
    private TestServer primary;
    private SealedRoom room;

    @BeforeEach
    void start() throws IOException {
        primaryData = folder.resolve("primary");
        replicaData = folder.resolve("replica");
        primary = TestServer.restarting(primaryData);
        room = new SealedRoom("room", primary::redis);
        room.append(primary::redis, 4);
        var _ = awaitSameFiles(3, primaryData);
    }

    @AfterEach
    void stop() {
        primary.close();
    }

    private static DiskHistoryFileStore store(TestServer server) {
        return Objects.requireNonNull(server.node().history().store());
    }

    private static void reclaimUrgently(TestServer server) {
        store(server).setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2));
    }

    private static TestServer replicaOf(TestServer source, Path data) throws IOException {
        TestServer replica = TestServer.restarting(data, "replication.follow=" + source.address());
        replica.awaitCopyOf(source);
        return replica;
    }

    private void reseal() {
        DataNode node = primary.node();
        int shard = HashSlots.shardOf("room".getBytes(StandardCharsets.UTF_8));
        ShardAccessor access = node.newAccessor();
        Eventually.until(() -> node.history().sealer().reseal(shard, Long.MAX_VALUE, store(primary)::isStored, access));
        access.endBatch();
    }

    @Test
    void chainedReplicaServesAllOffloadedStreamEventsAfterPromotion() throws IOException {
        Path lastData = folder.resolve("last");
        try (var replica = replicaOf(primary, replicaData);
                var last = replicaOf(replica, lastData)) {
            room.append(primary::redis, 2);
            room.remove(primary::redis, 2);
            reseal();
            last.awaitCopyOf(primary);
            var _ = awaitSameFiles(5, primaryData, replicaData, lastData);
            primary.close();

            assertThat(last.redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");

            room.append(last::redis, 1);
            room.assertServedBy(last::redis);
            assertThat(store(last).stats().readErrors()).isZero();
        }
    }

    @Test
    void fullSyncCopiesWhollySealedRooms() throws IOException {
        SmallSealedRooms.fill(primary);
        SmallSealedRooms.seal(primary);
        var _ = primary.persistence().snapshots().requestSnapshot().join();

        try (var replica = replicaOf(primary, replicaData)) {
            assertThat(Objects.requireNonNull(primary.storage().replicas()).fullSyncs())
                    .isEqualTo(1);
            primary.close();
            assertThat(replica.awaitRunning().redis("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
            SmallSealedRooms.assertContinuedBy(replica);
        }
    }

    @Test
    void serverDeletesItsOwnStreamSegmentFilesAfterBecomingAReplica() throws IOException {
        try (var replica = TestServer.restarting(replicaData)) {
            new SealedRoom("own", replica::redis).append(replica::redis, 2);
            var _ = awaitSameFiles(1, replicaData);

            var _ = replica.ask(
                    "POST /api/v1/replication/follow {\"replace\": true, \"address\": \"" + primary.address() + "\"}");

            replica.awaitCopyOf(primary);
            room.assertServedBy(replica::redis);
            Eventually.until(() -> store(replica).reclaimableBytes() > 0);
            reclaimUrgently(replica);
            var _ = awaitSameFiles(3, primaryData, replicaData);
        }
    }

    @Test
    void replicaDownloadsMissingStreamSegmentFilesOnStartup() throws IOException {
        replicaOf(primary, replicaData).close();
        for (String file : SealedRoom.files(replicaData)) {
            Files.delete(SealedRoom.file(replicaData, file));
        }

        try (var replica = replicaOf(primary, replicaData)) {
            var _ = awaitSameFiles(3, primaryData, replicaData);
            primary.close();
            room.assertServedBy(replica::redis);
        }
    }

    @Test
    void replicaDownloadsACompactedSegmentIfItLacksTheOriginalFile() throws IOException {
        try (var replica = replicaOf(primary, replicaData)) {
            List<String> sources = awaitSameFiles(3, primaryData, replicaData);
            for (String file : sources) {
                Files.delete(SealedRoom.file(replicaData, file));
            }

            room.remove(primary::redis, 2);
            reseal();

            Eventually.until(() -> !sources.containsAll(SealedRoom.files(replicaData)));
            room.assertServedBy(replica::redis);
        }
    }

    @Test
    void replicaGetsAFullSyncIfPrimaryDeletedSegmentFilesWhileItWasOffline() throws IOException {
        replicaOf(primary, replicaData).close();
        long kept = room.next() + 2;
        room.append(primary::redis, 4);
        room.trimTo(primary::redis, kept);
        List<String> expired = SealedRoom.files(replicaData);
        // A restart ends the hold on the log.
        primary.close();
        primary = TestServer.restarting(primaryData);
        reclaimUrgently(primary);
        Eventually.until(() -> !SealedRoom.files(primaryData).containsAll(expired));

        try (var replica = replicaOf(primary, replicaData)) {
            room.assertServedBy(replica::redis);
            assertThat(Objects.requireNonNull(primary.storage().replicas()).fullSyncs())
                    .isEqualTo(1);
        }
    }

    @Test
    void replicaCannotReadACorruptSegmentUntilItsPrimaryIsReachableAgain() throws IOException {
        String address = primary.address();
        try (var replica = replicaOf(primary, replicaData)) {
            String file = awaitSameFiles(3, primaryData, replicaData).getFirst();
            primary.close();
            SealedRoom.damage(SealedRoom.file(replicaData, file));

            assertThat(room.read(replica::redis)).asString().contains(file);

            primary = TestServer.restarting(primaryData, "replication.port=" + address.replaceFirst(".*:", ""));
            room.assertServedBy(replica::redis);
        }
    }
}
