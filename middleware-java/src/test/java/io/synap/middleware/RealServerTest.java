package io.synap.middleware;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.handler.BodyHandler;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The records and captures of a service arrive in a Synap server, which runs as a separate process. */
@Tag("ci")
@Timeout(180)
final class RealServerTest {
    private static final String KEY = "the-key-of-the-tests";

    @Test
    void middlewareDeliversRequestRecordsAndCapturesToServer(@TempDir Path folder) throws Exception {
        Process server = start(folder);
        Vertx vertx = Vertx.vertx();
        try {
            String ready = server.inputReader()
                    .lines()
                    .filter(line -> line.startsWith("ready"))
                    .findFirst()
                    .orElseThrow();
            String url = "http://" + ready.replaceFirst("ready http=(\\S+) .*", "$1");
            MiddlewareContract.send(api(url, "/projects").POST(BodyPublishers.ofString("{\"id\":\"shop\"}")));
            RequestMonitor monitor = RequestMonitor.builder(url, "shop")
                    .token(KEY)
                    .sampleRate(1)
                    .timeout(Duration.ofMinutes(1))
                    .build();
            Router router = Router.router(vertx);
            router.post("/orders/:id").handler(BodyHandler.create(false)).handler(context -> context.end("thanks"));
            int port = vertx.createHttpServer()
                    .requestHandler(new VertxMonitor(monitor, router))
                    .listen(0, "127.0.0.1")
                    .await()
                    .actualPort();

            MiddlewareContract.send(HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/orders/7"))
                    .header("CF-IPCountry", "DE")
                    .POST(BodyPublishers.ofString("two books")));
            FakeIngestServer.SOON.until(() -> monitor.stats().accepted() == 1);
            monitor.close();

            JsonNode record = get(url, "/monitor/requests").at("/data/0");
            MiddlewareContract.assertHas(record, "{'endpoint':'/orders/:id', 'request_bytes':9, 'response_bytes':6}");
            assertThat(record.at("/geo/country").asText()).isEqualTo("DE");
            FakeIngestServer.SOON.until(() -> !get(url, "/replay").path("data").isEmpty());
            String snapshot = get(url, "/replay").at("/data/0/id").asText();
            assertThat(get(url, "/replay/" + snapshot).toString()).contains("two books", "thanks");
        } finally {
            server.destroyForcibly().waitFor();
            vertx.close().await();
        }
    }

    private static Process start(Path folder) throws Exception {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), "io.synap.server.SynapMain", "server"));
        command.addAll(List.of("--data", folder.resolve("data").toString(), "--http-port", "0", "--resp-port", "0"));
        ProcessBuilder process = new ProcessBuilder(command)
                .redirectError(folder.resolve("server.log").toFile());
        process.environment().put("SYNAP_AUTH_ADMIN_KEY", KEY);
        return process.start();
    }

    private static HttpRequest.Builder api(String url, String path) {
        return HttpRequest.newBuilder(URI.create(url + "/api/v1" + path)).header("Authorization", "Bearer " + KEY);
    }

    private static JsonNode get(String url, String path) throws Exception {
        return FakeIngestServer.JSON.readTree(
                MiddlewareContract.send(api(url, path)).body());
    }
}
