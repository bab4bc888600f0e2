package io.synap.monitoring.replay;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.http.OutboundTransport;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectDefinition;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Lists, shows, deletes and replays snapshots, and sets which a project keeps. Thread-safe. */
public final class RequestReplayCommands {
    private static final String ALL = "/api/v1/replay";
    private static final String ONE = ALL + "/{id}";
    private static final String OF_PROJECT = LogCommand.PROJECT + "/replay";
    private static final String SETTINGS = "project:string rules:array target:string ignore:array statistics:object";
    private static final String RESPONSE = " response_headers:object response_body:string"
            + " response_body_truncated:boolean response_body_binary:boolean redacted:array";

    private static final LogCommand LIST = RequestSnapshot.FIELDS.declare(
            LogCommand.of("replay.list", ProjectPermission.READ, "Lists the snapshots of requests, the newest first.")
                    .at("GET", ALL)
                    .takes("project?:string"));
    private static final LogCommand GET = LogCommand.of(
                    "replay.get", ProjectPermission.READ, "Shows a snapshot with its headers and bodies.")
            .at("GET", ONE)
            .takes("id:string")
            .answers("id:string project:string time_ms:integer method:string endpoint:string path:string"
                    + " status:integer duration_ms:number request_bytes:integer response_bytes:integer service?:any"
                    + " request_id?:any correlation_id?:any causation_id?:any trace_id?:any span_id?:any"
                    + " parent_span_id?:any user?:any version?:any stage?:any ip?:any geo:object"
                    + " truncated:boolean query:string headers:object body:string body_truncated:boolean"
                    + " body_binary:boolean" + RESPONSE);
    private static final LogCommand DELETE = LogCommand.of(
                    "replay.delete", ProjectPermission.CONFIGURE, "Removes a snapshot.")
            .at("DELETE", ONE)
            .takes("id:string hard?:boolean")
            .answers("id:string deleted:boolean");
    private static final LogCommand SEND = LogCommand.of(
                    "replay.send", ProjectPermission.WRITE, "Sends a snapshot to a target, and compares the responses.")
            .at("POST", ONE + "/replay")
            .takes("id:string target?:string path?:string query?:any headers?:object body?:any body_encoding?:string"
                    + " redacted?:string ignore?:array")
            .answers("id:string method:string url:string status:integer duration_ms:number" + RESPONSE
                    + " omitted:array comparison:object")
            .with(LogCommand.Trait.SLOW, LogCommand.Trait.REPLAYS);
    private static final LogCommand GET_SETTINGS = LogCommand.of(
                    "replay.get_settings",
                    ProjectPermission.READ,
                    "Shows which snapshots a project keeps, and their counts.")
            .at("GET", OF_PROJECT)
            .takes("project:string")
            .answers(SETTINGS);
    private static final LogCommand CONFIGURE = LogCommand.of(
                    "replay.configure",
                    ProjectPermission.CONFIGURE,
                    "Changes those settings of a project's snapshots that are given.")
            .at("PUT", OF_PROJECT)
            .takes("project:string rules?:array target?:string ignore?:array")
            .answers(SETTINGS);

    public static final List<LogCommand> COMMANDS = List.of(LIST, GET, DELETE, SEND, GET_SETTINGS, CONFIGURE);

    private final ReplayCounters counters;
    private final ReplaySettings settings;
    private final LogProjectStore store;
    private final RequestSnapshotStore snapshots;
    private final RequestReplayer replayer;

    public RequestReplayCommands(
            LogProjectStore store,
            ReplaySettings settings,
            ReplayCounters counters,
            RequestSnapshotStore snapshots,
            OutboundTransport outboundTransport) {
        this.settings = settings;
        this.counters = counters;
        this.store = store;
        this.snapshots = snapshots;
        this.replayer = new RequestReplayer(settings, outboundTransport);
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                LIST, this::list,
                GET,
                        request -> ExtensionReply.of(snapshots
                                .get(id(request, ProjectPermission.READ))
                                .json()),
                DELETE, this::delete,
                SEND, this::send,
                GET_SETTINGS, request -> settings(request.project()),
                CONFIGURE, this::configure);
    }

    private static String id(ExtensionRequest request, ProjectPermission right) {
        request.caller().require(right, RequestSnapshotStore.projectOf(request.text("id")));
        return request.text("id");
    }

    private ExtensionReply list(ExtensionRequest request) {
        Stream<LogProjectDefinition> projects = request.has("project")
                ? Stream.of(store.catalogue().project(request.project()))
                : store.catalogue().list(MetadataStore.PROJECTS).stream()
                        .filter(each ->
                                each.deletedMillis() == 0 && request.caller().may(ProjectPermission.READ, each.id()));
        if (List.of("query", "body", "response_body").contains(request.text("order_by", ""))) {
            throw ExtensionRequest.invalid("snapshots cannot be ordered by their query or their bodies");
        }
        // The filters come first, so that the rows of the page do not keep their bodies on the heap.
        Predicate<RequestSnapshot> filter = RequestSnapshot.FIELDS.filter(request.arguments());
        ObjectNode paging = request.arguments().deepCopy().retain("order_by", "order", "limit", "offset", "cursor");
        try (ListHeap heap = new ListHeap(request)) {
            return RequestSnapshot.FIELDS.answer(
                    new ExtensionRequest(paging, request.headers(), request.body(), request.caller(), request.heap()),
                    projects.flatMap(project -> snapshots.all(project.id()))
                            .filter(filter)
                            .map(heap::keep),
                    RequestSnapshot::summary);
        }
    }

    /** Counts what a list keeps for the heap of requests: all ids, and the summaries up to the end of its page. */
    private static final class ListHeap implements AutoCloseable {
        private static final int ID_BYTES = 128;

        private final ExtensionRequest.Heap heap;
        private int summariesLeft;
        private long takenBytes;

        ListHeap(ExtensionRequest request) {
            heap = request.heap();
            summariesLeft = ListQuerySchema.offset(request) + ListQuerySchema.limit(request);
        }

        RequestSnapshot keep(RequestSnapshot row) {
            long bytes = ID_BYTES + (summariesLeft-- > 0 ? row.heapBytes() : 0);
            if (!heap.take(bytes)) {
                throw new SynapException(
                        ErrorCode.OVERLOADED,
                        "the server has no memory for this list; retry later, add a filter, or page with the cursor");
            }
            takenBytes += bytes;
            return row.withoutContent();
        }

        @Override
        public void close() {
            heap.refund(takenBytes);
        }
    }

    private ExtensionReply delete(ExtensionRequest request) {
        String id = id(request, ProjectPermission.CONFIGURE);
        snapshots.remove(id);
        request.caller().audit("replay.deleted", Map.of("project", RequestSnapshotStore.projectOf(id), "snapshot", id));
        return ExtensionReply.of(
                SnakeCaseJson.MAPPER.createObjectNode().put("id", id).put("deleted", true));
    }

    private ExtensionReply send(ExtensionRequest request) {
        Map<String, String> facts = new HashMap<>();
        try {
            String project = RequestSnapshotStore.projectOf(request.text("id"));
            facts.put("project", project);
            facts.put("snapshot", request.text("id"));
            request.caller().requireReplay(project);
            ObjectNode result = replayer.replay(
                    snapshots.get(id(request, ProjectPermission.READ)),
                    RequestCapturePolicy.of(store, project),
                    request,
                    HttpRedactor.of(store, settings),
                    facts);
            (result.at("/comparison/same_structure").asBoolean() ? counters.same : counters.different).increment();
            request.caller().audit("replay.sent", facts);
            return ExtensionReply.of(result);
        } catch (SynapException failure) {
            boolean wasTried = failure.code() == ErrorCode.REPLAY_FAILED;
            (wasTried ? counters.failed : counters.refused).increment();
            facts.put("reason", HttpRedactor.of(store, settings).field("", String.valueOf(failure.getMessage())));
            request.caller().audit(wasTried ? "replay.failed" : "replay.refused", facts);
            throw failure;
        }
    }

    private ExtensionReply configure(ExtensionRequest request) {
        String project = request.project();
        if (request.has("target")) {
            // The replays of others go there, with the secrets that they put in.
            request.caller().requireReplay(project);
            if (!request.text("target").isEmpty()) {
                var _ = new ReplayTargetAllowlist(settings).base(request.text("target"));
            }
        }
        var _ = store.catalogue().exclusively(() -> {
            RequestCapturePolicy policy = RequestCapturePolicy.of(
                            store, store.catalogue().project(project).id())
                    .changed(request);
            store.catalogue().put(RequestCapturePolicy.KIND, project, "", policy);
            return policy;
        });
        return settings(project);
    }

    private ExtensionReply settings(String project) {
        return ExtensionReply.of(SnakeCaseJson.MAPPER
                .createObjectNode()
                .put("project", project)
                .<ObjectNode>setAll(
                        SnakeCaseJson.MAPPER.<ObjectNode>valueToTree(RequestCapturePolicy.of(store, project)))
                .set("statistics", snapshots.statistics(project)));
    }
}
