package io.synap.server.cluster.forwarding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.cluster.membership.LongElectionTimeout;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests RESP connections on followers and a spare, including across leadership transfers. The third member serves reads
 * locally.
 */
@Timeout(120)
@Tag("ci")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClusterRespRelayTest {
    private static final int READER = 2;
    private static final int SPARE = 3;

    private final List<TestServer> members = new ArrayList<>();
    private final List<AutoCloseable> clients = new ArrayList<>();

    /** The index of the leader, which alternates between the first two members. */
    private int leader;

    @BeforeAll
    void start(@TempDir Path folder) throws IOException {
        List<String> nodes = IntStream.rangeClosed(0, SPARE)
                .mapToObj(i -> "n" + i + "@127.0.0.1:" + TestPorts.free())
                .toList();
        for (int i = 0; i <= SPARE; i++) {
            members.add(TestServer.restarting(
                    LongElectionTimeout::start,
                    folder.resolve("n" + i),
                    "persistence.segment_bytes=4mb",
                    "cluster.enabled=true",
                    "cluster.node=n" + i,
                    "cluster.spare=" + (i == SPARE),
                    "cluster.reads=" + (i == READER ? "member" : "leader"),
                    "cluster.nodes=" + (i == SPARE ? nodes : nodes.subList(0, SPARE))));
        }
        awaitLinks();
        handOver();
    }

    @AfterEach
    void disconnect() throws Exception {
        while (!clients.isEmpty()) {
            clients.removeLast().close();
        }
        IntStream.rangeClosed(0, SPARE).forEach(member -> awaitBlocked(member, 0));
    }

    @AfterAll
    void stop() {
        members.reversed().forEach(TestServer::close);
    }

    private DataNode node(int member) {
        return members.get(member).node();
    }

    private void awaitLinks() {
        Eventually.until(() -> IntStream.range(0, SPARE)
                .anyMatch(i -> Objects.requireNonNull(node(i).leaderTracker())
                                .links()
                                .asLeader()
                                .links()
                                .size()
                        == SPARE));
    }

    private int follower() {
        return 1 - leader;
    }

    private void handOver() {
        leader = follower();
        Eventually.untilAskingRarely(() -> {
            members.get(READER).ask("POST /api/v1/cluster/drain {\"to\":\"n" + leader + "\"}");
            return !node(leader).isNonLeaderMember();
        });
        awaitLinks();
    }

    private RespClient connect(int member, String... commands) throws IOException {
        RespClient client = new RespClient(members.get(member).respPort(), 30_000);
        clients.add(client);
        for (String each : commands) {
            assertThat(call(client, each)).doesNotContain("ErrorReply");
        }
        return client;
    }

    private static void send(RespClient client, String... commands) throws IOException {
        for (String each : commands) {
            client.send(each.split(" ", -1));
        }
        client.flush();
    }

    /** Sends a pipeline, and joins its replies. */
    private static String call(RespClient client, String... commands) throws IOException {
        send(client, commands);
        StringJoiner replies = new StringJoiner(" ");
        for (var _ : commands) {
            replies.add(String.valueOf(client.receive()));
        }
        return replies.toString();
    }

    private String onLeader(String command) {
        return String.valueOf(members.get(leader).redis(command.split(" ", -1)));
    }

    private void awaitBlocked(int member, int count) {
        Eventually.untilAskingRarely(() ->
                String.valueOf(members.get(member).redis("INFO", "clients")).contains("blocked_clients:" + count));
    }

    /** Sends text, closes the output and reads to the end. */
    private String exchange(String requests) throws IOException {
        try (Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), members.get(follower()).respPort())) {
            socket.getOutputStream().write(requests.getBytes(StandardCharsets.UTF_8));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "|");
        }
    }

    @Test
    void pubSubSubscribersOnEveryNodeKeepReceivingAfterLeadershipTransfer() throws IOException {
        List<RespClient> all = new ArrayList<>();
        for (int member = 0; member <= SPARE; member++) {
            all.add(connect(member, "SELECT 2", "SUBSCRIBE news"));
            assertThat(onLeader("PUBSUB NUMSUB news")).isEqualTo("[news, " + all.size() + "]");
        }
        assertThat(onLeader("CLIENT LIST TYPE pubsub")).hasLineCount(1);
        // A spare that is still stale from an earlier transfer is cut off sooner, which disconnects its subscribers.
        Eventually.until(Objects.requireNonNull(node(SPARE).leaderTracker())::hasLeaderContact);
        handOver();
        Eventually.until(() -> onLeader("PUBSUB NUMSUB news").equals("[news, 4]"));
        assertThat(call(connect(follower()), "PUBLISH news hello")).isEqualTo("4");
        for (RespClient each : all) {
            assertThat(each.receive()).isEqualTo(List.of("message", "news", "hello"));
            assertThat(call(each, "SET a b")).contains("only (P|S)SUBSCRIBE");
            assertThat(call(each, "PING", "UNSUBSCRIBE", "GET absent"))
                    .isEqualTo("[pong, ] [unsubscribe, news, 0] null");
        }
        assertThat(onLeader("PUBLISH news nobody")).isEqualTo("0");
    }

    @Test
    void subscriberIsDisconnectedWhenItsMemberFindsTheSameLeaderAgain() throws IOException {
        RespClient subscriber = connect(follower(), "SUBSCRIBE news");
        LeaderTracker tracker = Objects.requireNonNull(node(follower()).leaderTracker());
        LeaderTracker.Server sameLeader = Objects.requireNonNull(tracker.leader());

        tracker.setLeader(null);
        Eventually.until(() -> tracker.links().toLeader() == null);
        tracker.setLeader(sameLeader.name());
        tracker.add(sameLeader);

        assertThatThrownBy(subscriber::receive).isInstanceOf(EOFException.class);
    }

    @Test
    void subscriberOnNonLeaderReceivesEachKeyspaceNotificationOnce() throws IOException {
        for (int member : List.of(follower(), SPARE)) {
            RespClient subscriber =
                    connect(member, "CONFIG SET notify-keyspace-events KA", "SUBSCRIBE __keyspace@0__:watched");
            connect(leader, "SET watched 1", "DEL watched");
            assertThat(subscriber.receive()).asString().endsWith("set]");
            assertThat(subscriber.receive()).asString().endsWith("del]");
        }
    }

    @Test
    void pipelinedWritesExecuteExactlyOnceAcrossLeadershipTransfers() throws Exception {
        AtomicBoolean done = new AtomicBoolean();
        List<FutureTask<String>> writers = new ArrayList<>();
        for (int member = 0; member <= SPARE; member++) {
            RespClient client =
                    connect(member, "SET attach 1", "MULTI", "SELECT " + (4 + member), "EXEC", "CLIENT SETNAME writer");
            writers.add(new FutureTask<>(() -> {
                for (int n = 1; !done.get(); n += 2) {
                    assertThat(call(client, "INCR n", "PING", "GET n", "INCR n"))
                            .isEqualTo(n + " PONG " + n + " " + (n + 1));
                    assertThat(call(client, "GET n")).isEqualTo(Integer.toString(n + 1));
                }
                return call(client, "CLIENT GETNAME");
            }));
            Thread.startVirtualThread(writers.getLast());
        }
        handOver();
        handOver();
        done.set(true);
        for (FutureTask<String> each : writers) {
            assertThat(each.get()).isEqualTo("writer");
        }
    }

    @Test
    void leadershipTransferDisconnectsClientsInMultiButNotClientsBlockedInBlpop() throws IOException {
        List<RespClient> blocked = new ArrayList<>();
        List<RespClient> pinned = new ArrayList<>();
        for (int member = 0; member < SPARE; member++) {
            for (String command : List.of("BLPOP jobs 0", "XREAD BLOCK 0 STREAMS events $")) {
                blocked.add(connect(member));
                send(blocked.getLast(), command, "ECHO next");
            }
            for (String command : List.of("MULTI", "WATCH key", "CLIENT TRACKING ON")) {
                pinned.add(connect(member, command));
            }
        }
        IntStream.range(0, SPARE).forEach(member -> awaitBlocked(member, member == leader ? 4 : 1));
        handOver();
        connect(leader, "RPUSH jobs item item item", "XADD events * field item");
        for (RespClient each : blocked) {
            assertThat(each.receive()).asString().contains("item");
            assertThat(each.receive()).isEqualTo("next");
        }
        pinned.forEach(each -> assertThatThrownBy(each::receive).isInstanceOf(EOFException.class));
    }

    @Test
    void blockedCommandsResumeWithRemainingTimeoutAfterLeadershipTransfer() throws IOException {
        connect(leader, "QCREATE timed-queue", "XGROUP CREATE timed-room BLOCK 0 MKSTREAM");
        List<String> commands = List.of(
                "BLPOP timed 1000",
                "BZMPOP 1000 1 timed MIN",
                "QRECEIVE timed-queue WAIT WAIT 1000000",
                "XREADGROUP BLOCK 1000000 GROUP BLOCK c STREAMS timed-room >");
        for (String command : commands) {
            send(connect(leader), command);
            send(connect(READER), "PING", command);
        }
        awaitBlocked(leader, 2 * commands.size());
        RespClient monitor = connect(follower(), "MONITOR");

        handOver();

        for (int seen = 0; seen < 2 * commands.size(); ) {
            String line = String.valueOf(monitor.receive());
            if (line.contains("timed")) {
                assertThat(line).containsPattern("\"[89]\\d\\d\\.?\\d{3}\"");
                seen++;
            }
        }
    }

    /** A node of 1.2 forwards like this until it has copied the feature level. */
    @Test
    void leaderServesAForwardedConnectionWithoutTicketOrFrames() throws IOException {
        String token = Objects.requireNonNull(node(leader).leaderTracker()).token();

        RespClient forwarded = connect(leader, "REPLCONF SYNAP-RELAY " + token + " 127.0.0.1:1 2 name library 1");

        assertThat(call(forwarded, "SET unframed 1", "GET unframed")).isEqualTo("OK 1");
        assertThat(call(forwarded, "SHUTDOWN")).contains("would address the leader");
    }

    @Test
    void connectionsUsingMonitorOrWaitOrClientReplyOffSurviveLeadershipTransfer() throws IOException {
        List<RespClient> monitors = new ArrayList<>();
        List<RespClient> muted = new ArrayList<>();
        for (int member : List.of(follower(), SPARE)) {
            monitors.add(connect(member, "GET a", "MONITOR"));
            muted.add(connect(member, "GET a"));
            send(muted.getLast(), "CLIENT REPLY OFF", "INCR silent");
        }
        RespClient waiting = connect(SPARE, "SET awaited 1");
        send(waiting, "WAIT 9 0");
        awaitBlocked(leader, 1);
        Eventually.until(() -> onLeader("GET silent").equals("2"));

        handOver();

        assertThat(waiting.receive()).isInstanceOf(Long.class);
        assertThat(call(waiting, "GET awaited")).isEqualTo("1");
        for (RespClient each : muted) {
            send(each, "INCR silent");
            assertThat(call(each, "CLIENT REPLY ON")).isEqualTo("OK");
        }
        assertThat(onLeader("GET silent")).isEqualTo("4");
        for (RespClient each : monitors) {
            send(each, "ECHO resumed");
            String line;
            do {
                line = String.valueOf(each.receive());
                assertThat(line).isNotEqualTo("OK");
            } while (!line.contains("\"ECHO\""));
        }
    }

    @Test
    void localFollowerReadSeesEveryAcknowledgedWrite() throws IOException {
        RespClient writer = connect(leader);
        RespClient reader = connect(READER, "CLIENT SETNAME local-reader");
        for (int n = 0; n < 50; n++) {
            assertThat(call(writer, "INCR fresh")).isEqualTo(call(reader, "GET fresh"));
        }
        assertThat(onLeader("CLIENT LIST")).doesNotContain("local-reader");
    }

    @Test
    void followerNeverForwardsNodeLocalCommandsSuchAsConfigGet() throws IOException {
        String[] probes = {"CONFIG GET port", "CLIENT ID", "HELLO", "CLUSTER MYID", "SLOWLOG GET 0"};
        for (int member : List.of(follower(), READER, SPARE)) {
            RespClient client = connect(member);
            String fresh = call(client, probes);
            for (String earlier : List.of("GET a", "SELECT 1", "BLPOP none 0.001", "WATCH a", "CLIENT TRACKING ON")) {
                assertThat(call(client, earlier, "INFO server", "ROLE", "GET a"))
                        .contains("tcp_port:" + members.get(member).respPort(), "[slave, ");
                assertThat(call(client, probes)).isEqualTo(fresh);
            }
            assertThat(call(client, "CONFIG SET timeout 0", "SET a 1", "MULTI", "EXEC", "DEL a"))
                    .isEqualTo("OK OK OK null 1");
            assertThat(call(connect(member, "GET a"), "CLIENT KILL ID " + call(client, "CLIENT ID")))
                    .isEqualTo("1");
            assertThatThrownBy(client::receive).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void transactionSentToAFollowerCannotChangeTheLeadersNodeLocalSettings() throws IOException {
        RespClient client = connect(follower());
        for (String command : List.of(
                "CONFIG SET timeout 0 MAXCLIENTS 99",
                "SLOWLOG RESET",
                "ACL LOG RESET",
                "CONFIG RESETSTAT",
                "CLIENT KILL ID 999999",
                "BGSAVE")) {
            assertThat(call(client, "MULTI", command, "EXEC")).contains("outside the transaction", "EXECABORT");
        }
        assertThat(call(client, "MULTI", "INFO server", "CONFIG GET port", "CLIENT LIST", "CONFIG SET hz 10", "EXEC"))
                .contains("tcp_port:" + members.get(leader).respPort())
                .endsWith(", OK]");
        assertThat(call(client, "MULTI", "TIME", "CLIENT ID", "EXEC"))
                .endsWith("], " + call(client, "CLIENT ID") + "]");
    }

    @Test
    void transactionCannotChangeAReplicatedSetting() throws IOException {
        for (int member : List.of(leader, follower())) {
            RespClient client = connect(member);
            assertThat(call(client, "MULTI", "SET beside 1", "CONFIG SET hz 10 TIMEOUT 900", "EXEC"))
                    .contains("cannot change a replicated setting", "EXECABORT");
            assertThat(call(client, "EXISTS beside", "CONFIG GET timeout")).isEqualTo("0 [timeout, 0]");
        }
    }

    @Test
    void clientUnblockOnFollowerUnblocksForwardedCommand() throws IOException {
        for (RespClient caller :
                List.of(connect(follower()), connect(follower(), "GET a"), connect(follower(), "READONLY"))) {
            RespClient blocked = connect(follower());
            String id = call(blocked, "CLIENT ID");
            send(blocked, "BLPOP never 0");
            awaitBlocked(leader, 1);
            assertThat(call(caller, "CLIENT UNBLOCK " + id)).isEqualTo("1");
            assertThat(blocked.receive()).isNull();
        }
    }

    @Test
    void clientPauseAndMonitorOnFollowerApplyToForwardedCommands() throws IOException {
        RespClient writer = connect(follower(), "GET a");
        RespClient administrator = connect(follower(), "GET a");
        RespClient monitor = connect(follower(), "MONITOR");
        call(writer, "GET monitored");
        assertThat(monitor.receive()).asString().contains("monitored");
        call(administrator, "CLIENT PAUSE 100000 WRITE");
        send(writer, "INCR paused");
        awaitBlocked(follower(), 1);
        assertThat(onLeader("INCR paused")).isEqualTo("1");
        call(administrator, "CLIENT UNPAUSE");
        assertThat(writer.receive()).isEqualTo(2L);
    }

    @Test
    void clientReplyOffAndSkipSuppressRepliesOfLocalAndForwardedCommands() throws IOException {
        assertThat(exchange("GET a\r\nCLIENT REPLY SKIP\r\nROLE\r\nSLOWLOG GET 0\r\nGET a\r\n"))
                .isEqualTo("$-1|*0|$-1|");
        assertThat(exchange("CLIENT REPLY SKIP\r\nGET a\r\nSLOWLOG GET 0\r\nGET a\r\n"))
                .isEqualTo("*0|$-1|");
        assertThat(exchange("GET a\r\nCLIENT REPLY OFF\r\nROLE\r\nGET a\r\nCLIENT REPLY ON\r\nSLOWLOG GET 0\r\n"))
                .isEqualTo("$-1|+OK|*0|");
    }

    @Test
    void followerRepliesMovedInsteadOfForwardingOnceClientHasCalledClusterSlots() throws IOException {
        assertThat(call(connect(follower()), "WAIT 0 0")).containsOnlyDigits();
        RespClient client = connect(follower(), "GET a", "CLUSTER SLOTS");
        assertThat(call(client, "GET a")).contains("MOVED");
        assertThat(call(client, "DEL a")).contains("MOVED");
    }

    @Test
    void followerReportsItsOwnRoleOverHttpEvenAfterForwardingARequestToTheLeader() {
        TestServer member = members.get(follower());
        member.ask("GET /api/v1/kv/a");
        assertThat(member.ask("GET /api/v1/replication").path("role").asText()).isEqualTo("replica");
    }

    @Test
    void followerRepliesInOrderToInlineCommandsProtocolErrorsAndLargeValues() throws IOException {
        assertThat(exchange("SET q \"a b\"\r\nGET q\r\n*1\r\nx\r\n"))
                .isEqualTo("+OK|$3|a b|-ERR Protocol error: expected '$', got 'x'|");
        assertThat(exchange("CLIENT REPLY OFF\r\nINCR muted\r\nCLIENT REPLY ON\r\nINCR muted\r\nQUIT\r\nPING\r\n"))
                .isEqualTo("+OK|:2|+OK|");
        assertThat(exchange("MULTI\r\nSET r 1\r\nRESET\r\nGET r\r\nBLPOP never 0\r\n"))
                .isEqualTo("+OK|+QUEUED|+RESET|$-1|");
        assertThat(exchange("GET r\r\nHELLO 3\r\nSUBSCRIBE own\r\nPUBSUB NUMSUB own\r\n"))
                .endsWith(">3|$9|subscribe|$3|own|:1|*2|$3|own|:1|");
        String large = "x".repeat(3 << 20);
        assertThat(call(connect(follower()), "SET large " + large, "GET large", "DEL large")
                        .equals("OK " + large + " 1"))
                .isTrue();
    }

    @Test
    void webSocketSubscribersAreWarnedOfPossibleMessageLossOnLeadershipTransfer() throws Exception {
        TestHttpClient http = new TestHttpClient();
        clients.add(http::shutdownNow);
        List<JsonWebSocketClient> pages = new ArrayList<>();
        for (int member = 0; member <= SPARE; member++) {
            JsonWebSocketClient page =
                    new JsonWebSocketClient(http, members.get(member).httpPort(), "/ws", null);
            clients.add(page);
            pages.add(page);
            assertThat(page.ask("pubsub.subscribe", "{'channels':['web.*']}")
                            .path("success")
                            .asBoolean())
                    .isTrue();
            assertThat(page.ask("presence.join", "{'room':'lobby','watch':true,'member':'m" + member + "'}")
                            .at("/payload/members")
                            .asInt())
                    .isEqualTo(pages.size());
            for (JsonWebSocketClient each : pages) {
                assertThat(each.next().path("member").asText()).isEqualTo("m" + member);
            }
        }
        handOver();
        for (JsonWebSocketClient each : pages) {
            assertThat(each.next().toString()).contains("\"dropped\":0,\"unknown\":true");
        }
        JsonNode published = members.get(READER).ask("POST /api/v1/channels/web.a/messages {\"payload\":1}");
        assertThat(published.path("subscribers_matched").asInt()).isEqualTo(4);
        for (JsonWebSocketClient each : pages) {
            assertThat(each.next().path("message_id")).isEqualTo(published.path("message_id"));
        }
    }
}
