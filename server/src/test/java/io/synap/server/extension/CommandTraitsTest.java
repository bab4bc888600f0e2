package io.synap.server.extension;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.synap.client.ClientOptions;
import io.synap.client.SynapClient;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.descriptor.AiProviderDescriptors;
import io.synap.logs.descriptor.ShareLinkDescriptors;
import io.synap.server.Eventually;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests how the server handles slow, AI, public and admin-only extension commands. */
@Timeout(120)
class CommandTraitsTest {
    private static final StubLogCommand AI = StubLogCommand.of("POST", AiProviderDescriptors.TEST_AI);
    private static final StubLogCommand PUBLIC = StubLogCommand.of("POST", ShareLinkDescriptors.OPEN_SHARE);
    private static final String KEY = "the-key-of-the-administrator";
    private static final String[] ADMIN = {"Authorization", "Bearer " + KEY};
    private static final ExtensionReply DONE = ExtensionReply.of(Map.of());

    private static LogServerFixture server;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = LogServerFixture.start("auth.admin_key_file=" + Files.writeString(folder.resolve("key"), KEY));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static SynapClient connect(LogServerFixture to) {
        return SynapClient.connect(
                new ClientOptions().endpoint("127.0.0.1:" + to.port()).key(KEY));
    }

    private static CompletionStage<Value> ask(SynapClient client) {
        return client.command(AI.command().name(), Arguments.none().text("project", "a"));
    }

    @Test
    void slowCommandsDoNotBlockReadsOnTheSameConnection() {
        Semaphore answers = new Semaphore(0);
        AI.answers(server, _ -> {
            answers.acquireUninterruptibly();
            return DONE;
        });
        try (SynapClient client = connect(server)) {
            List<CompletionStage<Value>> slow =
                    Stream.generate(() -> ask(client)).limit(20).toList();
            Eventually.until(() -> answers.getQueueLength() == slow.size());
            assertThat(Caller.await(client.command("logs.list_projects", Arguments.none()))
                            .members())
                    .containsKey("data");
            answers.release(slow.size());
            slow.forEach(Caller::await);
        }
    }

    @Test
    void slowCommandDetectsAClientDisconnect() throws IOException {
        Queue<ExtensionRequest.Caller> callers = new ConcurrentLinkedQueue<>();
        Semaphore answers = new Semaphore(0);
        AI.answers(server, request -> {
            callers.add(request.caller());
            answers.acquireUninterruptibly();
            return DONE;
        });
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                SynapClient client = SynapClient.connect(new ClientOptions()
                        .endpoint("127.0.0.1:" + server.port())
                        .key(KEY)
                        .closeMax(Duration.ofMillis(1)))) {
            String head = " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + KEY + "\r\n\r\n";
            socket.getOutputStream().write(("POST " + AI.path() + head).getBytes(US_ASCII));
            var _ = ask(client);
            Eventually.until(() -> callers.size() == 2);
            assertThat(callers).noneMatch(ExtensionRequest.Caller::isDisconnected);
        }
        Eventually.until(() -> callers.stream().allMatch(ExtensionRequest.Caller::isDisconnected));
        answers.release(2);
    }

    @Test
    void aiRateLimitIsSharedByAllTransports() {
        try (LogServerFixture limited = LogServerFixture.start("rate_limit.enabled=true", "rate_limit.preset=public");
                SynapClient client = connect(limited)) {
            AI.answers(limited, _ -> DONE);
            String envelope = "{\"command\":\"" + AI.command().name() + "\",\"payload\":{\"project\":\"a\"}}";
            assertThat(limited.post(AI.path(), "").header("ratelimit")).startsWith("\"ai\";r=19;");
            // One request comes back every 15 seconds, so a slow test may get a few more.
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 25; i++) {
                            var _ = Caller.await(ask(client));
                        }
                    })
                    .hasMessageContaining("TOO_MANY_REQUESTS");
            assertThat(List.of(limited.post(AI.path(), ""), limited.post(AI.path(), "")))
                    .anyMatch(answer -> answer.status() == 429
                            && !answer.header("retry-after").isEmpty());
            assertThat(Stream.generate(() ->
                                    limited.post("/api/v1/command", envelope).code())
                            .limit(2))
                    .contains("TOO_MANY_REQUESTS");
            assertThat(limited.get("/api/v1/projects").header("ratelimit")).startsWith("\"default\";r=9");

            PUBLIC.answers(limited, _ -> DONE);
            assertThat(Stream.generate(() -> limited.get(PUBLIC.path()).status())
                            .limit(120))
                    .contains(200, 429);
        }
    }

    @Test
    void unauthenticatedRouteAcceptsCrossSiteRequestsButSendsNoCorsAllowOriginHeader() {
        PUBLIC.answers(
                server,
                request -> ExtensionReply.of(
                        Map.of("form", new String(request.body().readAllBytes(), US_ASCII))));
        for (String origin : List.of("null", "https://mail.example")) {
            String[] form = {
                "Origin", origin, "Sec-Fetch-Site", "cross-site", "Content-Type", "application/x-www-form-urlencoded"
            };
            LogServerFixture.Answer answer =
                    server.post(PUBLIC.path() + "?utm_source=mail&project=b", "password=a", form);
            assertThat(answer.ok().path("form").asText()).isEqualTo("password=a");
            assertThat(answer.header("access-control-allow-origin")).isEmpty();
            assertThat(server.post("/api/v1/projects", "{}", form).code()).isEqualTo("ORIGIN_REFUSED");
        }
        assertThat(server.get(PUBLIC.path(), "Sec-Fetch-Site", "cross-site").status())
                .isEqualTo(200);
        assertThat(server.post(
                                "/api/v1/command",
                                "{\"command\":\"" + PUBLIC.command().name() + "\"}",
                                ADMIN)
                        .code())
                .isEqualTo("UNKNOWN_COMMAND");
    }

    @Test
    void secretInAPublicRoutePathAppearsInNoLogOrMetric() {
        Queue<String> lines = new ConcurrentLinkedQueue<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                lines.add(event.getFormattedMessage() + event.getKeyValuePairs() + event.getMDCPropertyMap());
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger("io.synap.server");
        Level before = logger.getLevel();
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.DEBUG);
        String template = PUBLIC.command().routes().getFirst().template();
        try {
            PUBLIC.answers(server, _ -> {
                throw new IllegalStateException("a defect that the test wants");
            });
            assertThat(server.get(PUBLIC.path()).status()).isEqualTo(500);
            assertThat(server.delete(PUBLIC.path()).status()).isEqualTo(405);
            Eventually.until(() -> lines.stream().anyMatch(line -> line.contains("405")));
        } finally {
            logger.setLevel(before);
            logger.detachAppender(appender);
        }
        assertThat(String.join("\n", lines)).contains(template).doesNotContain("s3cret");
        assertThat(server.get("/metrics", ADMIN).text()).contains(template).doesNotContain("s3cret");
    }

    @Test
    void handlerGetsTheCallerAddressAndCanWriteAuditEvents() {
        CompletableFuture<String> address = new CompletableFuture<>();
        PUBLIC.answers(server, request -> {
            request.caller().audit("share.tried", Map.of("id", "4711"));
            address.complete(request.caller().address());
            return DONE;
        });
        server.get(PUBLIC.path()).ok();
        assertThat(address).isCompletedWithValue("127.0.0.1");
        Eventually.untilAskingRarely(() ->
                server.get("/api/v1/streams/synap-audit/events", ADMIN).text().matches("(?s).*share.tried.*4711.*"));
    }

    @Test
    void userWithAllPermissionsOnLogsIsStillDeniedAdminCommands() {
        String path =
                StubLogCommand.of("GET", AiProviderDescriptors.LIST_BREAKERS).path();
        String grant = "{\"permissions\":[{\"resource\":\"logs\",\"actions\":[\"*\"]}],\"username\":\"ann\"}";
        String[] ann = {
            "Authorization",
            "Bearer "
                    + server.post("/auth/tokens", grant, ADMIN)
                            .ok()
                            .path("token")
                            .asText()
        };
        server.get("/api/v1/projects", ann).ok();
        assertThat(server.get(path, ann).code()).isEqualTo("NO_PERMISSION");
        server.get(path, ADMIN).ok();
    }
}
