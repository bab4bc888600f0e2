package io.synap.server.cluster.membership;

import static io.synap.server.testkit.ThreeVoterCluster.VOTERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leadership and readiness in a cluster of three members with slow, hung or full disks. */
@Tag("ci")
@Timeout(180)
class ClusterBadDiskTest {
    private ThreeVoterCluster cluster;
    private String leader;
    private List<String> followers;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        cluster = new ThreeVoterCluster(folder, "persistence.history.disk_reserve_bytes=1mb");
        leader = cluster.leader();
        followers = cluster.followers();
        Eventually.until(() -> VOTERS.stream().allMatch(this::isReady));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.closeClients();
        cluster.close();
    }

    private boolean isReady(String member) {
        return cluster.member(member).ask("GET /health").path("ready").asBoolean();
    }

    private void awaitNotReady(String member, String reason) {
        Eventually.untilAskingRarely(() -> !isReady(member));
        assertThat(cluster.member(member).ask("GET /health").path("reason").asText())
                .contains(reason);
    }

    private boolean hasHandedOver() {
        return followers.stream().anyMatch(each -> !cluster.node(each).isNonLeaderMember());
    }

    private String redis(String member, String... command) throws IOException {
        try (RespClient client = new RespClient(cluster.member(member).respPort(), 60_000)) {
            client.call("AUTH", ThreeVoterCluster.KEY);
            return String.valueOf(client.call(command));
        }
    }

    private void awaitTransferMetric(String reason) {
        Eventually.untilAskingRarely(() -> cluster.metrics(leader)
                .contains("synap_cluster_leadership_transfers_total{reason=\"" + reason + "\"} 1"));
    }

    private long term() {
        return cluster.member(leader).replicatedLog().lastExecutionTerm();
    }

    @Test
    void leaderWithSlowDiskTransfersLeadershipWhileAllMembersStayReady() throws Exception {
        SynapServer before = cluster.member(leader).instance();
        try (var _ = new SlowRaftDisk(cluster, List.of(leader), 700)) {
            Eventually.untilAskingRarely(() -> {
                assertThat(VOTERS).allMatch(this::isReady);
                return hasHandedOver();
            });

            awaitTransferMetric("slow_disk");
            for (String member : VOTERS) {
                assertThat(redis(member, "SET", "key", member)).isEqualTo("OK");
            }
            assertThat(cluster.member(leader).instance()).isSameAs(before);
        }
    }

    @Test
    @Tag("nightly")
    void manualLeadershipTransferSucceedsWhileTheLeadersDiskIsSlow() throws Exception {
        try (var _ = new SlowRaftDisk(cluster, List.of(leader), 1_200)) {
            cluster.administer("drain", "{'node':'" + leader + "'}");

            awaitTransferMetric("drain");
        }
    }

    @Test
    @Tag("nightly")
    void leaderWithHungDiskIsReplacedWithoutDataLoss() throws Exception {
        assertThat(redis(leader, "INCR", "count")).isEqualTo("1");
        long term = term();
        var sessions = cluster.tracker(leader).sessionClient();
        try (var _ = new SlowRaftDisk(cluster, List.of(leader), SlowRaftDisk.HUNG_MILLIS)) {
            // Without an uncommitted write, the transfer would not need the leader's disk.
            var _ = cluster.request(leader, "PUT", "/kv/uncommitted", "1");
            Eventually.until(() -> cluster.member(leader).engine().keyCount() == 2);
            var drain = cluster.request(followers.getFirst(), "POST", "/cluster/drain", "{'node':'" + leader + "'}");

            assertThat(drain.join().body()).contains("\"changed\":true");
            assertThat(sessions).as("the successor fences this term").hasFieldOrPropertyWithValue("leadingTerm", term);
            assertThat(redis(followers.getFirst(), "INCR", "count")).isEqualTo("2");
            Eventually.untilAskingRarely(() -> !isReady(leader));
        }
        Eventually.untilAskingRarely(() -> isReady(leader));
        assertThat(redis(leader, "GET", "count")).isEqualTo("2");
    }

    @Test
    @Tag("nightly")
    void writesStillSucceedAndNoElectionStartsWhenAllDisksAreEquallySlow() throws Exception {
        long term = term();
        String follower = followers.getFirst();
        try (var _ = new SlowRaftDisk(cluster, VOTERS, 1_500)) {
            cluster.call(follower, "kv.set", "{'key':'http','value':'1'}");
            var _ = cluster.socketAfter(follower, "/ws", "kv.set", "{'key':'socket','value':'1'}");
            assertThat(redis(follower, "SET", "resp", "1")).isEqualTo("OK");

            assertThat(VOTERS).allMatch(this::isReady);
            assertThat(term()).isEqualTo(term);
        }
    }

    @Test
    @Tag("nightly")
    void leaderIsUnreadyButKeepsLeadershipWhileAllDisksHang() throws Exception {
        long term = term();
        try (var _ = new SlowRaftDisk(cluster, VOTERS, SlowRaftDisk.HUNG_MILLIS)) {
            awaitNotReady(leader, "cannot commit");
        }
        assertThat(redis(leader, "SET", "key", "value")).isEqualTo("OK");
        assertThat(term()).isEqualTo(term);
    }

    @Test
    @Tag("nightly")
    void followerWithHungDiskIsUnreadyAndDoesNotBlockWrites() throws Exception {
        try (var _ = new SlowRaftDisk(cluster, followers.subList(0, 1), SlowRaftDisk.HUNG_MILLIS)) {
            assertThat(redis(followers.getLast(), "INCR", "count")).isEqualTo("1");
            awaitNotReady(followers.getFirst(), "its disk");

            assertThat(redis(followers.getLast(), "INCR", "count")).isEqualTo("2");
        }
        Eventually.untilAskingRarely(() -> isReady(followers.getFirst()));
    }

    @Test
    @Tag("nightly")
    void leaderLowOnDiskSpaceTransfersLeadershipAndIsNotChosenAsSuccessorAgain() throws Exception {
        Objects.requireNonNull(cluster.node(leader).history().store())
                .setOptions(new HistoryFileStoreOptions(1 << 20, Long.MAX_VALUE / 2));
        Eventually.until(() -> !cluster.node(leader).history().hasDiskSpace());
        assertThat(cluster.node(leader).history().dependsOnDiskSpace()).isFalse();
        var _ = cluster.request(leader, "PUT", "/streams/room", "{'retention':{'memory_bytes':1}}")
                .join();
        var _ = redis(leader, "XADD", "room", "*", "field", "value");
        awaitTransferMetric("disk_reserve");

        for (int i = 0; i < VOTERS.size(); i++) {
            cluster.administer("drain", "{'node':'" + cluster.leader() + "'}");
            assertThat(cluster.leader()).isIn(followers);
        }
    }

    @Test
    @Tag("nightly")
    void isolatedFollowerFailsItsReadinessCheckUntilQuorumIsRestored() throws Exception {
        cluster.stop(followers.getLast());
        // Otherwise the leader would hand over at its shutdown.
        try (var _ = new SlowRaftDisk(cluster, followers.subList(0, 1), SlowRaftDisk.HUNG_MILLIS)) {
            cluster.stop(leader);
        }

        awaitNotReady(followers.getFirst(), "leader");

        cluster.start(leader);
        Eventually.untilAskingRarely(() -> isReady(followers.getFirst()) && isReady(leader));
    }
}
