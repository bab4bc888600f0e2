package io.synap.monitoring.replay;

import static io.synap.monitoring.descriptor.HttpReplayDescriptors.ID;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.ORDER_BY;
import static io.synap.monitoring.descriptor.HttpReplayDescriptors.TARGET;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.http.HttpAndMailTransport;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.descriptor.HttpReplayDescriptors;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Handles the commands that list, get, delete and replay snapshots (recorded HTTP requests with their responses), and
 * configure the capture policy. Thread-safe.
 */
public final class RequestReplayCommands {
    private final HttpReplayCounters counters;
    private final HttpReplaySettings settings;
    private final LogProjectStore store;
    private final HttpCaptureStore captureStore;
    private final RequestReplayer replayer;

    public RequestReplayCommands(
            LogProjectStore store,
            HttpReplaySettings settings,
            HttpReplayCounters counters,
            HttpCaptureStore captureStore,
            HttpAndMailTransport outboundTransport) {
        this.settings = settings;
        this.counters = counters;
        this.store = store;
        this.captureStore = captureStore;
        this.replayer = new RequestReplayer(settings, outboundTransport);
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(HttpReplayDescriptors.LIST, this::list);
        handlers.add(
                HttpReplayDescriptors.GET,
                request -> ExtensionReply.of(captureStore
                        .get(authorizedSnapshotId(request, Permission.READ))
                        .json()));
        handlers.add(HttpReplayDescriptors.DELETE, this::delete);
        handlers.add(HttpReplayDescriptors.SEND, this::replay);
        handlers.add(HttpReplayDescriptors.GET_SETTINGS, request -> replyWithSettings(request.project()));
        handlers.add(HttpReplayDescriptors.CONFIGURE_COMMAND, this::configure);
    }

    /** Returns the id argument after checking the caller's permission on the project that the id starts with. */
    private static String authorizedSnapshotId(ExtensionRequest request, Permission permission) {
        request.caller().require(permission, HttpCaptureStore.projectOf(request.text(ID)));
        return request.text(ID);
    }

    private ExtensionReply list(ExtensionRequest request) {
        List<String> projects = store.readableProjects(request);
        if (List.of("query", "body", "response_body").contains(request.text(ORDER_BY, ""))) {
            throw ExtensionRequest.invalid("snapshots cannot be ordered by their query or their bodies");
        }
        // Filter before paging, so that the rows can drop their bodies from the heap.
        Predicate<StoredHttpCapture> filter = StoredHttpCapture.LIST_SCHEMA.filter(request.arguments());
        ObjectNode paging = request.arguments().deepCopy().retain("order_by", "order", "limit", "offset", "cursor");
        try (ListHeapReservation heap = new ListHeapReservation(request)) {
            return StoredHttpCapture.LIST_SCHEMA.query(
                    request.withArguments(paging),
                    projects.stream().flatMap(captureStore::scan).filter(filter).map(heap::retain),
                    StoredHttpCapture::summary);
        }
    }

    /** Charges a list query to the request heap budget: all ids, plus the summaries up to the end of the page. */
    private static final class ListHeapReservation implements AutoCloseable {
        /** The estimated heap cost of a matching row, without its summary. */
        private static final int ID_BYTES = 128;

        private final ExtensionRequest.Heap heap;
        private int summariesLeft;
        private long reservedBytes;

        ListHeapReservation(ExtensionRequest request) {
            heap = request.heap();
            summariesLeft = ListQuerySchema.offset(request) + ListQuerySchema.limit(request);
        }

        /** Reserves heap for the row and returns it without its query, headers and bodies. */
        StoredHttpCapture retain(StoredHttpCapture row) {
            long bytes = ID_BYTES + (summariesLeft-- > 0 ? row.heapBytes() : 0);
            if (!heap.tryReserve(bytes)) {
                throw new SynapException(
                        ErrorCode.OVERLOADED,
                        "the server has no memory for this list; retry later, add a filter, or page with the cursor");
            }
            reservedBytes += bytes;
            return row.withoutContent();
        }

        @Override
        public void close() {
            heap.refund(reservedBytes);
        }
    }

    private ExtensionReply delete(ExtensionRequest request) {
        String id = authorizedSnapshotId(request, Permission.CONFIGURE);
        captureStore.remove(id);
        request.caller().audit("replay.deleted", Map.of("project", HttpCaptureStore.projectOf(id), "snapshot", id));
        return ExtensionReply.deleted(id);
    }

    /** Replays a snapshot against the target server. Counts and audits the outcome, including refusals. */
    private ExtensionReply replay(ExtensionRequest request) {
        Map<String, String> auditFields = new HashMap<>();
        try {
            String project = HttpCaptureStore.projectOf(request.text(ID));
            auditFields.put("project", project);
            auditFields.put("snapshot", request.text(ID));
            request.caller().requireReplay(project);
            ObjectNode result = replayer.replay(
                    captureStore.get(authorizedSnapshotId(request, Permission.READ)),
                    RequestCapturePolicy.of(store, project),
                    request,
                    HttpRedactor.of(store, settings),
                    auditFields);
            (result.at("/comparison/same_structure").asBoolean() ? counters.same : counters.different).increment();
            request.caller().audit("replay.sent", auditFields);
            return ExtensionReply.of(result);
        } catch (SynapException e) {
            boolean wasAttempted = e.code() == ErrorCode.REPLAY_FAILED;
            (wasAttempted ? counters.failed : counters.refused).increment();
            auditFields.put("reason", HttpRedactor.of(store, settings).redactField("", String.valueOf(e.getMessage())));
            request.caller().audit(wasAttempted ? "replay.failed" : "replay.refused", auditFields);
            throw e;
        }
    }

    private ExtensionReply configure(ExtensionRequest request) {
        String project = request.project();
        if (request.has(TARGET)) {
            // The default target receives other users' replays, including any secrets that they supply.
            request.caller().requireReplay(project);
            if (!request.text(TARGET).isEmpty()) {
                var _ = new ReplayTargetAllowlist(settings).checkBaseUrl(request.text(TARGET));
            }
        }
        store.metadata().addToProject(project, () -> {
            RequestCapturePolicy policy =
                    RequestCapturePolicy.of(store, project).updatedFrom(request);
            store.metadata().put(RequestCapturePolicy.KIND, project, "", policy);
        });
        return replyWithSettings(project);
    }

    private ExtensionReply replyWithSettings(String project) {
        return ExtensionReply.of(SnakeCaseJson.object()
                .put("project", project)
                .<ObjectNode>setAll(SnakeCaseJson.object(RequestCapturePolicy.of(store, project)))
                .set("statistics", captureStore.statistics(project)));
    }
}
