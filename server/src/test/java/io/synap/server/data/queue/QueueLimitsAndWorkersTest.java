package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** The limits across workers, and the list of workers, on each transport of a server whose clock the test moves. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class QueueLimitsAndWorkersTest {
    private final SteppedClock clock = new SteppedClock();
    private final TestHttpClient http = new TestHttpClient();
    private final List<AutoCloseable> connections = new ArrayList<>();
    private TestServer server;

    /** Each test has its own queue, because a recreated queue continues its message ids. */
    private String queue = "";

    @BeforeAll
    void start() throws IOException {
        List<String> settings = List.of(
                "persistence.enabled=false",
                "http.port=0",
                "resp.port=0",
                "metrics.host=false",
                "server.event_loops=4");
        server = TestServer.of(ServerInternals.startWithEngineClock(SynapConfig.load(null, Map.of(), settings), clock));
    }

    @BeforeEach
    void chooseQueue() {
        queue += "q";
    }

    @AfterEach
    void disconnectAndDeleteQueue() throws Exception {
        for (AutoCloseable connection : connections) {
            connection.close();
        }
        connections.clear();
        server.redis("QDELETE", queue);
        awaitWaiters(0);
    }

    @AfterAll
    void stop() {
        http.close();
        server.close();
    }

    private JsonNode ask(String request) {
        return server.ask(request.replace('\'', '"').replace("~", "/api/v1/queues/" + queue));
    }

    private void publish(int count) {
        ask("POST ~/messages {'messages':[" + String.join(",", Collections.nCopies(count, "{'payload':'m'}")) + "]}");
    }

    private JsonWebSocketClient socket() {
        JsonWebSocketClient socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
        connections.add(socket);
        return socket;
    }

    private JsonWebSocketClient subscribe(String consumer, int prefetch) throws InterruptedException {
        JsonWebSocketClient socket = socket();
        socket.ask(
                "queue.subscribe",
                "{'queue':'%s','consumer':'%s','prefetch':%d,'batch':100}".formatted(queue, consumer, prefetch));
        return socket;
    }

    private RespClient resp() throws IOException {
        RespClient client = new RespClient(server.respPort());
        connections.add(client);
        return client;
    }

    private void awaitWaiters(int count) {
        Eventually.until(
                () -> server.node().waiters().queueWaiterCount(queue.getBytes(StandardCharsets.UTF_8)) == count);
    }

    private JsonNode stats() {
        return ask("GET ~").path("stats");
    }

    @Test
    void slotGoesToTheWaitersOfEveryTransportInTurn() throws Exception {
        ask("PUT ~ {'in_flight_max':1}");
        publish(10);
        ask("POST ~/receive {'consumer':'first'}");
        RespClient redis = resp();
        redis.send("QRECEIVE", queue, "resp", "WAIT", "30000");
        redis.flush();
        awaitWaiters(1);
        JsonWebSocketClient poller = socket();
        poller.send("queue.receive", "{'queue':'" + queue + "','consumer':'poll','wait_ms':30000}");
        awaitWaiters(2);
        JsonWebSocketClient subscriber = subscribe("push", 1);
        awaitWaiters(3);

        ask("POST ~/messages/1/ack");
        assertThat(String.valueOf(redis.receive())).startsWith("[[2-1,");
        // Each worker asks again in the packet of its ack, which would always be sooner than a waiter's wake-up.
        redis.send("QACK", queue, "2-1");
        redis.send("QRECEIVE", queue, "resp", "WAIT", "30000");
        redis.flush();
        assertThat(poller.next().findPath("receipt").asText()).isEqualTo("3-1");
        Eventually.until(
                () -> stats().path("workers").findValuesAsText("consumer").contains("resp"));
        poller.send("queue.ack", "{'queue':'" + queue + "','receipt':'3-1'}");
        poller.send("queue.receive", "{'queue':'" + queue + "','consumer':'poll','wait_ms':30000}");
        assertThat(subscriber.next().findPath("receipt").asText()).isEqualTo("4-1");
        ask("POST ~/messages/4/ack");
        assertThat(redis.receive()).isEqualTo(1L);
        assertThat(String.valueOf(redis.receive())).startsWith("[[5-1,");
        assertThat(stats().path("in_flight").asInt()).isEqualTo(1);
    }

    @Test
    void waitingReceiveIsServedWhenTheEarlierWaiterCannotTakeTheMessage() throws Exception {
        ask("PUT ~ {'in_flight_max':5,'prefetch':1}");
        publish(2);
        ask("POST ~/receive {'consumer':'full'}");
        socket().send("queue.receive", "{'queue':'" + queue + "','consumer':'full','wait_ms':30000}");
        awaitWaiters(1);
        RespClient redis = resp();
        assertThat(String.valueOf(redis.call("QRECEIVE", queue, "free", "WAIT", "3600000")))
                .startsWith("[[2-1,");
    }

    @Test
    void reopenedRateWindowIsSharedAmongTheSubscriptions() throws Exception {
        ask("PUT ~ {'rate_max':6,'rate_period_ms':5000}");
        publish(20);
        assertThat(ask("POST ~/receive {'max':20,'no_ack':true}").path("messages"))
                .hasSize(6);
        List<JsonWebSocketClient> subscribers = List.of(subscribe("a", 100), subscribe("b", 100), subscribe("c", 100));
        awaitWaiters(3);
        clock.advance(Duration.ofSeconds(5));
        assertThat(ask("POST ~/receive {}").path("messages")).isEmpty();
        clock.advance(Duration.ofMillis(1));
        for (JsonWebSocketClient subscriber : subscribers) {
            assertThat(subscriber.next().path("messages").size()).isBetween(1, 2);
        }
        Eventually.until(() -> stats().path("in_flight").asInt() == 6);
        assertThat(stats().path("consumed").asInt()).isEqualTo(12);
    }

    @Test
    void transactionsAndScriptsObeyTheLimits() throws IOException {
        ask("PUT ~ {'rate_max':3}");
        publish(10);
        RespClient redis = resp();
        redis.call("MULTI");
        redis.call("QRECEIVE", queue, "c", "COUNT", "2", "WAIT", "30000");
        assertThat(String.valueOf(redis.call("EXEC"))).contains("1-1", "2-1");
        assertThat(redis.call("EVAL", "return #redis.call('QRECEIVE', KEYS[1], 'c', 'COUNT', 500)", "1", queue))
                .isEqualTo(1L);
        assertThat(stats().path("consumed").asInt()).isEqualTo(3);
    }

    @Test
    void workersAreTheSubscriptionsTheWaitingConsumersAndTheHoldersOfLeases() throws Exception {
        ask("PUT ~ {'in_flight_max':2}");
        publish(2);
        ask("POST ~/receive {'consumer':'holder'}");
        ask("POST ~/receive {'consumer':'both'}");
        long now = clock.millis();
        JsonWebSocketClient first = subscribe("push", 7);
        subscribe("push", 8);
        CompletableFuture<JsonNode> poll =
                CompletableFuture.supplyAsync(() -> ask("POST ~/receive {'consumer':'both','wait_ms':30000}"));
        awaitWaiters(3);
        RespClient redis = resp();
        redis.send("QRECEIVE", queue, "resp", "WAIT", "30000");
        redis.flush();
        awaitWaiters(4);
        assertThat(stats().path("workers").toString().replace('"', '\'').replace(Long.toString(now), "NOW"))
                .isEqualTo("[{'consumer':'push','in_flight':0,'connected_ms':NOW,'prefetch':7},"
                        + "{'consumer':'push','in_flight':0,'connected_ms':NOW,'prefetch':8},"
                        + "{'consumer':'both','in_flight':1,'connected_ms':NOW},"
                        + "{'consumer':'resp','in_flight':0,'connected_ms':NOW},"
                        + "{'consumer':'holder','in_flight':1,'connected_ms':null}]");
        assertThat(stats().path("consumers").asInt()).isEqualTo(2);
        assertThat(ask("GET /api/v1/queues").findPath("workers_connected").asInt())
                .isEqualTo(5);
        first.close();
        redis.close();
        Eventually.until(() -> stats().path("workers_connected").asInt() == 3);
        server.redis("QDELETE", queue);
        assertThat(poll.get().path("code").asText()).isEqualTo("QUEUE_NOT_FOUND");
    }

    @Test
    void listOfWorkersIsBoundedAndTheirCountIsNot() throws IOException {
        ask("PUT ~ {}");
        publish(130);
        RespClient redis = resp();
        for (int i = 0; i < 130; i++) {
            redis.call("QRECEIVE", queue, "c" + i);
        }
        assertThat(stats().path("workers")).hasSize(100);
        assertThat(stats().path("workers_connected").asInt()).isEqualTo(130);
    }

    @Test
    void messagesAreListedByStateAndADelayDoesNotCountAsAge() {
        ask("PUT ~ {}");
        ask("POST ~/messages"
                + " {'messages':[{'payload':'dead'},{'payload':'leased','ordering_key':'k'},{'payload':'leased'},"
                + "{'payload':'waiting','ordering_key':'k'},{'payload':'delayed','delay_ms':9000}]}");
        ask("POST ~/receive {'max':3}");
        ask("POST ~/messages/1/reject");
        for (String state : List.of("dead", "leased", "waiting", "delayed")) {
            assertThat(ask("GET ~/messages?preview=true&state=" + state)
                            .path("data")
                            .findValuesAsText("preview"))
                    .isEqualTo(Collections.nCopies(state.equals("leased") ? 2 : 1, state));
        }
        assertThat(ask("GET ~/messages?state=ready").path("data").size()).isZero();
        assertThat(ask("GET ~/messages?state=late").path("code").asText()).isEqualTo("INVALID_ARGUMENT");
        assertThat(ask("GET ~/messages?state=delayed").findPath("due_ms").asLong())
                .isEqualTo(clock.millis() + 9_000);
        clock.advance(Duration.ofMillis(9_250));
        Eventually.until(() -> stats().path("ready").asInt() == 1);
        assertThat(stats().path("oldest_ready_age_ms").asInt()).isEqualTo(250);
    }
}
