package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpExchange;
import io.synap.server.Eventually;
import io.synap.server.testkit.MockHttpServer;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Pages in a real browser, served from another port of this machine. */
@Timeout(value = 180, unit = TimeUnit.SECONDS)
@Tag("ci")
final class BrowserTest {
    private static final Pattern EXAMPLE = Pattern.compile("```js\n(.*?)```", Pattern.DOTALL);

    /** A cross-site page that tries every kind of request and reports each outcome. */
    private static final String FOREIGN = """
        <script>
        const at = "localhost:15500";
        const socket = new WebSocket("ws://" + at + "/ws");
        const events = new EventSource("http://" + at + "/api/v1/pubsub/live?channels=a");
        const image = new Image();
        const ended = target => new Promise(done => {
          target.onopen = target.onload = () => done("done");
          target.onerror = () => done("refused");
        });
        image.src = "http://" + at + "/queue/mail/consume/page?no_ack=true";
        const set = '{"command":"kv.set","payload":{"key":"foreign","value":"x"}}';
        Promise.all([
          ended(socket),
          ended(events),
          ended(image),
          fetch("http://" + at + "/api/v1/command", {method: "POST", body: set}).catch(() => "refused"),
          fetch("http://" + at + "/api/v1/kv/secret").catch(() => "refused"),
          fetch("http://" + at + "/api/v1/command", {method: "POST", body: set, mode: "no-cors"}).then(() => "sent")
        ]).then(ends => fetch("/told", {method: "POST", body: ends.join(" ")}));
        </script>
        """;

    private final Queue<String> told = new ConcurrentLinkedQueue<>();
    private HttpServerFixture server;
    private MockHttpServer pages;

    @BeforeEach
    void start() throws IOException {
        server = new HttpServerFixture();
        pages = new MockHttpServer("/told", exchange -> {
            told.add(MockHttpServer.readBody(exchange));
            answer(exchange, "");
        });
    }

    @AfterEach
    void stop() {
        pages.close();
        server.close();
    }

    private static void answer(HttpExchange exchange, String html) throws IOException {
        exchange.getResponseHeaders().set("content-type", "text/html; charset=utf-8");
        MockHttpServer.respond(exchange, 200, html);
    }

    /** Serves a page, with the server port replaced by that of the test server. */
    private void page(String path, String html) {
        String here = html.replace("localhost:15500", "localhost:" + server.port());
        pages.addHandler(path, exchange -> answer(exchange, here));
    }

    private static Process browser(Path profile, String url) throws IOException {
        return command(profile, url)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    /** Returns the command for a headless browser. Skips the test if no browser is installed. */
    static ProcessBuilder command(Path profile, String url, String... options) {
        Path program = Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(folder -> Path.of(folder, "chromium"))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
        assumeTrue(program != null, "chromium is not on the PATH");
        List<String> command = new ArrayList<>(List.of(
                String.valueOf(program),
                "--headless",
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP foreign.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost",
                "--user-data-dir=" + profile));
        if (System.getProperty("user.name").equals("root")) {
            command.add("--no-sandbox");
        }
        command.addAll(List.of(options));
        command.add(url);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().put("TMPDIR", profile.toString());
        return builder;
    }

    /** Ends the browser with all its processes, which write to its folder as long as they live. */
    private static void end(Process browser) {
        List<ProcessHandle> all = Stream.concat(browser.descendants(), Stream.of(browser.toHandle()))
                .toList();
        browser.destroy();
        all.forEach(each -> each.onExit().join());
    }

    @Test
    void documentedSseExamplesReceiveEventsOnACrossOriginLocalhostPage(@TempDir Path profile) throws IOException {
        String examples = EXAMPLE.matcher(Files.readString(Path.of("../docs/reference/sse.md")))
                .results()
                .map((MatchResult example) -> "<script>{" + example.group(1) + "}</script>")
                .collect(Collectors.joining());
        page(
                "/page",
                "<script>console.log = text => fetch('/told', {method: 'POST', body: JSON.stringify(text)})</script>"
                        + examples);
        Process browser = browser(profile, "http://localhost:" + pages.port() + "/page");
        try {
            Eventually.until(() -> server.ask("GET /clients", "").contains("'events':'/api/v1/pubsub/live'"));
            server.pubSub.publish(server.pubSub.createMessage(
                    "orders.new".getBytes(StandardCharsets.UTF_8),
                    "{\"total\":12}".getBytes(StandardCharsets.UTF_8),
                    Map.of()));
            Eventually.until(() -> told.contains("{\"total\":12}"));
            // The room is missing, so the browser has given up the stream by now, or soon will.
            server.send("PUT /api/v1/streams/orders", "");
            server.ask("POST /api/v1/streams/orders/events", "{'event':'placed','data':{'total':13}}");
            Eventually.until(() -> told.contains("{\"total\":13}"));
        } finally {
            end(browser);
        }
    }

    @Test
    void crossSitePageCannotReadWriteOrSubscribe(@TempDir Path profile) throws IOException {
        server.send("PUT /api/v1/kv/secret", "s");
        server.send("POST /queue/mail", "{}");
        server.send("POST /queue/mail/publish", "{\"payload\":\"m\"}");
        page("/foreign", FOREIGN);
        Process browser = browser(profile, "http://foreign.test:" + pages.port() + "/foreign");
        try {
            Eventually.until(() -> !told.isEmpty());
            assertThat(told).containsExactly("refused refused refused refused refused sent");
            assertThat(server.send("GET /api/v1/kv/foreign", "").statusCode()).isEqualTo(404);
            assertThat(server.ask("GET /queue/mail/consume/a?no_ack=true", "")).contains("'payload':[");
        } finally {
            end(browser);
        }
    }
}
