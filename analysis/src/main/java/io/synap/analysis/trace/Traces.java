package io.synap.analysis.trace;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.index.LogIndex;
import io.synap.analysis.job.Jobs;
import io.synap.analysis.job.Run;
import io.synap.analysis.replay.Snapshots;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The command that shows a trace. Thread-safe. */
public final class Traces {
    /** How many further ids a search follows. */
    static final int IDS_MAX = 16;

    private static final int SEARCHES_MAX = 2;
    private static final int WAIT_SECONDS_MAX = 30;

    private static final LogCommand GET = LogCommand.of(
                    "trace.get",
                    Right.READ,
                    "Shows the events, messages, jobs, requests and logs of a chain as a tree.")
            .at("GET", "/api/v1/trace/{correlation_id}")
            .takes("correlation_id:string project?:string from?:any to?:any limit?:integer timeout_ms?:integer")
            .answers("correlation_id:string ids:array count:integer nodes:array incomplete:array")
            .with(LogCommand.Trait.SLOW);

    public static final List<LogCommand> COMMANDS = List.of(GET);

    private final LogStore store;
    private final LogIndex index;
    private final Snapshots snapshots;
    private final Jobs jobs;
    /** Each search has pages of events and its tree on the heap. */
    private final Semaphore searches = new Semaphore(SEARCHES_MAX, true);

    public Traces(LogStore store, LogIndex index, Snapshots snapshots, Jobs jobs) {
        this.store = store;
        this.index = index;
        this.snapshots = snapshots;
        this.jobs = jobs;
    }

    public Map<LogCommand, Handler> handlers() {
        return Map.of(GET, this::get);
    }

    private Reply get(Request request) {
        String id = request.text("correlation_id");
        if (id.isEmpty() || id.length() > Node.TEXT_CHARS_MAX) {
            throw Request.invalid("correlation_id must have 1 to " + Node.TEXT_CHARS_MAX + " characters");
        }
        Chain chain = new Chain(request, projects(request));
        try {
            if (!searches.tryAcquire(WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new SynapException(ErrorCode.TOO_MANY_REQUESTS, "too many traces at once; retry later");
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
            throw new SynapException(ErrorCode.SHUTTING_DOWN);
        }
        try {
            return Reply.of(trace(id, chain));
        } finally {
            searches.release();
        }
    }

    private List<String> projects(Request request) {
        return request.has("project")
                ? List.of(store.catalogue().project(request.project()).id())
                : store.catalogue()
                        .presentProjects()
                        .filter(project -> request.caller().may(Right.READ, project))
                        .toList();
    }

    /** A second round looks for the other correlation ids and trace ids of what the first has found. */
    private ObjectNode trace(String id, Chain chain) {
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
            chain.gaps.add(new Chain.Gap("ids", "limit"));
        }
        if (!others.isEmpty()) {
            Set<String> further = new LinkedHashSet<>(others.subList(0, Math.min(others.size(), IDS_MAX)));
            search(chain, further);
            ids.addAll(further);
        }
        chain.nodes(Node.Kind.REQUEST).stream()
                .collect(Collectors.groupingBy(node -> node.json.get("project").asText()))
                .forEach((project, requests) -> RequestScan.addSnapshots(snapshots, project, requests));

        ObjectNode answer = Json.MAPPER.createObjectNode().put("correlation_id", id);
        ids.forEach(answer.putArray("ids")::add);
        answer.put("count", chain.nodes().size()).set("nodes", new Tree(chain).roots());
        return answer.set("incomplete", Json.MAPPER.valueToTree(chain.gaps));
    }

    private void search(Chain chain, Set<String> ids) {
        chain.run(
                Node.Kind.REQUEST, chain.projects.stream().map(project -> new RequestScan(store, chain, project, ids)));
        chain.run(Node.Kind.EVENT, ids.stream().map(id -> new EventScan(store.client(), chain, id)));
        ids.forEach(id -> jobs.correlated(id, chain.caller).forEach(run -> chain.add(node(run))));
        Deque<Chain.Scan> queues = new ArrayDeque<>();
        queues.add(new MessageScan(store.client(), chain, ids, queues));
        chain.run(Node.Kind.MESSAGE, queues);
        Map<String, Set<String>> values = LogScan.valuesOf(chain, ids);
        chain.run(Node.Kind.LOG, chain.projects.stream().map(project -> new LogScan(index, chain, project, values)));
    }

    private static Node node(Run run) {
        Run.State state = run.state();
        Node node = new Node(Node.Kind.JOB, run.id(), run.id(), run.createdMs(), run.type())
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
