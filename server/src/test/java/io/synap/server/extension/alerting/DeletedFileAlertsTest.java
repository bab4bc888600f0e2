package io.synap.server.extension.alerting;

import static io.synap.server.extension.alerting.AlertFixture.CLOCK;
import static io.synap.server.extension.alerting.AlertFixture.SERVER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.synap.alerting.notification.AlertNotification;
import io.synap.alerting.notification.AlertTransition;
import io.synap.alerting.rule.AlertService;
import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.PublishOptions;
import io.synap.extension.storage.CompactedTable;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** After the hard delete of a file, neither alerts nor unsent notifications have its text. */
@Timeout(120)
final class DeletedFileAlertsTest {
    private static final String SECRET = "Quixote";

    @AutoClose
    private final AlertFixture project = new AlertFixture();

    private final String files = "/api/v1/projects/" + project.id + "/files";

    private String upload(List<String> lines) {
        AlertFixture.awaitClock();
        String id = SERVER.post(files + "?wait=true", String.join("\n", lines))
                .ok()
                .path("id")
                .asText();
        Eventually.until(() -> project.rooms.backlog().length() == 0);
        return id;
    }

    private void remove(String file) {
        SERVER.removeFile(files + "/" + file);
    }

    @Test
    void anomalyLosesItsSummaryAndIsNotFoundAgain() {
        List<String> lines = new ArrayList<>();
        for (int seconds = 3600; seconds > 0; seconds -= 10) {
            String start = "time=" + CLOCK.instant().minusSeconds(seconds) + " level=info msg=served service=web";
            lines.addAll(Collections.nCopies(3, start + " path=/" + SECRET + " status=" + (seconds > 300 ? 200 : 502)));
        }
        String file = upload(lines);
        project.rule("'type':'anomaly'");
        assertThat(project.get("/history").at("/data/0/summary").asText()).contains(SECRET);

        remove(file);
        project.pass(20);

        assertThat(project.get("/history").toString()).contains("firing").doesNotContain(SECRET);
        assertThat(project.get("").toString()).doesNotContain(SECRET);
    }

    @Test
    void waitingAndDeadNotificationsStayWithoutTheExampleLine() throws IOException {
        AtomicInteger status = new AtomicInteger(500);
        List<String> delivered = new CopyOnWriteArrayList<>();
        InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        HttpServer receiver = HttpServer.create(loopback, 0, "/", exchange -> {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            int reply = status.get();
            if (reply == 200) {
                delivered.add(body);
            }
            exchange.sendResponseHeaders(reply, -1);
            exchange.close();
        });
        receiver.start();
        try {
            String hook = "'type':'webhook','url':'http://127.0.0.1:"
                    + receiver.getAddress().getPort() + "/'}";
            project.post("/channels", "{'id':'once','attempts_max':1," + hook).ok();
            project.post("/channels", "{'id':'patient','backoff_ms':1000," + hook)
                    .ok();
            project.post(
                            "/rules",
                            "{'id':'r','type':'rate','threshold':0,'window_ms':20000,'group_by':['name'],"
                                    + "'channels':['once','patient']}")
                    .ok();
            project.evaluate();
            String file = upload(List.of("level=error name=" + SECRET + " msg=\"export of " + SECRET + " failed\""));
            project.pass(40);
            Eventually.untilAskingRarely(() -> deadLetters().size() == 2);
            JsonNode before = deadLetters();
            assertThat(before.toString()).contains(SECRET);

            remove(file);

            assertThat(deadLetters().toString()).contains("firing", "resolved").doesNotContain(SECRET);
            assertThat(deadLetters().findValues("error")).isEqualTo(before.findValues("error"));
            status.set(200);
            Eventually.untilAskingRarely(() -> {
                project.pass(10);
                return delivered.size() == 2;
            });
            assertThat(delivered).noneMatch(body -> body.contains(SECRET));
            assertThat(delivered.getFirst()).contains("alert.firing");
            assertThat(delivered.getLast()).contains("alert.resolved");
        } finally {
            receiver.stop(0);
        }
    }

    @Test
    void fullQueueKeepsItsOtherNotifications() {
        String file = upload(List.of("ERROR export of " + SECRET + " failed"));
        BlockingQueues<byte[]> queues =
                SERVER.store().client().queues(Codec.bytes()).blocking();
        String queue = ReservedNames.PREFIX + "notifications:" + project.id + ":room";
        PublishOptions later = PublishOptions.none().delay(Duration.ofDays(1));
        byte[] quoting = notification(CLOCK.instant().plusSeconds(1), SECRET);
        // The first two become dead letters when the queue overflows.
        queues.publishAll(queue, Collections.nCopies(2, quoting), later);
        queues.publishAll(queue, Collections.nCopies(990, notification(Instant.EPOCH, "unrelated")), later);
        queues.publishAll(queue, Collections.nCopies(10, quoting), later);

        remove(file);

        JsonNode dead = project.get("/channels/room/dead-letters").path("data");
        assertThat(dead).hasSize(2);
        assertThat(dead.toString()).doesNotContain(SECRET, "unrelated");
        Eventually.untilAskingRarely(() -> queues.length(queue) == 990);
        assertThat(queues.stats(queue).settings().maxDepth()).hasValue(1000);
    }

    private byte[] notification(Instant time, String example) {
        List<AlertTransition> alerts =
                List.of(new AlertTransition("firing", new TreeMap<>(), 1, "", example, 0, null, null));
        return SnakeCaseJson.write(new AlertNotification(
                "n",
                "alert.firing",
                time.toString(),
                new AlertNotification.Data(project.id, "r", "r", "warning", Map.of(), 1, 0, alerts, 0, 0)));
    }

    private JsonNode deadLetters() {
        return project.get("/channels/once/dead-letters").path("data");
    }

    @Test
    void labelsThatOnlyTheFileHadAreRedactedAndKeepTheirIncidentKey() {
        project.rule("'type':'rate','threshold':0,'window_ms':600000,'group_by':['patient','level']");
        String file =
                upload(List.of("level=error msg=exported patient=" + SECRET, "level=error msg=paid patient=Sancho"));
        project.send("level=error msg=paid patient=Sancho");
        project.pass(10);
        assertThat(project.told()).containsExactlyInAnyOrder("firing error " + SECRET, "firing error Sancho");

        remove(file);
        project.pass(20);

        assertThat(project.get("/history").toString()).contains("Sancho").doesNotContain(SECRET);
        assertThat(project.get("").toString()).contains("Sancho").doesNotContain(SECRET);
        assertThat(project.rooms.table("alerts").scan())
                .isNotEmpty()
                .noneMatch(row -> new String(row.value(), UTF_8).contains(SECRET));
        String key = SnakeCaseJson.digest(project.id, "r", new TreeMap<>(Map.of("level", "error", "patient", SECRET)));
        assertThat(project.told()).hasSize(3).last().isEqualTo("resolved " + key + " error (deleted)");
    }

    @Test
    void groupThatVersion12HasStoredKeepsItsAbsenceAlertUntilItsNextRecord() {
        project.rule("'type':'absence','window_ms':20000,'group_by':['host']");
        String file = upload(List.of("level=info msg=started host=web"));
        project.send("level=info msg=started host=web");
        project.pass(40);
        assertThat(project.told()).containsExactly("firing web");
        AlertService service = AlertFixture.runtime().get(AlertService.class);
        service.stop();
        CompactedTable table = project.rooms.table("alerts");
        JsonNode state = SnakeCaseJson.read(table.scan().toList().getLast().value(), JsonNode.class);
        ((ObjectNode) state.at("/groups/0")).retain("labels", "last_ms", "example", "counts", "peak");
        var _ = table.put("state", "r", state);
        service.start();
        project.evaluate();

        remove(file);
        project.pass(20);
        assertThat(project.told()).containsExactly("firing web");
        assertThat(project.get("").toString()).contains("(deleted)").doesNotContain("\"web\"");

        project.send("level=info msg=started host=web");
        project.pass(10);
        assertThat(project.told()).hasSize(2).last().asString().startsWith("resolved");
    }

    @Test
    void groupWithMoreFilesThanItListsKeepsFiringWhenTheListedOnesAreDeleted() {
        project.rule("'type':'rate','threshold':0,'window_ms':600000,'group_by':['patient']");
        List<String> uploads = Stream.generate(() -> upload(List.of("level=error msg=exported patient=" + SECRET)))
                .limit(5)
                .toList();
        project.pass(10);

        uploads.subList(0, 4).forEach(this::remove);
        project.pass(20);

        assertThat(project.told()).containsExactly("firing " + SECRET);
        assertThat(project.get("").toString()).doesNotContain(SECRET);
    }

    @Test
    void alertThatAnotherFileStillRaisesKeepsFiringUntilThatFileIsDeletedToo() {
        project.rule("'type':'rate','threshold':0,'window_ms':600000,'group_by':['patient']");
        String first = upload(List.of("level=error msg=exported patient=" + SECRET));
        project.pass(10);
        String second = upload(List.of("level=error msg=exported patient=" + SECRET));
        project.pass(10);
        assertThat(project.told()).containsExactly("firing " + SECRET);

        remove(first);
        project.pass(20);
        assertThat(project.told()).hasSize(1);
        assertThat(project.get("").toString()).contains(SECRET);

        remove(second);
        project.pass(20);
        assertThat(project.told()).hasSize(2);
        assertThat(project.get("/history").toString() + project.get("")).doesNotContain(SECRET);
    }
}
