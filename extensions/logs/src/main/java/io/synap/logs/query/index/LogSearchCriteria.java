package io.synap.logs.query.index;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogProjectStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The search criteria for one project's records. Immutable. */
public final class LogSearchCriteria {
    private static final long NANOS = 1_000_000;
    private static final Set<String> BOUNDS = Set.of("gt", "gte", "lt", "lte");

    final String project;
    final long fromNanos;
    /** Not included. */
    final long toNanos;

    final SearchPredicate searchPredicate;

    LogSearchCriteria(String project, long fromNanos, long toNanos, SearchPredicate searchPredicate) {
        this.project = project;
        this.fromNanos = fromNanos;
        this.toNanos = toNanos;
        this.searchPredicate = searchPredicate;
    }

    /**
     * Records by their time and their stream. The range includes its start, and not its end.
     *
     * @param streams tests the labels
     * @param substrings texts that the bodies must contain. They are a hint: other records can be found too
     */
    public static LogSearchCriteria ofStreams(
            String project,
            long fromNanos,
            long toNanos,
            Predicate<SortedMap<String, String>> streams,
            List<String> substrings) {
        List<SearchPredicate> all = new ArrayList<>(List.of(new SearchPredicate.Labels(streams)));
        substrings.forEach(each -> all.add(PhrasePredicate.hint(each)));
        return new LogSearchCriteria(project, fromNanos, toNanos, new SearchPredicate.All(all));
    }

    /** Records of a range of milliseconds in which one of these indexed fields has one of its values. */
    public static LogSearchCriteria ofAny(
            String project, long fromMillis, long toMillis, Map<String, Set<String>> values) {
        List<SearchPredicate> ways = new ArrayList<>();
        values.forEach((field, wanted) -> ways.add(SearchPredicate.Value.in(field, wanted)));
        return new LogSearchCriteria(project, nanos(fromMillis, 0), nanos(toMillis, 0), SearchPredicate.any(ways));
    }

    /**
     * Reads {@code from}, {@code to}, {@code q}, {@code search} and the filters on records. Other arguments are ignored.
     *
     * @throws SynapException PROJECT_NOT_FOUND, INVALID_ARGUMENT
     */
    public static LogSearchCriteria of(LogProjectStore store, String project, ObjectNode arguments) {
        return of(store, project, arguments, true, List.of());
    }

    /**
     * @param byText whether a record can pass by {@code q}
     * @param patternIds a record can also pass by one of these patterns, in place of {@code q}
     */
    public static LogSearchCriteria of(
            LogProjectStore store,
            String project,
            ObjectNode arguments,
            boolean byText,
            Collection<String> patternIds) {
        SearchFilterCompiler filters = new SearchFilterCompiler(store.rooms(project));
        var _ = LogRecordQuery.filter(arguments);
        long from = Long.MIN_VALUE;
        long to = Long.MAX_VALUE;
        List<SearchPredicate> all = new ArrayList<>();
        for (Map.Entry<String, JsonNode> each : arguments.properties()) {
            String name = switch (each.getKey()) {
                case "from" -> "time_ms__gte";
                case "to" -> "time_ms__lt";
                default -> each.getKey().contains("__") ? each.getKey() : each.getKey() + "__eq";
            };
            String field = name.substring(0, name.lastIndexOf("__"));
            String operator = name.substring(field.length() + 2);
            if (each.getValue().isNull()
                    || !LogRecordQuery.FIELDS.has(field)
                    || each.getKey().equals("project")) {
                continue;
            }
            if (field.equals("time_ms") && BOUNDS.contains(operator)) {
                long millis = ListQuerySchema.parseMillis(field, each.getValue().asText());
                long nanos = nanos(millis, operator.equals("gt") || operator.equals("lte") ? 1 : 0);
                from = operator.startsWith("g") ? Math.max(from, nanos) : from;
                to = operator.startsWith("l") ? Math.min(to, nanos) : to;
            } else {
                all.add(filters.compile(field, operator, each.getValue()));
            }
        }
        if (from > to) {
            throw ExtensionRequest.invalid("the range is backwards: from is later than to");
        }
        List<SearchPredicate> ways = new ArrayList<>();
        if (byText) {
            ways.add(SearchQueryParser.parse(textOf(arguments), filters));
        }
        if (!patternIds.isEmpty()) {
            ways.add(filters.compilePatternFilter(patternIds));
        }
        all.add(SearchPredicate.any(ways));
        if (arguments.hasNonNull("search")) {
            Stream.of(arguments.get("search").asText().split("\\s+"))
                    .map(PhrasePredicate::hint)
                    .forEach(all::add);
            all.add(new SearchPredicate.Unindexed(
                    LogRecordQuery.filter(SnakeCaseJson.object().set("search", arguments.get("search")))));
        }
        return new LogSearchCriteria(project, from, to, new SearchPredicate.All(all));
    }

    /** The test of {@code q} alone, for records that are read without the index. */
    public static Predicate<Found> testOfText(LogProjectStore store, String project, ObjectNode arguments) {
        return SearchQueryParser.parse(textOf(arguments), new SearchFilterCompiler(store.rooms(project)))::test;
    }

    /** The argument {@code q}; empty if there is none. */
    public static String textOf(ObjectNode arguments) {
        if (arguments.path("q").isContainerNode()) {
            throw ExtensionRequest.invalid("q must be a string");
        }
        return arguments.path("q").asText("");
    }

    static long nanos(long millis, int later) {
        return (Math.clamp(millis, Long.MIN_VALUE / NANOS, Long.MAX_VALUE / NANOS - 1) + later) * NANOS;
    }
}
