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
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command that shows a trace. Thread-safe. */
public final class TraceCommands {
    /** The limit on further ids per search. */
    static final int IDS_MAX = 16;

    private static final int SEARCHES_MAX = 2;
    private static final int WAIT_SECONDS_MAX = 30;

    private final LogProjectStore store;
    private final LogSearchIndex index;
    private final HttpCaptureStore snapshots;
    private final Supplier<JobService> jobs;
    /** Each search has pages of events and its tree on the heap. */
    private final Semaphore searches = new Semaphore(SEARCHES_MAX, true);

    public TraceCommands(
            LogProjectStore store, LogSearchIndex index, HttpCaptureStore snapshots, Supplier<JobService> jobs) {
        this.store = store;
        this.index = index;
        this.snapshots = snapshots;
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
        TraceSearchState chain = new TraceSearchState(request, store.readableProjects(request));
        try {
            if (!searches.tryAcquire(WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many traces at once; retry later");
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        try {
            return ExtensionReply.of(trace(id, chain));
        } finally {
            searches.release();
        }
    }

    /** A second round looks for the other correlation ids and trace ids of what the first has found. */
    private ObjectNode trace(String id, TraceSearchState chain) {
        Set<String> ids = new LinkedHashSet<>(List.of(id));
        if (id.matches("[\\dA-Fa-f]{32}")) {
            // Trace ids are stored in lower case.
            ids.add(id.toLowerCase(Locale.ROOT));
        }
        search(chain, ids);
        List<String> others = chain.nodes().stream()
                .flatMap(node -> Stream.of(node.correlationId, node.traceId))
                .filter(other -> !other.isEmpty() && !ids.contains(other))
                .distinct()
                .toList();
        if (others.size() > IDS_MAX) {
            chain.gaps.add(new TraceSearchState.Gap("ids", "limit"));
        }
        if (!others.isEmpty()) {
            Set<String> further = new LinkedHashSet<>(others.subList(0, Math.min(others.size(), IDS_MAX)));
            search(chain, further);
            ids.addAll(further);
        }
        chain.nodes(TraceTreeNode.Kind.REQUEST).stream()
                .collect(Collectors.groupingBy(node -> node.json.get("project").asText()))
                .forEach((project, requests) -> TraceRequestSearch.addSnapshots(snapshots, project, requests));

        ObjectNode answer = SnakeCaseJson.object().put("correlation_id", id);
        ids.forEach(answer.putArray("ids")::add);
        answer.put("count", chain.nodes().size()).set("nodes", new TraceTreeBuilder(chain).roots());
        return answer.set("incomplete", SnakeCaseJson.tree(chain.gaps));
    }

    private void search(TraceSearchState chain, Set<String> ids) {
        chain.run(
                TraceTreeNode.Kind.REQUEST,
                chain.projects.stream().map(project -> new TraceRequestSearch(store, chain, project, ids)));
        chain.run(TraceTreeNode.Kind.EVENT, ids.stream().map(id -> new TraceRoomSearch(store.client(), chain, id)));
        ids.forEach(id -> jobs.get().correlated(id, chain.caller).forEach(run -> chain.add(node(run))));
        Deque<TraceSearchState.Scan> queues = new ArrayDeque<>();
        queues.add(new TraceQueueSearch(store.client(), chain, ids, queues));
        chain.run(TraceTreeNode.Kind.MESSAGE, queues);
        Map<String, Set<String>> values = TraceLogSearch.valuesOf(chain, ids);
        chain.run(
                TraceTreeNode.Kind.LOG,
                chain.projects.stream().map(project -> new TraceLogSearch(index, chain, project, values)));
    }

    private static TraceTreeNode node(JobRun run) {
        JobRun.State state = run.state();
        TraceTreeNode node = new TraceTreeNode(TraceTreeNode.Kind.JOB, run.id(), run.id(), run.createdMs(), run.type())
                .status(state.status(), List.of("failed", "dead").contains(state.status()))
                .text("type", run.type())
                .text("error", state.error())
                .correlation(run.correlationId())
                .cause(run.causationId());
        node.json.put("attempts", state.attempts());
        if (state.endedMs() > 0) {
            node.json.put("duration_ms", Math.max(0, state.endedMs() - run.createdMs()));
        }
        return node;
    }
}
