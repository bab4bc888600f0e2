package io.synap.server.lifecycle.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.live.Live;
import io.synap.client.live.LiveItems;
import io.synap.client.room.From;
import io.synap.client.room.RoomItem;
import io.synap.server.config.SynapConfig;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A server that has lost the tail of its log, as after a power failure, never reuses the id of a lost message, event or
 * receipt.
 */
class LostLogTailTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    @TempDir
    Path folder;

    private final TestHttpClient client = new TestHttpClient();

    @AfterEach
    void close() {
        client.close();
    }

    @Test
    void idsAndVersionsOfLostWritesAreNeverReused() throws Exception {
        TestServer server = start("before");
        Map<String, String> lost;
        try {
            prepare(server);
            copyWhatIsSynced(server);
            lost = work(server, "lost");
        } finally {
            server.close();
        }
        TestServer again = start("after");
        try {
            Map<String, String> given = work(again, "new");
            lost.forEach((what, name) -> assertThat(given.get(what)).as(what).isNotEqualTo(name));
            assertThat(client.ask(again, "POST /api/v1/queues/jobs/messages/" + lost.get("receipt") + "/ack")
                            .has("http_status"))
                    .isTrue();
            assertThat(client.ask(again, "GET /api/v1/queues/jobs/messages/" + given.get("message"))
                            .get("payload")
                            .asText())
                    .isEqualTo("new");
            must(
                    again,
                    "POST /api/v1/command {'command':'kv.del','payload':{'key':'key','if_version':%s}}"
                            .formatted(lost.get("version")));
            assertThat(text(must(again, "GET /api/v1/kv/key"), "version")).isEqualTo(given.get("version"));
            followFrom(again, Objects.requireNonNull(lost.get("cursor")));
        } finally {
            again.close();
        }
    }

    /** Asserts that the cursor of a lost event yields NotRecovered, although the room has grown beyond it. */
    private static void followFrom(TestServer server, String cursor) {
        try (SynapClient synap = SynapClient.over(server.transport(), new ClientOptions());
                LiveItems<RoomItem<String>> items = Live.items(synap.rooms().follow("orders", From.cursor(cursor)))) {
            assertThat(items.poll(SOON)).get().isInstanceOf(RoomItem.NotRecovered.class);
        }
    }

    private void prepare(TestServer server) throws Exception {
        must(server, "PUT /api/v1/queues/jobs {}");
        must(server, "POST /api/v1/queues/jobs/messages {'payload':'first'}");
        must(server, "PUT /api/v1/streams/orders {}");
        must(server, "POST /api/v1/streams/orders/events {'event':'placed','data':1}");
        must(server, "PUT /api/v1/streams/orders/groups/billing {'from':'first'}");
        must(server, "POST /api/v1/consumer-groups/readers {'room':'orders'}");
    }

    /** Writes to each data type and returns the ids and versions that the server assigned. */
    private Map<String, String> work(TestServer server, String what) throws Exception {
        Map<String, String> given = new LinkedHashMap<>();
        given.put("version", text(must(server, "PUT /api/v1/kv/key {'value':'%s'}".formatted(what)), "version"));
        given.put(
                "message",
                text(must(server, "POST /api/v1/queues/jobs/messages {'payload':'%s'}".formatted(what)), "message_id"));
        given.put(
                "receipt",
                text(
                        must(server, "POST /api/v1/queues/jobs/receive {'consumer':'c'}")
                                .get("messages")
                                .get(0),
                        "receipt"));
        JsonNode event = must(server, "POST /api/v1/streams/orders/events {'event':'paid','data':2}");
        given.put("event", text(event, "id"));
        given.put("stream id", text(event, "stream_id"));
        String id = text(event, "id");
        given.put("cursor", id.substring(id.indexOf(':') + 1).replace(':', '-'));
        given.put(
                "group receipt",
                text(
                        must(server, "POST /api/v1/streams/orders/groups/billing/receive {'consumer':'b'}")
                                .get("data")
                                .get(0),
                        "receipt"));
        given.put("generation", text(must(server, "POST /api/v1/consumer-groups/readers/members {}"), "generation"));
        must(server, "PUT /api/v1/streams/made {}");
        given.put("epoch", text(must(server, "GET /api/v1/streams/made"), "epoch"));
        return given;
    }

    private static String text(JsonNode answer, String field) {
        assertThat(answer.has(field)).as("%s in %s", field, answer).isTrue();
        return answer.get(field).asText();
    }

    private JsonNode must(TestServer server, String request) throws Exception {
        JsonNode answer = client.ask(server, request.replace('\'', '"'));
        assertThat(answer.has("http_status")).as("%s: %s", request, answer).isFalse();
        return answer;
    }

    private void copyWhatIsSynced(TestServer server) throws IOException {
        try (RespClient resp = new RespClient(server.respPort())) {
            resp.call("SET", "synced", "1");
            assertThat(resp.call("WAITAOF", "1", "0", "20000")).isEqualTo(List.of(1L, 0L));
        }
        Path copy = Files.createDirectory(folder.resolve("after"));
        try (Stream<Path> files = Files.list(folder.resolve("before"))) {
            // In this order the watermark is copied before the segments.
            for (Path file : files.sorted().toList()) {
                Files.copy(file, copy.resolve(file.getFileName().toString()));
            }
        }
    }

    private TestServer start(String data) throws IOException {
        return TestServer.of(SynapServer.start(SynapConfig.load(
                null,
                Map.of(),
                List.of(
                        "persistence.dir=" + folder.resolve(data),
                        "persistence.fsync=everysec",
                        "persistence.segment_bytes=4mb",
                        "http.port=0",
                        "resp.port=0"))));
    }
}
