package io.synap.monitoring.trace;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.extension.http.HttpRequestRecord;
import io.synap.extension.text.TextTruncation;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.replay.HttpCaptureStore;
import io.synap.monitoring.request.RequestRecordDecoder;
import io.synap.monitoring.request.RequestRecordEncoder;
import io.synap.monitoring.request.RequestRecordStore;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Scans a project's request records for the ids of a trace, newest first. Confined to one thread. */
final class TraceRequestSearch implements TraceSearchState.Scan {
    private static final int SNAPSHOTS_MAX = 1000;

    private final RequestRecordStore recordStore;
    private final TraceSearchState searchState;
    private final String project;

    /** The ids in the form in which records store them. */
    private final Set<String> ids;

    private From position = From.last();

    TraceRequestSearch(LogProjectStore store, TraceSearchState searchState, String project, Set<String> ids) {
        this.recordStore = new RequestRecordStore(store, project);
        this.searchState = searchState;
        this.project = project;
        this.ids = ids.stream()
                .map(id -> TextTruncation.truncateWithHash(id, HttpRequestRecord.TEXT_CHARS_MAX))
                .collect(Collectors.toSet());
    }

    @Override
    public boolean readNextPage() {
        List<RoomEvent<byte[]>> events = recordStore.readBackwards(position);
        for (RoomEvent<byte[]> event : events) {
            if (RequestRecordEncoder.canOverlap(event, searchState.fromMillis, searchState.toMillis)) {
                RequestRecordDecoder.records(event).stream()
                        .filter(request -> ids.contains(request.correlationId())
                                || ids.contains(request.traceId())
                                || ids.contains(request.id()))
                        .forEach(request -> searchState.add(node(request)));
            }
        }
        if (events.isEmpty() || events.getLast().offset() == 0) {
            return false;
        }
        position = From.offset(events.getLast().offset() - 1);
        return true;
    }

    private TraceTreeNode node(HttpRequestRecord record) {
        TraceTreeNode node = new TraceTreeNode(
                        TraceTreeNode.Kind.REQUEST,
                        project + " " + record,
                        record.id(),
                        record.timeMillis(),
                        record.method() + " " + record.path())
                .status(Integer.toString(record.status()), record.status() >= 500)
                .text("project", project)
                .text("service", record.service())
                .text("endpoint", record.endpoint())
                .text("span_id", record.spanId())
                .correlation(record.correlationId())
                .causedBy(record.causationId())
                .inSpan(record.traceId(), record.parentSpanId());
        node.json.put("duration_ms", record.durationMillis());
        if (!record.spanId().isEmpty()) {
            node.names.addAll(List.of(TraceTreeNode.spanName(record.traceId(), record.spanId()), record.spanId()));
        }
        return node;
    }

    /**
     * Adds {@code snapshot_id} to each of a project's request nodes that has a snapshot, which is a captured HTTP
     * request and response.
     */
    static void addSnapshots(HttpCaptureStore captureStore, String project, List<TraceTreeNode> requests) {
        Set<String> requestIds = new HashSet<>();
        // The empty correlation id looks up snapshots by request id only. Requests without an id need their correlation
        // or trace id.
        Set<String> correlationIds = new HashSet<>(Set.of(""));
        for (TraceTreeNode request : requests) {
            requestIds.add(request.json.path("id").asText());
            if (!request.json.has("id")) {
                correlationIds.add(request.correlationId.isEmpty() ? request.traceId : request.correlationId);
            }
        }
        Set<ObjectNode> snapshots = new LinkedHashSet<>();
        correlationIds.stream()
                .limit(TraceCommands.IDS_MAX + 1)
                .forEach(id ->
                        snapshots.addAll(captureStore.findRelatedSummaries(project, id, requestIds, SNAPSHOTS_MAX)));
        for (ObjectNode snapshot : snapshots) {
            requests.stream()
                    .filter(request -> !request.json.has("snapshot_id") && isSnapshotOf(snapshot, request.json))
                    .findFirst()
                    .ifPresent(request -> request.json.set("snapshot_id", snapshot.get("id")));
        }
    }

    /**
     * Matches on several fields, because request ids can be duplicated or missing and the snapshot's path is redacted.
     */
    private static boolean isSnapshotOf(ObjectNode snapshot, ObjectNode request) {
        return snapshot.path("time_ms").asLong() == request.path("time_ms").asLong()
                && snapshot.path("request_id")
                        .asText("")
                        .equals(request.path("id").asText())
                && Stream.of("duration_ms", "status", "service", "span_id", "correlation_id")
                        .allMatch(name -> snapshot.path(name)
                                .asText("")
                                .equals(request.path(name).asText()));
    }
}
