package io.synap.monitoring.trace;

import static io.synap.monitoring.descriptor.TraceDescriptors.CORRELATION_ID;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.jobs.JobRun;
import io.synap.jobs.JobService;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.descriptor.TraceDescriptors;
import io.synap.monitoring.replay.HttpCaptureStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Handles the trace command, which finds the HTTP requests, stream events, job runs, queue messages and log records
 * that share a correlation id, and returns them as a tree. A gap tells the client which part of the search is
 * incomplete, and why. Thread-safe.
 */
public final class TraceCommands {
    /** The maximum number of related ids that a search follows. */
    static final int IDS_MAX = 16;

    private static final int CONCURRENT_SEARCHES_MAX = 2;
    private static final int WAIT_SECONDS_MAX = 30;

    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final HttpCaptureStore captureStore;
    private final Supplier<Optional<JobService>> jobs;
    /** Limits concurrent searches, because each holds event pages and its tree on the heap. */
    private final Semaphore searchPermits = new Semaphore(CONCURRENT_SEARCHES_MAX, true);

    public TraceCommands(
            LogProjectStore store,
            LogSearchIndex index,
            HttpCaptureStore captureStore,
            Supplier<Optional<JobService>> jobs) {
        this.store = store;
        this.index = index;
        this.captureStore = captureStore;
        this.jobs = jobs;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(TraceDescriptors.GET, this::get);
    }

    private ExtensionReply get(ExtensionRequest request) {
        String id = request.text(CORRELATION_ID);
        if (id.isEmpty() || id.length() > TraceTreeNode.TEXT_CHARS_MAX) {
            throw ExtensionRequest.invalid(
                    "correlation_id must have 1 to " + TraceTreeNode.TEXT_CHARS_MAX + " characters");
        }
        TraceSearchState searchState = new TraceSearchState(request, store.readableProjects(request));
        try {
            if (!searchPermits.tryAcquire(WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many traces at once; retry later");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        try {
            return ExtensionReply.of(trace(id, searchState));
        } finally {
            searchPermits.release();
        }
    }

    /** Searches for the id, then for the other correlation and trace ids in the results, and builds the tree. */
    private ObjectNode trace(String id, TraceSearchState searchState) {
        Set<String> ids = new LinkedHashSet<>(List.of(id));
        if (id.matches("[\\dA-Fa-f]{32}")) {
            // Trace ids are stored in lower case.
            ids.add(id.toLowerCase(Locale.ROOT));
        }
        search(searchState, ids);
        List<String> relatedIds = searchState.nodes().stream()
                .flatMap(node -> Stream.of(node.correlationId, node.traceId))
                .filter(other -> !other.isEmpty() && !ids.contains(other))
                .distinct()
                .toList();
        if (relatedIds.size() > IDS_MAX) {
            searchState.gaps.add(new TraceSearchState.Gap("ids", "limit"));
        }
        if (!relatedIds.isEmpty()) {
            Set<String> followedIds = new LinkedHashSet<>(relatedIds.subList(0, Math.min(relatedIds.size(), IDS_MAX)));
            search(searchState, followedIds);
            ids.addAll(followedIds);
        }
        searchState.nodes(TraceTreeNode.Kind.REQUEST).stream()
                .collect(Collectors.groupingBy(node -> node.json.get("project").asText()))
                .forEach((project, requests) -> TraceRequestSearch.addSnapshots(captureStore, project, requests));

        ObjectNode response = SnakeCaseJson.object().put("correlation_id", id);
        ids.forEach(response.putArray("ids")::add);
        response.put("count", searchState.nodes().size()).set("nodes", new TraceTreeBuilder(searchState).roots());
        return response.set("incomplete", SnakeCaseJson.tree(searchState.gaps));
    }

    /** Searches every source for the ids and adds the matches to {@code searchState}. */
    private void search(TraceSearchState searchState, Set<String> ids) {
        searchState.run(
                TraceTreeNode.Kind.REQUEST,
                searchState.projects.stream().map(project -> new TraceRequestSearch(store, searchState, project, ids)));
        searchState.run(
                TraceTreeNode.Kind.EVENT, ids.stream().map(id -> new TraceRoomSearch(store.client(), searchState, id)));
        searchState.run(
                TraceTreeNode.Kind.JOB,
                jobs.get().stream()
                        .flatMap(service -> service.correlated(ids, searchState.caller).stream())
                        .map(scan -> () -> scan.readNextPage(run -> searchState.add(node(run)))));
        Deque<TraceSearchState.Scan> queueScans = new ArrayDeque<>();
        queueScans.add(new TraceQueueSearch(store.client(), searchState, ids, queueScans));
        searchState.run(TraceTreeNode.Kind.MESSAGE, queueScans);
        Map<String, Set<String>> values = TraceLogSearch.searchValues(searchState, ids);
        searchState.run(
                TraceTreeNode.Kind.LOG,
                searchState.projects.stream().map(project -> new TraceLogSearch(index, searchState, project, values)));
    }

    private static TraceTreeNode node(JobRun run) {
        long createdMillis = run.number("created_ms");
        // A cancel or a replacement lets several runs have one id.
        String key = run.id() + " " + run.text("message_id");
        TraceTreeNode node = new TraceTreeNode(TraceTreeNode.Kind.JOB, key, run.id(), createdMillis, run.type())
                .status(run.status(), List.of("failed", "dead").contains(run.status()))
                .text("type", run.type())
                .text("error", run.text("last_error"))
                .correlation(run.text("correlation_id"))
                .causedBy(run.text("causation_id"));
        node.json.put("attempts", run.number("attempts"));
        if (run.number("ended_ms") > 0) {
            node.json.put("duration_ms", Math.max(0, run.number("ended_ms") - createdMillis));
        }
        return node;
    }
}
