package io.synap.server.extension.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.queue.Delivery;
import io.synap.client.queue.Nack;
import io.synap.client.queue.QueueSettings;
import io.synap.client.queue.ReceiveOptions;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.lifecycle.extension.ExtensionHost;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.MockHttpServer;
import io.synap.server.testkit.TestHttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how jobs are declared, started, completed, awaited and cancelled. */
class JobResultsTest {
    private static final int HISTORY_MAX = 5;
    private static final TestHttpClient HTTP = new TestHttpClient();
    private static final LogServerFixture SERVER =
            LogServerFixture.start("jobs.webhook_hosts=[127.0.0.1]", "jobs.history_max=" + HISTORY_MAX);

    private final JobQueueFixture jobs = new JobQueueFixture(SERVER, "'handler':'worker','timeout_ms':600000");
    private final JsonWebSocketClient socket = new JsonWebSocketClient(HTTP, SERVER.port(), "/ws", null);
    private final Map<String, JsonNode> replies = new HashMap<>();

    @AfterEach
    void disconnect() {
        socket.close();
    }

    @AfterAll
    static void stop() {
        HTTP.close();
        SERVER.close();
    }

    private void send(String id, String command, String fields) {
        socket.sendMessage("{'request_id':'" + id + "','command':'" + command + "','payload':{" + fields + "}}");
    }

    private void start(String key, String fields) {
        send(key, "jobs.run", "'type':'" + jobs.type + "','key':'" + key + "'" + fields);
    }

    private void complete(String id, String receipt, Object result) {
        send(
                id,
                "jobs.report",
                "'type':'" + jobs.type + "','receipt':'" + receipt + "','complete':true,'result':" + result);
    }

    private void beginWait(String id, String run) throws InterruptedException {
        send(id, "jobs.get_run", "'id':'" + run + "','wait_ms':60000");
        // This command waits for the earlier ones, but not for their jobs.
        send("after", "jobs.get_type", "'type':'" + jobs.type + "'");
        var _ = reply("after");
    }

    private JsonNode reply(String id) throws InterruptedException {
        while (!replies.containsKey(id)) {
            JsonNode next = socket.next();
            replies.put(next.path("request_id").asText(), next);
        }
        return Objects.requireNonNull(replies.remove(id));
    }

    private String status(String id) throws InterruptedException {
        JsonNode reply = reply(id);
        return reply.at("/payload/status").asText(reply.toString());
    }

    private static long loggedOperations() {
        return SERVER.node().engine().shard(ExtensionHost.EXTENSION_SHARD).sequence();
    }

    private List<Delivery<String>> receive(int count) {
        List<Delivery<String>> deliveries = new ArrayList<>();
        Eventually.until(() -> {
            deliveries.addAll(
                    jobs.queues.receive(jobs.name, ReceiveOptions.none().max(count - deliveries.size())));
            return deliveries.size() == count;
        });
        return deliveries;
    }

    @Test
    void completionAnswersTheWaiterAndCanBeRepeated() throws InterruptedException {
        start("k", ",'wait_ms':60000");
        jobs.queues.nack(jobs.receive(), Nack.now());
        String receipt = jobs.receive().receipt();

        complete("done", receipt, "{'sent':true}");

        assertThat(reply("k").toString()).contains("completed", "\"attempts\":2", "\"result\":{\"sent\":true}");
        assertThat(status("done")).isEqualTo("completed");
        assertThat(jobs.queues.length(jobs.name)).isZero();
        complete("again", receipt, "'ignored'");
        assertThat(status("again")).isEqualTo("completed");
        complete("earlier", "1-1", 0);
        assertThat(status("earlier")).contains("MESSAGE_NOT_FOUND");
        start("k", ",'wait_ms':60000");
        assertThat(reply("k").toString()).contains("\"result\":{\"sent\":true}");
    }

    @Test
    void startIsOneOperation() throws InterruptedException {
        long before = loggedOperations();
        IntStream.range(0, 50).forEach(i -> start("k" + i, ""));
        for (int i = 0; i < 50; i++) {
            assertThat(reply("k" + i).at("/payload/message_id").asInt()).isEqualTo(i + 1);
        }
        // The timers of other tests' queues can log operations too.
        assertThat(loggedOperations() - before).isLessThan(100);
    }

    @Test
    void badStartsFailAloneAndARepeatedKeyStartsOneJob() throws InterruptedException {
        jobs.queues.create(jobs.name, QueueSettings.none().maxBytes(50_000));
        start("first", "");
        start("invalid", ",'delay_ms':-1");
        start("large", ",'payload':'" + "x".repeat(100_000) + "'");
        start("second", "");
        send("repeat", "jobs.run", "'type':'" + jobs.type + "','key':'first'");
        send("read", "jobs.get_run", "'id':'" + jobs.type + ":second'");

        assertThat(status("invalid")).contains("INVALID_ARGUMENT");
        assertThat(status("large")).contains("MESSAGE_TOO_LARGE");
        for (String id : List.of("first", "second", "repeat", "read")) {
            assertThat(status(id)).as(id).isEqualTo("waiting");
        }
        assertThat(jobs.ids()).containsExactly(jobs.type + ":first", jobs.type + ":second");
        assertThat(SERVER.get("/api/v1/jobs/runs/" + jobs.type + ":large").status())
                .isEqualTo(404);
    }

    @Test
    void refusalOfOneTypeLeavesNoRunAndKeepsTheJobsOfOtherTypes() throws InterruptedException {
        JobQueueFixture full = new JobQueueFixture(SERVER, "'handler':'worker'");
        JobQueueFixture later = new JobQueueFixture(SERVER, "'handler':'worker'");
        full.queues.create(full.name, QueueSettings.none().maxBytes(1));
        List.of(jobs, full, later).forEach(each -> send(each.type, "jobs.run", "'type':'" + each.type + "','key':'k'"));

        assertThat(status(full.type)).contains("MESSAGE_TOO_LARGE");
        assertThat(full.get("/runs?type=" + full.type).path("data")).isEmpty();
        for (JobQueueFixture each : List.of(jobs, later)) {
            assertThat(status(each.type)).isEqualTo("waiting");
            assertThat(each.ids()).containsExactly(each.type + ":k");
        }
    }

    @Test
    void startsStopAtTheCapacityOfTheQueue() throws InterruptedException {
        jobs.queues.create(jobs.name, QueueSettings.none().maxDepth(2));
        List.of("a", "b", "c").forEach(key -> start(key, ""));

        assertThat(List.of(status("a"), status("b"))).containsOnly("waiting");
        assertThat(status("c")).contains("QUEUE_FULL");
    }

    @Test
    void waitersGetResultsThatTheHistoryDropsAndAStaleReceiptFailsAlone() throws InterruptedException {
        int count = 4 * HISTORY_MAX;
        IntStream.rangeClosed(0, count).forEach(i -> start("k" + i, ",'wait_ms':60000"));
        List<Delivery<String>> deliveries = receive(count + 1);
        jobs.queues.nack(deliveries.getFirst(), Nack.now());
        String current = jobs.receive().receipt();

        IntStream.rangeClosed(0, count)
                .forEach(i -> complete("c" + i, deliveries.get(i).receipt(), i));

        assertThat(status("c0")).contains("LEASE_LOST");
        for (int i = 1; i <= count; i++) {
            assertThat(reply("k" + i).at("/payload/result").asInt()).isEqualTo(i);
        }
        assertThat(jobs.get("/runs/" + jobs.type + ":k0").has("result")).isFalse();
        complete("c0", current, 77);
        assertThat(reply("k0").at("/payload/result").asInt()).isEqualTo(77);
        assertThat(jobs.get("/runs?type=" + jobs.type).path("data")).hasSize(HISTORY_MAX);
    }

    @Test
    void messageThatWasPublishedDirectlyCanBeCompleted() throws InterruptedException {
        jobs.queues.publish(jobs.name, "plain");
        complete("done", jobs.receive().receipt(), 7);
        assertThat(status("done")).isEqualTo("completed");
        assertThat(jobs.get("/runs/" + jobs.type + ":message:1").path("result").asInt())
                .isEqualTo(7);
        assertThat(jobs.queues.length(jobs.name)).isZero();
    }

    @Test
    void jobsOfWorkersThatUseOnlyQueueCommandsCanBeAwaited() throws InterruptedException {
        start("acked", ",'wait_ms':60000");
        start("rejected", ",'wait_ms':60000");
        Delivery<String> first = jobs.receive();
        jobs.post("/" + jobs.type + "/progress", "{'receipt':'" + first.receipt() + "','result':7}")
                .ok();
        jobs.queues.ack(first);
        jobs.queues.reject(jobs.receive(), "no such user");

        assertThat(reply("acked").toString()).contains("completed", "\"result\":7");
        assertThat(reply("rejected").toString()).contains("dead", "no such user");
    }

    @Test
    void acknowledgedJobsOfALongQueueAreCompletedAndARemovedOneIsCancelled() throws InterruptedException {
        int count = 600;
        IntStream.range(0, count).forEach(i -> start("k" + i, ""));
        var _ = reply("k" + (count - 1));
        for (int i = 0; i < 10; i++) {
            beginWait("w", jobs.type + ":k" + i);
            jobs.queues.ack(jobs.receive());
            assertThat(status("w")).isEqualTo("completed");
        }
        beginWait("w", jobs.type + ":k" + (count - 1));
        removeMessage(count);
        assertThat(status("w")).isEqualTo("cancelled");
        SERVER.delete("/api/v1/jobs/" + jobs.type).ok();
    }

    private void removeMessage(long id) throws InterruptedException {
        send("remove", "queue.remove", "'queue':'" + jobs.name + "','message_id':'" + id + "'");
        assertThat(reply("remove").path("success").asBoolean()).isTrue();
    }

    @Test
    void cancelEndsARunningJobButNotOneThatWasJustAcknowledged() throws InterruptedException {
        String running = jobs.run("{}");
        String receipt = jobs.receive().receipt();
        beginWait("wait", running);

        assertThat(jobs.post("/runs/" + running + "/cancel", "").text()).contains("cancelled", "\"attempts\":1");
        assertThat(status("wait")).isEqualTo("cancelled");
        complete("late", receipt, 1);
        assertThat(status("late")).contains("MESSAGE_NOT_FOUND");

        String acked = jobs.run("{}");
        jobs.queues.ack(jobs.receive());
        assertThat(jobs.post("/runs/" + acked + "/cancel", "").text()).contains("completed");
    }

    @Test
    void redrivenJobCanBeAwaitedAndCancelledAtOnce() throws InterruptedException {
        List<String> ids = List.of(jobs.run("{}"), jobs.run("{}"));
        ids.forEach(_ -> jobs.queues.reject(jobs.receive(), "no route"));
        ids.forEach(id -> jobs.await(id, "dead"));

        jobs.queues.deadLetters().redrive(jobs.name, List.of(1L));
        assertThat(jobs.get("/runs/" + ids.getFirst() + "?wait_ms=1").toString())
                .contains("waiting");
        jobs.queues.deadLetters().redrive(jobs.name, List.of(2L));
        assertThat(jobs.post("/runs/" + ids.getLast() + "/cancel", "").text()).contains("cancelled");
    }

    @Test
    void postponementKeepsTheErrorOfTheFailedAttempt() {
        String id = jobs.run("{}");
        jobs.queues.nack(jobs.receive(), Nack.now().because("no route"));
        jobs.queues.nack(jobs.receive(), Nack.postponed(Duration.ofHours(1)));

        Eventually.untilAskingRarely(() -> {
            JsonNode run = jobs.get("/runs/" + id);
            return run.toString().contains("failed") && run.path("attempts").asInt() == 2;
        });
        assertThat(jobs.get("/runs/" + id).path("last_error").asText()).isEqualTo("no route");
    }

    @Test
    void cancelOfAWebhookJobFreesItsSlot() throws InterruptedException {
        CompletableFuture<Boolean> called = new CompletableFuture<>();
        try (MockHttpServer receiver = new MockHttpServer(exchange -> {
            if (MockHttpServer.readBody(exchange).contains("hang")) {
                called.complete(true);
            } else {
                MockHttpServer.respond(exchange, 204, "");
            }
        })) {
            JobQueueFixture hooks = new JobQueueFixture(
                    SERVER, "'handler':'webhook','timeout_ms':600000,'url':'" + receiver.url() + "'");
            String hanging = hooks.run("{'payload':'hang'}");
            Eventually.until(called::isDone);
            beginWait("next", hooks.run("{}"));

            hooks.post("/runs/" + hanging + "/cancel", "").ok();

            assertThat(reply("next").toString()).contains("completed", "\"status\":204");
            assertThat(hooks.get("/runs/" + hanging).path("status").asText()).isEqualTo("cancelled");
        }
    }

    @Test
    void waitEndsAtItsTimeoutAtACancelAndWithTheType() throws InterruptedException {
        start("k", ",'wait_ms':1");
        assertThat(status("k")).isEqualTo("waiting");
        String id = jobs.type + ":k";
        assertThat(SERVER.get("/api/v1/jobs/runs/" + id + "?wait_ms=1").text()).contains("waiting");
        assertThat(SERVER.get("/api/v1/jobs/runs/" + id + "?wait_ms=60001").code())
                .isEqualTo("INVALID_ARGUMENT");

        beginWait("read", id);
        start("write", ",'wait_ms':60000");
        send("c1", "connection.cancel", "'request_id':'read'");
        send("c2", "connection.cancel", "'request_id':'write'");
        assertThat(status("read")).contains("CANCELLED");
        assertThat(status("write")).isEqualTo("waiting");

        beginWait("deleted", id);
        SERVER.delete("/api/v1/jobs/" + jobs.type).ok();
        assertThat(status("deleted")).isEqualTo("cancelled");
    }

    @Test
    void connectionWithAThousandWaitsExecutesFurtherCommands() throws InterruptedException {
        String id = jobs.run("{}");
        IntStream.range(0, 1000).forEach(i -> send("w" + i, "jobs.get_run", "'id':'" + id + "','wait_ms':60000"));
        send("cancel", "jobs.cancel", "'id':'" + id + "'");
        for (int i = 0; i < 1000; i++) {
            assertThat(status("w" + i)).isEqualTo("cancelled");
        }
    }

    @Test
    void repeatedDeclarationOfATypeKeepsItsSecretAndItsPause() {
        JobQueueFixture hooks =
                new JobQueueFixture(SERVER, "'handler':'webhook','upsert':true,'url':'http://127.0.0.1:1/'");
        String declaration =
                "{'type':'" + hooks.type + "','handler':'webhook','upsert':true,'url':'http://127.0.0.1:1/'";
        hooks.queues.pause(hooks.name);
        long revision = storedType(hooks).offset();

        assertThat(hooks.post("", declaration + "}").toString())
                .startsWith("200")
                .doesNotContain("whsec_");
        assertThat(storedType(hooks).offset()).isEqualTo(revision);
        assertThat(hooks.post("", declaration + ",'attempts_max':9}").text())
                .contains("\"attempts_max\":9", "\"paused\":true");
        assertThat(storedType(hooks).value())
                .contains(hooks.created.path("secret").asText());
        assertThat(hooks.post("", "{'type':'" + hooks.type + "','handler':'worker','upsert':true}")
                        .code())
                .isEqualTo("ID_TAKEN");
    }

    @Test
    void limitsOfATypeAreThoseOfItsQueue() {
        String declaration = "{'type':'" + jobs.type + "','handler':'worker','upsert':true,";
        jobs.post("", declaration + "'in_flight_max':1}").ok();
        jobs.post("", declaration + "'rate_max':50,'rate_period_ms':2000}").ok();
        jobs.run("{}");
        jobs.run("{}");

        assertThat(jobs.queues.receive(jobs.name, ReceiveOptions.none().max(2).consumer("c")))
                .hasSize(1);
        assertThat(jobs.get("/" + jobs.type).toString())
                .contains("\"in_flight_max\":1,", "\"rate_max\":50,\"rate_period_ms\":2000")
                .contains("\"workers_connected\":1");
        assertThat(jobs.post("", declaration + "'rate_period_ms':0}").code()).isEqualTo("INVALID_ARGUMENT");
    }

    private static RoomEvent<String> storedType(JobQueueFixture type) {
        return SERVER
                .client()
                .rooms()
                .blocking()
                .read("{logs}:jobs", ReadOptions.from(From.first()).limit(1000))
                .events()
                .stream()
                .filter(event -> event.key().orElseThrow().equals("type/" + type.type))
                .findFirst()
                .orElseThrow();
    }
}
