package io.synap.monitoring.trace;

import io.synap.extension.command.ListQuerySchema;
import io.synap.logs.parse.LogEntryLevel;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.query.index.LogIndexSearch;
import io.synap.logs.query.index.LogSearchCriteria;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.query.records.LogRecordQuery.Found;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Searches the index for a project's log records. Confined to one thread. */
final class TraceLogSearch implements TraceSearchState.Scan {
    // The names of attributes.
    private static final List<String> CORRELATION =
            List.of("correlationId", "correlation_id", "CorrelationId", "correlation.id", "mdc.correlationId");
    private static final List<String> REQUEST =
            List.of("request_id", "requestId", "RequestId", "req.id", "mdc.requestId");
    private static final List<String> CAUSATION = List.of("causation_id", "causationId");
    private static final List<String> JOB = List.of("job_id", "jobId");

    private final LogSearchIndex index;
    private final TraceSearchState chain;
    private final String project;
    private final Map<String, Set<String>> values;

    TraceLogSearch(LogSearchIndex index, TraceSearchState chain, String project, Map<String, Set<String>> values) {
        this.index = index;
        this.chain = chain;
        this.project = project;
        this.values = values;
    }

    /** By field, what a record of these ids, or of the requests and jobs that were found, can have. */
    static Map<String, Set<String>> valuesOf(TraceSearchState chain, Set<String> ids) {
        Map<String, Set<String>> values = new HashMap<>(Map.of("trace_id", ids));
        Set<String> requests = with(ids, chain.nodes(TraceTreeNode.Kind.REQUEST));
        Set<String> jobs = with(ids, chain.nodes(TraceTreeNode.Kind.JOB));
        CORRELATION.forEach(name -> values.put(ListQuerySchema.ATTRIBUTES + name, ids));
        REQUEST.forEach(name -> values.put(ListQuerySchema.ATTRIBUTES + name, requests));
        JOB.forEach(name -> values.put(ListQuerySchema.ATTRIBUTES + name, jobs));
        return values;
    }

    private static Set<String> with(Set<String> ids, List<TraceTreeNode> nodes) {
        Set<String> all = new HashSet<>(ids);
        nodes.stream()
                .filter(node -> node.json.has("id"))
                .forEach(node -> all.add(node.json.get("id").asText()));
        return all;
    }

    @Override
    public boolean next() {
        try (LogIndexSearch search = index.search(
                LogSearchCriteria.ofAny(project, chain.fromMillis, chain.toMillis, values), chain.left())) {
            search.read(false, null, (record, _) -> chain.add(node(record)));
            if (search.isPartial()) {
                chain.cut(TraceTreeNode.Kind.LOG, search.isTimedOut() ? "time" : "index");
            }
        }
        return false;
    }

    private TraceTreeNode node(Found record) {
        ParsedLogEntry entry = record.entry();
        TraceTreeNode node = new TraceTreeNode(
                        TraceTreeNode.Kind.LOG,
                        project + " " + record.id(),
                        record.id(),
                        record.timeMillis(),
                        entry.message())
                .status(
                        entry.level().text(),
                        entry.level() == LogEntryLevel.ERROR || entry.level() == LogEntryLevel.FATAL)
                .text("project", project)
                .text("source", record.source())
                .text("span_id", entry.spanId())
                .correlation(attribute(entry, CORRELATION))
                .within(entry.traceId(), entry.spanId())
                .below("job", attribute(entry, JOB))
                .below("request", attribute(entry, REQUEST))
                .cause(attribute(entry, CAUSATION));
        // The id of a record is unique only in its project, and a record causes nothing.
        node.names.clear();
        return node;
    }

    private static String attribute(ParsedLogEntry entry, List<String> names) {
        return names.stream()
                .map(name -> entry.fields().getOrDefault(name, ""))
                .filter(value -> !value.isEmpty())
                .findFirst()
                .orElse("");
    }
}
