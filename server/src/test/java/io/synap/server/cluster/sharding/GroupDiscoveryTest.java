package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.discovery.DiscoveredMembers;
import io.synap.server.cluster.discovery.GroupDiscovery;
import io.synap.server.cluster.grid.GridNode;
import io.synap.server.config.ConfigException;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.lifecycle.InMemoryGrid;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Group 1 has one member at first. The Raft links are real; the grid is in memory, so that it can be stopped and split. */
@Tag("ci")
class GroupDiscoveryTest {
    @TempDir
    Path folder;

    private final InMemoryGrid grid = new InMemoryGrid();
    private final Map<String, String> addresses = new ConcurrentHashMap<>();
    private final List<TestServer> servers = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        servers.forEach(TestServer::close);
        grid.close();
    }

    private String address(String name) {
        return addresses.computeIfAbsent(name, _ -> "127.0.0.1:" + TestPorts.free());
    }

    private TestServer start(String name, String... settings) {
        List<String> all = new ArrayList<>(List.of(grid.settings(settings)));
        all.addAll(List.of("cluster.enabled=true", "cluster.node=" + name, "grid.raft_address=" + address(name)));
        try {
            TestServer server = TestServer.restarting(grid::start, folder.resolve(name), all.toArray(String[]::new));
            servers.add(server);
            return server;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private TestServer bootstrap(String name, String... settings) {
        TestServer server = start(
                name,
                Stream.concat(Stream.of(settings), Stream.of("cluster.nodes=[" + name + "@" + address(name) + "]"))
                        .toArray(String[]::new));
        Eventually.until(() -> server.node().featureLevel().recorded() == FeatureLevel.MAX);
        return server;
    }

    /** The discovery of a node, without its server. */
    private GroupDiscovery candidate(String name, String group) {
        return candidate(new GridNode(name, group, address(name)), "");
    }

    private GroupDiscovery candidate(GridNode node, String secret) {
        return new GroupDiscovery(
                SynapConfig.load(null, Map.of(), List.of("grid.group=" + node.group()))
                        .grid(),
                grid.join(node, secret),
                null);
    }

    private static String outcome(GroupDiscovery discovery) {
        try {
            DiscoveredMembers found = discovery.tryDiscover();
            return (found.bootstraps() ? "forms " : "joins ")
                    + found.members().stream().map(ClusterMember::name).toList();
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static void awaitRole(TestServer asked, String name, String role) {
        Eventually.untilAskingRarely(() -> asked.ask("GET /api/v1/cluster")
                .path("members")
                .valueStream()
                .anyMatch(each -> each.path("name").asText().equals(name)
                        && each.path("role").asText().equals(role)
                        && each.path("answers").asBoolean()));
    }

    @Test
    void nonVoterJoinsViaDiscoveryAndCanRestartWhileDiscoveryIsDown() {
        TestServer first = bootstrap("n1");
        assertThat(first.redis("SET", "key", "before")).isEqualTo("OK");

        TestServer spare = start("a1", "cluster.spare=true");
        awaitRole(first, "a1", "spare");
        spare.close();
        grid.stop();
        assertThat(first.redis("SET", "key", "after")).isEqualTo("OK");
        TestServer restarted = start("a1", "cluster.spare=true");

        restarted.awaitCopyOf(first);
        restarted.close();
        assertThatThrownBy(() -> start("a1", "grid.group=other"))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining("belongs to the group main");
    }

    @Test
    @Tag("nightly")
    void threeNodesFormANewShardGroupAndAFourthNodeJoinsIt() {
        TestServer first = bootstrap("n1");

        Stream.of("m1", "m2", "m3")
                .map(name ->
                        CompletableFuture.supplyAsync(() -> start(name, "grid.group=east"), Thread::startVirtualThread))
                .toList()
                .forEach(CompletableFuture::join);

        Eventually.until(() -> first.node().groups().leader(2) != null);
        GroupDiscovery fourth = candidate("m4", "east");
        Eventually.untilAskingRarely(() -> outcome(fourth).equals("joins [m1, m2, m3, m4]"));
        assertThat(first.node().groups().otherGroups()).containsExactly(2);
    }

    @Test
    void networkPartitionDuringDiscoveryDoesNotCreateTwoShardGroupsWithSameName() {
        bootstrap("n1");
        List<GroupDiscovery> left =
                Stream.of("a1", "a2", "a3").map(name -> candidate(name, "east")).toList();
        List<GroupDiscovery> right =
                Stream.of("b1", "b2", "b3").map(name -> candidate(name, "east")).toList();

        grid.split(node -> node.name().startsWith("b"));
        assertThat(right).map(GroupDiscoveryTest::outcome).allMatch(each -> each.contains("bootstraps no cluster"));
        assertThat(outcome(left.getFirst())).contains("it is formed when 3 nodes", "a1@");
        Eventually.until(() -> left.stream().map(GroupDiscoveryTest::outcome).toList().stream()
                .allMatch("forms [a1, a2, a3]"::equals));

        grid.split(node -> node.name().startsWith("a"));
        assertThat(right).map(GroupDiscoveryTest::outcome).allMatch(each -> each.contains("is reserved for a1@"));
        grid.merge();
        assertThat(right).map(GroupDiscoveryTest::outcome).allMatch(each -> each.contains("is reserved for a1@"));
        assertThat(left).map(GroupDiscoveryTest::outcome).containsOnly("forms [a1, a2, a3]");
    }

    @Test
    void newShardGroupRejectsClientsUntilItHasJoinedTheCluster() throws IOException {
        TestServer first = bootstrap("n1");
        grid.stop();
        store("m1", new DiscoveredMembers("east", true, List.of(new ClusterMember("m1", address("m1")))));
        TestServer founder = start("m1", "grid.group=east");
        Eventually.until(() -> founder.node().featureLevel().recorded() == FeatureLevel.MAX);

        assertThat(founder.ask("GET /health/ready").path("http_status").asInt()).isEqualTo(503);
        assertThat(String.valueOf(founder.redis("SET", "key", "lost"))).contains("has not been added");
        grid.merge();

        Eventually.until(() -> ShardGroupNameClient.isRegistered(founder.node()));
        Eventually.until(
                () -> founder.ask("GET /health/ready").path("status").asText().equals("ready"));
        Eventually.until(() -> !Objects.requireNonNull(read("m1")).bootstraps());
        Eventually.untilAskingRarely(() ->
                !first.ask("POST /api/v1/cluster/remove-group {\"group\":2}").has("code"));
        assertThat(outcome(candidate("m2", "east"))).contains("the cluster has no group east");
    }

    private List<TestServer> startFounders(String... names) {
        List<String> listed =
                Stream.of(names).map(name -> name + "@" + address(name)).toList();
        return Stream.of(names)
                .map(name -> start(name, "cluster.nodes=" + listed))
                .toList();
    }

    private static void awaitWrite(TestServer server, String value) {
        Eventually.untilAskingRarely(() -> "OK".equals(server.redis("SET", "key", value)));
    }

    @Test
    @Tag("nightly")
    void emptyNodesJoinDiscoveredClusterInsteadOfBootstrappingFromTheirMemberList() {
        TestServer survivor = bootstrap("s1");

        awaitWrite(startFounders("f1", "f2").getFirst(), "through a founder");

        assertThat(survivor.redis("GET", "key")).isEqualTo("through a founder");
        awaitRole(survivor, "f1", "voter");
        awaitRole(survivor, "f2", "voter");
    }

    @Test
    @Tag("nightly")
    void staticallyListedNodesBootstrapWhileDiscoveryIsDown() {
        grid.stop();

        awaitWrite(startFounders("f1", "f2", "f3").getFirst(), "value");
    }

    @Test
    @Tag("nightly")
    void staticallyConfiguredShardGroupRejectsClientsUntilAddedToCluster() {
        bootstrap("n1");
        grid.stop();
        TestServer founder = bootstrap("m1", "grid.group=east");
        assertThat(String.valueOf(founder.redis("SET", "key", "lost"))).contains("has not been added");

        founder.close();
        TestServer restarted = bootstrap("m1", "grid.group=east");
        assertThat(String.valueOf(restarted.redis("SET", "key", "lost"))).contains("has not been added");
        grid.merge();

        Eventually.untilAskingRarely(
                () -> String.valueOf(restarted.redis("SET", "key", "kept")).contains("MOVED"));
        Eventually.until(() -> restarted.node().groups().ownGroup() == 2);
    }

    @Test
    void existingClusterKeepsAcceptingWritesAfterDiscoveryIsEnabled() throws IOException {
        TestServer withoutGrid = bootstrap("m1", "grid.enabled=false");
        assertThat(withoutGrid.redis("SET", "key", "before")).isEqualTo("OK");
        assertThat(withoutGrid.redis("DEL", "key")).isEqualTo(1L);
        withoutGrid.close();

        TestServer emptied = bootstrap("m1", "grid.group=east");
        awaitWrite(emptied, "after");
        emptied.close();

        // The state of a member that has started empty, and has received the data by a full sync.
        store("m1", new DiscoveredMembers("east", true, List.of(new ClusterMember("m1", address("m1")))));
        awaitWrite(bootstrap("m1", "grid.group=east"), "replaced");
        assertThat(Objects.requireNonNull(read("m1")).bootstraps()).isFalse();
    }

    @Test
    void shardGroupNotYetAddedToClusterRejectsWritesOfEmbeddedClient() throws IOException {
        store("m1", new DiscoveredMembers("east", true, List.of(new ClusterMember("m1", address("m1")))));
        TestServer founder = start("m1", "grid.group=east");
        Eventually.until(() -> founder.node().featureLevel().recorded() == FeatureLevel.MAX);

        try (SynapClient client = SynapClient.over(founder.transport(), new ClientOptions())) {
            assertThatThrownBy(() ->
                            client.kv().set("key", "lost").toCompletableFuture().join())
                    .hasMessageContaining("has not been added");
        }
    }

    @Test
    @Tag("nightly")
    void nameOfAShardGroupCannotBeReusedWhileItsRemovalIsInProgress() {
        TestServer first = bootstrap("n1");
        TestServer east = bootstrap("m1", "grid.group=east");
        Eventually.until(() -> ShardGroupNameClient.isRegistered(east.node()));
        GroupDiscovery applicant = candidate("m2", "east");
        DataNode node = first.node();
        CompletableFuture<String> whileUnlisted = new CompletableFuture<>();
        // The removal waits for the listeners of its write.
        node.records().onChange(_ -> {
            if (node.groups().otherGroups().isEmpty() && !whileUnlisted.isDone()) {
                whileUnlisted.complete(outcome(applicant));
            }
        });

        Eventually.untilAskingRarely(() -> {
            var _ = first.ask("POST /api/v1/cluster/remove-group {\"group\":2}");
            return whileUnlisted.isDone();
        });

        assertThat(whileUnlisted.join()).contains("is adding or removing a group");
    }

    private void store(String name, DiscoveredMembers members) throws IOException {
        members.write(Files.createDirectories(folder.resolve(name)));
    }

    private @Nullable DiscoveredMembers read(String name) {
        try {
            return DiscoveredMembers.read(folder.resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void nodesThatFindNoClusterWaitAndReportReason() {
        GroupDiscovery alone = candidate("a1", "main");
        assertThat(outcome(alone)).contains("no other node was found; set grid.seeds");
        assertThat(outcome(candidate(new GridNode("x1", "main", address("x1")), "another")))
                .contains("have another secret");

        List<GroupDiscovery> three = List.of(alone, candidate("a2", "main"), candidate("a3", "main"));
        assertThat(three).map(GroupDiscoveryTest::outcome).allMatch(each -> each.contains("bootstraps no cluster"));

        assertThat(outcome(candidate(new GridNode("a1", "main", address("a4")), "")))
                .contains("another cluster.node");
        assertThat(outcome(candidate(new GridNode("a5", "main", address("a2")), "")))
                .contains("another grid.raft_address");
    }

    @Test
    @Tag("nightly")
    void nodeRefusesToJoinIfItDiscoversTwoLiveClustersWithTheSameName() {
        var _ = grid.join(new GridNode("ghost", "main", address("ghost")));
        bootstrap("n1");
        GroupDiscovery node = candidate("n2", "main");
        assertThat(outcome(node)).isEqualTo("joins [n1, n2]");

        grid.stop();
        bootstrap("m1");
        grid.merge();

        Eventually.until(() -> outcome(node).contains("several clusters"));
    }

    @Test
    void invalidDiscoverySettingsAreRejected() {
        Map.of(
                        "grid.host=0.0.0.0", "is not one address",
                        "grid.host=10.0.0.1", "cannot reach its Raft port",
                        "grid.bus_port=15800", "two listeners need two ports",
                        "grid.seeds=[db1:99999]", "is not in 1..65535",
                        "cluster.keep_data=true", "discovery bootstraps no cluster")
                .forEach((setting, message) -> assertThatThrownBy(() -> SynapConfig.load(
                                null, Map.of(), List.of("grid.enabled=true", "cluster.enabled=true", setting)))
                        .hasMessageContaining(message));
    }
}
