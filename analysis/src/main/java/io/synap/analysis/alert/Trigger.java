package io.synap.analysis.alert;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.anomaly.Sensitivity;
import io.synap.analysis.command.Request;
import io.synap.analysis.notification.Given;
import io.synap.analysis.parse.Level;
import io.synap.analysis.pattern.PatternSummary;
import io.synap.analysis.records.RecordQuery;
import io.synap.analysis.records.RecordQuery.Found;
import io.synap.analysis.store.Json;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The settings of a condition. Those that its type does not take have their defaults. Immutable.
 *
 * @param patternId empty for all patterns; in a rule of the type {@code pattern}, for unseen ones
 * @param level the least one
 */
record Trigger(
        RuleType type,
        String patternId,
        String level,
        Map<String, String> filters,
        List<String> groupBy,
        long windowMs,
        double threshold,
        String sensitivity,
        String query,
        String operator,
        long delayMs,
        String metric,
        long minCount) {
    static final String PATTERN_ID = "pattern_id";

    private static final int GROUP_LABELS_MAX = 4;
    private static final int QUERY_CHARS_MAX = 2000;
    private static final long HOUR_MILLIS = 3_600_000;

    Trigger {
        // A rule that an earlier version has stored has none.
        metric = Objects.requireNonNullElse(metric, "");
    }

    static Trigger blank(Request request) {
        RuleType type = RuleType.of(request.text("type"));
        String metric = switch (type) {
            case REQUESTS -> request.text("metric");
            case PERFORMANCE -> request.text("metric", PerformanceCondition.ALL);
            default -> "";
        };
        // The settings of the server have thresholds for its own metrics.
        boolean hasThreshold = type == RuleType.PERFORMANCE && !metric.startsWith("custom.");
        if (type.arguments().contains("threshold") && !request.has("threshold") && !hasThreshold) {
            throw Request.invalid("threshold is missing");
        }
        long minCount = type != RuleType.REQUESTS || metric.equals("count") ? 0 : 1;
        return new Trigger(
                type, "", "unknown", Map.of(), List.of(), 300_000, 0, "medium", "", "gt", 10_000, metric, minCount);
    }

    /** With the settings that a request has. */
    Trigger with(Request request) {
        if (!request.text("type", type.text()).equals(type.text())) {
            throw Request.invalid("the type of a rule cannot be changed");
        }
        Stream.of(RuleType.values())
                .flatMap(other -> other.arguments().stream())
                .filter(name -> request.has(name) && !type.arguments().contains(name))
                .forEach(name -> {
                    throw Request.invalid("a rule of the type " + type.text() + " does not take " + name);
                });
        Trigger next = new Trigger(
                type,
                Given.line(request, PATTERN_ID, patternId),
                Given.choice(request, "level", level, PatternSummary.LEVELS),
                Given.labels(request, "filters", filters),
                Given.texts(request, "group_by", groupBy, GROUP_LABELS_MAX),
                request.integer(
                        "window_ms", windowMs, 1000, type == RuleType.ANOMALY ? HOUR_MILLIS : 7 * 24 * HOUR_MILLIS),
                request.has("threshold") ? number(request.arguments().path("threshold")) : threshold,
                Sensitivity.of(request.text("sensitivity", sensitivity)).text(),
                request.text("query", query),
                Given.choice(request, "operator", operator, List.of("gt", "gte", "lt", "lte", "eq", "ne")),
                request.integer("delay_ms", delayMs, 0, HOUR_MILLIS),
                type == RuleType.REQUESTS
                        ? Given.choice(request, "metric", metric, RequestCondition.METRICS)
                        : Given.line(request, "metric", metric),
                request.integer("min_count", minCount, 0, Integer.MAX_VALUE));
        next.check();
        return next;
    }

    private static double number(JsonNode given) {
        double number = given.asDouble(Double.NaN);
        if (!Double.isFinite(number) || given.isBoolean()) {
            throw Request.invalid("threshold must be a number");
        }
        return number;
    }

    private void check() {
        if (type != RuleType.REQUESTS && type != RuleType.PERFORMANCE) {
            var _ = filter();
        }
        groupBy.forEach(label -> Given.label("group_by", label));
        if (type == RuleType.ABSENCE && groupBy.contains(PATTERN_ID)) {
            throw Request.invalid("an absence cannot be grouped by pattern_id, because these ids change");
        }
        if (type == RuleType.RATE && threshold < 0) {
            throw Request.invalid("the threshold of a rate must not be negative");
        }
        if (query.length() > QUERY_CHARS_MAX) {
            throw Request.invalid("query has at most " + QUERY_CHARS_MAX + " characters");
        }
    }

    boolean isForUnseen() {
        return type == RuleType.PATTERN && patternId.isEmpty();
    }

    /** Whether the operator holds between this value and the threshold. */
    boolean holds(double value) {
        return switch (operator) {
            case "gt" -> value > threshold;
            case "gte" -> value >= threshold;
            case "lt" -> value < threshold;
            case "lte" -> value <= threshold;
            case "eq" -> value == threshold;
            default -> value < threshold || value > threshold;
        };
    }

    /** The filters as the arguments of a list. */
    ObjectNode filterArguments() {
        ObjectNode arguments = Json.MAPPER.createObjectNode();
        filters.forEach((name, value) -> {
            if (name.startsWith(PATTERN_ID)) {
                throw Request.invalid("filters cannot name a pattern; use the argument pattern_id");
            }
            // With an operator, an unknown field is an error.
            arguments.put(name.equals("search") || name.contains("__") ? name : name + "__eq", value);
        });
        return arguments;
    }

    /** The level and the filters. */
    Predicate<Found> filter() {
        Level least = leastLevel();
        Predicate<Found> filter = RecordQuery.filter(filterArguments());
        return record -> record.entry().level().compareTo(least) >= 0 && filter.test(record);
    }

    Level leastLevel() {
        return Level.valueOf(level.toUpperCase(Locale.ROOT));
    }
}
