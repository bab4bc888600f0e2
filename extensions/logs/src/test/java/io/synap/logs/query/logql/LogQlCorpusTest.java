package io.synap.logs.query.logql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class LogQlCorpusTest {
    @Test
    void validQueriesParseAndInvalidQueriesReportErrorPosition() {
        assertThat(LogQlCorpus.queries()).hasSizeGreaterThan(150);
        assertSoftly(softly -> LogQlCorpus.queries().forEach(query -> {
            if (query.error().isEmpty()) {
                softly.assertThat(refusal(query.text())).as(query.text()).isEmpty();
            } else {
                softly.assertThat(refusal(query.text()))
                        .as(query.text())
                        .startsWith(query.error())
                        .contains(query.reason());
            }
        }));
    }

    @Test
    void pipelinesProduceExpectedLinesAndLabels() {
        assertThat(LogQlCorpus.runs()).hasSizeGreaterThan(50);
        assertSoftly(softly -> LogQlCorpus.runs().forEach(run -> {
            InMemoryLineSource lines = new InMemoryLineSource(run.lines().stream()
                    .map(text -> new LabeledLogLine(1, text, LogQlCorpus.STREAM, Map.of()))
                    .toList());
            LogQueryResult result =
                    LogQlQuery.parse(run.query()).logs(lines, 0, 2, LogQlLineSource.Order.OLDEST_FIRST, 100);
            softly.assertThat(result.lines().stream()
                            .map(line -> run.show(line.labels(), line.text()))
                            .sorted()
                            .toList())
                    .as(run.query())
                    .isEqualTo(run.results());
        }));
    }

    @Test
    void operatorsEvaluateToExpectedValues() {
        assertSoftly(softly -> LogQlCorpus.calculations()
                .forEach((query, value) -> softly.assertThat(new InMemoryLineSource(List.of()).instant(query, 1))
                        .as(query)
                        .isEqualTo(value)));
    }

    @Test
    void fuzzedQueriesSucceedOrFailWithInvalidArgument() {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        Random random = new Random(seed);
        List<String> queries = Stream.concat(
                        LogQlCorpus.queries().stream().map(LogQlCorpus.Query::text),
                        LogQlCorpus.runs().stream().map(LogQlCorpus.Run::query))
                .toList();
        InMemoryLineSource lines = new InMemoryLineSource(LogQlCorpus.runs().stream()
                .flatMap(run -> run.lines().stream())
                .distinct()
                .map(text -> new LabeledLogLine(1, text, Map.of("a", "b", "source", "logcli"), Map.of("x", "1")))
                .toList());
        for (int i = 0; i < 1000 * Integer.getInteger("synap.seeds", 1); i++) {
            String one = queries.get(random.nextInt(queries.size()));
            String other = queries.get(random.nextInt(queries.size()));
            int cut = random.nextInt(one.length() + 1);
            int from = random.nextInt(other.length() + 1);
            String text = one.substring(0, cut)
                    + other.substring(from, Math.min(other.length(), from + random.nextInt(4)))
                    + one.substring(Math.min(one.length(), cut + random.nextInt(3)));
            try {
                LogQlQuery query = LogQlQuery.parse(text);
                if (query.isMetric()) {
                    query.metrics(lines, QueryTimeSteps.of(0, 10, 5));
                } else {
                    query.logs(lines, 0, 2, LogQlLineSource.Order.ANY, 100);
                }
            } catch (SynapException e) {
                assertThat(e.code()).as("seed %d: %s", seed, text).isEqualTo(ErrorCode.INVALID_ARGUMENT);
            } catch (RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + text, e);
            }
        }
    }

    private static String refusal(String query) {
        try {
            LogQlQuery.parse(query);
            return "";
        } catch (SynapException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
