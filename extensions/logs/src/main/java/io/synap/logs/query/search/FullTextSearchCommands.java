package io.synap.logs.query.search;

import static io.synap.extension.command.ExtensionCommandFields.TO;
import static io.synap.logs.descriptor.LogSearchDescriptors.BY;
import static io.synap.logs.descriptor.LogSearchDescriptors.FIELD;
import static io.synap.logs.descriptor.LogSearchDescriptors.GROUPS;
import static io.synap.logs.descriptor.LogSearchDescriptors.LAST_MS;
import static io.synap.logs.descriptor.LogSearchDescriptors.STEP_MS;
import static io.synap.logs.descriptor.LogSearchDescriptors.TOP_VALUES_LIMIT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogSearchDescriptors;
import io.synap.logs.query.index.LogIndexSearch;
import io.synap.logs.query.index.LogIndexStatus;
import io.synap.logs.query.index.LogSearchCriteria;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.query.semantic.SemanticPatternSearch;
import io.synap.logs.store.LogProjectStore;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Searches the records of a project, and counts them by time and by value. Thread-safe. */
public final class FullTextSearchCommands {
    /** The most distinct values per histogram. Each value needs one count per step. */
    private static final int HISTOGRAM_VALUES_MAX = 1000;

    private static final int VALUES_MAX = 50_000;

    private record ValueCount(String value, long count) {}

    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final SemanticPatternSearch semanticSearch;

    public FullTextSearchCommands(LogProjectStore store, LogSearchIndex index, SemanticPatternSearch semanticSearch) {
        this.store = store;
        this.index = index;
        this.semanticSearch = semanticSearch;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogSearchDescriptors.SEARCH_COMMAND, this::search);
        handlers.add(LogSearchDescriptors.HISTOGRAM, this::histogram);
        handlers.add(LogSearchDescriptors.TOP_VALUES, this::topValues);
        handlers.add(LogSearchDescriptors.INDEX_STATUS, this::status);
    }

    private LogSearchQuery parseQuery(ExtensionRequest request) {
        return LogSearchQuery.of(store, request, (text, limit) -> semanticSearch.find(request.project(), text, limit));
    }

    private LogIndexSearch startSearch(LogSearchCriteria criteria) {
        return index.search(criteria, store.settings().index().searchTimeMax());
    }

    ExtensionReply search(ExtensionRequest request) {
        SearchResultPage page = new SearchResultPage(request);
        LogSearchQuery query = parseQuery(request);
        try (LogIndexSearch search = startSearch(query.criteria())) {
            return page.execute(query, search);
        }
    }

    private ExtensionReply histogram(ExtensionRequest request) {
        String by = request.text(BY, "level");
        int limit = (int) request.integer(GROUPS, 10);
        long stepMillis = request.integer(STEP_MS, 0, 1, HistogramTimeSteps.WIDTH_MILLIS_MAX);
        LogSearchQuery query = parseQuery(request);
        try (LogIndexSearch search = startSearch(query.criteria())) {
            LogIndexSearch.Span span = search.effectiveTimeRange();
            HistogramTimeSteps steps =
                    HistogramTimeSteps.over(span.firstNanos(), lastNanos(request, span, stepMillis), stepMillis);
            List<FieldValueCounts.Group> allGroups =
                    new FieldValueCounts(by, HISTOGRAM_VALUES_MAX, steps).count(search, store.rooms(request.project()));
            List<FieldValueCounts.Group> largest = largest(allGroups, limit);
            ObjectNode json = SnakeCaseJson.object()
                    .put("by", by)
                    .put("step_ms", steps.widthMillis())
                    .put("total", total(allGroups));
            json.set("groups", counts(largest));
            ArrayNode buckets = json.putArray("buckets");
            for (int i = 0; i < steps.count(); i++) {
                int step = i;
                ObjectNode counts = buckets.addObject()
                        .put("start_ms", steps.startMillis() + step * steps.widthMillis())
                        .put(
                                "count",
                                allGroups.stream()
                                        .mapToLong(group -> group.counts[step])
                                        .sum())
                        .putObject("counts");
                largest.stream()
                        .filter(group -> group.counts[step] > 0)
                        .forEach(group -> counts.put(group.value, group.counts[step]));
            }
            return ExtensionReply.of(query.addMetadata(search, json));
        }
    }

    /** Extends a last_ms range to the current time, unless the empty steps would exceed the step limit. */
    private long lastNanos(ExtensionRequest request, LogIndexSearch.Span span, long widthMillis) {
        if (!request.has(LAST_MS) || request.has(TO) || span.lastNanos() < span.firstNanos()) {
            return span.lastNanos();
        }
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(store.nowMillis());
        // A width of 0 is chosen automatically. Otherwise allow for a partial step at each end of the range.
        boolean fits =
                widthMillis == 0 || request.integer(LAST_MS, 0) / widthMillis + 2 <= HistogramTimeSteps.COUNT_MAX;
        return fits ? Math.max(span.lastNanos(), nowNanos) : span.lastNanos();
    }

    private ExtensionReply topValues(ExtensionRequest request) {
        String field = request.text(FIELD);
        int limit = (int) request.integer(TOP_VALUES_LIMIT, 10);
        LogSearchQuery query = parseQuery(request);
        try (LogIndexSearch search = startSearch(query.criteria())) {
            List<FieldValueCounts.Group> allGroups = new FieldValueCounts(field, VALUES_MAX, HistogramTimeSteps.ONE)
                    .count(search, store.rooms(request.project()));
            List<FieldValueCounts.Group> groupsWithValue = largest(allGroups, VALUES_MAX);
            ObjectNode json = SnakeCaseJson.object()
                    .put("field", field)
                    .put("total", total(allGroups))
                    .put("missing", total(allGroups) - total(groupsWithValue))
                    .put("distinct", groupsWithValue.size());
            json.set("values", counts(largest(groupsWithValue, limit)));
            return ExtensionReply.of(query.addMetadata(search, json));
        }
    }

    /** Returns the first groups that have a value. The input is already sorted by descending count. */
    private static List<FieldValueCounts.Group> largest(List<FieldValueCounts.Group> allGroups, int limit) {
        return allGroups.stream()
                .filter(group -> !group.value.isEmpty())
                .limit(limit)
                .toList();
    }

    private static long total(List<FieldValueCounts.Group> groups) {
        return groups.stream().mapToLong(group -> group.count).sum();
    }

    private static JsonNode counts(List<FieldValueCounts.Group> groups) {
        return SnakeCaseJson.MAPPER.valueToTree(groups.stream()
                .map(group -> new ValueCount(group.value, group.count))
                .toList());
    }

    private ExtensionReply status(ExtensionRequest request) {
        try (LogIndexSearch search =
                startSearch(LogSearchCriteria.of(store, request.project(), SnakeCaseJson.object()))) {
            long records = search.count();
            LogIndexStatus status = search.lag().status();
            ObjectNode json = search.lag()
                    .json()
                    .put("records", records)
                    .put("node_bytes", store.counters().indexBytes.get());
            if (status.rebuiltMillis() != 0) {
                json.put("rebuilt_ms", status.rebuiltMillis()).put("rebuilt_reason", status.rebuiltReason());
            }
            return ExtensionReply.of(json);
        }
    }
}
