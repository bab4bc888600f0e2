package io.synap.server.cluster.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.raft.ClusterQuorumRecovery;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.process.SealedRoom;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members with accounts and without a replication secret repair each other's history files. */
@Tag("ci")
@Timeout(180)
class ClusterHistoryRepairTest {
    @TempDir
    Path folder;

    /** Reads from the member's own data, whatever its role. */
    private static SealedRoom.Redis redis(ThreeVoterCluster cluster, String member, boolean itself) {
        return command -> {
            try (RespClient client = new RespClient(cluster.member(member).respPort())) {
                client.call("AUTH", ThreeVoterCluster.KEY);
                client.call(itself ? "READONLY" : "READWRITE");
                return client.call(command);
            } catch (IOException e) {
                return null;
            }
        };
    }

    @Test
    void readingAMissingOrCorruptSegmentFileFetchesItFromAnotherMember() throws IOException {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String leader = cluster.leader();
            String follower = cluster.followers().getFirst();
            Path[] all = ThreeVoterCluster.VOTERS.stream().map(folder::resolve).toArray(Path[]::new);
            SealedRoom lost = new SealedRoom("lost", redis(cluster, leader, false));
            lost.append(redis(cluster, leader, false), 1);
            String lostFile = SealedRoom.awaitSameFiles(1, all).getFirst();
            SealedRoom room = new SealedRoom("room", redis(cluster, leader, false));
            room.append(redis(cluster, leader, false), 2);
            List<String> files = SealedRoom.awaitSameFiles(3, all);
            files.remove(lostFile);
            for (Path data : all) {
                Eventually.until(
                        () -> store(cluster, data.getFileName().toString()).unwrittenBytes() == 0);
                Files.delete(SealedRoom.file(data, lostFile));
            }

            // Only the third member has both.
            for (String member : List.of(leader, follower)) {
                Files.delete(SealedRoom.file(folder.resolve(member), files.get(0)));
                SealedRoom.damage(SealedRoom.file(folder.resolve(member), files.get(1)));
            }

            for (String member : List.of(leader, follower)) {
                room.assertServedBy(redis(cluster, member, true));
                assertThat(lost.read(redis(cluster, member, true)))
                        .isInstanceOf(RespClient.ErrorReply.class)
                        .asString()
                        .contains(lostFile);
                assertThat(cluster.metrics(member)).contains("synap_history_repairs_total{status=\"success\"} 2");
            }
        }
    }

    @Test
    @Tag("nightly")
    void streamAppendsAreRejectedWhileMajorityOfVotersIsLowOnDiskSpace() throws IOException {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            SealedRoom.Redis leader = redis(cluster, cluster.leader(), false);
            String follower = cluster.followers().getFirst();
            new SealedRoom("room", leader).append(leader, 1);

            cluster.followers()
                    .forEach(each ->
                            store(cluster, each).setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2)));
            Eventually.untilAskingRarely(() ->
                    String.valueOf(leader.call("XADD", "room", "*", "v", "v")).contains("the disk of the member "));
            assertThat(leader.call("SET", "key", "value")).isEqualTo("OK");

            store(cluster, follower).setOptions(new HistoryFileStoreOptions(1 << 20, 0));
            Eventually.untilAskingRarely(() -> leader.call("XADD", "room", "*", "v", "v") instanceof String);
        }
    }

    @Test
    @Tag("nightly")
    void streamEventsOnDiskSurviveForcedQuorumRecoveryAndReachANewMember() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            SealedRoom.Redis leader = redis(cluster, cluster.leader(), false);
            String survivor = cluster.followers().getFirst();
            Path data = folder.resolve(survivor);
            SealedRoom room = new SealedRoom("room", leader);
            room.append(leader, 2);
            room.assertServedBy(redis(cluster, survivor, true));
            cluster.member(survivor).persistence().snapshots().requestSnapshot().join();
            List<String> inSnapshot = SealedRoom.files(data);
            room.append(leader, 2);
            room.remove(leader, 2);
            room.assertServedBy(redis(cluster, survivor, true));
            ThreeVoterCluster.VOTERS.forEach(cluster::stop);
            // As if the disk had lagged, so that only the log has these events.
            for (String file : SealedRoom.files(data)) {
                if (!inSnapshot.contains(file)) {
                    Files.delete(SealedRoom.file(data, file));
                }
            }

            DiskFileStore files = new DiskFileStore();
            SecureRandom random = new SecureRandom();
            try (StorageEngine engine = new StorageEngine(
                            new EngineOptions(HashSeed.of(files, data, random), LruLfuMode.LRU, 1 << 20));
                    ClusterQuorumRecovery recovery =
                            new ClusterQuorumRecovery(files, data, engine, Clock.systemUTC(), random)) {
                recovery.recover(true);
            }
            cluster.start(survivor);
            room.assertServedBy(redis(cluster, survivor, false));

            String other = ThreeVoterCluster.VOTERS.stream()
                    .filter(name -> !name.equals(survivor))
                    .findFirst()
                    .orElseThrow();
            Files.move(folder.resolve(other), folder.resolve("former"));
            cluster.start(other);
            room.assertServedBy(redis(cluster, other, true));
        }
    }

    private static DiskHistoryFileStore store(ThreeVoterCluster cluster, String member) {
        return Objects.requireNonNull(cluster.node(member).history().store());
    }
}
