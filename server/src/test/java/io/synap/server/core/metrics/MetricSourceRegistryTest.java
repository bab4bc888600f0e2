package io.synap.server.core.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.EventExecutor;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.synap.server.Eventually;
import io.synap.server.config.MetricsConfig;
import io.synap.server.core.commandstats.CommandMetrics;
import io.synap.server.core.commandstats.KvCounters;
import io.synap.server.core.commandstats.KvOperationLabel;
import io.synap.server.core.commandstats.KvStatusLabel;
import io.synap.server.core.commandstats.PerResourceCounters;
import io.synap.server.core.commandstats.ResourceMetricFamily;
import io.synap.server.core.commandstats.ResourceStatusLabel;
import io.synap.server.core.tracing.RequestSpan;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.transport.http.HttpMetrics;
import io.synap.server.transport.resp.stats.RespCounterType;
import io.synap.server.transport.resp.stats.RespMetrics;
import io.synap.server.transport.websocket.WebSocketMetrics;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the text output of a metrics scrape. */
class MetricSourceRegistryTest {
    private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(350);

    private final CommandMetrics commands = new CommandMetrics(100, "request_");
    private final HttpMetrics http = new HttpMetrics();
    private final RespMetrics resp = new RespMetrics();
    private final WebSocketMetrics webSockets = new WebSocketMetrics();
    private MetricSourceRegistry telemetry = telemetry("synap_", Map.of(), false);

    @AfterEach
    void close() {
        telemetry.close();
    }

    @Test
    void kvOperationCountersOfAllEventLoopsAreSummedByCommandAndStatus() {
        KvCounters one = commands.newKvCounters();
        KvCounters another = commands.newKvCounters();
        one.count(KvOperationLabel.GET, KvStatusLabel.SUCCESS, 2);
        another.count(KvOperationLabel.GET, KvStatusLabel.SUCCESS, 40);
        another.count(KvOperationLabel.GET, KvStatusLabel.MISS, 3);
        one.count(KvOperationLabel.ofLabel("set"), KvStatusLabel.ERROR, 1);
        one.count(KvOperationLabel.ofLabel("no such command"), KvStatusLabel.ERROR, 5);
        assertThat(family("synap_kv_operations_total"))
                .containsExactlyInAnyOrder(
                        "# HELP synap_kv_operations_total Key-value operations.",
                        "# TYPE synap_kv_operations_total counter",
                        "synap_kv_operations_total{operation=\"get\",status=\"miss\"} 3.0",
                        "synap_kv_operations_total{operation=\"get\",status=\"success\"} 42.0",
                        "synap_kv_operations_total{operation=\"other\",status=\"error\"} 5.0",
                        "synap_kv_operations_total{operation=\"set\",status=\"error\"} 1.0");
        assertThat(commands.kvOperations(KvOperationLabel.GET, KvStatusLabel.SUCCESS))
                .isEqualTo(42);
    }

    @Test
    void eachOperationOfABatchIsRecordedWithTheAverageLatency() {
        commands.newKvTimer().record(KvOperationLabel.GET, 10, 4_000, null);
        commands.newKvTimer().record(KvOperationLabel.GET, 1, 600, null);
        List<String> lines = family("synap_kv_operation_duration_seconds");
        assertThat(lines)
                .contains(
                        "# TYPE synap_kv_operation_duration_seconds histogram",
                        bucket("2.5E-7", 0),
                        bucket("5.0E-7", 10),
                        bucket("1.0E-6", 11),
                        bucket("+Inf", 11),
                        "synap_kv_operation_duration_seconds_count{operation=\"get\"} 11",
                        "synap_kv_operation_duration_seconds_sum{operation=\"get\"} 4.6E-6")
                .noneMatch(line -> line.contains("set"));
    }

    @Test
    void httpRequestsAreExportedByMethodRouteAndStatus() {

        http.connectionOpened();
        http.connectionOpened();
        http.connectionClosed();
        http.route("GET", "/kv/{key}").record(200, 3_000_000, 0, 70, null);
        http.route("GET", "/kv/{key}").record(200, 3_000_000, 0, 70, null);
        http.route("GET", "/kv/{key}").record(404, 150_000, 0, 100, null);
        http.route("BREW", "other").record(405, 100_000, 0, 0, null);
        assertThat(family("synap_http_connections")).contains("synap_http_connections 1.0");
        assertThat(family("synap_http_requests_total"))
                .contains(
                        "synap_http_requests_total{method=\"GET\",path=\"/kv/{key}\",status=\"200\",status_code=\"200\"}"
                                + " 2.0",
                        "synap_http_requests_total{method=\"GET\",path=\"/kv/{key}\",status=\"404\",status_code=\"404\"}"
                                + " 1.0",
                        "synap_http_requests_total{method=\"other\",path=\"other\",status=\"405\",status_code=\"405\"}"
                                + " 1.0");
        String labels = "{method=\"GET\",path=\"/kv/{key}\"";
        assertThat(family("synap_http_request_duration_seconds"))
                .contains(
                        "synap_http_request_duration_seconds_bucket" + labels + ",le=\"2.0E-4\"} 1",
                        "synap_http_request_duration_seconds_bucket" + labels + ",le=\"0.002\"} 1",
                        "synap_http_request_duration_seconds_bucket" + labels + ",le=\"0.005\"} 3",
                        "synap_http_request_duration_seconds_bucket" + labels + ",le=\"0.2\"} 3",
                        "synap_http_request_duration_seconds_bucket" + labels + ",le=\"10.0\"} 3");
        assertThat(family("synap_http_request_size_bytes"))
                .contains("synap_http_request_size_bytes_sum" + labels + "} 0.0");
        assertThat(family("synap_http_response_size_bytes"))
                .contains(
                        "synap_http_response_size_bytes_bucket" + labels + ",le=\"64.0\"} 0",
                        "synap_http_response_size_bytes_bucket" + labels + ",le=\"256.0\"} 3",
                        "synap_http_response_size_bytes_sum" + labels + "} 240.0");
    }

    @Test
    void routesBeyondTheCardinalityLimitAreCountedInOneCatchAllSeries() {
        for (int i = 0; i < 1_010; i++) {
            http.route("GET", "/" + i).record(200, 1, 0, 0, null);
        }
        assertThat(family("synap_http_requests_total"))
                .hasSize(2 + 1_001)
                .contains(
                        "synap_http_requests_total{method=\"other\",path=\"other\",status=\"200\",status_code=\"200\"}"
                                + " 10.0");
    }

    @Test
    void respCountersAreSummedAcrossEventLoops() {
        EventLoopCounters<RespCounterType> one = resp.newCounters();
        EventLoopCounters<RespCounterType> another = resp.newCounters();
        one.add(RespCounterType.CONNECTIONS_OPENED, 1);
        another.add(RespCounterType.CONNECTIONS_OPENED, 2);
        another.add(RespCounterType.CONNECTIONS_CLOSED, 1);
        one.add(RespCounterType.CONNECTIONS_REJECTED, 1);
        one.add(RespCounterType.COMMANDS, 16);
        another.add(RespCounterType.COMMANDS, 1);
        one.add(RespCounterType.ERRORS, 2);
        one.add(RespCounterType.BYTES_RECEIVED, 30);
        another.add(RespCounterType.BYTES_SENT, 40);
        assertThat(lines())
                .contains(
                        "synap_resp_connections 2.0",
                        "synap_resp_connections_opened_total 3.0",
                        "synap_resp_connections_rejected_total 1.0",
                        "synap_resp_commands_total 17.0",
                        "synap_resp_errors_total 2.0",
                        "synap_resp_bytes_total{direction=\"received\"} 30.0",
                        "synap_resp_bytes_total{direction=\"sent\"} 40.0");
    }

    @Test
    void processAndJvmMetricsAreExported() {
        List<String> names =
                lines().stream().map(line -> line.split(" ", -1)[0]).toList();
        assertThat(names)
                .contains(
                        "synap_process_memory_bytes{type=\"resident\"}",
                        "synap_process_memory_bytes{type=\"heap_used\"}",
                        "synap_process_memory_bytes{type=\"heap_max\"}",
                        "synap_process_memory_bytes{type=\"direct\"}",
                        "synap_process_cpu_usage_percent{period=\"1m\"}",
                        "synap_process_cpu_usage_percent{period=\"5m\"}",
                        "jvm_threads_live_threads")
                .anyMatch(name -> name.startsWith("jvm_gc_"))
                .anyMatch(name -> name.startsWith("jvm_memory_used_bytes{"))
                .noneMatch(name -> name.startsWith("synap_host_"));
        assertThat(ProcessMetrics.residentBytes()).isGreaterThan(10 << 20);
    }

    @Test
    void hostMetricsAreExportedWhenEnabled() {
        telemetry = telemetry("synap_", Map.of(), true);
        assertThat(lines().stream().map(line -> line.split(" ", -1)[0]))
                .contains(
                        "synap_host_cpu_usage_percent",
                        "synap_host_load_average{period=\"1m\"}",
                        "synap_host_memory_bytes{type=\"total\"}",
                        "synap_host_memory_bytes{type=\"available\"}",
                        "synap_host_disk_bytes{type=\"total\"}",
                        "synap_host_disk_bytes{type=\"free\"}",
                        "synap_host_disk_io_bytes_total{direction=\"read\"}",
                        "synap_host_disk_io_bytes_total{direction=\"write\"}");
    }

    @Test
    void prefixAndGlobalLabelsApplyWithoutOverridingMetricLabels() {
        telemetry = telemetry("acme_", Map.of("region", "eu", "operation", "x", "area", "x"), true);
        commands.newKvCounters().count(KvOperationLabel.GET, KvStatusLabel.SUCCESS, 1);
        telemetry.add(
                families -> families.counter("jobs_processed_total", "Jobs.", points -> points.add(1, "type", "a")));
        assertThat(lines())
                .filteredOn(line -> !line.startsWith("#"))
                .allMatch(line -> line.contains("region=\"eu\""))
                .allMatch(line -> line.startsWith("acme_") || line.startsWith("jvm_"))
                .contains(
                        "acme_kv_operations_total{area=\"x\",operation=\"get\",region=\"eu\",status=\"success\"} 1.0",
                        "acme_jobs_processed_total{area=\"x\",operation=\"x\",region=\"eu\",type=\"a\"} 1.0")
                .anyMatch(line -> line.startsWith("jvm_memory_used_bytes{area=\"heap\""));
    }

    @Test
    void openMetricsCounterFamilyNamesOmitTheTotalSuffix() {
        webSockets.newCounters().received(1, 20);
        assertThat(telemetry.scrape(ExpositionFormat.OPEN_METRICS))
                .contains("""
                    # TYPE synap_websocket_bytes counter
                    # UNIT synap_websocket_bytes bytes
                    # HELP synap_websocket_bytes Bytes of WebSockets; those sent before compression.
                    synap_websocket_bytes_total{direction="received"} 20.0
                    """)
                .contains("# TYPE jvm_threads_started_threads counter\n")
                .endsWith("\n# EOF\n")
                .containsOnlyOnce("# EOF");
    }

    @Test
    void openMetricsExemplarIsTheLatestTracedRequestOfEachBucket() {
        SpanContext first = recordTraced(3_000_000);
        SpanContext slow = recordTraced(40_000_000);
        SpanContext latest = recordTraced(2_500_000);
        http.route("GET", "/kv/{key}").record(200, 150_000, 0, 70, null);
        String bucket = "synap_http_request_duration_seconds_bucket{method=\"GET\",path=\"/kv/{key}\",le=";
        assertThat(telemetry.scrape(ExpositionFormat.OPEN_METRICS))
                .contains(bucket + "\"2.0E-4\"} 1\n")
                .containsPattern(
                        Pattern.quote(bucket + "\"0.005\"} 3" + ids(latest) + " 0.0025 ") + "\\d{10}\\.\\d{3}\n")
                .containsPattern(Pattern.quote(bucket + "\"0.05\"} 4" + ids(slow) + " 0.04 ") + "\\d{10}\\.\\d{3}\n")
                .contains(bucket + "\"+Inf\"} 4\n")
                .doesNotContain(first.getSpanId());
        assertThat(telemetry.scrape(ExpositionFormat.PROMETHEUS))
                .contains(bucket + "\"0.05\"} 4\n")
                .doesNotContain("trace_id");
    }

    private SpanContext recordTraced(long nanos) {
        try (SdkTracerProvider tracers = SdkTracerProvider.builder()
                .addSpanProcessor(SimpleSpanProcessor.create(InMemorySpanExporter.create()))
                .build()) {
            RequestSpan span =
                    Objects.requireNonNull(new RequestTracer(tracers.get("test"), 1).begin(null, System.nanoTime()));
            http.route("GET", "/kv/{key}").record(200, nanos, 0, 70, span);
            return span.context();
        }
    }

    private static String ids(SpanContext traced) {
        return " # {span_id=\"%s\",trace_id=\"%s\"}".formatted(traced.getSpanId(), traced.getTraceId());
    }

    @Test
    void acceptHeaderSelectsOpenMetricsOrPrometheusFormat() {
        String prometheus = "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.4,*/*;q=0.1";
        assertThat(ExpositionFormat.preferred(prometheus)).isEqualTo(ExpositionFormat.OPEN_METRICS);
        assertThat(ExpositionFormat.preferred("Application/OpenMetrics-Text")).isEqualTo(ExpositionFormat.OPEN_METRICS);
        assertThat(ExpositionFormat.preferred("text/plain, application/openmetrics-text;q=0.9"))
                .isEqualTo(ExpositionFormat.PROMETHEUS);
        assertThat(ExpositionFormat.preferred("application/openmetrics-text;q=0"))
                .isEqualTo(ExpositionFormat.PROMETHEUS);
        assertThat(ExpositionFormat.preferred("*/*")).isEqualTo(ExpositionFormat.PROMETHEUS);
        assertThat(ExpositionFormat.preferred("")).isEqualTo(ExpositionFormat.PROMETHEUS);
    }

    @Test
    void blockedEventLoopIncreasesItsDelayMetric() throws Exception {
        DefaultEventExecutorGroup loops = new DefaultEventExecutorGroup(2);
        try {
            telemetry.add(new EventLoopLagMetrics(loops));
            EventExecutor busy = loops.iterator().next();
            busy.submit(() -> {
                        long startNanos = System.nanoTime();
                        Eventually.until(() -> System.nanoTime() - startNanos > BUSY_NANOS);
                    })
                    .get();
            Eventually.until(() -> lines().stream()
                    .filter(line -> line.startsWith("synap_event_loop_delay_seconds_sum{loop=\"0\"}"))
                    .anyMatch(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))) > 0.2));
        } finally {
            var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    @Test
    void loggedWarningsAndErrorsAreCountedPerLoggerClassAndSeverity() {
        Logger log = LoggerFactory.getLogger("io.synap.some.Snapshots");
        log.info("not counted");
        log.warn("counted");
        log.error("counted");
        log.error("counted");
        assertThat(lines())
                .contains(
                        "synap_application_errors_total{severity=\"warning\",type=\"Snapshots\"} 1.0",
                        "synap_application_errors_total{severity=\"error\",type=\"Snapshots\"} 2.0");
    }

    @Test
    void processedEventsAreSummedOverQueuesAndRooms() {
        int ack = ResourceMetricFamily.QUEUE.operation("ack");
        PerResourceCounters queues = commands.newResourceCounters(ResourceMetricFamily.QUEUE);
        queues.count(queues.counterIndex("a".getBytes(UTF_8), ack, true), ResourceStatusLabel.SUCCESS, 3);
        queues.count(queues.counterIndex("b".getBytes(UTF_8), ack, true), ResourceStatusLabel.SUCCESS, 4);
        queues.count(queues.counterIndex("b".getBytes(UTF_8), ack, true), ResourceStatusLabel.ERROR, 5);
        PerResourceCounters rooms = commands.newResourceCounters(ResourceMetricFamily.STREAM);
        rooms.count(rooms.counterIndex(ResourceMetricFamily.STREAM.operation("ack")), ResourceStatusLabel.SUCCESS, 10);
        rooms.count(rooms.counterIndex(ResourceMetricFamily.STREAM.operation("nack")), ResourceStatusLabel.SUCCESS, 1);
        rooms.count(
                rooms.counterIndex(ResourceMetricFamily.STREAM.operation("reject")), ResourceStatusLabel.SUCCESS, 1);
        assertThat(lines())
                .contains(
                        "synap_events_processed_total{status=\"success\"} 17.0",
                        "synap_events_processed_total{status=\"failed\"} 2.0");
    }

    @Test
    void sourceAddedAfterTheFirstScrapeIsExported() {
        telemetry.scrape(ExpositionFormat.PROMETHEUS);
        telemetry.add(families -> families.gauge("room_depth", "Depth.", points -> points.add(3, "room", "a")));
        assertThat(family("synap_room_depth")).contains("synap_room_depth{room=\"a\"} 3.0");
    }

    @Test
    void gaugeValuesWithIdenticalLabelsAreSummedIntoOneSeries() {
        telemetry.add(families -> families.gauge("room_depth", "Depth.", points -> {
            points.add(3, "room", "other");
            points.add(4, "room", "other");
            points.add(1, "room", "a\"b\\c\nd");
        }));
        assertThat(family("synap_room_depth"))
                .contains("synap_room_depth{room=\"other\"} 7.0", "synap_room_depth{room=\"a\\\"b\\\\c\\nd\"} 1.0");
    }

    @Test
    void collectorThatThrowsIsCountedAsAFailureAndOtherMetricsAreStillExported() {
        telemetry.add(families -> {
            families.gauge("room_depth", "Depth.", points -> {
                throw new IllegalStateException("no depth");
            });
            families.gauge("room_width", "Width.", points -> points.add(5));
            throw new NoClassDefFoundError("a library that this machine does not load");
        });
        telemetry.add(families -> families.gauge("room_height", "Height.", points -> points.add(6)));
        assertThat(lines())
                .contains("synap_room_width 5.0", "synap_room_height 6.0", "synap_metrics_failures_total 2.0")
                .noneMatch(line -> line.contains("room_depth"));
        assertThat(lines()).contains("synap_metrics_failures_total 4.0");
    }

    @Test
    void duplicateOrConflictingMetricsDoNotFailTheScrape() {
        telemetry.add(families -> families.gauge("room_depth", "Depth.", points -> points.add(1, "room", "a")));
        telemetry.add(families -> families.gauge("room_depth", "Depth.", points -> points.add(2, "room", "b")));
        telemetry.add(families -> families.gauge("room_depth", "Depth.", points -> points.add(3, "room", "b")));
        telemetry.add(families -> families.counter("room_depth_total", "Depth.", points -> points.add(4)));

        assertThat(lines())
                .containsOnlyOnce("# TYPE synap_room_depth gauge")
                .contains(
                        "synap_room_depth{room=\"a\"} 1.0",
                        "synap_room_depth{room=\"b\"} 2.0",
                        "synap_metrics_failures_total 2.0");
    }

    private MetricSourceRegistry telemetry(String prefix, Map<String, String> labels, boolean host) {
        MetricSourceRegistry created =
                new MetricSourceRegistry(new MetricsConfig(true, prefix, labels, host, 100), Path.of("not/there"));
        List.of(commands, http, resp, webSockets).forEach(created::add);
        return created;
    }

    private static String bucket(String bound, int count) {
        return "synap_kv_operation_duration_seconds_bucket{operation=\"get\",le=\"%s\"} %d".formatted(bound, count);
    }

    private List<String> family(String name) {
        return lines().stream().filter(line -> line.contains(name)).toList();
    }

    private List<String> lines() {
        return telemetry
                .scrape(ExpositionFormat.PROMETHEUS)
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }
}
