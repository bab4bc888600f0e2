package io.synap.server.lifecycle;

import static io.synap.server.extension.logs.FakeAiProvider.KEY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.synap.extension.settings.AiSettings;
import io.synap.server.Eventually;
import io.synap.server.config.LoadedConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.extension.logs.FakeAiProvider;
import io.synap.server.lifecycle.extension.ExtensionConfigMapper;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests how the API keys of AI providers are configured, and that they never leak. */
@Timeout(120)
class AiKeysTest {
    private static final String SECRET = KEY.substring(KEY.length() - 10);

    private final List<String> shown = new CopyOnWriteArrayList<>();

    private static SynapConfig load(String... sets) {
        return SynapConfig.load(null, Map.of(), List.of(sets));
    }

    @Test
    void apiKeyInEnvironmentRegistersProviderWithoutMakingItDefault() {
        Map<String, String> keys = Map.of(
                "OPENAI_API_KEY", "a", "ANTHROPIC_API_KEY", "b", "GEMINI_API_KEY", "c", "OPENROUTER_API_KEY", "d");
        AiSettings found = ExtensionConfigMapper.ai(load().logs().ai(), keys);
        assertThat(found.providers())
                .extracting(each -> each.name() + "=" + each.key())
                .containsExactly("openai=a", "anthropic=b", "gemini=c", "openrouter=d");
        assertThat(found.defaults()).isEmpty();
        assertThat(ExtensionConfigMapper.ai(load().logs().ai(), Map.of()).providers())
                .isEmpty();
        SynapConfig declared =
                load("logs.ai.providers={own: {type: gemini}, local: {type: compatible, url: 'http://localhost:1'}}");
        assertThat(ExtensionConfigMapper.ai(declared.logs().ai(), keys).providers())
                .extracting(each -> each.name() + "=" + each.key())
                .containsExactly("own=c", "local=", "openai=a", "anthropic=b", "openrouter=d");
    }

    @Test
    void providerConfigErrorDoesNotLeakTheApiKey(@TempDir Path folder) throws IOException {
        for (String[] wrong : new String[][] {
            {"{a: {type: openia, key: KEY}}", "a: type must be openai"},
            {"{a: {type: openai, key:KEY}}", "a mapping of names to providers"},
            {"{a: {type: openai, api_key: KEY}}", "a field is unknown"},
            {"{a: {type: compatible, key: KEY}}", "url must be"},
            {"{a: {type: gemini, url: 'https://ai.example?key=KEY'}}", "without a user or a query"},
            {"{a: {type: openai, key: KEY, key_file: x}}", "not both"},
            {"{a: {type: openai, key: KEY, model: m, input_price: 1}}", "must both be numbers"},
            {"{a: {type: openai, key: KEY, daily_tokens_max: 0}}", "a whole number from 1 on"},
            {"KEY", "a mapping of names to providers"}
        }) {
            String value = wrong[0].replace("KEY", KEY);
            Path file = Files.writeString(folder.resolve("config.yml"), "logs: {ai: {providers: " + value + "}}");
            for (Runnable source : List.<Runnable>of(
                    () -> load("logs.ai.providers=" + value),
                    () -> SynapConfig.load(null, Map.of("SYNAP_LOGS_AI_PROVIDERS", value), List.of()),
                    () -> SynapConfig.load(file, Map.of(), List.of()))) {
                assertThatThrownBy(source::run).hasMessageContaining(wrong[1]).hasMessageNotContaining(SECRET);
            }
        }
        assertThatThrownBy(() -> load("ai.providers={a: {key: " + KEY + "}}")).hasMessageNotContaining(SECRET);
        assertThatThrownBy(() -> load("logs.ai.default_providers=[openai]")).hasMessageContaining("openai:MODEL");
    }

    @Test
    void apiKeyEchoedByProviderNeverAppearsInResponsesLogsOrTraces() throws Exception {
        FakeAiProvider.Model model = FakeAiProvider.newModel()
                .fail(500, "{\"error\":{\"message\":\"no access for " + KEY + "\"}}")
                .fail(200, "data: {\"choices\":\"" + KEY + "\"}\n\n")
                .fail(200, "data: " + KEY + "\n\n")
                .then(call ->
                        call.socket().getOutputStream().write((KEY + " x y\r\n\r\n").getBytes(StandardCharsets.UTF_8)))
                .fail(503, "{\"error\":\"" + SECRET + "\"}");
        SynapConfig config = load(
                "http.port=0",
                "resp.port=0",
                "replication.port=0",
                "persistence.enabled=false",
                "server.event_loops=1",
                "logs.ai.attempts=1",
                "logs.ai.default_providers=[openai]",
                FakeAiProvider.setting(model.name()));
        InMemorySpanExporter spans = InMemorySpanExporter.create();
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level before = root.getLevel();
        AppenderBase<ILoggingEvent> lines = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                shown.add(line.getFormattedMessage() + ThrowableProxyUtil.asString(line.getThrowableProxy()));
            }
        };
        lines.start();
        SdkTracerProvider tracers = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(spans))
                .build();
        TestServer server = TestServer.of(ServerInternals.start(
                LoadedConfig.of(config),
                Clock.systemUTC(),
                List.of(),
                new TracingWiring(new RequestTracer(tracers.get("test"), 1), null)));
        try (tracers;
                TestHttpClient client = new TestHttpClient()) {
            root.addAppender(lines);
            root.setLevel(Level.DEBUG);
            use(server, client);
            Eventually.until(() -> spans.getFinishedSpanItems().toString().contains("AI_FAILED"));
            shown.add(spans.getFinishedSpanItems().toString());
        } finally {
            root.setLevel(before);
            root.detachAppender(lines);
            server.close();
        }
        shown.add(config.toString());
        shown.add(ExtensionConfigMapper.ai(config.logs().ai(), Map.of()).toString());
        assertThat(String.join("\n", shown))
                .contains("no access for [key]", "AI provider openai has opened", "key: '[redacted]'")
                .doesNotContainIgnoringCase(SECRET);
    }

    private void use(TestServer server, TestHttpClient client) throws IOException {
        String address = "http://" + server.httpAddress();
        UnaryOperator<String> ask = line -> {
            String[] parts = (line + " ").split(" ", 3);
            TestRequest request = TestRequest.to(address + parts[1]).method(parts[0], parts[2].strip());
            String body = client.sendAsync(request).join().body();
            shown.add(body);
            return body;
        };
        String test = "POST /api/v1/projects/p/ai/test";
        assertThat(ask.apply("POST /api/v1/projects {\"id\":\"p\"}")).contains("created_ms");
        for (int i = 0; i < 6; i++) {
            assertThat(ask.apply(test)).contains("AI_FAILED");
        }
        for (String path : List.of("/info", "/metrics", "/api/v1/config", "/api/v1/projects/p/ai")) {
            assertThat(ask.apply("GET " + path)).doesNotContain("\"status\":404");
        }
        try (RespClient redis = new RespClient(server.respPort())) {
            shown.add(String.valueOf(redis.call("CONFIG", "GET", "*")));
        }
        assertThat(ask.apply("GET /api/v1/circuit-breakers"))
                .contains("\"provider\":\"openai\",\"state\":\"open\",\"failures\":5");
        assertThat(ask.apply("POST /api/v1/circuit-breakers/reset {\"provider\":\"gemini\"}"))
                .contains("\"open\"");
        assertThat(ask.apply("POST /api/v1/circuit-breakers/reset")).doesNotContain("\"open\"");
        assertThat(ask.apply(test)).contains("\"text\":\"OK\"");
        assertThat(ask.apply("POST /api/v1/cache/clear")).contains("\"cleared\":1");
        assertThat(ask.apply("POST /api/v1/cache/clear")).contains("\"cleared\":0");
    }
}
