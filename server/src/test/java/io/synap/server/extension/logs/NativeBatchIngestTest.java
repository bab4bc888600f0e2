package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.bodies;
import static io.synap.server.extension.logs.ShipperFixture.gzip;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class NativeBatchIngestTest {
    private static final String[] CURL = {"Content-Type", "application/x-www-form-urlencoded"};
    private static final String[] JSON = {"Content-Type", "application/json"};

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final String logs = path(project) + "/logs";

    @Test
    void batchFormatIsDetectedFromTheBody() throws IOException {
        server.post(logs, "[\"a\\n\", {\"msg\": \"b\"}]", CURL).ok();
        server.post(logs, "{\"lines\": [\n{\"msg\":\"c\"},\n{\"msg\":\"d\"}]}", JSON)
                .ok();
        server.post(logs, "{\n \"msg\": \"e f\",\n \"lines\": [1]\n}\n{\n \"msg\": \"g\"\n}", CURL)
                .ok();
        server.post(logs, "[INFO] h&i=%j", CURL).ok();
        server.send("POST", logs, gzip("k\r\nl"), "Content-Encoding", "gzip").ok();

        assertThat(bodies(project, 9))
                .containsExactly(
                        "a",
                        "{\"msg\":\"b\"}",
                        "{\"msg\":\"c\"}",
                        "{\"msg\":\"d\"}",
                        "{\"msg\":\"e f\",\"lines\":[1]}",
                        "{\"msg\":\"g\"}",
                        "[INFO] h&i=%j",
                        "k",
                        "l");
    }

    @Test
    void malformedNdjsonLineIsStoredAsAPlainTextLogRecord() {
        server.post(logs, "{\"msg\":\"a\n{\"msg\":\"b\"}\n", JSON).ok();
        server.post(logs, "{\"msg\":\"c\"}\npanic\n", JSON).ok();

        assertThat(bodies(project, 4)).containsExactly("{\"msg\":\"a", "{\"msg\":\"b\"}", "{\"msg\":\"c\"}", "panic");
    }

    @Test
    void ndjsonLineContainingAnEventsArrayIsStoredAsOneRecordInsteadOfBeingSplit() {
        String line = "{\"user\":\"ann\",\"events\":[{\"id\":1}]}";

        server.post(logs, line + "\n" + line, "Content-Type", "application/x-ndjson")
                .ok();

        assertThat(bodies(project, 2)).containsExactly(line, line);
    }

    @Test
    void responseCountsRejectedAndBrokenOffLines() {
        JsonNode array =
                server.post(logs + "?source=shop", "[\"a\", 7, \"b\"]", JSON).ok();
        JsonNode export = server.post(logs + "?source=shop", "[{\"msg\":\"c\"},{\"msg\":\"d", CURL)
                .ok();

        assertThat(at(array, "/accepted /rejected /cut /errors/0/index")).containsExactly("2", "1", "0", "1");
        assertThat(at(export, "/accepted /rejected /cut")).containsExactly("2", "0", "1");
        Eventually.until(() -> server.store().rooms(project).checkpoint().lines() == 4);
        assertThat(server.store().rooms(project).readSourceProgress())
                .extractingByKey("shop")
                .satisfies(shop -> assertThat(shop.problems())
                        .containsEntry("rejected", 1L)
                        .containsEntry("cut", 1L));
    }

    @Test
    void requestWithMalformedJsonOrAnInvalidSourceNameStoresNoLogLines() {
        assertThat(server.post(logs, "[\"a\", \"b\"", JSON).code()).isEqualTo("MALFORMED");
        assertThat(server.post(logs, "{\"source\":\"shop\",\"lines\":[\"a\"]}").text())
                .contains("?source=NAME");
        assertThat(server.post(logs + "?source=a/b", "a").code()).isEqualTo("INVALID_ARGUMENT");
        assertThat(server.post(path("absent") + "/logs", "a").code()).isEqualTo("PROJECT_NOT_FOUND");

        assertThat(server.store().rooms(project).backlog().nextOffset())
                .as("the first offset")
                .isEqualTo(1);
    }

    @Test
    void ingestCommandAcceptsLinesOverWebSocketAndHttp() {
        try (SynapClient client = SynapClient.connect("ws://127.0.0.1:" + server.port())) {
            client.command(
                            "logs.ingest",
                            Arguments.none().text("project", project).texts("lines", List.of("a", "b")))
                    .toCompletableFuture()
                    .join();
        }
        JsonNode answer = server.post("/api/v1/command", """
            {"command":"logs.ingest","payload":{"project":"%s","source":"shop","lines":[{"msg":"c"},null]}}
            """.formatted(project)).ok();

        assertThat(at(answer, "/payload/accepted /payload/rejected")).containsExactly("1", "1");
        assertThat(records(project, 3))
                .flatMap(each -> at(each, "/source /message"))
                .containsExactly("websocket", "a", "websocket", "b", "shop", "c");
    }
}
