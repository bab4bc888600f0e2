package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.sharding.JsonWebSocketClient;
import io.synap.server.cluster.sharding.TwoGroupCluster;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberLink;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.process.FaultProxy;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Three voters with accounts in this process, and their clients. Confined to the test's thread. */
final class InProcessCluster implements AutoCloseable {
    static final String KEY = "key-of-the-administrator";
    static final List<String> VOTERS = List.of("n1", "n2", "n3");

    private final InProcessServerFixture.Start starter;
    private final Path folder;
    private final List<String> settings;
    private final List<String> addresses = new ArrayList<>();
    private final String secondGroup = "m1@127.0.0.1:" + TestPorts.free();
    private final Map<String, InProcessServerFixture> members = new TreeMap<>();
    private final List<AutoCloseable> opened = new ArrayList<>();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    InProcessCluster(Path folder, String... settings) throws IOException {
        this(SynapServer::start, folder, settings);
    }

    InProcessCluster(InProcessServerFixture.Start starter, Path folder, String... settings) throws IOException {
        this.starter = starter;
        this.folder = folder;
        this.settings = List.of(settings);
        Files.writeString(folder.resolve("key"), KEY);
        VOTERS.forEach(this::addAddress);
        for (String name : VOTERS) {
            start(name);
        }
    }

    void addAddress(String name) {
        addresses.add(name + "@127.0.0.1:" + TestPorts.free());
    }

    void start(String name) throws IOException {
        List<String> all = new ArrayList<>(settings);
        all.addAll(List.of(
                "auth.admin_key_file=" + folder.resolve("key"),
                "cluster.enabled=true",
                "cluster.spare=" + !VOTERS.contains(name),
                "cluster.node=" + name,
                "cluster.nodes=" + addresses));
        members.put(name, new InProcessServerFixture(starter, folder.resolve(name), all.toArray(String[]::new)));
    }

    /** Starts the only member of a second shard group, which the caller must close. */
    InProcessServerFixture startSecondGroup(String... more) throws IOException {
        List<String> all = new ArrayList<>(List.of(more));
        all.addAll(List.of(
                "auth.admin_key_file=" + folder.resolve("key"),
                "cluster.enabled=true",
                "cluster.node=m1",
                "cluster.nodes=[" + secondGroup + "]"));
        return new InProcessServerFixture(starter, folder.resolve("m1"), all.toArray(String[]::new));
    }

    /** Starts and adds the second shard group, and moves the shard of this name there. */
    InProcessServerFixture addGroupWith(String name, String... more) throws IOException {
        InProcessServerFixture other = startSecondGroup(more);
        DataNode node = other.server().storage().node();
        Eventually.until(() -> node.featureLevel().allows(FeatureLevel.MAX));
        administer("add-group", "{'nodes':'" + secondGroup + "'}");
        Eventually.until(() -> node.groups().leader(1) != null
                && VOTERS.stream().allMatch(each -> node(each).groups().leader(2) != null));
        administer("move", "{'shard':" + TwoGroupCluster.shardOf(name) + ",'group':2}");
        return other;
    }

    void administer(String action, String json) {
        HttpResponse<String> response =
                request(leader(), "POST", "/cluster/" + action, json).join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    void stop(String name) {
        Objects.requireNonNull(members.remove(name)).close();
    }

    InProcessServerFixture member(String name) {
        return Objects.requireNonNull(members.get(name));
    }

    DataNode node(String name) {
        return member(name).server().storage().node();
    }

    LeaderTracker tracker(String name) {
        return Objects.requireNonNull(node(name).leadership());
    }

    /** Waits until all other nodes are linked to one leader. */
    String leader() {
        Eventually.until(() -> members.keySet().stream().anyMatch(this::leadsAll));
        return members.keySet().stream().filter(this::leadsAll).findFirst().orElseThrow();
    }

    private boolean leadsAll(String name) {
        return !node(name).isBehindLeader()
                && members.keySet().stream().allMatch(other -> {
                    MemberLink link = tracker(other).links().toLeader();
                    return !member(other).server().wantsRestart()
                            && (other.equals(name)
                                    || (link != null && link.peer().equals(name)));
                });
    }

    List<String> followers() {
        String leader = leader();
        return VOTERS.stream().filter(name -> !name.equals(leader)).toList();
    }

    void transferTo(String name) {
        assertThat(request(name, "POST", "/cluster/drain", "{'to':'" + name + "'}")
                        .join()
                        .body())
                .contains("true");
    }

    /** Lets a follower reach the HTTP port of the present leader through a proxy. Raft does not use it. */
    FaultProxy proxyOf(String follower) {
        Server leader = Objects.requireNonNull(tracker(leader()).leader());
        FaultProxy proxy = new FaultProxy(leader.ports().http());
        int port = Integer.parseInt(proxy.endpoint().replaceFirst(".*:", ""));
        opened.add(proxy);
        opened.add(() -> redirect(follower, leader));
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
    void redirect(String follower, Server leader) {
        LeaderTracker tracker = tracker(follower);
        if (tracker.isLeader(leader.name())) {
            MemberLink before = tracker.links().toLeader();
            tracker.add(leader);
            Eventually.until(() -> tracker.links().asMember().links().stream().anyMatch(each -> !each.equals(before)));
        }
    }

    JsonWebSocketClient socket(String name, String path) {
        return socket(name, path, KEY);
    }

    JsonWebSocketClient socket(String name, String path, @Nullable String key, String... headers) {
        JsonWebSocketClient socket = new JsonWebSocketClient(http, member(name).httpPort(), path, key, headers);
        opened.add(socket);
        return socket;
    }

    /** The data lines of server-sent events, after the confirmation. */
    Iterator<String> events(String name, String path, String key) {
        Iterator<String> data = eventLines(name, path, key)
                .filter(line -> line.startsWith("data:"))
                .iterator();
        assertThat(data.next()).contains("connected");
        return data;
    }

    Stream<String> eventLines(String name, String path, String key) {
        Stream<String> lines = http.sendAsync(
                        to(name, path, key)
                                .header("Accept", "text/event-stream")
                                .build(),
                        HttpResponse.BodyHandlers.ofLines())
                .join()
                .body();
        opened.add(lines);
        return lines;
    }

    CompletableFuture<HttpResponse<String>> request(String name, String method, String path, String json) {
        return request(name, method, path, json, KEY);
    }

    CompletableFuture<HttpResponse<String>> request(String name, String method, String path, String json, String key) {
        return http.sendAsync(
                to(name, path, key)
                        .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest.Builder to(String name, String path, String key) {
        return HttpRequest.newBuilder(URI.create("http://" + member(name).httpAddress() + "/api/v1" + path))
                .header("Authorization", "Bearer " + key);
    }

    String metrics(String name) {
        HttpRequest request = to(name, "", KEY)
                .uri(URI.create("http://" + member(name).httpAddress() + "/metrics"))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    /** Executes a command that must succeed, and returns its result. */
    JsonNode call(String name, String command, String payload) {
        String reply = request(name, "POST", "/command", "{'command':'" + command + "','payload':" + payload + "}")
                .join()
                .body();
        assertThat(reply).startsWith("{\"success\":true");
        return BoundedJsonParser.read(reply.getBytes(StandardCharsets.UTF_8)).path("payload");
    }

    void closeClients() throws Exception {
        while (!opened.isEmpty()) {
            opened.removeLast().close();
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
        members.values().forEach(InProcessServerFixture::close);
    }

    static JsonNode succeeded(JsonNode reply) {
        assertThat(reply.path("success").asBoolean()).as(reply.toString()).isTrue();
        return reply.path("payload");
    }

    static void assertNext(JsonWebSocketClient socket, String... parts) throws InterruptedException {
        assertThat(socket.next().toString()).contains(parts);
    }

    JsonWebSocketClient socketAfter(String member, String path, String command, String payload)
            throws InterruptedException {
        JsonWebSocketClient socket = socket(member, path);
        succeeded(socket.ask(command, payload));
        return socket;
    }

    JsonWebSocketClient byPath(String member, String path) throws InterruptedException {
        JsonWebSocketClient socket = socket(member, path);
        assertThat(socket.next().toString()).contains("connected");
        return socket;
    }
}
