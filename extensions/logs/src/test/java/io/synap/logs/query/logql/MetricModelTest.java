package io.synap.logs.query.logql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares random metric queries with a model that looks at every line again for every step. */
final class MetricModelTest {
    private static final List<String> OF_LINES = List.of("count_over_time", "rate", "bytes_over_time", "bytes_rate");
    private static final List<String> OF_VALUES = List.of(
            "rate",
            "rate_counter",
            "sum_over_time",
            "avg_over_time",
            "min_over_time",
            "max_over_time",
            "first_over_time",
            "last_over_time",
            "stdvar_over_time",
            "stddev_over_time",
            "quantile_over_time");
    private static final List<String> AGGREGATIONS = List.of("sum", "avg", "min", "max", "count", "stdvar", "stddev");
    private static final long SECOND = 1_000_000_000;

    private final long seed = Long.getLong("synap.seed", System.nanoTime());
    private final Random random = new Random(seed);
    private final List<LabeledLogLine> lines = new ArrayList<>();

    /** A query with its values at a time. */
    private record Model(String text, Function<Long, Map<Map<String, String>, Double>> at) {}

    @Test
    void randomMetricQueriesMatchReferenceModel() {
        // Lines lie on the edges of windows, and a nanosecond before and after them.
        for (int i = 0; i < 180; i++) {
            if (random.nextBoolean()) {
                lines.add(new LabeledLogLine(
                        (80 + i / 3) * SECOND + i % 3 - 1,
                        "v=" + random.nextInt(-5, 30) + " é".repeat(random.nextInt(3)),
                        Map.of("app", pick(List.of("a", "b", "other"))),
                        random.nextBoolean() ? Map.of() : Map.of("level", pick(List.of("info", "warn")))));
            }
        }
        int values = 0;
        for (int i = 0; i < 300 * Integer.getInteger("synap.seeds", 1); i++) {
            Model model = random.nextInt(4) == 0 ? binary(aggregated(), aggregated()) : aggregated();
            long start = random.nextInt(85, 125) * SECOND;
            QueryTimeSteps steps =
                    QueryTimeSteps.of(start, start + random.nextInt(30) * SECOND, random.nextInt(1, 8) * SECOND);
            InMemoryLineSource stored = new InMemoryLineSource(lines);
            stored.canCount = random.nextBoolean();
            List<LogQlSeries> result =
                    LogQlQuery.parse(model.text()).metrics(stored, steps).series();
            for (int step = 0; step < steps.count(); step++) {
                values += compare(model, result, steps, step);
            }
        }
        assertThat(values).as("seed %d", seed).isGreaterThan(500);
    }

    private int compare(Model model, List<LogQlSeries> result, QueryTimeSteps steps, int step) {
        Map<Map<String, String>, Double> expected = model.at().apply(steps.nanos(step));
        Map<Map<String, String>, Double> actual = result.stream()
                .filter(series -> series.has(step))
                .collect(Collectors.toMap(LogQlSeries::labels, series -> series.value(step)));
        String place = "seed " + seed + ", step " + step + " of " + steps + ": " + model.text();
        assertThat(actual.keySet()).as(place).isEqualTo(expected.keySet());
        expected.forEach((labels, value) ->
                assertThat(actual.get(labels)).as(place).isCloseTo(value, within(1e-6 * (1 + Math.abs(value)))));
        return expected.size();
    }

    private Model range() {
        boolean unwraps = random.nextBoolean();
        String function = pick(unwraps ? OF_VALUES : OF_LINES);
        int range = random.nextInt(1, 20);
        int offset = random.nextBoolean() ? 0 : random.nextInt(-5, 6);
        String filter = pick(List.of("", "|= `1`", "| level!=`warn`"));
        boolean groups = unwraps && !function.startsWith("rate") && !function.startsWith("sum") && random.nextBoolean();
        String text = "%s(%s{app=~`a|b`} %s %s [%ds] offset %ds) %s"
                .formatted(
                        function,
                        function.startsWith("quantile") ? "0.75, " : "",
                        filter,
                        unwraps ? "| logfmt | unwrap v" : "",
                        range,
                        offset,
                        groups ? "by (level)" : "");
        return new Model(text, time -> {
            Map<Map<String, String>, List<Double>> samples = new HashMap<>();
            for (LabeledLogLine line : lines) {
                long age = time - offset * SECOND - line.nanos();
                boolean passes = filter.isEmpty()
                        || (filter.contains("level")
                                ? !line.metadata().containsValue("warn")
                                : line.text().contains("1"));
                if (age >= 0 && age < range * SECOND && passes && !line.stream().containsValue("other")) {
                    double value = unwraps
                            ? Double.parseDouble(line.text().substring(2).replace(" é", ""))
                            : function.startsWith("bytes") ? line.text().getBytes(StandardCharsets.UTF_8).length : 1;
                    samples.computeIfAbsent(groups ? line.metadata() : line.labels(), _ -> new ArrayList<>())
                            .add(value);
                }
            }
            return reduce(samples, function.replace("_over_time", ""), function.contains("rate") ? range : 1);
        });
    }

    private Model aggregated() {
        Model inner = random.nextInt(5) == 0 ? aggregated() : range();
        if (random.nextInt(4) == 0) {
            return inner;
        }
        String function = random.nextBoolean() ? "sum" : pick(AGGREGATIONS);
        boolean isWithout = random.nextInt(3) == 0;
        List<String> names =
                Stream.of("app", "level", "v").filter(_ -> random.nextBoolean()).toList();
        String text = "%s %s (%s) (%s)"
                .formatted(function, isWithout ? "without" : "by", String.join(",", names), inner.text());
        return new Model(text, time -> {
            Map<Map<String, String>, List<Double>> groups = new HashMap<>();
            inner.at().apply(time).forEach((labels, value) -> {
                Map<String, String> group = new HashMap<>(labels);
                group.keySet().removeIf(name -> names.contains(name) == isWithout);
                groups.computeIfAbsent(group, _ -> new ArrayList<>()).add(value);
            });
            return reduce(groups, function, 1);
        });
    }

    private Model binary(Model left, Model right) {
        String operator = pick(List.of("-", "and", "or", "unless"));
        return new Model(left.text() + " " + operator + " " + right.text(), time -> {
            Map<Map<String, String>, Double> result = new HashMap<>(left.at().apply(time));
            Map<Map<String, String>, Double> others = right.at().apply(time);
            switch (operator) {
                case "or" -> others.forEach(result::putIfAbsent);
                case "unless" -> result.keySet().removeAll(others.keySet());
                default -> result.keySet().retainAll(others.keySet());
            }
            if (operator.equals("-")) {
                result.replaceAll((labels, value) -> value - others.getOrDefault(labels, Double.NaN));
            }
            return result;
        });
    }

    private static Map<Map<String, String>, Double> reduce(
            Map<Map<String, String>, List<Double>> groups, String function, int divisor) {
        return groups.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, group -> calculate(function, group.getValue()) / divisor));
    }

    private static double calculate(String function, List<Double> values) {
        double sum = values.stream().mapToDouble(value -> value).sum();
        double mean = sum / values.size();
        double variance =
                values.stream().mapToDouble(value -> Math.pow(value - mean, 2)).sum() / values.size();
        List<Double> sorted = values.stream().sorted().toList();
        double rank = 0.75 * (values.size() - 1);
        return switch (function) {
            case "count" -> values.size();
            case "avg" -> mean;
            case "min" -> sorted.getFirst();
            case "max" -> sorted.getLast();
            case "first" -> values.getFirst();
            case "last" -> values.getLast();
            case "stdvar" -> variance;
            case "stddev" -> Math.sqrt(variance);
            case "quantile" ->
                sorted.get((int) rank) + rank % 1 * (sorted.get((int) Math.ceil(rank)) - sorted.get((int) rank));
            case "rate_counter" ->
                values.getLast()
                        - values.getFirst()
                        + IntStream.range(1, values.size())
                                .filter(i -> values.get(i) < values.get(i - 1))
                                .mapToDouble(i -> values.get(i - 1))
                                .sum();
            default -> sum;
        };
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
