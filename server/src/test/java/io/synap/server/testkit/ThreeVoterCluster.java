package io.synap.server.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.lifecycle.SynapServer;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/** Three voters with accounts in this process, and their clients. Confined to the test's thread. */
public final class ThreeVoterCluster extends TestCluster {
    public static final String KEY = "key-of-the-administrator";
    public static final List<String> VOTERS = List.of("n1", "n2", "n3");

    private final TestServer.Starter starter;
    private final Path folder;
    private final Function<String, List<String>> settingsOfMember;
    private final List<String> addresses = new ArrayList<>();
    private final String secondGroup = "m1@" + raftAddress("m1");

    public ThreeVoterCluster(Path folder, String... settings) throws IOException {
        this(SynapServer::start, folder, settings);
    }

    public ThreeVoterCluster(TestServer.Starter starter, Path folder, String... settings) throws IOException {
        this(starter, folder, _ -> List.of(settings));
    }

    public ThreeVoterCluster(TestServer.Starter starter, Path folder, Function<String, List<String>> settingsOfMember)
            throws IOException {
        super(null);
        authorize("Bearer " + KEY);
        this.starter = starter;
        this.folder = folder;
        this.settingsOfMember = settingsOfMember;
        Files.writeString(folder.resolve("key"), KEY);
        VOTERS.forEach(this::addAddress);
        for (String name : VOTERS) {
            start(name);
        }
    }

    public void addAddress(String name) {
        addresses.add(name + "@" + raftAddress(name));
    }

    public void start(String name) throws IOException {
        List<String> all = new ArrayList<>(settingsOfMember.apply(name));
        all.addAll(List.of(
                "auth.admin_key_file=" + folder.resolve("key"),
                "cluster.enabled=true",
                "cluster.spare=" + !VOTERS.contains(name),
                "cluster.node=" + name,
                "cluster.nodes=" + addresses));
        register(name, TestServer.restarting(starter, folder.resolve(name), all.toArray(String[]::new)));
    }

    /** Starts the only member of a second shard group, which the caller must close. */
    public TestServer startSecondGroup(String... more) throws IOException {
        List<String> all = new ArrayList<>(List.of(more));
        all.addAll(List.of(
                "auth.admin_key_file=" + folder.resolve("key"),
                "cluster.enabled=true",
                "cluster.node=m1",
                "cluster.nodes=[" + secondGroup + "]"));
        return TestServer.restarting(starter, folder.resolve("m1"), all.toArray(String[]::new));
    }

    /** Starts and adds the second shard group, and moves the shard of this name there. */
    public TestServer addGroupWith(String name, String... more) throws IOException {
        TestServer other = startSecondGroup(more);
        DataNode node = other.node();
        Eventually.until(() -> node.role() == ReplicationRole.PRIMARY);
        administer("add-group", "{'nodes':'" + secondGroup + "'}");
        Eventually.until(() -> node.groups().leader(1) != null
                && VOTERS.stream().allMatch(each -> node(each).groups().leader(2) != null));
        administer("move", "{'shard':" + shardOf(name) + ",'group':2}");
        return other;
    }

    /** Adds another cluster as the second shard group, and moves the shard of this name there. */
    public void addGroupWith(String name, ThreeVoterCluster other) {
        var _ = other.leader();
        administer("add-group", "{'nodes':'" + String.join(",", other.addresses) + "'}");
        Eventually.until(() -> VOTERS.stream()
                .allMatch(each -> node(each).groups().leader(2) != null
                        && other.node(each).groups().leader(1) != null));
        administer("move", "{'shard':" + shardOf(name) + ",'group':2}");
    }

    public void administer(String action, String json) {
        HttpResponse<String> response =
                request(leader(), "POST", "/cluster/" + action, json).join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    public LeaderTracker tracker(String name) {
        return Objects.requireNonNull(node(name).leaderTracker());
    }

    /** Waits until all other nodes are linked to one leader. */
    public String leader() {
        List<String> leaders = new ArrayList<>();
        Eventually.until(
                () -> leaders.addAll(running().stream().filter(this::leadsAll).toList()));
        return leaders.getFirst();
    }

    private boolean leadsAll(String name) {
        return !node(name).isNonLeaderMember()
                && running().stream().allMatch(other -> {
                    MemberLink link = tracker(other).links().toLeader();
                    return !member(other).instance().wantsRestart()
                            && (other.equals(name)
                                    || (link != null && link.peer().equals(name)));
                });
    }

    public List<String> followers() {
        String leader = leader();
        return VOTERS.stream().filter(name -> !name.equals(leader)).toList();
    }

    public void transferTo(String name) {
        assertThat(request(name, "POST", "/cluster/drain", "{'to':'" + name + "'}")
                        .join()
                        .body())
                .contains("true");
    }

    /** Lets a follower reach the HTTP port of the present leader through a proxy. Raft does not use it. */
    public FaultProxy proxyOf(String follower) {
        Server leader = Objects.requireNonNull(tracker(leader()).leader());
        FaultProxy proxy = new FaultProxy(leader.ports().http());
        int port = Integer.parseInt(proxy.endpoint().replaceFirst(".*:", ""));
        closeWithClients(proxy);
        closeWithClients(() -> redirect(follower, leader));
        redirect(
                follower,
                new Server(
                        leader.name(),
                        leader.host(),
                        new ClientPorts(port, leader.ports().resp()),
                        leader.token()));
        return proxy;
    }

    /** Gives a follower another address of its leader, and waits for its next member link. */
    public void redirect(String follower, Server leader) {
        LeaderTracker tracker = tracker(follower);
        if (tracker.isLeader(leader.name())) {
            MemberLink before = tracker.links().toLeader();
            tracker.add(leader);
            Eventually.until(() -> tracker.links().asMember().links().stream().anyMatch(each -> !each.equals(before)));
        }
    }

    public JsonWebSocketClient socket(String name, String path) {
        return socket(name, path, KEY);
    }

    public static JsonNode succeeded(JsonNode reply) {
        assertThat(reply.path("success").asBoolean()).as(reply.toString()).isTrue();
        return reply.path("payload");
    }

    /** The payload of a command of a transaction: a write names the key, and {@code multi} and {@code exec} do not. */
    public static String transactionPayload(String command, String clientId, String key) {
        return "{'client_id':'" + clientId + (command.startsWith("transaction.") ? "'}" : "','key':'" + key + "'}");
    }

    public static void assertNext(JsonWebSocketClient socket, String... parts) throws InterruptedException {
        assertThat(socket.next().toString()).contains(parts);
    }

    public JsonWebSocketClient socketAfter(String member, String path, String command, String payload)
            throws InterruptedException {
        JsonWebSocketClient socket = socket(member, path);
        succeeded(socket.ask(command, payload));
        return socket;
    }

    public JsonWebSocketClient byPath(String member, String path) throws InterruptedException {
        JsonWebSocketClient socket = socket(member, path);
        assertThat(socket.next().toString()).contains("connected");
        return socket;
    }
}
