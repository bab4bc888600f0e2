package io.synap.server.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.core.tls.TestCertificateAuthority;
import io.synap.server.extension.logs.FakeAiProvider;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import io.synap.server.testkit.TwoGroupCluster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The dashboards and alerts in the folder {@code grafana} fit the metrics of a server that has been used a little. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class GrafanaDashboardsTest {
    private static final Path GRAFANA = Path.of("..", "grafana");
    private static final Path RULES = GRAFANA.resolve("prometheus/rules/synap.yml");
    private static final Path RUNBOOK = Path.of("..", "docs", "operations", "alerts.md");

    /** Metrics that Prometheus generates itself. */
    private static final Set<String> OF_PROMETHEUS = Set.of("up", "ALERTS");

    private static final Set<String> KEYWORDS = Set.of("and", "or", "unless", "offset", "bool");
    /** Quoted texts, label matchers, ranges, and lists of labels after an operator. */
    private static final Pattern NOT_METRICS = Pattern.compile(
            "\"[^\"]*\"|\\{[^}]*}|\\[[^\\]]*]|\\b(by|without|on|ignoring|group_left|group_right)\\s*\\([^)]*\\)");

    private static final Pattern NAME = Pattern.compile("(?<![\\w:])[a-zA-Z_:][\\w:]*+(?!\\s*\\()");

    private static final List<String> USES = List.of(
            "PUT /api/v1/kv/a 1",
            "GET /api/v1/kv/a",
            "PUT /api/v1/queues/q {}",
            "POST /api/v1/queues/q/messages {\"payload\": \"m\"}",
            "POST /api/v1/queues/q/receive {\"consumer\": \"c\"}",
            "PUT /api/v1/streams/r {}",
            "POST /api/v1/streams/r/events {\"event\": \"e\", \"data\": 1}",
            "PUT /api/v1/streams/r/groups/g {}",
            "POST /api/v1/topics/t {\"num_partitions\": 1}",
            "POST /api/v1/consumer-groups/exclusive {\"topic\": \"t\"}",
            "POST /api/v1/projects {\"id\": \"p\"}",
            "POST /api/v1/projects/p/ai/test",
            "POST /api/v1/performance/metrics/orders_total {\"type\": \"counter\", \"help\": \"A \\\"b\\\" \\\\ c.\"}",
            "POST /api/v1/performance/metrics/load {\"type\": \"gauge\", \"value\": -1e9, \"labels\": {\"a\":"
                    + " \"\\\"\\\\\"}}",
            "POST /api/v1/performance/metrics/job_seconds {\"type\": \"histogram\", \"values\": [0, 99]}",
            "POST /snapshot");

    @TempDir
    static Path folder;

    private static final TestHttpClient HTTP = new TestHttpClient();
    private static TestServer server;
    private static TestHttpClient client;
    private static TestServer replica;
    private static TwoGroupCluster groups;

    @BeforeAll
    @Timeout(value = 120, unit = TimeUnit.SECONDS)
    static void useServer() throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority(Files.createDirectory(folder.resolve("tls")));
        authority.issue("server", Duration.ofDays(30));
        server = TestServer.start(
                "persistence.dir=" + folder.resolve("data"),
                "backup.folder=" + Files.createDirectory(folder.resolve("backups")),
                "limits.queues_max=1",
                FakeAiProvider.setting("m"),
                "logs.ai.default_providers=[openai]",
                "tls.resp=true",
                "tls.certificate=" + authority.file("server.crt"),
                "tls.key=" + authority.file("server.key"));
        client = new TestHttpClient();
        for (String use : USES) {
            assertThat(client.ask(server, use).path("http_status").asInt())
                    .as(use)
                    .isZero();
        }
        int port = client.ask(server, "GET /api/v1/replication").path("port").asInt();
        replica = TestServer.restarting(folder.resolve("replica"), "replication.follow=127.0.0.1:" + port);
        groups = new TwoGroupCluster(folder).join();
        String address = server.httpAddress();
        HTTP.newWebSocketBuilder()
                .buildAsync(URI.create("ws://" + address + "/ws"), new WebSocket.Listener() {})
                .get()
                .sendClose(WebSocket.NORMAL_CLOSURE, "")
                .get();
        // The subscriptions last until the client is closed.
        for (String feed : List.of("/api/v1/streams/r/events/live", "/api/v1/pubsub/live?channels=c")) {
            HTTP.send(TestRequest.to("http://" + address + feed), BodyHandlers.ofInputStream());
        }
        client.ask(server, "POST /api/v1/channels/c/messages {\"payload\": \"m\"}");
        // Pauses are counted from the first scrape on.
        scrape();
        ManagementFactory.getMemoryMXBean().gc();
        Eventually.until(() -> names().containsAll(Set.of(
                "jvm_gc_pause_seconds_sum",
                "synap_websocket_closed_total",
                "synap_replication_lag_seconds",
                "synap_replication_primary_connected",
                "synap_cluster_entries_behind",
                "synap_websocket_broadcast_duration_seconds_count")));
    }

    @AfterAll
    static void stop() {
        HTTP.shutdownNow();
        groups.close();
        replica.close();
        client.close();
        server.close();
    }

    private static String scrape() {
        try {
            return client.ask(server, "GET /metrics").asText();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static Set<String> names() {
        return Stream.of(scrape(), replica.ask("GET /metrics").asText(), groups.metrics(1))
                .flatMap(String::lines)
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split("[{ ]", 2)[0])
                .collect(Collectors.toSet());
    }

    private static List<JsonNode> dashboards() throws IOException {
        List<JsonNode> all = new ArrayList<>();
        try (Stream<Path> files = Files.list(GRAFANA.resolve("dashboards"))) {
            for (Path file : files.toList()) {
                all.add(new ObjectMapper().readTree(file.toFile()));
            }
        }
        assertThat(all).hasSizeGreaterThan(5);
        return all;
    }

    private static List<JsonNode> rules() throws IOException {
        List<JsonNode> rules = new ArrayList<>();
        new YAMLMapper()
                .readTree(RULES.toFile())
                .path("groups")
                .forEach(group -> group.path("rules").forEach(rules::add));
        assertThat(rules).hasSizeGreaterThan(10);
        return rules;
    }

    private static Set<String> metricsOf(String query) {
        return NAME.matcher(NOT_METRICS.matcher(query).replaceAll(" "))
                .results()
                .map(found -> found.group())
                .filter(name -> !KEYWORDS.contains(name) && !OF_PROMETHEUS.contains(name))
                .collect(Collectors.toSet());
    }

    @Test
    void allMetricFamiliesAreScrapedWithoutFailures() {
        assertThat(List.of(scrape(), replica.ask("GET /metrics").asText(), groups.metrics(1)))
                .allSatisfy(page -> assertThat(page).contains("\nsynap_metrics_failures_total 0.0\n"));
    }

    @Test
    void metricNamesAreExtractedFromPromQl() {
        assertThat(metricsOf("topk(5, sum by (le) (rate(a_total{b=\"c\"}[5m] offset 1h)) / ignoring (d) e) or up >"
                        + " 4 * 3600"))
                .containsExactlyInAnyOrder("a_total", "e");
    }

    @Test
    void dashboardAndRuleQueriesUseOnlyExportedMetrics() throws IOException {
        Set<String> asked = new TreeSet<>();
        for (JsonNode dashboard : dashboards()) {
            dashboard.findValuesAsText("expr").forEach(query -> asked.addAll(metricsOf(query)));
        }
        rules().forEach(rule -> asked.addAll(metricsOf(rule.path("expr").asText())));
        rules().forEach(rule -> asked.remove(rule.path("record").asText()));
        assertThat(asked).hasSizeGreaterThan(50);
        assertThat(names()).containsAll(asked);
    }

    /** A dashboard must work without the rules, so it cannot take the list from a recording rule. */
    @Test
    void dashboardPanelsAndAlertRulesExcludeTheSameHttpPaths() throws IOException {
        Pattern leftOut = Pattern.compile("path!~\"[^\"]*\"");
        assertThat(Stream.concat(dashboards().stream(), rules().stream())
                        .flatMap(node -> node.findValuesAsText("expr").stream())
                        .flatMap(query -> leftOut.matcher(query).results())
                        .map(found -> found.group())
                        .distinct())
                .hasSize(1);
    }

    @Test
    void panelsHaveUniqueIdsAndADescription() throws IOException {
        for (JsonNode dashboard : dashboards()) {
            List<JsonNode> panels = new ArrayList<>();
            dashboard.path("panels").forEach(panels::add);
            assertThat(panels).extracting(panel -> panel.path("id").asInt()).doesNotHaveDuplicates();
            assertThat(panels)
                    .filteredOn(panel -> !panel.path("type").asText().equals("row"))
                    .allMatch(panel -> !panel.path("description").asText().isEmpty());
        }
        assertThat(dashboards())
                .extracting(dashboard -> dashboard.path("uid").asText())
                .doesNotHaveDuplicates();
    }

    @Test
    void everyAlertLinksToItsRunbookSection() throws IOException {
        List<String> headings = Files.readAllLines(RUNBOOK).stream()
                .filter(line -> line.startsWith("## Synap"))
                .map(line -> line.substring(3))
                .toList();
        assertThat(rules()).extracting(rule -> rule.path("alert").asText()).containsExactlyElementsOf(headings);
        for (JsonNode rule : rules()) {
            String heading = rule.path("alert").asText().toLowerCase(Locale.ROOT);
            assertThat(rule.path("annotations").path("runbook_url").asText())
                    .isEqualTo("docs/operations/alerts.md#" + heading);
        }
    }

    @Test
    void exceedingALimitIncrementsACounterLabeledWithTheNameOfThatLimit() throws Exception {
        String series = "synap_limits_reached_total{limit=\"limits.queues_max\"} ";
        assertThat(client.ask(server, "PUT /api/v1/queues/another {}")
                        .path("code")
                        .asText())
                .isEqualTo("LIMIT_REACHED");
        assertThat(scrape().lines().filter(line -> line.startsWith(series)))
                .singleElement()
                .satisfies(line -> assertThat(Double.parseDouble(line.substring(series.length())))
                        .isPositive());
    }

    @Test
    void streamNamedAfterARequestIdDoesNotGetItsOwnMetricLabel() throws Exception {
        assertThat(client.ask(server, "PUT /api/v1/streams/request_17 {}")
                        .path("http_status")
                        .asInt())
                .isZero();

        assertThat(scrape()).contains("room=\"r\"", "room=\"other\"").doesNotContain("request_17");
    }

    @Test
    @Tag("ci")
    void promtoolAcceptsConfigAndPassesRuleTests() throws Exception {
        promtool("", "check", "config", "prometheus.yml");
        promtool("", "test", "rules", "tests/synap.yml");
    }

    @Test
    @Tag("ci")
    void promtoolReportsOnlyTheKnownMetricLintWarning() throws Exception {
        // Its name is older than the convention.
        assertThat(promtool(scrape(), "check", "metrics").lines())
                .containsExactly("synap_kv_keys_total non-counter metrics should not have \"_total\" suffix");
    }

    @Test
    @Tag("nightly")
    void everyDashboardQuerySucceedsOnAPrometheusThatScrapesTheServer() throws Exception {
        assumeInstalled("prometheus");
        String target = server.httpAddress();
        Path config = Files.writeString(
                folder.resolve("prometheus.yml"),
                Files.readString(GRAFANA.resolve("prometheus/prometheus.yml"))
                        .replace("synap:15500", target)
                        .replace("15s", "1s")
                        .replace("rules/*.yml", RULES.toAbsolutePath().toString()));
        String address;
        address = "127.0.0.1:" + TestPorts.free();
        Process prometheus = new ProcessBuilder(
                        "prometheus",
                        "--config.file=" + config,
                        "--storage.tsdb.path=" + folder.resolve("prometheus"),
                        "--web.listen-address=" + address)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("prometheus.log").toFile())
                .start();
        try {
            Eventually.untilAskingRarely(() -> query(address, "synap_queue_depth{job='synap', queue='q'} == 1")
                    .contains("\"value\""));
            for (JsonNode dashboard : dashboards()) {
                for (String each : dashboard.findValuesAsText("expr")) {
                    String asked = each.replace("$__rate_interval", "1m").replaceAll("\\$\\w+", ".*");
                    assertThat(query(address, asked)).as(each).startsWith("{\"status\":\"success\"");
                }
            }
        } finally {
            prometheus.destroyForcibly().waitFor();
        }
    }

    /** Returns the response of Prometheus, or an empty string if it is not listening yet. */
    private static String query(String address, String query) {
        URI uri = URI.create("http://" + address + "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8));
        return HTTP.sendAsync(TestRequest.to(uri))
                .handle((reply, failure) -> failure == null ? reply.body() : "")
                .join();
    }

    @Test
    void everyAlertRuleHasAPromtoolTestInWhichItFires() throws IOException {
        Set<String> firing = new TreeSet<>();
        new YAMLMapper()
                .readTree(GRAFANA.resolve("prometheus/tests/synap.yml").toFile()).findParents("alertname").stream()
                        .filter(test -> !test.path("exp_alerts").isEmpty())
                        .forEach(test -> firing.add(test.path("alertname").asText()));

        assertThat(rules()).extracting(rule -> rule.path("alert").asText()).containsExactlyInAnyOrderElementsOf(firing);
    }

    private static void assumeInstalled(String program) {
        boolean installed = Stream.of(System.getenv("PATH").split(":", -1))
                .anyMatch(path -> Files.isExecutable(Path.of(path, program)));
        assumeTrue(installed, program + " is not installed");
    }

    /** Runs promtool with an input, and returns its output. */
    private static String promtool(String input, String... arguments) throws Exception {
        assumeInstalled("promtool");
        List<String> command = new ArrayList<>(List.of("promtool"));
        command.addAll(List.of(arguments));
        Path in = Files.writeString(folder.resolve("input"), input);
        Process process = new ProcessBuilder(command)
                .directory(GRAFANA.resolve("prometheus").toFile())
                .redirectInput(in.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        // 3 means that the metrics are valid, with faults of style.
        assertThat(process.waitFor()).as(output).isEqualTo(arguments[1].equals("metrics") ? 3 : 0);
        return output;
    }
}
