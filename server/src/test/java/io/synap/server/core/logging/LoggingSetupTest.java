package io.synap.server.core.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.OutputStreamAppender;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.synap.server.config.LoggingConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.tls.OutboundTls;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.RequestTracer;
import io.vertx.core.net.impl.ConnectionBase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class LoggingSetupTest {
    private final LoggerContext context = context();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final Logger log = context.getLogger("io.synap.server.Test");

    @Test
    void logEventIsWrittenAsOneJsonLineWithItsKeyValuePairsAndMdcFields() throws IOException {
        configure();
        context.getMDCAdapter().put("request_id", "r-1");
        context.getMDCAdapter().put("level", "not ours");
        log.atWarn()
                .addKeyValue("attempts", 3)
                .addKeyValue("last", true)
                .addKeyValue("peer", "a\"b")
                .log("two\nlines of {}", "text");
        List<String> lines = lines();
        assertThat(lines).hasSize(1);
        JsonNode line = new ObjectMapper().readTree(lines.getFirst());
        assertThat(line.fieldNames())
                .toIterable()
                .containsExactly(
                        "timestamp", "level", "logger", "thread", "message", "attempts", "last", "peer", "request_id");
        assertThat(line.get("timestamp").asText()).hasSize("2026-01-01T00:00:00.000Z".length());
        assertThat(Instant.parse(line.get("timestamp").asText())).isBefore(Instant.now());
        assertThat(line.get("level").asText()).isEqualTo("WARN");
        assertThat(line.get("logger").asText()).isEqualTo("io.synap.server.Test");
        assertThat(line.get("thread").asText()).isEqualTo(Thread.currentThread().getName());
        assertThat(line.get("message").asText()).isEqualTo("two\nlines of text");
        assertThat(line.get("attempts").asInt()).isEqualTo(3);
        assertThat(line.get("last").asBoolean()).isTrue();
        assertThat(line.get("peer").asText()).isEqualTo("a\"b");
        assertThat(line.get("request_id").asText()).isEqualTo("r-1");
    }

    @Test
    void connectionResetByPeerIsNotLogged() {
        configure();
        Logger vertx = context.getLogger(ConnectionBase.class);
        vertx.error("recvAddress(..) failed with error(-104): Connection reset by peer");
        vertx.error("Connection reset");
        vertx.error("Cannot reserve direct buffer memory");
        assertThat(lines()).singleElement().asString().contains("direct buffer memory");
    }

    @Test
    void exceptionFieldIncludesCause() throws IOException {
        configure();
        log.error("stopping", new IllegalStateException("disk", new IOException("full")));
        JsonNode line = new ObjectMapper().readTree(lines().getFirst());
        assertThat(line.get("exception").asText())
                .startsWith("java.lang.IllegalStateException: disk")
                .contains("Caused by: java.io.IOException: full");
    }

    @Test
    void textFormatPrintsTimeLevelLoggerRequestIdAndMessage() {
        configure("logging.format=text");
        log.info("ready to serve");
        context.getMDCAdapter().put("request_id", "r-1");
        log.atInfo().addKeyValue("port", 1).log("asked");
        List<String> lines = lines();
        assertThat(lines).hasSize(2);
        assertThat(lines.get(0)).matches("[0-9:.]{12} INFO  Test \\[-\\] ready to serve ?");
        assertThat(lines.get(1)).matches("[0-9:.]{12} INFO  Test \\[r-1\\] asked port=\"1\"");
    }

    @Test
    void textFormatEscapesControlCharactersAndLetsNoClientTextStartALine() {
        configure("logging.format=text");
        context.getMDCAdapter().put("request_id", "r\u0007");
        log.atError()
                .addKeyValue("name", "\u009b2J\b")
                .setCause(new IllegalStateException("a\u001b[0m\r\n12:00:00.000 INFO  forged", new IOException("full")))
                .log("room {} failed", "\u001b]0;title\nnext");
        List<String> lines = lines();
        assertThat(lines.getFirst()).endsWith("[r\\x07] room \\x1b]0;title next failed name=\"\\x9b2J\\x08\"");
        assertThat(lines.subList(1, 3))
                .containsExactly("java.lang.IllegalStateException: a\\x1b[0m", "\t12:00:00.000 INFO  forged");
        assertThat(lines.get(3)).startsWith("\tat io.synap.");
        assertThat(lines).contains("Caused by: java.io.IOException: full");
    }

    @ParameterizedTest
    @CsvSource({
        "auto, stderr, in out err, text",
        "auto, stderr, in out,     json",
        "auto, stderr, '',         json",
        "auto, stdout, out,        text",
        "auto, stdout, in err,     json",
        "auto, file,   in out err, json",
        "json, stderr, in out err, json",
        "text, stderr, '',         text"
    })
    void formatFollowsTheTerminalUnlessItIsSet(
            String format, String target, String terminals, String expected, @TempDir Path folder) throws IOException {
        LoggingConfig config =
                config("logging.format=" + format, "logging.output=" + target, "logging.file=" + folder.resolve("log"));
        var opened = (LogbackAppenderOutput) new ServerLogOutputFactory(context, config, Map.of("SYNAP_TTY", terminals))
                .open(OutboundTls.DEFAULT, "1");
        opened.close();
        assertThat(opened.appender().getEncoder())
                .isInstanceOf(expected.equals("text") ? LogbackTextEncoder.class : LogbackJsonEncoder.class);
    }

    @Test
    void traceLevelDoesNotEnableLibraryDebugLogs() {
        configure("logging.level=trace");
        assertThat(log.isTraceEnabled()).isTrue();
        assertThat(context.getLogger("io.vertx.Test").isDebugEnabled()).isFalse();
        configure("logging.level=error");
        assertThat(log.isWarnEnabled()).isFalse();
        assertThat(context.getLogger("io.vertx.Test").isWarnEnabled()).isFalse();
    }

    @Test
    void synapLoggingConfigIsActiveBeforeServerStarts() throws IOException {
        LoggerContext own = (LoggerContext) LoggerFactory.getILoggerFactory();
        Logger root = own.getLogger(Logger.ROOT_LOGGER_NAME);
        assertThat(root.getAppender("queue")).isNotNull();
        LoggingSetup.setLevels(config("logging.level=warn"));
        assertThat(own.getLogger("io.synap.Any").isInfoEnabled()).isFalse();
        LoggingSetup.start(config(), OutboundTls.DEFAULT, "1");
        LoggingSetup.started();
        assertThat(own.getLogger("io.synap.Any").isInfoEnabled()).isTrue();
        assertThat(root.iteratorForAppenders()).toIterable().hasSize(1);
    }

    @Test
    void perPackageLevelsApplyUntilRemoved() {
        Logger http = context.getLogger("io.synap.server.transport.http.Any");
        Logger vertx = context.getLogger("io.vertx.Any");
        LoggingSetup.setLevels(
                context, config("logging.levels={io.synap.server.transport.http: debug, io.vertx: trace}"));
        assertThat(http.isDebugEnabled()).isTrue();
        assertThat(vertx.isTraceEnabled()).isTrue();
        assertThat(log.isDebugEnabled()).isFalse();
        LoggingSetup.setLevels(context, config());
        assertThat(http.isDebugEnabled()).isFalse();
        assertThat(vertx.isDebugEnabled()).isFalse();
    }

    @Test
    void secretFieldsAreRedacted() throws IOException {
        for (String format : List.of("json", "text")) {
            configure("logging.format=" + format);
            context.getMDCAdapter().put("session-cookie", "planted");
            log.atInfo()
                    .addKeyValue("Password", "planted")
                    .addKeyValue("api_key", "planted")
                    .addKeyValue("accessToken", 7)
                    .addKeyValue("proxy.authorization", "planted")
                    .addKeyValue("client_secret", (Object) null)
                    .addKeyValue("user", "anna")
                    .log("login");
        }
        List<String> lines = lines();
        assertThat(lines).hasSize(2).noneMatch(line -> line.contains("planted"));
        JsonNode line = new ObjectMapper().readTree(lines.getFirst());
        for (String name : List.of(
                "Password", "api_key", "accessToken", "proxy.authorization", "client_secret", "session-cookie")) {
            assertThat(line.path(name).asText()).as(name).isEqualTo("[redacted]");
        }
        assertThat(line.path("user").asText()).isEqualTo("anna");
        assertThat(lines.getLast()).contains("Password=\"[redacted]\"", "user=\"anna\"");
    }

    private record Request(
            String requestId,
            String correlationId,
            @Nullable RequestSpan span) implements RequestLoggingIds {}

    @Test
    void requestLogLinesIncludeRequestAndTraceIds() throws IOException {
        configure();
        Tracer tracer = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(InMemorySpanExporter.create()))
                .build()
                .get("test");
        RequestSpan span = Objects.requireNonNull(new RequestTracer(tracer, 1).begin(null, System.nanoTime()));
        try (var _ = RequestLoggingContext.of(new Request("r-1", "c-1", span))) {
            log.info("traced");
        }
        try (var _ = RequestLoggingContext.of(new Request("r-2", "r-2", null))) {
            log.info("not traced");
        }
        log.info("outside");
        List<String> lines = lines();
        JsonNode traced = new ObjectMapper().readTree(lines.getFirst());
        assertThat(traced.get("request_id").asText()).isEqualTo("r-1");
        assertThat(traced.get("correlationId").asText()).isEqualTo("c-1");
        assertThat("00-" + traced.get("trace_id").asText() + '-'
                        + traced.get("span_id").asText() + '-'
                        + traced.get("trace_flags").asText())
                .isEqualTo(span.traceparent());
        assertThat(lines.get(1))
                .contains("\"correlationId\":\"r-2\",\"request_id\":\"r-2\"")
                .doesNotContain("trace_");
        assertThat(lines.get(2)).doesNotContain("correlationId", "request_id", "trace_");
    }

    @Test
    void aThreadThatDiesOfAnUncaughtExceptionIsLogged(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("synap.log");
        LoggingSetup.start(config("logging.output=file", "logging.file=" + file), OutboundTls.DEFAULT, "1");
        try {
            Thread.ofPlatform()
                    .name("synap-sample")
                    .start(() -> {
                        throw new IllegalStateException("a bug");
                    })
                    .join();
        } finally {
            // This also writes the queued lines to the file.
            LoggingSetup.start(config(), OutboundTls.DEFAULT, "1");
        }
        assertThat(Files.readAllLines(file))
                .anySatisfy(line -> assertThat(line)
                        .contains(
                                "ERROR",
                                "thread synap-sample died of an uncaught exception",
                                "IllegalStateException: a bug"));
    }

    static LoggingConfig config(String... settings) {
        return SynapConfig.load(null, Map.of(), List.of(settings)).logging();
    }

    private void configure(String... settings) {
        OutputStreamAppender<ILoggingEvent> lines = new OutputStreamAppender<>();
        lines.setOutputStream(output);
        context.reset();
        LoggingSetup.addMainAppender(
                context,
                new ServerLogOutputFactory(context, config(settings), Map.of())
                        .startOutput(lines, /* isTerminal= */ false));
        LoggingSetup.setLevels(context, config(settings));
    }

    /** Stops logging, waits for the appender thread, and returns the logged lines. */
    private List<String> lines() {
        context.stop();
        return output.toString(StandardCharsets.UTF_8).lines().toList();
    }

    private static LoggerContext context() {
        LoggerContext context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        return context;
    }
}
