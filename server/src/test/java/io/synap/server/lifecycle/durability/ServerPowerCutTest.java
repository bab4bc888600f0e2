package io.synap.server.lifecycle.durability;

import static io.synap.server.lifecycle.durability.PowerCutServer.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.replication.files.SimulatedFileStore;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.extension.logs.FakeAiProvider;
import io.synap.server.testkit.MockHttpServer;
import io.synap.server.testkit.TestHttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A power cut at the moment of a reply loses nothing that the reply has promised. Each test sends the samples of all commands on one
 * transport, and fails if a writing command of the catalogue has stored nothing there.
 */
@Tag("ci")
@Timeout(300)
final class ServerPowerCutTest {
    /** Patterns of the writing commands that log no operation in this test, with the reason. */
    private static final Map<String, String> STORE_NOTHING = Map.of(
            "script.(script|load|exists|flush|kill)", "the script cache is only in memory",
            "auth.logout", "it needs a token, and then writes the same kind of record as auth.disconnect",
            "queue.subscribe", "its deliveries are events, and not its reply",
            "logs.bulk_info|logs.test_ai|replay.send", "it only answers a probe, or calls another server",
            "logs.(redrive|purge_dead)_notifications",
                    "it needs a dead notification, and then executes a command on a queue",
            "benchmark.(start|cancel)", "it controls a measurement that takes seconds");

    /** A timer's write can fall between a request's last write and its reply. It does not hit the same request in each attempt. */
    private static final int ATTEMPTS_MAX = 3;

    private static final Duration LATENCY = Duration.ofMillis(1);

    /** With this fsync latency, an early reply is seen to be early even on a busy machine. */
    private static final Duration CONFIRMING_LATENCY = Duration.ofMillis(10);

    @TempDir
    Path folder;

    private interface Scenario {
        void run(SampleSender sender) throws Exception;
    }

    @ParameterizedTest
    @EnumSource
    void restRoutesAndShipperProtocols(Promise promise) throws Exception {
        try (MockHttpServer staging = MockHttpServer.responding(200, "{}")) {
            String target = "127.0.0.1:" + staging.port();
            check(
                    promise,
                    command -> !command.routes().isEmpty(),
                    sender -> sender.overRest(target),
                    "replay.allowed_hosts=['" + target + "']",
                    "logs.ai.providers={local: {type: compatible, model: llama3.2, url: '"
                            + FakeAiProvider.url("compatible") + "'}}");
        }
    }

    @ParameterizedTest
    @EnumSource
    void commandEndpoint(Promise promise) throws Exception {
        check(promise, ServerPowerCutTest::hasNamedSample, SampleSender::overCommandEndpoint);
    }

    @ParameterizedTest
    @EnumSource
    void jsonWebSocket(Promise promise) throws Exception {
        check(promise, ServerPowerCutTest::hasNamedSample, SampleSender::overJsonWebSocket);
    }

    @ParameterizedTest
    @EnumSource
    void protobufWebSocket(Promise promise) throws Exception {
        check(promise, ServerPowerCutTest::hasNamedSample, SampleSender::overProtobufWebSocket);
    }

    @ParameterizedTest
    @EnumSource
    void embeddedClient(Promise promise) throws Exception {
        check(promise, ServerPowerCutTest::hasNamedSample, SampleSender::inProcess);
    }

    /** One dispatcher executes the commands of the extensions, so their routes stand for their names, except for the intake. */
    private static boolean hasNamedSample(CommandSpec command) {
        return command.isCallableByName()
                && (!PowerCutServer.isOfExtension(command)
                        || command.routes().isEmpty()
                        || command.name().matches("logs.ingest|jobs.run.*"));
    }

    @ParameterizedTest
    @EnumSource(names = {"POLICY", "REQUEST"})
    void redisProtocol(Promise promise) throws Exception {
        check(promise, command -> !command.redisName().isEmpty(), SampleSender::overResp);
    }

    @Test
    void mcpTools() throws Exception {
        check(
                Promise.POLICY,
                command -> command.name().matches("kv.set|queue.ack|stream.publish"),
                SampleSender::overMcp);
    }

    @Test
    void otlpOverGrpc() throws Exception {
        int port = TestPorts.free();
        check(
                Promise.EXTENSION,
                command -> command.name().contains("otlp"),
                sender -> sender.overGrpc(port),
                "http.grpc_port=" + port);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        POST /api/v1/projects/till/logs ["order 7 paid"]                | GET /api/v1/projects/till/logs       | order 7 paid
        POST /api/v1/jobs/mail/run {"key":"welcome"}                    | GET /api/v1/jobs/runs/mail:welcome   | waiting
        POST /api/v1/auth/users?durability=fsync {"username":"ann"}     | GET /api/v1/auth/users/ann           | ann
        POST /api/v1/snapshot                                           | GET /api/v1/kv/unsynced              | draft
        """)
    void restartedServerHasWhatWasAcknowledged(String write, String read, String expected) throws Exception {
        try (TestHttpClient http = new TestHttpClient();
                PowerCutServer first = PowerCutServer.start(folder, CONFIRMING_LATENCY, Promise.REQUEST.withPolicy())) {
            var _ = http.ask(first.server(), KEY, "POST /api/v1/jobs {\"type\":\"mail\",\"handler\":\"worker\"}");
            var _ = http.ask(first.server(), KEY, "POST /api/v1/projects {\"id\":\"till\"}");
            var _ = http.ask(first.server(), KEY, "PUT /api/v1/kv/unsynced draft");
            JsonNode reply = http.ask(first.server(), KEY, write);

            try (PowerCutServer second = first.restartAfterPowerCut()) {
                assertThat(reply.has("http_status")).as("%s", reply).isFalse();
                if (read.endsWith("/logs")) {
                    // The worker parses the lines after the start.
                    Eventually.holds(() ->
                            http.ask(second.server(), KEY, read).toString().contains(expected));
                }
                assertThat(http.ask(second.server(), KEY, read).toString()).contains(expected);
            }
        }
    }

    @Test
    void keyOfAJobThatItsQueueRefusedIsFreeAfterAPowerCutAtAnyMoment() throws Exception {
        String start = "POST /api/v1/jobs/mail/run {\"key\":\"welcome\",\"payload\":\"" + "x".repeat(2000) + "\"}";
        try (TestHttpClient http = new TestHttpClient();
                PowerCutServer first = PowerCutServer.start(folder, CONFIRMING_LATENCY, Promise.REQUEST.withPolicy())) {
            var _ = http.ask(first.server(), KEY, "POST /api/v1/jobs {\"type\":\"mail\",\"handler\":\"worker\"}");
            var _ = http.ask(first.server(), KEY, "PUT /api/v1/queues/%7Blogs%7D:jobs:mail {\"max_bytes\":1000}");
            List<SimulatedFileStore> powerCuts = first.powerCutsDuring(() ->
                    assertThat(http.ask(first.server(), KEY, start).toString()).contains("MESSAGE_TOO_LARGE"));

            for (SimulatedFileStore remains : powerCuts) {
                try (PowerCutServer second = first.restartOn(remains)) {
                    assertThat(http.ask(second.server(), KEY, start).toString()).contains("MESSAGE_TOO_LARGE");
                }
            }
        }
    }

    @Test
    void writeWithoutAPromiseIsFoundToBeLost() throws Exception {
        try (TestHttpClient http = new TestHttpClient();
                PowerCutServer server =
                        PowerCutServer.start(folder, CONFIRMING_LATENCY, Promise.REQUEST.withPolicy())) {
            var _ = server.send(
                    CommandCatalogue.get("kv.set"),
                    "a plain write",
                    () -> http.ask(server.server(), KEY, "PUT /api/v1/kv/k v"));

            assertThat(server.losses()).containsOnlyKeys("a plain write");
        }
    }

    /** @param isReachable selects the commands that the scenario's transport has */
    private void check(Promise promise, Predicate<CommandSpec> isReachable, Scenario scenario, String... settings)
            throws Exception {
        List<CommandSpec> untested = CommandCatalogue.ALL.stream()
                .filter(command -> command.mayWrite() && isReachable.test(command) && promise.appliesTo(command))
                .filter(command -> STORE_NOTHING.keySet().stream().noneMatch(command.name()::matches))
                .collect(Collectors.toCollection(ArrayList::new));
        Map<String, String> losses = new LinkedHashMap<>();
        for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
            PowerCutServer server = run(promise, attempt == 1 ? LATENCY : CONFIRMING_LATENCY, scenario, settings);
            untested.removeAll(server.storingCommands());
            if (attempt == 1) {
                losses.putAll(server.losses());
            }
            losses.keySet().retainAll(server.losses().keySet());
            if (losses.isEmpty() && untested.isEmpty()) {
                return;
            }
        }
        assertThat(losses).as("requests whose writes a power cut loses").isEmpty();
        assertThat(untested)
                .as("commands that need a sample that stores something, or a reason in STORE_NOTHING")
                .isEmpty();
    }

    private PowerCutServer run(Promise promise, Duration fsyncLatency, Scenario scenario, String... settings)
            throws Exception {
        try (PowerCutServer server = PowerCutServer.start(folder, fsyncLatency, promise.withPolicy(settings))) {
            scenario.run(new SampleSender(server, promise));
            return server;
        }
    }
}
