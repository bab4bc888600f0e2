package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.LokiFixture.SECOND;
import static io.synap.server.extension.logs.LokiFixture.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.room.Trim;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.server.testkit.TestHttpClient;
import java.net.URI;
import java.net.http.WebSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The tail of Loki's API. */
@Timeout(60)
class LokiTailTest {
    private static final Map<String, String> TILL = Map.of("app", "till");

    private final TestHttpClient http = new TestHttpClient();
    private final LokiFixture project = new LokiFixture();

    private final class Client implements WebSocket.Listener {
        final BlockingQueue<JsonNode> messages = new LinkedBlockingQueue<>(1000);
        final CompletableFuture<String> closed = new CompletableFuture<>();
        final CompletableFuture<WebSocket> opened = new CompletableFuture<>();
        /** Whether it asks for the messages after the first. */
        volatile boolean reads = true;

        private final StringBuilder text = new StringBuilder();

        Client open(String path, String... headers) {
            WebSocket.Builder builder = http.newWebSocketBuilder();
            for (int i = 0; i < headers.length; i += 2) {
                builder.header(headers[i], headers[i + 1]);
            }
            opened.complete(
                    builder.buildAsync(URI.create(project.server.url(path).replace("http:", "ws:")), this)
                            .join());
            return this;
        }

        @Override
        public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
            text.append(part);
            if (last) {
                messages.add(SnakeCaseJson.read(text.toString().getBytes(UTF_8), JsonNode.class));
                text.setLength(0);
            }
            if (reads || !last) {
                socket.request(1);
            }
            return null;
        }

        @Override
        public @Nullable CompletionStage<?> onClose(WebSocket socket, int code, String reason) {
            closed.complete(reason);
            return null;
        }

        List<String> linesUntil(String last) throws InterruptedException {
            List<String> lines = new ArrayList<>();
            while (!lines.contains(last)) {
                lines.addAll(LokiFixture.lines(messages.take().get("streams")));
            }
            return lines;
        }
    }

    @AfterEach
    void disconnect() {
        http.shutdownNow();
    }

    @Test
    void tailSendsRecentThenLiveLinesThroughTheQueryPipeline() throws Exception {
        project.push(
                TILL,
                IntStream.range(0, 4).mapToObj(i -> project.entry(i, "n=" + i)).toList());
        project.await(4);
        String query = "{app=\"till\"} | logfmt | n != 2 | line_format \"order {{.n}}\"";

        Client client = new Client().open(project.path("tail", "query", query, "limit", "2", "delay_for", "0"));
        project.push(Map.of("app", "bank"), List.of(project.entry(5, "n=5")));
        project.push(TILL, List.of(project.entry(6, "n=2"), project.entry(7, "n=7")));

        assertThat(client.linesUntil("order 7")).containsExactly("order 1", "order 3", "order 7");
    }

    @Test
    void tailOpenedDuringPushesHasNoGapsOrDuplicates() throws Exception {
        Client client = new Client();
        for (int i = 0; i < 40; i++) {
            project.push(TILL, List.of(project.entry(i, "order " + i)));
            if (i == 20) {
                client.open(project.path("tail", "query", "{app=\"till\"}"));
            }
        }

        assertThat(client.linesUntil("order 39"))
                .isEqualTo(IntStream.range(0, 40).mapToObj(i -> "order " + i).toList());
    }

    @Test
    void headersSelectTenantAndResponseEncoding() throws Exception {
        project.push(TILL, List.of(project.entry(0, "early"), project.entry(SECOND, "ERROR late")));
        project.await(2);

        Client client = new Client()
                .open(
                        "/loki/api/v1/tail?" + LokiFixture.form("query", "{app=\"till\"}", "start", project.at(1)),
                        "X-Scope-OrgID",
                        project.id,
                        "X-Loki-Response-Encoding-Flags",
                        "categorize-labels");

        assertThat(client.messages.take().get("streams")).isEqualTo(json("[]"));
        assertThat(client.messages.take().get("streams"))
                .isEqualTo(json(
                        "[{'stream':{'app':'till','service_name':'till'},'values':[['%s','ERROR late',{'structuredMetadata':{'detected_level':'error'}}]]}]"
                                .formatted(project.at(SECOND))));
    }

    @Test
    void slowTailClientIsNotifiedOfDroppedEntriesWhenUnreadLinesAreTrimmed() throws Exception {
        Client client = new Client();
        client.reads = false;
        client.open(project.path("tail", "query", "{app=\"till\"} | line_format `{{repeat 5000 __line__}}`"));
        client.messages.take();
        // More than the buffers of a socket hold, and then more batches than a tail reads ahead.
        project.push(
                TILL,
                IntStream.range(0, 290)
                        .mapToObj(i -> project.entry(i, "order is paid"))
                        .toList());
        IntStream.range(0, 80).forEach(i -> project.push(Map.of("app", "bank"), List.of(project.entry(i, "open"))));
        project.await(370);
        LogProjectRooms rooms = project.server.store().rooms(project.id);
        rooms.records().trim(new Trim.KeepEvents(1));

        client.opened.join().request(Long.MAX_VALUE);

        JsonNode message = client.messages.take();
        while (!message.has("dropped_entries")) {
            message = client.messages.take();
        }
        assertThat(message.at("/dropped_entries/0/labels")).isEqualTo(json("{}"));
        assertThat(message.at("/dropped_entries/0/timestamp").asText()).matches("\\d{19}");
    }

    @Test
    void invalidQueryClosesTheWebSocketWithTheParseError() {
        assertThat(new Client()
                        .open(project.path("tail", "query", "{app="))
                        .closed
                        .join())
                .contains("line 1");
    }
}
