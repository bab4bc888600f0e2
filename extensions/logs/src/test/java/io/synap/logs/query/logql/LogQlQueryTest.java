package io.synap.logs.query.logql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LogQlQueryTest {
    private static final long SECOND = 1_000_000_000;
    private static final Map<String, String> API = Map.of("app", "api");

    private final InMemoryLineSource lines = new InMemoryLineSource(List.of(
            new LabeledLogLine(1 * SECOND, "took=1s size=1kB", API, Map.of("detected_level", "info", "app", "x")),
            new LabeledLogLine(2 * SECOND, "took=500ms detected_level=own", API, Map.of("detected_level", "warn")),
            new LabeledLogLine(3 * SECOND, "took=long", API, Map.of("detected_level", "warn")),
            new LabeledLogLine(3 * SECOND, "other", Map.of("app", "db"), Map.of())));

    @Test
    void queryTimeRangeIncludesItsStartAndExcludesItsEnd() {
        assertThat(LogQlQuery.parse("{app=`api`}")
                        .logs(lines, SECOND, 3 * SECOND, LogQlLineSource.Order.NEWEST_FIRST, 10)
                        .lines())
                .map(LabeledLogLine::nanos)
                .containsExactly(2 * SECOND, SECOND);
    }

    @Test
    void reachingTheRequestedLineLimitDoesNotMarkTheResultAsPartial() {
        LogQueryResult result =
                LogQlQuery.parse("{app=`api`}").logs(lines, 0, 9 * SECOND, LogQlLineSource.Order.OLDEST_FIRST, 1);
        assertThat(result.lines()).hasSize(1);
        assertThat(result.isPartial()).isFalse();
        assertThat(lines.linesRead).isEqualTo(1);
    }

    @Test
    void resultDistinguishesStreamLabelsFromMetadataAndFromParsedLabels() {
        LogQueryResult result = logs("{app=`api`} | logfmt | drop size", lines);
        assertThat(result.lines().get(0).metadata()).isEqualTo(Map.of("detected_level", "info", "app_extracted", "x"));
        assertThat(result.lines().get(1).parsed())
                .isEqualTo(Map.of("took", "500ms", "detected_level_extracted", "own"));
        assertThat(result.streams(true).keySet()).map(LabelSets::text).containsExactly("{app=\"api\"}");
        assertThat(result.streams(false)).hasSize(3);
    }

    @Test
    void storageScanIsFilteredOnlyBySubstringsThatEveryMatchingLineMustContain() {
        LogQlPipeline pipeline = LogQlQuery.parse(
                        "{a=`b`} |= `one` != `no` |= `x` or `y` |~ `(?i)z` | json |~ `t\\.o` | unpack |= `inner`")
                .pipeline();
        assertThat(pipeline.scan(0, 1).substrings()).containsExactly("one", "t.o");
    }

    @Test
    void grafanaLogVolumeQueryIsAnsweredWithoutReadingLines() {
        assertThat(lines.instant(
                        "sum by (level, detected_level) (count_over_time({app=`api`} |= `` | drop __error__ [1m]))",
                        9 * SECOND))
                .isEqualTo("{detected_level=\"info\"} 1; {detected_level=\"warn\"} 2");
        assertThat(lines.instant("sum(bytes_over_time({app=`db`} | json [1m]))", 9 * SECOND))
                .isEqualTo("{} 5");
        assertThat(lines.instant("sum(rate({app=`api`} | app_extracted=`x` [10s]))", 9 * SECOND))
                .isEqualTo("{} 0.1");
        assertThat(lines.linesRead).isZero();
    }

    @Test
    void unparsableValueFailsAMetricQueryUnlessTheQueryFiltersOutErrors() {
        String query = "sum(sum_over_time({app=`api`} | logfmt | unwrap duration(took) %s [1m]))";
        assertThatThrownBy(() -> lines.instant(query.formatted(""), 9 * SECOND))
                .hasMessageStartingWith("pipeline error: 'SampleExtractionErr'");
        assertThat(lines.instant(query.formatted("| __error__=``"), 9 * SECOND)).isEqualTo("{} 1.5");
        assertThat(lines.instant("max(max_over_time({app=`api`} | logfmt | unwrap bytes(size) [1m]))", 9 * SECOND))
                .isEqualTo("{} 1000");
    }

    @Test
    void emptyLabelIsOmittedFromSeries() {
        assertThat(lines.instant("count_over_time({app=`db`} | logfmt missing [1m])", 9 * SECOND))
                .isEqualTo("{app=\"db\"} 1");
    }

    @Test
    void resultOfAbsentOverTimeCarriesOnlyTheLabelsThatTheQueryMatchesExactly() {
        assertThat(lines.instant("absent_over_time({app=`api`, a=~`.*`}[5s])", 8 * SECOND))
                .isEqualTo("{app=\"api\"} 1");
        assertThat(lines.instant("absent_over_time({app=`api`}[5s])", 8 * SECOND - 1))
                .isEmpty();
    }

    @Test
    void topkIsEvaluatedPerStep() {
        List<LogQlSeries> series = LogQlQuery.parse(
                        "topk(1, sum by (detected_level) (count_over_time({app=`api`}[5s])))")
                .metrics(lines, QueryTimeSteps.of(SECOND, 3 * SECOND, 2 * SECOND))
                .series();
        assertThat(series)
                .map(each -> each.labels().values() + " " + each.has(0) + " " + each.has(1))
                .containsExactly("[info] true false", "[warn] false true");
    }

    @Test
    void ambiguousVectorMatchingIsRejected() {
        String many = "count_over_time({app=`api`}[1m])";
        assertThatThrownBy(() -> lines.instant(many + " / on () vector(1)", 9 * SECOND))
                .hasMessageContaining("group_left");
        assertThatThrownBy(() -> lines.instant("vector(1) / on () " + many, 9 * SECOND))
                .hasMessageContaining("duplicate series");
    }

    @Test
    void timeoutReturnsResultMarkedPartial() {
        lines.linesInTime = 2;
        LogQueryResult found = logs("{app=`api`}", lines);
        assertThat(found.lines()).hasSize(2);
        assertThat(found.isPartial()).isTrue();
        LogQlMetricResult absent = LogQlQuery.parse("absent_over_time({app=`api`} |= `took` [1m])")
                .metrics(lines, QueryTimeSteps.at(9 * SECOND));
        assertThat(absent.series()).isEmpty();
        assertThat(absent.isPartial()).isTrue();
    }

    @Test
    void metricQueryExceedingSeriesOrDataPointLimitIsRejected() {
        InMemoryLineSource many = repeated(501, i -> "id=" + i);
        String query = "count_over_time({app=`api`} | logfmt [1m])";
        assertThatThrownBy(() -> many.instant(query, SECOND)).hasMessageContaining("maximum number of series (500)");
        assertThat(many.instant("count(" + query + ")", SECOND)).isEqualTo("{} 501");
        QueryTimeSteps most = QueryTimeSteps.of(0, 11_000, 1);
        assertThatThrownBy(() -> LogQlQuery.parse("count(" + query + ")").metrics(many, most))
                .hasMessageContaining("32 MiB");
        assertThat(LogQlQuery.parse("sum by (app) (" + query + ")")
                        .metrics(many, most)
                        .series()
                        .getFirst()
                        .value(11_000))
                .isEqualTo(501);
        assertThatThrownBy(() -> QueryTimeSteps.of(0, 11_001, 1)).hasMessageContaining("11,000 points");
        assertThatThrownBy(() -> QueryTimeSteps.of(2, 1, 1)).hasMessageContaining("before start");
    }

    @Test
    void queryExceedingTheLengthNestingOrComplexityLimitIsRejected() {
        assertRefused("{a=`b`}" + " ".repeat(LogQlTokenStream.LENGTH_MAX), "longer than");
        assertRefused("(".repeat(10_000) + "1", "nests deeper");
        assertRefused("1" + "^1".repeat(10_000), "more than 500");
        assertRefused("{a=`b`} | " + "a=1 ".repeat(5000), "more than 500");
        assertRefused("{a=`b`} | line_format `{{" + "(".repeat(10_000) + "`", "nests deeper");
        assertRefused("{a=`b`} | line_format `{{.a" + "|trim".repeat(5000) + "}}`", "more than 500");
    }

    @Test
    void oversizedOrExpensiveRegexIsRejected() {
        for (String regex : List.of(
                "(a{200}){200}",
                "(?:[(]{200}[)]){200}",
                "a{200}(?i){200}",
                "a{200}\\Q\\E{200}",
                "(a?){1000}(b?){1000}",
                "(".repeat(1000),
                "[" + "\\pL".repeat(1000) + "]")) {
            assertRefused("{a=`b`} |~ `" + regex + "`", "too large");
        }
        assertRefused("{a=`b`}" + " |~ `.{0,1000}`".repeat(3), "too large");
        assertRefused("{a=`b`} |~ `" + "(a)".repeat(101) + "`", "100 groups");
        InMemoryLineSource longLine = repeated(1, _ -> "a".repeat(50_000));
        assertThat(logs("{app=`api`} |~ `^(a+)+b`", longLine).lines()).isEmpty();
        assertThat(logs("{app=`api`} |~ `" + "b?".repeat(1990) + "a`", repeated(1, _ -> "a"))
                        .lines())
                .hasSize(1);
        assertThatThrownBy(() -> logs("{app=`api`} |~ `.{0,1000}b`", longLine)).hasMessageContaining("take too long");
        assertThatThrownBy(() -> logs("{app=`api`} | line_format `{{count \"a*b|a\" __line__}}`", longLine))
                .hasMessageContaining("take too long");
    }

    @Test
    void pipelineStageOutputSizeIsLimited() {
        for (String action : List.of(
                "repeat 2000000000 `ab`",
                "repeat 9999 `a` | repeat 9999",
                IntStream.range(0, 20)
                        .mapToObj(i -> "$v" + i + " := repeat 200000 `a`")
                        .collect(Collectors.joining("}}{{")),
                "printf `%999999999s` 1",
                "alignLeft 999999999 `a`",
                "replace `` (repeat 9999 `a`) (repeat 9999 `a`)")) {
            assertThat(logs("{app=`db`} | line_format \"{{" + action + "}}\"", lines)
                            .lines()
                            .getFirst()
                            .parsed())
                    .as(action)
                    .containsEntry("__error__", "TemplateFormatErr");
        }
        String nested = IntStream.range(0, 200)
                .mapToObj(i -> "\"k" + i + "\":1")
                .collect(Collectors.joining(",", "{\"" + "n".repeat(20_000) + "\":{", "}}"));
        assertThat(logs("{app=`api`} | json", repeated(1, _ -> nested))
                        .lines()
                        .getFirst()
                        .parsed())
                .containsEntry("__error__", "LabelsTooLargeErr");
        LogQueryResult large = logs("{app=`api`} | line_format `{{repeat 200000 __line__}}`", repeated(500, _ -> "a"));
        assertThat(large.lines()).hasSizeBetween(40, 42);
        assertThat(large.isPartial()).isTrue();
    }

    @Test
    void flatteningDeeplyNestedJsonUnderALongKeyAllocatesBoundedMemory() {
        String text = "{\"" + "k".repeat(45_000) + "\":" + "{\"a\":".repeat(900) + "1" + "}".repeat(900) + ",\"b\":2}";
        LogQlPipeline json = LogQlQuery.parse("{app=`api`} | json").pipeline();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        LabeledLogLine line = Objects.requireNonNull(json.apply(new LabeledLogLine(0, text, API, Map.of())));

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(10 << 20);
        assertThat(line.parsed()).isEqualTo(Map.of("k".repeat(45_000) + "_a".repeat(900), "1", "b", "2"));
    }

    @Test
    void tooExpensiveRegexReplacementInLineFormatYieldsAnError() {
        String query =
                "{app=`db`} | line_format `{{regexReplaceAll \"a\" (repeat 100 \"a\") (printf \"$%s\" (repeat 30000"
                        + " \"x\"))}}`";
        assertThat(logs(query, lines).lines().getFirst().parsed().get("__error_details__"))
                .contains("the templates handle more than");
    }

    @Test
    void labelReplaceFailsIfItsTotalRegexCostOverAllSeriesIsTooHigh() {
        String query = "label_replace(count_over_time({app=`api`} | logfmt [1m]), `a`, `b`, `id`, `x.{1000}.{1000}`)";
        assertThat(repeated(1, i -> "id=" + i + "a".repeat(60_000)).instant(query, SECOND))
                .endsWith(" 1");
        assertThatThrownBy(() ->
                        repeated(2, i -> "id=" + i + "a".repeat(60_000)).instant(query, SECOND))
                .hasMessageContaining("label_replace takes too long");
    }

    @Test
    void resultLinesAndSeriesAreChargedToRequestHeapBudget() {
        InMemoryLineSource wide = repeated(10, i -> "id=" + i + "ж".repeat(10_000));
        logs("{app=`api`}", wide);
        assertThat(wide.reservedBytes).isBetween(200_000L, 210_000L);

        wide.reservedBytes = 0;
        wide.instant("count_over_time({app=`api`} | logfmt [1m])", SECOND);
        assertThat(wide.reservedBytes).isGreaterThan(200_000);
    }

    private static void assertRefused(String query, String reason) {
        assertThatThrownBy(() -> LogQlQuery.parse(query))
                .hasMessageStartingWith("parse error at line 1")
                .hasMessageContaining(reason);
    }

    private static LogQueryResult logs(String query, LogQlLineSource lines) {
        return LogQlQuery.parse(query).logs(lines, 0, 9 * SECOND, LogQlLineSource.Order.OLDEST_FIRST, 1000);
    }

    private static InMemoryLineSource repeated(int count, Function<Integer, String> text) {
        return new InMemoryLineSource(IntStream.range(0, count)
                .mapToObj(i -> new LabeledLogLine(i, text.apply(i), API, Map.of()))
                .toList());
    }
}
