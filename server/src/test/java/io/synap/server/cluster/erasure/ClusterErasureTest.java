package io.synap.server.cluster.erasure;

import static io.synap.server.cluster.erasure.MarkedData.MARKS;
import static io.synap.server.testkit.ThreeVoterCluster.VOTERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.ScatterGather;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.lang.reflect.Field;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The erasure of all members and spares of a cluster. */
@Tag("nightly")
@Timeout(300)
final class ClusterErasureTest {
    private static final List<String> STRING = List.of(MarkedData.STRING);

    @TempDir
    Path folder;

    @Test
    void erasureThroughAFollowerCleansAllMembersAndTheSpareWhileWritesContinue() throws Exception {
        List<String> servers = List.of("n1", "n2", "n3", "spare");
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String leader = cluster.leader();
            String follower = cluster.followers().getFirst();
            cluster.addAddress("spare");
            cluster.start("spare");
            Eventually.until(() -> cluster.tracker("spare").hasLeaderContact());
            MarkedData marked = new MarkedData(cluster.member(leader));
            marked.store();
            for (String name : servers) {
                MarkedData.awaitHistoryFile(cluster.member(name));
                new MarkedData(cluster.member(name)).succeed("POST", "/snapshot", "");
            }
            marked.delete();
            for (String name : servers) {
                var _ = MarkedData.awaitStored(folder.resolve(name), MARKS);
            }
            assertThat(StoredText.find(folder.resolve(follower), STRING).toString())
                    .contains("/log_inprogress_");

            CompletableFuture<HttpResponse<String>> erasure = cluster.request(follower, "POST", "/erasures", "");
            int writes = 0;
            for (; !erasure.isDone() && writes < 10_000; writes++) {
                marked.redis("INCR counter");
            }

            assertThat(erasure.join().body())
                    .contains("\"servers\":[\"n1\",\"n2\",\"n3\",\"spare\"]", "\"remaining\":[]");
            assertThat(StoredText.find(folder, MARKS)).isEmpty();
            servers.reversed().forEach(name -> assertThat(cluster.stop(name)).isTrue());
            for (String name : VOTERS) {
                cluster.start(name);
            }
            MarkedData restarted = new MarkedData(cluster.member(cluster.leader()));
            restarted.assertOtherDataIsIntact();
            assertThat(restarted.redis("GET counter")).contains("\"" + writes + "\"");
            assertThat(StoredText.find(folder, MARKS)).isEmpty();
        }
    }

    @Test
    void erasureIsRefusedWhileAMemberIsUnreachableAndContinuesAfterAFailover() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            String leader = cluster.leader();
            String stopped = cluster.followers().getFirst();
            String successor = cluster.followers().getLast();
            MarkedData marked = new MarkedData(cluster.member(leader));
            marked.redis("SET string " + MarkedData.STRING);
            var _ = MarkedData.awaitStored(folder.resolve(stopped), STRING);
            cluster.stop(stopped);
            marked.redis("DEL string");
            Eventually.until(() ->
                    cluster.request(leader, "GET", "/cluster", "").join().body().contains("\"answers\":false"));

            assertThat(marked.send("POST", "/erasures", "").body())
                    .contains("CLUSTER_REFUSED", stopped + " is unreachable");
            assertThat(cluster.member(leader).persistence().snapshots().completedCount())
                    .isZero();

            cluster.start(stopped);
            assertThat(cluster.leader()).isEqualTo(leader);
            // A hold keeps the erasure from finishing under the first leader.
            var holds = cluster.member(successor).log().retentionHolds();
            holds.hold("far", cluster.member(successor).log().firstSegment());
            CompletableFuture<HttpResponse<String>> erasure = cluster.request(stopped, "POST", "/erasures", "");
            Eventually.until(() -> cluster.node(successor).records().get(MemberErasure.RECORD) != null);
            cluster.transferTo(successor);
            holds.release("far");

            assertThat(erasure.join().body()).contains("\"servers\":[\"n1\",\"n2\",\"n3\"]");
            assertThat(StoredText.find(folder, STRING)).isEmpty();
        }
    }

    @Test
    void erasureCoversBothGroupsAndTheFilesThatMigratedShardsHaveLeftBehind() throws Exception {
        try (ThreeVoterCluster cluster = new ThreeVoterCluster(folder)) {
            MarkedData marked = new MarkedData(cluster.member(cluster.leader()));
            marked.store();
            MarkedData.awaitHistoryFile(cluster.member(cluster.leader()));
            try (TestServer second = cluster.addGroupWith("{logs}")) {
                for (String name : List.of("string", "sealed")) {
                    cluster.administer("move", "{'shard':" + ThreeVoterCluster.shardOf(name) + ",'group':2}");
                }
                marked.delete();
                var _ = MarkedData.awaitStored(
                        folder.resolve("m1"), List.of(MarkedData.STRING, MarkedData.SEALED_EVENT, MarkedData.LOG_LINE));

                assertThat(new MarkedData(second).erase())
                        .contains("n1 of group 1", "n2 of group 1", "n3 of group 1", "m1 of group 2");

                assertThat(StoredText.find(folder, MARKS)).isEmpty();
                marked.assertOtherDataIsIntact();
            }
        }
    }

    @Test
    void erasureFailsIfAShardMigratesOutsideTheRunsOfItsGroups() throws Exception {
        try (ShardGroupCluster cluster = new ShardGroupCluster(folder, 3, null)) {
            cluster.startFirst(3);
            cluster.add(2);
            cluster.add(3);
            cluster.awaitKnown(3);
            // A hold keeps the run of group 3 from ending.
            var holds = cluster.member(3).log().retentionHolds();
            holds.hold("far", cluster.member(3).log().firstSegment());
            FutureTask<String> erasure = new FutureTask<>(() -> cluster.post(1, "/erasures", ""));
            Thread.startVirtualThread(erasure);
            for (int group : List.of(1, 2)) {
                Eventually.until(() -> cluster.node(group).records().get(MemberErasure.RECORD) != null);
                // A group starts another run only after the end of the present one.
                ScatterGather rpcs = cluster.node(1).groups().scatterGather();
                Eventually.holds(() -> rpcs.call(group, ErasureRpcs.ERASE, 1L).isPresent());
            }

            cluster.move("string", 2);
            holds.release("far");

            assertThat(erasure.get()).contains("ERASURE_INCOMPLETE", "the cluster: a shard has been migrated");
        }
    }

    @Test
    void erasureIsRefusedBelowItsFeatureLevel() throws Exception {
        try (TestServer server = TestServer.restarting(folder)) {
            // This version has no other way to the level of an earlier release.
            Field level = FeatureLevel.class.getDeclaredField("level");
            level.setAccessible(true);
            level.setInt(server.node().featureLevel(), FeatureLevel.ERASURE - 1);

            assertThat(new MarkedData(server).send("POST", "/erasures", "").body())
                    .contains("FEATURE_NOT_READY");
        }
    }
}
