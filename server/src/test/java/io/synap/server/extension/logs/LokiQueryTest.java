package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.LokiFixture.SECOND;
import static io.synap.server.extension.logs.LokiFixture.form;
import static io.synap.server.extension.logs.LokiFixture.json;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Loki's query API, with the requests of Grafana's data source and of its Logs Drilldown. */
class LokiQueryTest {
    private static final String[] CATEGORIZED = {"X-Loki-Response-Encoding-Flags", "categorize-labels"};
    private static final String TILL = "{app=\"till\"}";
    private static final String ALL = "{app=~\".+\"}";
    private static final String PAID_7 = "level=info msg=\"order 7 paid\" took=15ms";
    private static final String PAID_8 = "level=info msg=\"order 8 paid\" took=25ms";
    private static final String FAILED = "level=error msg=\"payment failed\" took=2s";
    private static final String CLOSED = "{\"level\":\"warn\",\"msg\":\"<b>closed</b>\",\"http\":{\"status\":503}}";
    private static final LokiFixture SHOP = new LokiFixture();
    private static final long START = SHOP.start / SECOND;

    @BeforeAll
    static void push() {
        SHOP.push(
                Map.of("app", "till", "env", "prod"),
                List.of(
                        SHOP.entry(SECOND + 1, PAID_7, Map.of("user", "ann")),
                        SHOP.entry(70 * SECOND, FAILED),
                        SHOP.entry(2 * SECOND, PAID_8, Map.of("user", "ann"))));
        SHOP.push(Map.of("app", "bank"), List.of(SHOP.entry(3 * SECOND, CLOSED)));
        SHOP.await(4);
    }

    private static List<String> lines(LokiFixture project, String... parameters) {
        return LokiFixture.lines(project.get("query_range", parameters).at("/data/result"));
    }

    private static JsonNode categorized(LokiFixture project, String query) {
        return project.server
                .get(project.path("query_range", "query", query), CATEGORIZED)
                .ok()
                .path("data");
    }

    @Test
    void grafanaHealthCheckQueryOfOnePlusOneReturnsTwo() {
        JsonNode data = SHOP.get("query", "direction", "backward", "query", "vector(1)+vector(1)", "time", "4000000000")
                .path("data");

        assertThat(data.path("resultType").asText()).isEqualTo("vector");
        assertThat(data.path("result")).isEqualTo(json("[{'metric':{},'value':[4000000000,'2']}]"));
    }

    @Test
    void pushedLineRoundTripsWithTimestampAndMetadata() {
        LokiFixture project = new LokiFixture();
        String line = "2001-02-03T04:05:06Z INFO paid é😀 \u0001 <script>";
        Map<String, String> metadata = Map.of("trace_id", "0af7", "user.name", "ann", "app", "other", "level", "INFO");
        project.push(
                Map.of("app", "till", "thread", "main", "k8s.pod", "a\"b"),
                List.of(project.entry(123_456_789, line, metadata)));
        project.await(1);

        JsonNode stream = categorized(project, TILL).at("/result/0");

        assertThat(stream.path("stream"))
                .isEqualTo(json("{'app':'till','thread':'main','k8s_pod':'a\\'b','service_name':'till'}"));
        assertThat(stream.at("/values/0/0").asText()).isEqualTo(project.at(123_456_789));
        assertThat(stream.at("/values/0/1").asText()).isEqualTo(line);
        assertThat(stream.at("/values/0/2/structuredMetadata"))
                .isEqualTo(
                        json(
                                "{'trace_id':'0af7','user_name':'ann','app_extracted':'other','level':'INFO','detected_level':'info'}"));
    }

    @Test
    void multiLineStackTraceIsReturnedAsOneEntryWithTheTimestampOfItsFirstLine() {
        LokiFixture project = new LokiFixture();
        project.push(
                Map.of("app", "till"),
                List.of(
                        project.entry(1, "ERROR failed"),
                        project.entry(2, "\tat Till.pay(Till.java:7)"),
                        project.entry(3, "ERROR again")));
        project.await(2);

        assertThat(project.get("query_range", "query", TILL).at("/data/result/0/values"))
                .isEqualTo(json("[['%s','ERROR again'],['%s','ERROR failed\\n\\tat Till.pay(Till.java:7)']]"
                        .formatted(project.at(3), project.at(1))));
    }

    @Test
    void logsIngestedByNonLokiProtocolsGetStreamLabels() {
        LokiFixture project = new LokiFixture();
        String otlp =
                "{'resourceLogs':[{'resource':{'attributes':[{'key':'service.name','value':{'stringValue':'cart'}},"
                        + "{'key':'process.pid','value':{'intValue':7}}]},'scopeLogs':[{'logRecords':[{'body':{'stringValue':'up'}}]}]}]}";
        project.server
                .post(project.base + "/v1/logs", json(otlp).toString(), "Content-Type", "application/json")
                .ok();
        project.server
                .post(project.base + "/logs?source=hosts", "<11>1 - db1 cron 7 - - job failed")
                .ok();
        project.await(2);

        assertThat(project.get("series").path("data"))
                .containsExactlyInAnyOrder(
                        json("{'service_name':'cart'}"), json("{'service_name':'cron','source':'hosts','host':'db1'}"));
        assertThat(lines(project, "query", "{service_name=\"cart\"} | process_pid=\"7\""))
                .containsExactly("up");
        assertThat(lines(project, "query", "{source=\"hosts\"} | detected_level=\"error\""))
                .hasSize(1);
    }

    @Test
    void metadataAndParsedLabelsAreReturnedSeparatelyOnlyWithTheCategorizeLabelsFlag() {
        String query = TILL + " |= \"order 7\" | logfmt took";
        JsonNode data = categorized(SHOP, query);

        // Grafana reads the members in their order.
        assertThat(data.fieldNames()).toIterable().containsExactly("resultType", "encodingFlags", "result", "stats");
        assertThat(data.at("/result/0/values/0/2"))
                .isEqualTo(
                        json("{'structuredMetadata':{'user':'ann','detected_level':'info'},'parsed':{'took':'15ms'}}"));
        assertThat(SHOP.get("query_range", "query", query).at("/data/result/0/stream"))
                .isEqualTo(
                        json(
                                "{'app':'till','env':'prod','service_name':'till','user':'ann','detected_level':'info','took':'15ms'}"));
    }

    @Test
    void backwardAndForwardQueriesReturnTheLinesAroundATimestamp() {
        String time = SHOP.at(2 * SECOND);

        assertThat(lines(SHOP, "query", TILL, "end", time, "limit", "10", "direction", "backward"))
                .containsExactly(PAID_7);
        assertThat(lines(SHOP, "query", TILL, "start", time, "limit", "1", "direction", "FORWARD"))
                .containsExactly(PAID_8);
        assertThat(lines(SHOP, "query", ALL, "limit", "2")).containsExactlyInAnyOrder(FAILED, CLOSED);
    }

    @Test
    void intervalParameterDownsamplesLines() {
        assertThat(lines(SHOP, "query", ALL, "direction", "forward", "interval", "10s"))
                .containsExactlyInAnyOrder(PAID_7, FAILED);
    }

    @Test
    void allTimestampFormatsSelectTheSameRange() {
        Instant time = Instant.ofEpochSecond(START + 70);
        for (String start : List.of(
                SHOP.at(70 * SECOND),
                "" + (START + 70),
                (START + 69) + ".5",
                time.toString(),
                time.toString().replace("Z", ".000+00:00"))) {
            assertThat(lines(SHOP, "query", ALL, "start", start)).as(start).containsExactly(FAILED);
        }
        assertThat(lines(SHOP, "query", ALL, "end", "" + (START + 71), "since", "1m7s"))
                .containsExactly(FAILED);
    }

    @Test
    void countOverTimeSummedByLevelReturnsOneSeriesPerLogLevel() {
        JsonNode data = SHOP.get(
                        "query_range",
                        "query",
                        "sum by (level, detected_level) (count_over_time(" + TILL + " | drop __error__[1m]))",
                        "start",
                        SHOP.at(0),
                        "end",
                        SHOP.at(180 * SECOND),
                        "step",
                        "60000ms",
                        "limit",
                        "1000",
                        "direction",
                        "backward")
                .path("data");

        assertThat(data.path("resultType").asText()).isEqualTo("matrix");
        assertThat(data.path("result"))
                .containsExactlyInAnyOrder(
                        json("{'metric':{'detected_level':'info'},'values':[[%d,'2']]}".formatted(START + 60)),
                        json("{'metric':{'detected_level':'error'},'values':[[%d,'1']]}".formatted(START + 120)));
        assertThat(data.at("/stats/summary/totalLinesProcessed").asInt()).isEqualTo(3);
    }

    @Test
    void indexBasedCountsMatchLineScanCounts() {
        for (String function : List.of("count_over_time", "bytes_over_time")) {
            List<JsonNode> results = Stream.of("", " | line_format \"{{__line__}}\"")
                    .map(stage -> "sum by (app) (" + function + "(" + ALL + stage + "[2s]))")
                    .map(query -> SHOP.get(
                                    "query_range",
                                    "query",
                                    query,
                                    "start",
                                    SHOP.at(0),
                                    "end",
                                    SHOP.at(80 * SECOND),
                                    "step",
                                    "1")
                            .at("/data/result"))
                    .toList();

            assertThat(results.getFirst()).hasSize(2).isEqualTo(results.getLast());
        }
    }

    @Test
    void metadataEndpointsReturnLabelNamesValuesAndSeries() {
        assertThat(SHOP.get("labels").path("data")).isEqualTo(json("['app','env','service_name']"));
        assertThat(SHOP.get("labels", "query", "{app=\"bank\"}").path("data"))
                .isEqualTo(json("['app','service_name']"));
        assertThat(SHOP.get("labels", "end", SHOP.at(0)).path("data")).isEqualTo(json("[]"));
        assertThat(SHOP.get("label/app/values", "query", "{}").path("data")).isEqualTo(json("['bank','till']"));
        assertThat(SHOP.get("label/app/values", "query", "{env=\"prod\"}").path("data"))
                .isEqualTo(json("['till']"));
        assertThat(SHOP.get("series", "match[]", "{app=\"bank\"}").path("data"))
                .isEqualTo(json("[{'app':'bank','service_name':'bank'}]"));
        assertThat(SHOP.get("series", "match[]", TILL, "match[]", "{app=\"bank\"}", "match[]", "{env=\"prod\"}")
                        .path("data"))
                .hasSize(2);
    }

    @Test
    void formPostWithATenantHeaderIsAccepted() {
        JsonNode answer = SHOP.server
                .post(
                        "/loki/api/v1/series",
                        form("match[]", TILL, "match[]", "{app=\"bank\"}"),
                        "X-Scope-OrgID",
                        SHOP.id,
                        "Content-Type",
                        "application/x-www-form-urlencoded")
                .ok();

        assertThat(answer.path("data")).hasSize(2);
    }

    @Test
    void statsAndVolumeEndpointsReportTheByteSizeOfMatchingLines() {
        int till = PAID_7.length() + PAID_8.length() + FAILED.length();
        JsonNode stats = SHOP.get("index/stats", "query", TILL);
        JsonNode volume = SHOP.get("index/volume", "query", "{service_name=~`.+`}", "end", SHOP.at(90 * SECOND));
        JsonNode labels = SHOP.get("index/volume", "query", ALL, "aggregateBy", "labels", "targetLabels", "env");
        JsonNode range = SHOP.get(
                "index/volume_range",
                "query",
                ALL,
                "start",
                SHOP.at(0),
                "end",
                SHOP.at(120 * SECOND),
                "step",
                "1m",
                "limit",
                "1");

        assertThat(stats).isEqualTo(json("{'streams':1,'chunks':1,'entries':3,'bytes':%d}".formatted(till)));
        assertThat(volume.at("/data/result"))
                .isEqualTo(json(
                        "[{'metric':{'service_name':'till'},'value':[%d,'%d']},{'metric':{'service_name':'bank'},'value':[%1$d,'%3$d']}]"
                                .formatted(START + 90, till, CLOSED.length())));
        assertThat(labels.at("/data/result")).hasSize(1);
        assertThat(labels.at("/data/result/0/metric")).isEqualTo(json("{'env':''}"));
        assertThat(range.at("/data/result"))
                .isEqualTo(json("[{'metric':{'app':'till'},'values':[[%d,'%d'],[%d,'%d']]}]"
                        .formatted(START + 60, till - FAILED.length(), START + 120, FAILED.length())));
    }

    @Test
    void detectedPatternUsedAsAFilterMatchesItsLines() {
        JsonNode first = SHOP.get("patterns", "query", TILL, "start", SHOP.at(0), "step", "60")
                .at("/data/0");

        assertThat(first)
                .isEqualTo(
                        json("{'pattern':'<_>order <_> paid<_>','level':'info','samples':[[%d,2]]}".formatted(START)));
        assertThat(lines(SHOP, "query", TILL + " |> `" + first.path("pattern").asText() + "`"))
                .containsExactly(PAID_8, PAID_7);
    }

    @Test
    void detectedPatternUsedAsAFilterAlsoMatchesJsonAndAccessLogLines() {
        List<String> sent = List.of(
                "the bank is closed ",
                "{\"queue\":\"mail\",\"depth\":200}",
                "{\"msg\":\"user \\\"u1\\\" paid order 1\"}",
                "members  were [] in <main>, with k=1; k=2; k=3; at 1.5.",
                "10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] \"GET /cart?a=1 HTTP/1.1\" 200 5",
                "10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] \"GET /cart HTTP/1.1\" 502 7");
        LokiFixture project = new LokiFixture();
        sent.forEach(line -> project.push(Map.of("app", "till"), List.of(project.entry(sent.indexOf(line), line))));
        project.await(sent.size());

        assertThat(project.get("patterns", "query", TILL).path("data").findValuesAsText("pattern"))
                .map(pattern -> lines(project, "query", TILL + " |> `" + pattern + "`"))
                .containsExactlyInAnyOrderElementsOf(sent.stream().map(List::of).toList());
    }

    @Test
    void pushedLevelLabelIsKeptVerbatimWhileDetectedLevelLabelIsNormalized() {
        LokiFixture project = new LokiFixture();
        project.push(Map.of("app", "till"), List.of(project.entry(0, "slow", Map.of("level", "WARNING"))));
        project.await(1);

        JsonNode answer =
                project.get("query", "query", "sum by (level, detected_level) (count_over_time(" + TILL + "[1h]))");

        assertThat(answer.at("/data/result/0/metric")).isEqualTo(json("{'level':'WARNING','detected_level':'warn'}"));
    }

    @Test
    void timedOutQueryReturnsAWarning() {
        try (LogServerFixture hurried = LogServerFixture.start("logs.search_timeout_millis=1")) {
            String base = "/api/v1/projects/" + hurried.newProject();
            hurried.post(base + "/logs", "order paid\n".repeat(5000)).ok();
            String path = base + "/loki/api/v1/query?"
                    + form("query", "sum(count_over_time({source=\"http\"} |~ `.+` [1h]))");

            Eventually.until(
                    () -> hurried.get(path).ok().path("warnings").toString().contains("time limit"));
        }
    }

    @Test
    void detectedLabelsAndDetectedFieldsEndpointsReturnNamesWithCardinalities() {
        JsonNode fields =
                SHOP.get("detected_fields", "query", ALL + " | json | logfmt | drop __error__, __error_details__");

        assertThat(SHOP.get("detected_labels").path("detectedLabels"))
                .contains(json("{'label':'app','cardinality':2}"), json("{'label':'env','cardinality':1}"));
        assertThat(fields.path("fields"))
                .contains(
                        json("{'label':'took','type':'duration','cardinality':3,'parsers':['logfmt']}"),
                        json(
                                "{'label':'http_status','type':'int','cardinality':1,'parsers':['json'],'jsonPath':['http','status']}"),
                        json("{'label':'user','type':'string','cardinality':1,'parsers':null}"));
        assertThat(SHOP.get("detected_field/took/values", "query", TILL).path("values"))
                .isEqualTo(json("['15ms','25ms','2s']"));
    }

    @Test
    void metricQueryThatExceedsTheSeriesLimitFailsWith400() {
        LokiFixture project = new LokiFixture();
        project.push(
                Map.of("app", "till"),
                IntStream.range(0, 600)
                        .mapToObj(i -> project.entry(i, "order=" + i))
                        .toList());
        project.await(600);

        LogServerFixture.Answer answer =
                project.server.get(project.path("query", "query", "count_over_time(" + TILL + " | logfmt [1h])"));

        assertThat(answer.toString()).startsWith("400").contains("series");
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
        query_range ; query={app="till"} |= ; line 1
        query_range ; limit=1 ; query is missing
        query_range ; query={app="a"}&start=2000000000&end=1000000000 ; end must not be before start
        query_range ; query={app="a"}&start=yesterday ; start must be
        query_range ; query={app="a"}&limit=5001 ; from 1 to 5000
        query_range ; query={app="a"}&direction=up ; forward or backward
        query_range ; query=rate({app="a"}[1m])&step=1ms ; 11000 points
        query_range ; query=rate({app="a"}[1m])&step=0 ; step must be
        query_range ; query=rate({app="a"}[1m])&step=5x ; a duration such as
        query ; query={app="a"} ; query_range
        series ; match=app ; line 1
        patterns ; query=vector(1) ; line 1
        index/volume ; query={app="a"}&aggregateBy=x ; series or labels
        labels ; query=%zz ; percent sign
        """)
    void invalidQueryReturnsAPlainText400(String route, String form, String reason) {
        LogServerFixture.Answer answer = SHOP.server.post(SHOP.path(route), form);

        assertThat(answer.toString()).startsWith("400").contains(reason);
        assertThat(answer.header("Content-Type")).startsWith("text/plain");
    }

    @Test
    void unknownTenantReturns404WithItsName() {
        assertThat(SHOP.server
                        .get("/loki/api/v1/labels", "X-Scope-OrgID", "absent")
                        .toString())
                .startsWith("404")
                .contains("'absent'");
    }

    @Test
    void linesWithEqualTimestampsKeepPushOrder() {
        LokiFixture project = new LokiFixture();
        project.push(
                Map.of("app", "till"),
                List.of(project.entry(0, "paid b"), project.entry(0, "paid c"), project.entry(0, "paid a")));
        project.await(3);

        assertThat(lines(project, "query", TILL, "direction", "forward")).containsExactly("paid b", "paid c", "paid a");
        assertThat(lines(project, "query", TILL + " |= `paid`", "direction", "backward"))
                .containsExactly("paid a", "paid c", "paid b");
    }

    @Test
    void logqlUnpackSanitizesLabelNamesAndLogqlJsonExtractsNestedObjectsIntact() {
        LokiFixture project = new LokiFixture();
        project.push(
                Map.of("app", "till"),
                List.of(
                        project.entry(0, "{'a-b.c':'1','_entry':'inner'}".replace('\'', '"')),
                        project.entry(1, "{'o':{'q':'a \\'b\\''}}".replace('\'', '"'))));
        project.await(2);

        assertThat(lines(project, "query", TILL + " | unpack | a_b_c=`1`")).containsExactly("inner");
        assertThat(lines(project, "query", TILL + " | json o=`o` | line_format `{{.o}}` | json | q=`a \"b\"`"))
                .hasSize(1);
    }
}
