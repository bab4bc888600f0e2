package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.tls.TlsFiles;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.replication.raft.RaftTls;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.tls.AcceptedPemFiles;
import io.synap.server.core.tls.CertificateReloader;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ShardGroupCluster;
import io.synap.server.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three groups with accounts and mutual TLS, each with its own certificate. Most requests pass between groups 2 and 3. */
@Tag("nightly")
@Timeout(120)
class ThreeGroupsOverTlsTest {
    private static final String KEY = "key-of-the-administrator";

    private static Path folder;
    private static TestCertificateAuthority authority;
    private static ShardGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path temporary) throws Exception {
        folder = temporary;
        authority = new TestCertificateAuthority(folder);
        authority.issue("client", Duration.ofDays(1));
        TlsFiles.Identity client = new TlsFiles.Identity(authority.file("client.crt"), authority.file("client.key"));
        groups = new ShardGroupCluster(
                folder,
                4,
                new TlsFiles(Optional.of(authority.authority()), Optional.of(client)).context(),
                "auth.admin_key_file=" + Files.writeString(folder.resolve("key"), KEY),
                "tls.http=true",
                "tls.replication=true",
                "tls.client_certificates=required",
                "tls.client_ca=" + authority.authority(),
                "tls.primary_ca=" + authority.authority());
        groups.authorize("Bearer " + KEY);
        for (int group = 1; group <= 3; group++) {
            start(group, authority);
        }
        List.of(1, 2, 3).forEach(groups::awaitLeader);
        groups.add(2);
        groups.add(3);
        groups.awaitKnown(3);
    }

    private static void start(int group, TestCertificateAuthority issuer) throws Exception {
        String name = "member" + group;
        issuer.issue(name, Duration.ofDays(1), "127.0.0.1");
        groups.start(
                group,
                "tls.certificate=" + issuer.file(name + ".crt"),
                "tls.key=" + issuer.file(name + ".key"),
                "tls.primary_ca=" + issuer.authority());
    }

    @BeforeEach
    void authorize() {
        groups.authorize("Bearer " + KEY);
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    @Test
    void keyIsReachableThroughEveryShardGroupAfterEachOfSixMigrations() throws InterruptedException {
        int count = 0;
        try (JsonWebSocketClient socket = groups.socket(2, KEY)) {
            for (int to : new int[] {2, 3, 1, 3, 2, 1}) {
                groups.move("{a}", to);
                for (int group = 3; group >= 1; group--) {
                    assertThat(groups.command(group, "kv.incr", "{'key':'{a}count'}")
                                    .path("value")
                                    .asInt())
                            .isEqualTo(++count);
                }
                assertThat(socket.ask("kv.incr", "{'key':'{a}count'}").toString())
                        .contains("\"value\":" + ++count + ",");
            }
        }
    }

    @Test
    void clientCanResubscribeAfterItsStreamMigratesBetweenTwoRemoteShardGroups() throws InterruptedException {
        groups.move("{b}", 2);
        groups.command(3, "stream.create", "{'room':'{b}room'}");
        try (JsonWebSocketClient socket = groups.socket(1, KEY)) {
            socket.ask("stream.subscribe", "{'room':'{b}room'}");
            groups.command(3, "stream.publish", "{'room':'{b}room','event':'e','data':'one'}");
            assertThat(socket.next().toString()).contains("one");

            groups.move("{b}", 3);

            assertThat(socket.next().toString()).contains("SHARD_MOVING");
            groups.command(2, "stream.publish", "{'room':'{b}room','event':'e','data':'two'}");
            assertThat(socket.ask("stream.subscribe", "{'room':'{b}room','from':'first'}")
                            .toString())
                    .contains("\"success\":true");
            assertThat(socket.next().toString()).contains("one");
            assertThat(socket.next().toString()).contains("two");
        }
    }

    @Test
    void queueListIncludesQueuesOfAllGroups() {
        List<String> tags = List.of("{c}", "{d}", "{e1}");
        for (int group = 1; group <= 3; group++) {
            groups.move(tags.get(group - 1), group);
            groups.command(2, "queue.create", "{'queue':'" + tags.get(group - 1) + "jobs'}");
        }
        for (int group = 1; group <= 3; group++) {
            assertThat(groups.json(group, "GET", "/queues", "").findValuesAsText("name"))
                    .containsExactly("{c}jobs", "{d}jobs", "{e1}jobs");
        }
    }

    @Test
    void pubSubMessageReachesSubscribersOfEachShardGroupOnce() throws InterruptedException {
        try (JsonWebSocketClient first = groups.socket(1, KEY);
                JsonWebSocketClient second = groups.socket(2, KEY);
                JsonWebSocketClient third = groups.socket(3, KEY)) {
            List<JsonWebSocketClient> subscribers = List.of(first, second, third);
            for (JsonWebSocketClient each : subscribers) {
                each.ask("pubsub.subscribe", "{'channels':['news']}");
            }
            for (int round = 0; round < 6; round++) {
                groups.command(1 + round % 3, "pubsub.publish", "{'topic':'news','payload':'round" + round + "'}");
                for (JsonWebSocketClient each : subscribers) {
                    assertThat(each.next().toString()).contains("round" + round);
                }
            }
        }
    }

    @Test
    void queueGroupSpanningTwoShardGroupsReceivesEachMessageOnce() throws InterruptedException {
        try (JsonWebSocketClient second = groups.socket(2, KEY);
                JsonWebSocketClient third = groups.socket(3, KEY)) {
            for (JsonWebSocketClient each : List.of(second, third)) {
                each.ask("pubsub.subscribe", "{'channels':['work'],'group':'workers'}");
                each.ask("pubsub.subscribe", "{'channels':['end']}");
            }
            for (int job = 0; job < 10; job++) {
                groups.command(1, "pubsub.publish", "{'topic':'work','payload':'job" + job + "'}");
            }
            groups.command(1, "pubsub.publish", "{'topic':'end','payload':'last'}");

            List<String> jobs = new ArrayList<>();
            for (JsonWebSocketClient each : List.of(second, third)) {
                for (JsonNode next = each.next(); !next.toString().contains("last"); next = each.next()) {
                    jobs.add(next.toString().replaceFirst(".*(job\\d).*", "$1"));
                }
            }
            assertThat(jobs).hasSize(10).doesNotHaveDuplicates();
        }
    }

    @Test
    void apiKeyCreationAndRevocationApplyInAllGroups() {
        groups.move("{f1}", 3);
        groups.command(1, "kv.set", "{'key':'{f1}open','value':'visible'}");
        String grant = "[{'resource':'kv:{f1}open','actions':['read']}]";
        JsonNode key = groups.command(3, "apikey.create", "{'name':'app','permissions':" + grant + "}")
                .path("key");

        groups.authorize("Bearer " + key.path("key").asText());
        Eventually.until(() -> groups.request(2, "GET", "/kv/%7Bf1%7Dopen", "").contains("visible"));
        assertThat(groups.request(2, "GET", "/kv/%7Bf1%7Dother", "")).startsWith("403");
        assertThat(groups.post(2, "/cluster/rebalance", "{}")).startsWith("403");
        assertThat(groups.post(2, "/cluster/rebalance/cancel", "{}")).startsWith("403");

        authorize();
        groups.command(2, "apikey.remove", "{'id':'" + key.path("id").asText() + "'}");
        groups.authorize("Bearer " + key.path("key").asText());
        Eventually.until(() -> groups.request(3, "GET", "/kv/%7Bf1%7Dopen", "").startsWith("401"));
    }

    @Test
    void shardGroupsReportTheirSupportedFeatureLevel() {
        assertThat(groups.json(3, "GET", "/cluster/groups", "").findValues("feature_level"))
                .extracting(JsonNode::asInt)
                .containsExactly(FeatureLevel.MAX, FeatureLevel.MAX, FeatureLevel.MAX);
        assertThat(groups.node(2).groups().supportsLevel(3, FeatureLevel.MAX)).isTrue();
        assertThat(groups.node(2).groups().supportsLevel(3, FeatureLevel.MAX + 1))
                .isFalse();
    }

    private static ShardLeaderClientFactory clients(int group) throws IOException {
        List<String> settings = List.of(
                "tls.replication=true",
                "tls.certificate=" + authority.file("member" + group + ".crt"),
                "tls.key=" + authority.file("member" + group + ".key"),
                "tls.primary_ca=" + authority.authority());
        RaftTls tls = CertificateReloader.loadRaftTls(
                SynapConfig.load(null, Map.of(), settings).tls(), new AcceptedPemFiles());
        return new ShardLeaderClientFactory(
                groups.node(group), new RaftGroupClient(List.of(ClusterMember.parse(groups.nodeEntry(group))), tls));
    }

    /** The level rises while the target is asked whether it accepts the former one. */
    @Test
    void migrationAbortsIfSourceEnablesAFeatureThatTheTargetDoesNotSupport() throws Exception {
        DataNode node = groups.node(1);
        int shard = TestCluster.shardOf("g1");
        ShardLeaderClientFactory raising =
                new ShardLeaderClientFactory(node, clients(1).raftClient(), () -> {
                    node.featureLevel().confirm(FeatureLevel.MAX + 1);
                    return node.groups().topologyRecord();
                });
        try (ShardLeaderClient target = raising.leaderClient(2)) {
            MigrationSource source = new MigrationSource(
                    node, groups.member(1).log(), new ShardMigrationCommitter(node), target, shard, 2);
            assertThatThrownBy(source::run).hasMessageContaining("feature level has risen");
            assertThat(groups.tryMove("{g1}", 3)).startsWith("409").contains("upgrade it first");
            assertThat(node.engine().shard(shard).isServed()).isTrue();
        } finally {
            node.featureLevel().confirm(FeatureLevel.MAX);
        }
    }

    @Test
    void shardGroupWithACertificateFromAnUntrustedCaCannotJoinTheCluster() throws Exception {
        start(4, new TestCertificateAuthority(Files.createDirectory(folder.resolve("other"))));
        groups.awaitLeader(4);
        assertThat(groups.tryAdd(4))
                .startsWith("409")
                .contains("TLS with the group of", "tls.primary_ca")
                .doesNotContain("General OpenSslEngine");
        groups.stop(4);
        assertThat(groups.node(1).groups().otherGroups()).containsExactly(2, 3);
    }
}
