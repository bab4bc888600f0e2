package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.LokiFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.logql.LogQlLineSource;
import io.synap.logs.query.logql.LogStreamSelector;
import io.synap.logs.query.loki.IndexedLogQlSource;
import io.synap.server.Eventually;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Loki's query API at its limits. */
class LokiLimitsTest {
    private static final String TILL = "{app=\"till\"}";
    private static final LokiFixture SHOP = new LokiFixture();

    @BeforeAll
    static void push() {
        SHOP.push(
                Map.of("app", "till"),
                IntStream.range(0, 50).mapToObj(i -> SHOP.entry(i, "paid")).toList());
        SHOP.await(50);
    }

    @Test
    void queryWhoseOutputExceedsTheMemoryLimitReturnsAPartialResultWithAWarning() {
        JsonNode answer = SHOP.get("query_range", "query", TILL + " | line_format `{{repeat 60000 __line__}}`");

        assertThat(answer.at("/data/result/0/values").size()).isBetween(30, 40);
        assertThat(answer.path("warnings").toString()).contains("partial");
    }

    @Test
    void queryWhoseResponseExceeds16MbFailsWithASizeError() {
        // JSON has six bytes for this character.
        String query = TILL + " | line_format `{{repeat 200000 \"\\x01\"}}`";

        assertThat(SHOP.server.get(SHOP.path("query_range", "query", query)).text())
                .startsWith("the response has more than 16 MB");
    }

    @Test
    void seriesEndpointReturnsAllLabelsOfAStreamWithOverSixtyLabels() {
        LokiFixture project = new LokiFixture();
        Map<String, String> labels = new HashMap<>(Map.of("service_name", "till"));
        IntStream.range(0, 60).forEach(i -> labels.put("kubernetes_pod_label_" + i, "a"));
        project.push(labels, List.of(project.entry(0, "paid")));
        project.await(1);

        assertThat(project.get("series").at("/data/0")).isEqualTo(SnakeCaseJson.MAPPER.valueToTree(labels));
    }

    @Test
    void overlappingBatchesAreMergedInTimestampOrder() {
        LokiFixture project = new LokiFixture();
        int streams = 20;
        for (int stream = 0; stream < streams; stream++) {
            int own = stream;
            project.push(
                    Map.of("app", "a" + own),
                    IntStream.range(0, 60)
                            .map(i -> i * streams + own)
                            .mapToObj(i -> project.entry(
                                    i, i + " " + "paid ".repeat(i % 7 == 0 ? 4000 : 1), Map.of("n", "" + i / 100)))
                            .toList());
        }
        project.await(1200);

        JsonNode found = project.get(
                "query_range",
                "query",
                "{app=~`a.+`} | pattern `<i> ` | line_format `{{.i}} {{.app}} {{.n}}` | keep none",
                "limit",
                "1100",
                "direction",
                "forward");

        assertThat(LokiFixture.lines(found.at("/data/result")))
                .isEqualTo(IntStream.range(0, 1100)
                        .mapToObj(i -> i + " a" + i % streams + " " + i / 100)
                        .toList());
    }

    @Test
    @Tag("nightly")
    void streamLimitCountsOnlyStreamsMatchingTheSelector() {
        LokiFixture project = new LokiFixture();
        List<Object> streams = IntStream.rangeClosed(0, 10_000)
                .<Object>mapToObj(
                        i -> Map.of("stream", Map.of("app", "a" + i), "values", List.of(project.entry(i, "up"))))
                .toList();
        project.server.send(
                "POST",
                project.base + "/loki/api/v1/push",
                SnakeCaseJson.write(Map.of("streams", streams)),
                "Content-Type",
                "application/json");
        Eventually.until(() -> project.get("query", "query", "count(sum by (app) (count_over_time({app=~`a.+`}[1h])))")
                        .at("/data/result/0/value/1")
                        .asInt()
                == streams.size());

        JsonNode one = project.get("label/app/values", "query", "{app=`a9999`}");

        assertThat(one).isEqualTo(LokiFixture.json("{'status':'success','data':['a9999']}"));
        assertThat(project.get("label/app/values").path("warnings").toString()).contains("partial");
    }

    @Test
    void logQueriesStopWithAPartialResultWhenTheyTimeOut() {
        LogQlLineSource.Scan scan =
                new LogQlLineSource.Scan(LogStreamSelector.parse(TILL), SHOP.start, SHOP.start + 50, List.of());
        assertStopsWhenLate((lines, work) -> lines.read(scan, LogQlLineSource.Order.ANY, _ -> {
            work.run();
            return true;
        }));
        assertStopsWhenLate((lines, work) -> lines.count(scan, 1, Set.of(), false, (_, _, _, _, _) -> work.run())
                == LogQlLineSource.CountResult.COMPLETE);
    }

    /** @param query returns whether its result is complete; its first callback exceeds the time limit */
    private static void assertStopsWhenLate(BiPredicate<LogQlLineSource, Runnable> query) {
        Duration time = Duration.ofMillis(200);
        AtomicInteger calls = new AtomicInteger();
        boolean isWhole =
                query.test(new IndexedLogQlSource(SHOP.server.store(), SHOP.server.index(), SHOP.id, time), () -> {
                    if (calls.incrementAndGet() == 1) {
                        long deadline = System.nanoTime() + time.toNanos();
                        Eventually.until(() -> System.nanoTime() - deadline > 0);
                    }
                });
        assertThat(calls).hasValueLessThanOrEqualTo(1);
        assertThat(isWhole).isFalse();
    }

    @Test
    void rangeQueryWithMaximumStepCountIsAcceptedEvenIfStartIsNotStepAligned() {
        JsonNode answer = SHOP.get(
                "query_range",
                "query",
                "vector(1)",
                "start",
                SHOP.at(1),
                "end",
                SHOP.at(11_000 * SECOND + 1),
                "step",
                "1");

        assertThat(answer.at("/data/result/0/values").size()).isEqualTo(11_001);
    }
}
