package io.synap.server.core.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.config.SynapConfig;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the room, topic and consumer group metrics on every protocol, and their label cardinality limits. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class StreamMetricsTest {

    private TestServer server = start();

    private static TestServer start(String... more) {
        List<String> sets = new ArrayList<>(
                List.of("http.port=0", "resp.port=0", "persistence.enabled=false", "metrics.host=false"));
        sets.addAll(List.of(more));
        try {
            return TestServer.start(SynapConfig.load(null, Map.of(), sets));
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void redis(String... commands) throws IOException {
        try (RespClient client = new RespClient(server.respPort())) {
            for (String command : commands) {
                client.call(command.split(" "));
            }
        }
    }

    private String http(String method, String path, String json) throws Exception {
        TestRequest request = server.request(path).asJson().method(method, json.replace('\'', '"'));
        return TestHttpClient.sendOnce(request).body();
    }

    private String metrics() throws Exception {
        return http("GET", "/metrics", "");
    }

    private static String operations(String operation, String room, String status, int count) {
        return "synap_stream_operations_total{operation=\"" + operation + "\",room=\"" + room + "\",status=\"" + status
                + "\"} " + count + ".0";
    }

    private static String lag(String group, String kind, String source, int lag) {
        return "synap_consumer_group_lag{group=\"" + group + "\",kind=\"" + kind + "\",room=\"" + source + "\",topic=\""
                + source + "\"} " + lag + ".0";
    }

    private static String events(String type, String room, int count) {
        return "synap_stream_events_total{event_type=\"" + type + "\",room=\"" + room + "\"} " + count + ".0";
    }

    @Test
    void streamOperationsOverRespAndHttpAreCountedPerStream() throws Exception {
        redis(
                "XADD r 5-* event paid data 1",
                "XADD r MAXLEN ~ 1000 7-1 f v event paid",
                "XADD r * f v",
                "XADD r 1-1 f v",
                "XLEN r",
                "XREAD STREAMS r 0",
                "XREAD STREAMS r $",
                "XGROUP CREATE r g 0",
                "XREADGROUP GROUP g STREAMS STREAMS r >",
                "XACK r g 5-0");
        http("POST", "/api/v1/streams/r/events", "{'event':'paid','data':1}");
        http("POST", "/api/v1/streams/r/events", "{'events':[{'event':'sent'},{'data':2},{'event':'paid'}]}");
        http("POST", "/stream/r/publish", "{'event':'sent'}");
        http("POST", "/api/v1/command", "{'command':'stream.publish','payload':{'room':'r','event':'sent'}}");
        http("GET", "/stream/r/stats", "");
        assertThat(metrics())
                .contains(operations("publish", "r", "success", 7))
                .contains(operations("publish", "r", "error", 1))
                .contains(operations("length", "r", "success", 1))
                .contains(operations("consume", "r", "success", 1))
                .contains(operations("consume", "r", "empty", 1))
                .contains(operations("group", "r", "success", 1))
                .contains(operations("receive", "r", "success", 1))
                .contains(operations("ack", "r", "success", 1))
                .contains(operations("stats", "r", "success", 1))
                .contains(events("paid", "r", 4))
                .contains(events("sent", "r", 3))
                .contains(events("", "r", 2))
                .contains("synap_stream_operation_duration_seconds_count{operation=\"publish\",room=\"r\"} 8")
                .contains("synap_stream_oldest_event_age_seconds{room=\"r\"} ")
                .doesNotContain("kv_operations_total{operation=\"other\"");
    }

    @Test
    void processingDurationRunsFromLastDeliveryToAck() throws Exception {
        String family = "synap_event_processing_duration_seconds";
        redis(
                "XADD r 1-1 f v",
                "XADD r 1-2 f v",
                "XGROUP CREATE r g 0",
                "XREADGROUP GROUP g c STREAMS r >",
                "XCLAIM r g c 0 1-1 1-2 IDLE 60000");
        assertThat(metrics()).doesNotContain(family);
        redis("XACK r g 1-1 1-7");
        assertThat(metrics()).contains(family + "_bucket{le=\"50.0\"} 0", family + "_bucket{le=\"100.0\"} 1");
        // A longer lease does not change when the event was delivered.
        assertThat(http("POST", "/api/v1/streams/r/groups/g/extend", "{'receipts':['1-4'],'lease_ms':3600000}"))
                .contains("\"done\":1");
        assertThat(http("POST", "/api/v1/streams/r/groups/g/ack", "{'receipts':['1-4']}"))
                .contains("\"done\":1");
        assertThat(metrics())
                .contains(family + "_bucket{le=\"50.0\"} 0", family + "_bucket{le=\"100.0\"} 2", family + "_count 2");
    }

    @Test
    void commandOnNonexistentStreamCreatesNoMetricSeriesForThatName() throws Exception {
        redis("XLEN a1", "XREAD BLOCK 1 STREAMS a2 $", "XTRIM a3 MAXLEN 1", "XDEL a4 1-1", "XACK a5 g 1-1");
        redis("XADD a6 NOMKSTREAM * f v", "XRANGE a7 - +", "XADD a8 0-0 f v");
        http("POST", "/stream/a9/publish", "{'event':'e'}");
        assertThat(metrics())
                .contains(operations("length", "other", "empty", 1))
                .contains(operations("consume", "other", "empty", 2))
                .contains(operations("trim", "other", "empty", 1))
                .contains(operations("remove", "other", "empty", 1))
                .contains(operations("ack", "other", "empty", 1))
                .contains(operations("publish", "other", "empty", 1))
                .contains(operations("publish", "other", "error", 2))
                .doesNotContainPattern("room=\"a\\d");
    }

    @Test
    void streamsAndEventTypesBeyondCardinalityLimitShareOneOverflowLabel() throws Exception {
        server.close();
        server = start("metrics.names_max=1");
        redis("XADD first * event " + "x".repeat(257));
        List<String> adds = new ArrayList<>();
        for (int i = 0; i < 52; i++) {
            adds.add("XADD first * event type-" + i);
        }
        redis(adds.toArray(String[]::new));
        redis("XADD second * event type-0", "XADD third * event type-51");
        assertThat(metrics())
                .contains(operations("publish", "first", "success", 53))
                .contains(operations("publish", "other", "success", 2))
                .contains(events("type-0", "first", 1))
                .contains(events("type-49", "first", 1))
                .contains(events("other", "first", 3))
                .contains(events("type-0", "other", 1))
                .contains(events("other", "other", 1))
                .doesNotContain("type-50")
                .doesNotContain("room=\"second\"");
    }

    @Test
    void nonUtf8NamesGetDistinctEscapedLabels() throws Exception {
        // Inline commands hold any byte within quotes.
        String commands = """
            XADD "r\\xfe" * f v
            XADD "r\\xff" * f v
            XGROUP CREATE "r\\xfe" "g\\xfe" 0
            XGROUP CREATE "r\\xff" "g\\xff" 0
            QCREATE "r\\xfe"
            QCREATE "r\\xff"
            SUBSCRIBE "r\\xfe" "r\\xff"
            """;
        try (Socket client = new Socket(InetAddress.getLoopbackAddress(), server.respPort())) {
            client.getOutputStream().write(commands.getBytes(UTF_8));
            String replies = "";
            while (!replies.endsWith(":2\r\n")) {
                replies += (char) client.getInputStream().read();
            }
            assertThat(metrics())
                    .contains(operations("publish", "r\\\\xfe", "success", 1))
                    .contains(operations("publish", "r\\\\xff", "success", 1))
                    .contains(lag("g\\\\xfe", "shared", "r\\\\xfe", 1))
                    .contains(lag("g\\\\xff", "shared", "r\\\\xff", 1))
                    .contains("synap_queue_depth{queue=\"r\\\\xfe\"}", "synap_queue_depth{queue=\"r\\\\xff\"}")
                    .contains("synap_pubsub_subscriptions{topic=\"r\\\\xff\"} 1.0")
                    .contains("synap_metrics_failures_total 0.0");
        }
    }

    @Test
    void metricsScrapeSucceedsWhenConsumerGroupHasSameNameAsTheOverflowLabel() throws Exception {
        server.close();
        server = start("metrics.names_max=1");
        redis("XADD other * f v", "XADD r * f v", "XGROUP CREATE other other 0", "XGROUP CREATE r workers 0");
        http("POST", "/topics/other", "{'num_partitions':1}");
        http("POST", "/topics/t", "{'num_partitions':1}");
        http("POST", "/consumer-groups/g", "{'topic':'t'}");
        http("POST", "/consumer-groups/other", "{'topic':'other'}");
        assertThat(metrics())
                .contains(lag("g", "exclusive", "t", 0))
                .contains(lag("other", "exclusive", "other", 0))
                .contains("synap_metrics_failures_total 0.0")
                .containsPattern(
                        "consumer_group_lag\\{group=\"other\",kind=\"shared\",room=\"other\",topic=\"other\"} [12]");
    }

    @Test
    void operationCountersAreLabelledWithTheTopicOrConsumerGroupName() throws Exception {
        http("POST", "/topics/t", "{'num_partitions':1}");
        http("POST", "/topics/t/publish", "{'event_type':'paid','data':1}");
        http("POST", "/consumer-groups/g", "{'topic':'t'}");
        http("POST", "/api/v1/command", "{'command':'group.join','payload':{'group_id':'g'}}");
        http("POST", "/topics/none/publish", "{'event_type':'paid'}");
        assertThat(metrics())
                .contains("synap_topic_operations_total{operation=\"publish\",status=\"success\",topic=\"t\"} 1.0")
                .contains("synap_topic_operations_total{operation=\"publish\",status=\"error\",topic=\"other\"} 1.0")
                .contains(
                        "synap_consumer_group_operations_total{group=\"g\",operation=\"join\",status=\"success\"} 1.0")
                .containsPattern("synap_stream_events_total\\{event_type=\"paid\",room=\"[^\"]*t[^\"]*\"} 1\\.0")
                .doesNotContain("kv_operations_total{operation=\"other\"");
    }
}
