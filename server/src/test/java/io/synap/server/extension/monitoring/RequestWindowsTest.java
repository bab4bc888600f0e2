package io.synap.server.extension.monitoring;

import static io.synap.server.extension.monitoring.ApiTrafficFixture.DAY;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.HOUR;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.MINUTE;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.SERVER;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.now;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.request;
import static io.synap.server.extension.monitoring.ApiTrafficFixture.rows;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.Trim;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.storage.ReservedNames;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.monitoring.ApiMonitorSettings;
import io.synap.monitoring.window.EndpointMetricsRow;
import io.synap.monitoring.window.RequestMetricFeed;
import io.synap.monitoring.window.RequestRollupWorker;
import io.synap.monitoring.window.RollupCounters;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import io.synap.server.extension.alerting.AlertFixture;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests the rollup of request records into minute, hour and day windows, and the routes that list and aggregate them.
 */
@Timeout(60)
class RequestWindowsTest {
    private static final TestHttpClient HTTP = new TestHttpClient();

    private final ApiTrafficFixture traffic = new ApiTrafficFixture();
    private final String id = traffic.project.id;

    @AfterAll
    static void disconnect() {
        HTTP.shutdownNow();
    }

    @AfterEach
    void delete() {
        traffic.close();
    }

    private List<String> counts(String size) {
        return rows(traffic.get("metrics", "order=asc&windowSize=" + size), "trafficCount");
    }

    private JsonNode aggregate(long from, long to, String more) {
        return traffic.get("metrics/aggregate", traffic.range(from, to) + more);
    }

    @Test
    void ingestedRequestsAreAutomaticallyAggregatedIntoPerEndpointMetrics() {
        traffic.recordStore.append(List.of(
                request(now(), "/a", 200, 100, "shop", "DE"),
                request(now(), "/a", 404, 300, "shop", "DE"),
                request(now(), "/a", 200, 300, "shop", "FR"),
                request(now(), "/a", 503, 900, "shop", "")));
        Eventually.untilAskingRarely(() -> traffic.status().equals("4 0 0 0"));

        JsonNode list = traffic.get("metrics", "");
        assertThat(Instant.parse(list.at("/data/0/windowStart").asText()).toEpochMilli())
                .isEqualTo(traffic.start);
        assertThat(list.at("/data/0/windowEnd").asText()).endsWith("T00:01:00.000Z");
        assertThat(rows(list, "project", "service", "method", "endpoint")).containsExactly(id + " shop GET /a");
        assertThat(rows(
                        list,
                        "trafficCount",
                        "errorCount",
                        "clientErrorCount",
                        "errorRate",
                        "requestSize",
                        "responseSize"))
                .containsExactly("4 1 1 0.25 40 400");
        assertThat(rows(list, "avgLatency", "maxLatency", "apdex", "qualityScore"))
                .containsExactly("400.0 900.0 0.5 37.5");
        assertThat(rows(traffic.get("countries", "endpoint__startswith=/a"), "country", "trafficCount", "share"))
                .containsExactly("DE 2 0.5", "null 1 0.25", "FR 1 0.25");
        assertThat(rows(traffic.get("countries", "service=other"))).isEmpty();
    }

    @Test
    void lateRecordIsCountedInTheTimeWindowsOfItsTimestampRatherThanOfItsArrival() {
        traffic.at(DAY - MINUTE);
        traffic.send(1, "/a", 200, 1);
        traffic.at(DAY + 5 * MINUTE);
        traffic.send(request(traffic.start + DAY - 1, "/a", 200, 1), request(traffic.start + DAY, "/a", 200, 1));

        assertThat(traffic.status()).isEqualTo("3 0 0 0");
        // While they are open, partly sealed, and all sealed.
        for (long time : List.of(DAY + 5 * MINUTE, DAY + 10 * MINUTE, DAY + 20 * MINUTE, 2 * DAY + HOUR)) {
            traffic.at(time);
            traffic.process();
            for (String size : List.of("60", "1h", "86400000")) {
                assertThat(counts(size)).as(size + " at " + time).containsExactly("2", "1");
            }
        }
        assertThat(traffic.project
                        .rooms
                        .room(LogProjectRooms.metricWindowsRoomName("open", id))
                        .info()
                        .length())
                .isOne();
    }

    @Test
    void backfillCountsInTheWindowsOfItsOwnTime() {
        traffic.at(HOUR);
        traffic.send(1, "/a", 200, 1);
        traffic.at(5 * HOUR);
        traffic.process();

        for (int batch = 0; batch < 2; batch++) {
            traffic.send(
                    request(traffic.start + 2 * HOUR, "/a", 500, 1),
                    request(traffic.start, "/a", 500, 1),
                    request(traffic.start + HOUR, "/a", 500, 1));
        }
        traffic.send(1, "/a", 200, 1);

        assertThat(traffic.status()).isEqualTo("2 6 0 0");
        assertThat(counts("1m")).containsExactly("2", "3", "2", "1");
        assertThat(counts("1h")).containsExactly("2", "3", "2", "1");
        assertThat(counts("1d")).containsExactly("8");
    }

    @Test
    void backfillAboveOneCommitCountsOnceAlsoIfTheRollupReadsItAgain() {
        traffic.at(DAY + 3 * HOUR);
        traffic.recordStore.append(IntStream.range(0, 1440)
                .mapToObj(minute -> request(traffic.start + minute * MINUTE, "/a", 200, 1))
                .toList());
        traffic.process();
        assertThat(counts("1d")).containsExactly("1440");

        // As after a crash before the rollup's own commit.
        traffic.project
                .rooms
                .room(LogProjectRooms.metricWindowsRoomName("open", id))
                .deleteIfExists();
        traffic.process();

        assertThat(counts("1d")).containsExactly("1440");
        assertThat(counts("1h")).hasSize(24).containsOnly("60");
    }

    @Test
    void backfillFollowsTheRetentionOfEachResolution() {
        traffic.at(3 * HOUR);
        traffic.send(request(traffic.start, "/a", 200, 1));
        assertThat(counts("1m")).containsExactly("1");

        traffic.at(3 * DAY);
        traffic.process();

        assertThat(counts("1m")).isEmpty();
        assertThat(counts("1h")).containsExactly("1");
    }

    @Test
    void longLateAndFutureRequestsCountInTheNearestOpenWindow() {
        traffic.at(HOUR + 30_000);
        traffic.send(
                request(now() - 30 * MINUTE, "/long", 504, 28.0 * MINUTE),
                request(now() - 30 * MINUTE, "/late", 500, 1),
                request(now() + 5 * MINUTE, "/future", 200, 1));

        assertThat(traffic.status()).isEqualTo("3 1 1 0");
        traffic.at(2 * HOUR);
        traffic.process();
        assertThat(rows(
                        traffic.get("metrics", traffic.range(0, 2 * HOUR) + "&windowSize=1m"),
                        "endpoint",
                        "windowStart"))
                .map(row -> row.replaceAll(" .*T", " "))
                .containsExactlyInAnyOrder("/late 00:50:00.000Z", "/long 00:58:00.000Z", "/future 01:00:00.000Z");
    }

    @Test
    void newRecordsAreNotDroppedAsLateAfterTheClockJumpsForwardAndBack() {
        traffic.send(1, "/a", 200, 1);
        AlertFixture.CLOCK.advance(Duration.ofDays(1));
        traffic.process();
        traffic.at(MINUTE);
        traffic.send(1, "/a", 200, 1);

        assertThat(traffic.status()).isEqualTo("2 0 0 0");
    }

    @Test
    void restartedAggregatorProcessesItsBacklogAndReportsBatchesDeletedMeanwhileAsLost() {
        ApiTrafficFixture.rollupWorker().stop();
        for (int hour = 0; hour < 5; hour++) {
            traffic.at(hour * HOUR);
            traffic.recordStore.append(List.of(request(now() - MINUTE, "/a", 200, 1)));
        }
        assertThat(traffic.get("metrics/status", "").at("/data/0/lag_ms").asLong())
                .isGreaterThan(3 * HOUR);
        var _ = traffic.project.rooms.room(traffic.recordStore.name()).trim(new Trim.KeepEvents(3));
        ApiTrafficFixture.rollupWorker().start();
        traffic.process();

        assertThat(traffic.status()).isEqualTo("3 0 0 2");
        assertThat(counts("1h")).containsExactly("1", "1", "1");
    }

    @Test
    void queryFallsBackToHourlyMetricsOnlyWherePerMinuteMetricsHaveExpired() {
        for (long time : List.of(HOUR + 10 * MINUTE, HOUR + 50 * MINUTE, 5 * HOUR, DAY + HOUR, 2 * DAY + MINUTE)) {
            traffic.at(time);
            traffic.send(1, "/a", 200, 1);
        }
        JsonNode exact = aggregate(HOUR + 30 * MINUTE, 2 * DAY + 2 * MINUTE, "&windowSize=1d");
        assertThat(rows(exact, "trafficCount")).containsExactly("2", "1", "1");
        assertThat(exact.at("/total/windowStart").asText()).endsWith("T01:30:00.000Z");
        assertThat(rows(aggregate(HOUR, 2 * HOUR, "&windowSize=20m"), "trafficCount", "p50Latency"))
                .containsExactly("1 1.0", "0 null", "1 1.0");

        traffic.at(2 * DAY + 3 * HOUR);
        assertThat(traffic.process().removedWindows()).isEqualTo(2);
        JsonNode wider = aggregate(HOUR + 30 * MINUTE, 6 * HOUR, "");
        assertThat(wider.at("/total/trafficCount").asLong()).isEqualTo(3);
        assertThat(wider.path("metadata").toString()).contains("T01:00:00.000Z", "\"partial\":false", "hour");
        assertThat(aggregate(HOUR, 2 * HOUR, "&windowSize=1m")
                        .at("/metadata/partial")
                        .asBoolean())
                .isTrue();
        assertThat(aggregate(2 * HOUR, 6 * HOUR, "&windowSize=1m")
                        .at("/metadata/partial")
                        .asBoolean())
                .isFalse();
    }

    @Test
    void realEndpointStillGetsItsOwnMetricsAfterAFloodOfRequestsToUnknownPaths() {
        traffic.send(IntStream.range(0, 700)
                .mapToObj(i -> request(now(), "/scan" + i, 404, 1))
                .toList());
        traffic.send(5, "/real", 200, 1);

        JsonNode top = traffic.get("endpoints", "limit=2");
        assertThat(rows(top, "endpoint", "trafficCount")).containsExactly("(other) 201", "/real 5");
        assertThat(top.at("/metadata/total").asInt()).isEqualTo(501);
        assertThat(aggregate(0, DAY, "").at("/total/trafficCount").asInt()).isEqualTo(705);
    }

    @Test
    void endpointMetricsCanBeFilteredAndSortedByLatency() {
        traffic.send(request(now(), "/a", 200, 9), request(now(), "/b", 500, 80), request(now(), "/c", 200, 700));

        assertThat(rows(traffic.get("endpoints", "order_by=p95Latency&order=desc"), "endpoint"))
                .containsExactly("/c", "/b", "/a");
        assertThat(rows(traffic.get("metrics", "p99Latency__gt=9.5&errorRate=0"), "endpoint"))
                .containsExactly("/c");
        String cursor = traffic.get("metrics", "order_by=maxLatency&limit=1")
                .at("/metadata/cursor")
                .asText();
        assertThat(rows(traffic.get("metrics", "order_by=maxLatency&cursor=" + cursor), "endpoint"))
                .containsExactly("/b", "/c");
        assertThat(aggregate(0, HOUR, "&endpoint=/b").at("/total/errorRate").asDouble())
                .isOne();
    }

    @Test
    void metricsQueryWithAnInvalidWindowSizeDateOrFilterIsRejectedWithTheReason() {
        Map.of(
                        "windowSize=90", "whole minutes",
                        "windowSize=0", "whole minutes",
                        "windowSize=99999999999d", "whole minutes",
                        "startDate=2030-02-30", "startDate must be",
                        "startDate=-1", "1970",
                        "startDate=5&endDate=5", "before endDate",
                        "startDate=0&windowSize=1m", "at most 1500 windows",
                        "colour__eq=red", "not a field")
                .forEach((query, reason) -> assertThat(
                                traffic.ask("metrics/aggregate", query).toString())
                        .startsWith("400")
                        .contains(reason));
        assertThat(traffic.ask("metrics", "windowSize=5m").text()).contains("1m, 1h or 1d");
        assertThat(traffic.ask("metrics", "errorRate__gt=x").text()).contains("must be a number");
        assertThat(SERVER.get("/api/v1/monitor/metrics?project=absent").code()).isEqualTo("PROJECT_NOT_FOUND");
    }

    /** A leader change can leave two consumers running without a shared lock. */
    @Test
    void twoConcurrentAggregatorsDoNotCountAnyRequestTwice() throws Exception {
        RequestRollupWorker other = new RequestRollupWorker(
                SERVER.store(),
                SERVER.component(ApiMonitorSettings.class).windows(),
                SERVER.component(RollupCounters.class));
        other.start();
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            for (int round = 0; round < 40; round++) {
                traffic.at(round * 7L * MINUTE);
                traffic.recordStore.append(Collections.nCopies(500, request(now(), "/a", 200, 1)));
                List<Callable<Boolean>> both = Stream.of(other, ApiTrafficFixture.rollupWorker())
                        .<Callable<Boolean>>map(each -> () -> succeeds(each))
                        .toList();
                for (Future<Boolean> each : threads.invokeAll(both)) {
                    each.get();
                }
            }
        } finally {
            other.stop();
        }
        Eventually.until(() -> succeeds(ApiTrafficFixture.rollupWorker()));

        assertThat(traffic.status()).isEqualTo("20000 0 0 0");
        assertThat(counts("1m")).hasSize(40).containsOnly("500");
        assertThat(counts("1d")).containsExactly("20000");
    }

    private boolean succeeds(RequestRollupWorker consumer) {
        try {
            consumer.process(id);
            return true;
        } catch (SynapClientException e) {
            assertThat(e.code()).isIn("EVENT_ID_TOO_SMALL", "EVENT_NOT_FOUND");
            return false;
        }
    }

    @Test
    void recreatedProjectDoesNotInheritTheMetricsOfTheDeletedProject() {
        traffic.send(1, "/a", 200, 1);
        traffic.at(2 * DAY);
        traffic.process();
        traffic.close();
        assertThat(traffic.project
                        .rooms
                        .client()
                        .rooms()
                        .blocking()
                        .list(ReservedNames.PREFIX)
                        .map(RoomInfo::room))
                .noneMatch(room -> room.endsWith("-windows:" + id));

        SERVER.store().save(SERVER.store().newProject(id));
        traffic.send(2, "/b", 200, 1);
        assertThat(counts("1d")).containsExactly("2");
    }

    @Test
    void metricStreamSendsOnlyChangedSeries() throws Exception {
        traffic.send(request(now() - MINUTE, "/old", 200, 1), request(now(), "/a", 200, 1));
        try (Stream<String> lines =
                open(SERVER, "/api/v1/monitor/metrics/stream?endpoint__ne=/hidden&project__in=" + id)) {
            Iterator<String> events =
                    lines.filter(line -> line.contains("\"metric-update\"")).iterator();
            assertThat(events.next()).contains("\"endpoint\":\"/a\",\"trafficCount\":1,");

            traffic.send(request(now(), "/hidden", 200, 1), request(now(), "/b", 200, 1));
            assertThat(events.next()).contains("\"endpoint\":\"/b\",\"trafficCount\":1,");
            traffic.send(request(now() - MINUTE, "/old", 200, 1));
            assertThat(events.next()).contains("\"endpoint\":\"/old\",\"trafficCount\":2,");
        }
        assertThat(SERVER.get("/api/v1/monitor/metrics/stream?project=absent").code())
                .isEqualTo("PROJECT_NOT_FOUND");
    }

    /** The rows of a response stay on the heap until the client reads them. */
    @Test
    void metricFeedReturnsBoundedBatchesAndMissesNoChange() {
        List<HttpRequestRecord> records = IntStream.range(0, 250)
                .mapToObj(i -> request(now(), "/" + i, 200, 1))
                .toList();
        RequestMetricFeed feed = new RequestMetricFeed(SnakeCaseJson.MAPPER.createObjectNode(), id::equals);
        Map<String, Long> counts = new HashMap<>();
        for (int call = 0; call < 6; call++) {
            if (call < 2) {
                traffic.send(records);
            }
            List<EndpointMetricsRow> rows = feed.pollChanges(SERVER.store());
            assertThat(rows).hasSize(call % 3 == 2 ? 50 : 100);
            rows.forEach(
                    row -> counts.put(row.endpoint().route(), row.statistics().count()));
        }
        assertThat(counts.values()).hasSize(250).containsOnly(2L);
        assertThat(feed.pollChanges(SERVER.store())).isEmpty();

        traffic.close();
        SERVER.store().save(SERVER.store().newProject(id));
        for (int commit = 0; commit < 2; commit++) {
            traffic.send(1, "/again" + commit, 200, 1);
        }
        assertThat(feed.pollChanges(SERVER.store())).hasSize(2);
    }

    @Test
    void tailingLogsOfSeveralProjectsContinuesWhenAProjectIsDeletedOrCreated() throws Exception {
        // A tail starts at a time, so its clock must run.
        LogServerFixture server = LogServerFixture.shared();
        String first = server.newProject();
        String later = LogServerFixture.newId();
        try (Stream<String> lines =
                open(server, "/api/v1/logs/stream?body__ne=noise&project__in=" + first + "," + later)) {
            Iterator<String> events =
                    lines.filter(line -> line.contains("\"log-update\"")).iterator();
            server.post("/api/v1/projects/" + first + "/logs", "noise\none").ok();
            assertThat(events.next()).contains("\"body\":\"one\"").doesNotContain("cursor");

            server.delete("/api/v1/projects/" + first + "?hard=true").ok();
            server.store().save(server.store().newProject(later));
            server.post("/api/v1/projects/" + later + "/logs", "two").ok();
            assertThat(events.next()).contains("\"body\":\"two\"", later);
        }
    }

    private static Stream<String> open(LogServerFixture server, String path) throws Exception {
        return HTTP.lines(TestRequest.to(server.url(path)));
    }
}
