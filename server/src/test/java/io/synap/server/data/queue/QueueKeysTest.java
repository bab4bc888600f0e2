package io.synap.server.data.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.server.Eventually;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.SteppedClock;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Message keys, fairness keys and waiting reasons, on each transport of a server whose clock the test moves. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class QueueKeysTest {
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
    void createQueue() {
        queue += "q";
        ask("PUT ~ {'lease_ms':3600000}");
    }

    @AfterEach
    void disconnect() throws Exception {
        for (AutoCloseable connection : connections) {
            connection.close();
        }
        connections.clear();
    }

    @AfterAll
    void stop() {
        http.close();
        server.close();
    }

    private JsonNode ask(String request) {
        return server.ask(request.replace('\'', '"').replace("~", "/api/v1/queues/" + queue));
    }

    /** The reply, with ' for ". */
    private String text(String request) {
        return ask(request).toString().replace('"', '\'');
    }

    private String publish(String fields) {
        return text("POST ~/messages {" + fields + "}");
    }

    private String reasonOf(int id) {
        return ask("GET ~/messages/" + id).path("waiting_reason").asText();
    }

    /** Sends a Redis command whose second word is the queue. */
    private String redis(String command) {
        return String.valueOf(server.redis(command.replace("~", queue).split(" ", -1)));
    }

    private <T extends AutoCloseable> T closedLater(T connection) {
        connections.add(connection);
        return connection;
    }

    private JsonWebSocketClient socket() {
        return closedLater(new JsonWebSocketClient(http, server.httpPort(), "/ws", null));
    }

    private JsonWebSocketClient subscribe(int prefetch) throws InterruptedException {
        JsonWebSocketClient socket = socket();
        socket.ask("queue.subscribe", "{'queue':'%s','consumer':'push','prefetch':%d}".formatted(queue, prefetch));
        return socket;
    }

    private void awaitWaiters(int count) {
        Eventually.until(
                () -> server.node().waiters().queueWaiterCount(queue.getBytes(StandardCharsets.UTF_8)) == count);
    }

    private static Value call(SynapClient client, String command, Arguments arguments) {
        return client.command(command, arguments).toCompletableFuture().join();
    }

    private Arguments onQueue() {
        return Arguments.none().text("queue", queue);
    }

    private void makeJobQueue() {
        Arguments settings = onQueue().text("job_handler", "worker").integer("outcomes_max", 5);
        var _ = call(closedLater(ServerInternals.ownClient(server.instance())), "queue.create", settings);
    }

    private QueueService service() {
        return new QueueService(server.node().newAccessor(), new QueueLimits(1000, 1000));
    }

    private void publishTrusted(String key) {
        QueueService service = service();
        NativeByteString text = new NativeByteString().set(key);
        service.beginPublish(new NativeByteString().set(queue));
        service.add(
                text,
                new QueueMessageOptions()
                        .set(QueueMessageField.MESSAGE_KEY, text)
                        .setTrusted(true)
                        .setOrigin(Bytes.utf8("secret")));
        assertThat(service.publish().applied()).isTrue();
        service.access().endBatch();
    }

    @Test
    void knownKeyIsADuplicateOnEveryTransportUntilItsMessageIsAcked() {
        assertThat(publish("'payload':'first','message_key':'k','fairness_key':'t'"))
                .isEqualTo("{'message_id':'1','duplicate':false}");

        assertThat(publish("'payload':'second','message_key':'k'")).isEqualTo("{'message_id':'1','duplicate':true}");
        assertThat(redis("QPUBLISH ~ third MESSAGEKEY k")).isEqualTo("1");
        SynapClient client = closedLater(server.client());
        Value overProtobuf =
                call(client, "queue.publish", onQueue().text("payload", "x").text("message_key", "k"));
        assertThat(overProtobuf.get("duplicate").flag()).isTrue();
        assertThat(call(client, "queue.peek", onQueue().text("message_key", "k"))
                        .get("fairness_key")
                        .text())
                .isEqualTo("t");
        assertThat(text("POST ~/receive {'max':9}"))
                .contains("'payload':'first'", "'message_key':'k','fairness_key':'t'")
                .doesNotContain("trusted", "second");

        ask("POST ~/messages/1/ack");
        assertThat(text("GET ~/message-keys/k")).contains("MESSAGE_NOT_FOUND");
        assertThat(publish("'payload':'next','message_key':'k'")).isEqualTo("{'message_id':'2','duplicate':false}");
    }

    @Test
    void replacementRestartsTheDelayUpToItsLimit() {
        String debounced = "'message_key':'k','replace':true,'delay_ms':1000,'delay_ms_max':1500,'payload':";
        long start = clock.millis();
        assertThat(publish(debounced + "'a'")).doesNotContain("replaced");

        clock.advance(Duration.ofMillis(400));
        assertThat(publish(debounced + "'b'")).isEqualTo("{'message_id':'1','duplicate':false,'replaced':true}");
        assertThat(ask("GET ~/message-keys/k").path("due_ms").asLong()).isEqualTo(start + 1400);

        clock.advance(Duration.ofMillis(400));
        assertThat(redis("QPUBLISH ~ c MESSAGEKEY k REPLACE DELAY 1000 DELAYMAX 1500"))
                .isEqualTo("1");
        assertThat(text("GET ~/message-keys/k")).contains("'payload':'c'", "'due_ms':" + (start + 1500));
    }

    @Test
    void optionsOfOneMessageDoNotReachTheNextOfItsBatch() {
        assertThat(publish("'messages':[{'payload':'a','message_key':'k'},"
                        + "{'payload':'b','message_key':'k','replace':true,'fairness_key':'t'},"
                        + "{'payload':'c','message_key':'k','replace':false},{'payload':'d'}]"))
                .isEqualTo("{'messages':[{'message_id':'1','duplicate':false},"
                        + "{'message_id':'1','duplicate':false,'replaced':true},"
                        + "{'message_id':'1','duplicate':true},{'message_id':'2','duplicate':false}]}");
        assertThat(text("GET ~/messages/2")).contains("'payload':'d'").doesNotContain("_key");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'replace':true",
                "'message_key':'k','delay_ms_max':5",
                "'message_key':'k','replace':true,'delay_ms_max':0",
                "'message_key':''",
                "'fairness_key':'LONG'",
                "'message_key':'k','trusted':true",
                "'message_key':'k','origin':'x'"
            })
    void invalidFieldPublishesNothingOfItsBatch(String fields) {
        String message = "{'payload':'b'," + fields.replace("LONG", "x".repeat(257)) + "}";

        assertThat(publish("'messages':[{'payload':'a'}," + message + "]")).contains("INVALID_ARGUMENT");
        assertThat(redis("QLEN ~")).isEqualTo("0");
    }

    @Test
    void redisProtocolShowsTheKeysOnRequestAndInDeadLetters() {
        assertThat(redis("QPUBLISH ~ a REPLACE")).contains("'replace' needs 'message_key'");
        assertThat(redis("QMPUBLISH ~ COUNT 2 a b MESSAGEKEY k")).contains("syntax error");
        assertThat(redis("QMPUBLISH ~ COUNT 2 a b FAIRNESSKEY t")).isEqualTo("[1, 2]");
        publishTrusted("k");

        assertThat(redis("QRECEIVE ~ c WITHREDELIVERED WITHKEYS")).endsWith(", [], 0, [fairness_key, t]]]");
        assertThat(redis("QRECEIVE ~ c WITHKEYS")).endsWith(", [], [message_key, k, trusted, 1]]]");
        assertThat(redis("QRECEIVE ~ c")).endsWith(", []]]");
        ask("POST ~/messages/3/reject");
        assertThat(redis("QDEADGET ~ 3")).contains("ordering_key, , message_key, k, trusted, 1, headers", "history");
    }

    @Test
    void rollbackRestoresTheReplacedMessage() {
        publish("'payload':'kept','message_key':'k'");
        String replace = "{'command':'queue.publish','payload':{'queue':'" + queue
                + "','payload':'new','message_key':'k','replace':true}}";
        String failing = "{'command':'queue.ack','payload':{'queue':'" + queue + "','receipt':'9-1'}}";
        String transaction = "POST /api/v1/command {'command':'transaction.run','payload':{'commands':[%s]}}";

        assertThat(text(transaction.formatted(replace + "," + failing))).contains("MESSAGE_NOT_FOUND");
        assertThat(text("GET ~/message-keys/k")).contains("'payload':'kept'");
        assertThat(text(transaction.formatted(replace))).contains("'replaced':true");
        assertThat(text("GET ~/message-keys/k")).contains("'payload':'new'");
    }

    @Test
    void keyAtItsLimitLeavesWaitersWaitingUntilALeaseEnds() throws Exception {
        assertThat(redis("QCREATE ~ FAIRNESSINFLIGHTMAX 1")).isEqualTo("OK");
        redis("QMPUBLISH ~ COUNT 4 a b c d FAIRNESSKEY big");
        assertThat(ask("POST ~/receive {'max':9}").path("messages")).hasSize(1);
        RespClient redis = closedLater(new RespClient(server.respPort()));
        redis.send("QRECEIVE", queue, "resp", "WAIT", "3600000", "WITHKEYS");
        redis.flush();
        awaitWaiters(1);
        JsonWebSocketClient poller = socket();
        poller.send("queue.receive", "{'queue':'" + queue + "','consumer':'poll','wait_ms':30000}");
        awaitWaiters(2);
        JsonWebSocketClient subscriber = subscribe(10);
        awaitWaiters(3);

        publish("'payload':'other','fairness_key':'small'");
        assertThat(String.valueOf(redis.receive())).startsWith("[[5-1, other").contains("fairness_key, small");
        ask("POST ~/messages/1/ack");
        assertThat(poller.next().findPath("receipt").asText()).isEqualTo("2-1");
        ask("POST ~/messages/2/reject");
        assertThat(subscriber.next().toString()).contains("\"3-1\"", "\"fairness_key\":\"big\"");
        assertThat(reasonOf(4)).isEqualTo("fairness_limit");
        ask("PATCH ~ {'fairness_in_flight_max':2}");
        assertThat(subscriber.next().findPath("receipt").asText()).isEqualTo("4-1");
    }

    @Test
    void subscriptionHoldsACancelledDeliveryUntilItIsSettled() throws Exception {
        redis("QPUBLISH ~ a MESSAGEKEY k");
        JsonWebSocketClient subscriber = subscribe(1);
        subscriber.next();
        byte[] name = queue.getBytes(StandardCharsets.UTF_8);
        var subscription = server.node().deliveries().subscriptions(name).getFirst();

        assertThat(redis("QREMOVE ~ 1")).isEqualTo("1");
        assertThat(subscription.count()).isOne();
        assertThat(redis("QPUBLISH ~ b MESSAGEKEY k")).isEqualTo("2");
        assertThat(text("POST ~/messages/1-1/ack")).contains("MESSAGE_NOT_FOUND");

        assertThat(subscriber.next().findPath("receipt").asText()).isEqualTo("2-1");
    }

    @Test
    void completionFreesThePrefetchOfASubscriptionAndAnAnnotationDoesNot() throws Exception {
        redis("QPUBLISH ~ a MESSAGEKEY k");
        redis("QPUBLISH ~ b");
        JsonWebSocketClient subscriber = subscribe(1);
        subscriber.next();
        QueueOperation.Receipt receipt = new QueueOperation.Receipt(1, 1);
        QueueService service = service();

        service.execute(new QueueOperation.Annotate(Bytes.utf8(queue), receipt, Bytes.utf8("half"), Bytes.EMPTY));
        assertThat(reasonOf(2)).isEqualTo("backlog");
        service.execute(new QueueOperation.Complete(Bytes.utf8(queue), receipt, Bytes.EMPTY, Bytes.utf8("done")));

        assertThat(subscriber.next().findPath("receipt").asText()).isEqualTo("2-1");
    }

    @Test
    void waitingReasonIsTheFirstThatApplies() {
        ask("PATCH ~ {'fairness_in_flight_max':1,'in_flight_max':1,'rate_max':1,'rate_period_ms':3600000}");
        publish("'payload':'leased','message_key':'m','ordering_key':'o','fairness_key':'t'");
        assertThat(reasonOf(1)).isEqualTo("no_worker");
        ask("POST ~/receive {}");
        publish("'messages':[{'payload':'2','delay_ms':3600000,'ordering_key':'o'},"
                + "{'payload':'3','message_key':'m','replace':true,'ordering_key':'o'},"
                + "{'payload':'4','ordering_key':'o','fairness_key':'t'},"
                + "{'payload':'5','fairness_key':'t'},{'payload':'6'}]");

        assertThat(ask("GET ~/messages").findValuesAsText("waiting_reason"))
                .containsExactly("delay", "predecessor", "ordering_key", "fairness_limit", "in_flight_limit");
        ask("POST ~/pause");
        assertThat(ask("GET ~/messages").findValuesAsText("waiting_reason"))
                .containsExactly("delay", "paused", "paused", "paused", "paused");
        ask("PATCH ~ {'paused':false,'in_flight_max':0}");
        assertThat(reasonOf(6)).isEqualTo("rate_limit");
        ask("PATCH ~ {'rate_max':0}");
        assertThat(reasonOf(6)).isEqualTo("backlog");
        ask("POST ~/messages/1/reject");
        assertThat(reasonOf(1)).isEmpty();
        assertThat(reasonOf(6)).isEqualTo("no_worker");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"'job_handler':'builtin'", "'outcomes_max':0", "'outcome_ttl_ms':1", "'outcome_bytes_max':1"})
    void noClientChangesASettingOfTheServer(String setting) throws Exception {
        makeJobQueue();
        String before = ask("GET ~").path("settings").toString();
        String create = "{'queue':'" + queue + "'," + setting + "}";
        String step = "{'command':'queue.create','payload':" + create + "}";

        assertThat(List.of(
                        text("PUT ~ {" + setting + "}"),
                        text("PATCH ~ {" + setting + "}"),
                        text("POST /queue/" + queue + " {'config':{" + setting + "}}"),
                        text("POST /api/v1/command " + step),
                        text("POST /api/v1/command {'command':'transaction.run','payload':{'commands':[" + step
                                + "]}}"),
                        socket().ask("queue.create", create).toString()))
                .allSatisfy(reply -> assertThat(reply).contains("NO_PERMISSION"));
        assertThat(ask("GET ~").path("settings")).hasToString(before);
    }

    @Test
    void embeddedClientCannotCreateAJobQueue() {
        SynapClient embedded = closedLater(SynapClient.over(server.transport(), new ClientOptions()));
        Arguments create = Arguments.none().text("queue", "forged").text("job_handler", "webhook");

        assertThat(embedded.command("queue.create", create))
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withMessageContaining("only the server changes 'job_handler'");
        assertThat(redis("QLEN forged")).contains("QUEUENOTFOUND");
    }

    @Test
    void clientMaySendBackTheSettingsOfAJobQueue() {
        assertThat(text("GET ~")).doesNotContain("job_handler", "outcome");
        makeJobQueue();
        String settings = ask("GET ~").path("settings").toString();

        assertThat(text("PUT ~ " + settings.replace("\"prefetch\":0", "\"prefetch\":3")))
                .contains("'prefetch':3", "'job_handler':'worker','outcomes_max':5");
    }

    @Test
    void replacementIsNotTrustedAndNoReplyShowsAnOriginOrOutcome() {
        makeJobQueue();
        publishTrusted("k");
        assertThat(text("GET ~/message-keys/k")).contains("'trusted':true").doesNotContain("secret");

        assertThat(publish("'payload':'forged','message_key':'k','replace':true"))
                .contains("'replaced':true");
        assertThat(text("POST ~/receive {'no_ack':true}")).contains("forged").doesNotContain("trusted");

        assertThat(text("GET ~")).contains("'outcomes':1");
        assertThat(text("GET ~/message-keys/k")).contains("MESSAGE_NOT_FOUND");
    }
}
