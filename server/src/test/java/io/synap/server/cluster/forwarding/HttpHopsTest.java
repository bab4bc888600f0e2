package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.TestCluster.shardOf;
import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.ThreeVoterCluster;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Follows the HTTP requests of a follower's client through two shard groups, by the responses that each node counts. The
 * leader is that of the follower's group, and the owner is the only member of group 2. Status 421 is a returned request.
 */
@Tag("nightly")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HttpHopsTest {
    private static final String RETURN = "x-synap-member-return";

    /** A sample of {@code http_requests_total}, other than that of the metrics page itself. */
    private static final Pattern RESPONSES =
            Pattern.compile("http_requests_total\\{[^\\n]*path=\"/(?:api/|mcp)[^\\n]*status=\"(\\d+)\"[^\\n]*} (\\d+)");

    private static ThreeVoterCluster cluster;
    private static TestServer owner;
    private static TestHttpClient http;

    private String leader = "";
    private String follower = "";

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        http = new TestHttpClient();
        cluster = new ThreeVoterCluster(folder, "cluster.reads=member");
        owner = cluster.addGroupWith("far");
    }

    @BeforeEach
    void findMembers() {
        leader = cluster.leader();
        follower = cluster.followers().getFirst();
        awaitRoute("far", 2);
    }

    @AfterEach
    void closeClients() throws Exception {
        cluster.closeClients();
    }

    @AfterAll
    static void stop() {
        http.close();
        owner.close();
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        PUT  | /kv/%7Bfar%7Dpath              | 1                                                               | 201
        GET  | /kv/%7Bfar%7Dabsent            | ""                                                              | 404
        POST | /kv/set                        | {'key':'{far}body','value':'1'}                                 | 200
        POST | /lists/%7Bfar%7Dlist/rpush     | {'values':['1']}                                                | 200
        POST | /command | {'command':'kv.set','payload':{'key':'{far}envelope','value':'1'}}                    | 200
        POST | /command | {'command':'kv.mdel','payload':{'keys':['{far}a','{far}b']}}                          | 200
        POST | /command | {'command':'redis.call','payload':{'args':['SET','{far}call','1']}}                   | 200
        """)
    void requestThatNamesItsKeysTakesOneHop(String method, String path, String json, int status) throws Exception {
        assertHops(() -> send(method, path, json), "follower " + status, "owner " + status);
    }

    @Test
    void readWithForeignKeysInItsBodyNeedsNoReadFence() throws Exception {
        LongAdder fences = cluster.tracker(follower).links().counter(MemberLinks.Event.FENCE);
        long before = fences.sum();

        assertHops(() -> send("POST", "/kv/mget", "{'keys':['{far}a','{far}b']}"), "follower 200", "owner 200");
        assertThat(fences.sum()).isEqualTo(before);

        assertHops(() -> send("POST", "/kv/mget", "{'keys':['{near}a','{near}b']}"), "follower 200");
        assertThat(fences.sum()).isGreaterThan(before);
    }

    @Test
    void eventStreamTakesOneHop() throws Exception {
        assertHops(() -> cluster.events(follower, "/streams/%7Bfar%7Droom/events?create=true", KEY), "owner 200");
    }

    @Test
    void requestTakesOneHopAfterEachMigration() throws Exception {
        Callable<?> write = () -> send("POST", "/kv/set", "{'key':'{moved}key','value':'1'}");
        move("moved", 2);
        assertHops(write, "follower 200", "owner 200");
        move("moved", 1);
        assertHops(write, "follower 200", "leader 200");
        move("moved", 2);
        assertHops(write, "follower 200", "owner 200");
    }

    @Test
    void leaderReturnsARequestWhoseShardOnlyTheHandlerKnows() throws Exception {
        assertHops(
                () -> cluster.call(follower, "topic.create", "{'topic':'{far}topic','num_partitions':1}"),
                "follower 200",
                "leader 421",
                "owner 200");
        String call = "{'jsonrpc':'2.0','id':1,'method':'tools/call',"
                + "'params':{'name':'key_set','arguments':{'key':'{far}tool','value':'set'}}}";
        TestRequest tool = request(follower, "/mcp").asJson().post(call.replace('\'', '"'));

        assertHops(() -> http.send(tool), "follower 200", "leader 421", "owner 200");

        assertThat(cluster.call(leader, "kv.get", "{'key':'{far}tool'}").asText())
                .isEqualTo("set");
    }

    @Test
    void longPollIsReturnedAtEachMigrationAndContinuesAtTheNextOwner() {
        cluster.call(leader, "queue.create", "{'queue':'{polled}queue'}");
        Map<String, Long> before = responseCounts();
        String receive = "{'command':'queue.receive','payload':{'queue':'{polled}queue','wait_ms':60000}}";
        CompletableFuture<HttpResponse<String>> poll = cluster.request(follower, "POST", "/command", receive);

        awaitWaiter(cluster.node(leader));
        move("polled", 2);
        awaitWaiter(owner.node());
        move("polled", 1);
        awaitWaiter(cluster.node(leader));
        cluster.call(leader, "queue.publish", "{'queue':'{polled}queue','payload':'found'}");

        assertThat(poll.join().body()).contains("found");
        assertThat(responsesSince(before)).contains("leader 421", "owner 421");
    }

    @Test
    void receiverForwardsAStreamedBodyAlthoughTheClientAsksForItsReturn() throws Exception {
        cluster.call(leader, "logs.create_project", "{'id':'shop'}");
        move("logs", 2);
        TestRequest upload = request(follower, "/api/v1/projects/shop/files?name=a.log")
                .header(RETURN, "true")
                .post("ERROR no card\n");
        // The owner starts the log service after the migration.
        Eventually.untilAskingRarely(() -> send("GET", "/projects/shop", "").statusCode() == 200);
        Map<String, Long> before = responseCounts();

        assertThat(http.send(upload).statusCode()).isEqualTo(201);

        Eventually.until(() -> responsesSince(before).containsAll(List.of("leader 201", "owner 201")));
    }

    @Test
    void receiverForwardsForAMemberThatAsksForNoReturnUntilTheHopLimit() throws Exception {
        assertThat(http.send(fromMember().header("x-synap-groups-passed", "+++"))
                        .body())
                .contains("KEY_NOT_FOUND");
        assertThat(http.send(fromMember().header("x-synap-groups-passed", "++++"))
                        .body())
                .contains("MOVED");

        HttpResponse<String> returned = http.send(fromMember().header(RETURN, "true"));

        assertThat(returned.statusCode()).isEqualTo(421);
        assertThat(returned.headers().firstValue(RETURN)).contains(Integer.toString(shardOf("far")));
    }

    private TestRequest fromMember() {
        return request(leader, "/api/v1/kv/%7Bfar%7Dabsent")
                .header("x-synap-member", cluster.tracker(leader).token());
    }

    private static TestRequest request(String member, String path) {
        return TestRequest.to(cluster.member(member).httpPort(), path).bearer(KEY);
    }

    private HttpResponse<String> send(String method, String path, String json) {
        return cluster.request(follower, method, path, json).join();
    }

    private static void awaitWaiter(DataNode node) {
        Eventually.until(() -> node.waiters().waiterCount(shardOf("polled")) == 1);
    }

    private void move(String name, int group) {
        String request = "{'shard':" + shardOf(name) + ",'group':" + group + "}";
        // A target serves its shard shortly before the source accepts the next migration.
        Eventually.untilAskingRarely(() ->
                cluster.request(leader, "POST", "/cluster/move", request).join().statusCode() == 200);
        awaitRoute(name, group);
    }

    private void awaitRoute(String name, int group) {
        DataNode node = cluster.node(follower);
        Eventually.until(() -> !LeaderForwardingPolicy.isRelay(node)
                && node.groups().leader(2) != null
                && node.groups().servingGroup(shardOf(name)) == group);
    }

    /** Runs a request, and compares the responses of all nodes. A node counts its response after it has sent it. */
    private void assertHops(Callable<?> request, String... expected) throws Exception {
        Map<String, Long> before = responseCounts();
        request.call();
        Eventually.until(() -> responsesSince(before).size() >= expected.length);
        assertThat(responsesSince(before)).containsExactly(expected);
    }

    private List<String> responsesSince(Map<String, Long> before) {
        List<String> responses = new ArrayList<>();
        responseCounts().forEach((response, count) -> {
            for (long each = before.getOrDefault(response, 0L); each < count; each++) {
                responses.add(response);
            }
        });
        return responses;
    }

    /** Returns the counts by role and status, such as "owner 200". */
    private Map<String, Long> responseCounts() {
        Map<String, Long> counts = new TreeMap<>();
        Map.of("follower", cluster.member(follower), "leader", cluster.member(leader), "owner", owner)
                .forEach((role, server) -> RESPONSES
                        .matcher(http.sendAsync(server.request("/metrics").bearer(KEY))
                                .join()
                                .body())
                        .results()
                        .forEach(sample ->
                                counts.merge(role + " " + sample.group(1), Long.valueOf(sample.group(2)), Long::sum)));
        return counts;
    }
}
