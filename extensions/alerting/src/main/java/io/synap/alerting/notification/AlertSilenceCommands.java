package io.synap.alerting.notification;

import static io.synap.alerting.descriptor.NotificationDescriptors.COMMENT;
import static io.synap.alerting.descriptor.NotificationDescriptors.DURATION_MS;
import static io.synap.alerting.descriptor.NotificationDescriptors.ENDS_MS;
import static io.synap.alerting.descriptor.NotificationDescriptors.MATCHERS;
import static io.synap.alerting.descriptor.NotificationDescriptors.STARTS_MS;
import static io.synap.logs.descriptor.LogCommandFields.ID;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.protocol.error.ErrorCode;
import java.util.Map;
import java.util.UUID;

/** Creates, lists and deletes the silences of a project. Thread-safe. */
final class AlertSilenceCommands {
    private static final int SILENCES_MAX = 100;
    private static final int ALL_SILENCES_MAX = 5000;
    private static final long DURATION_MILLIS_MAX = NotificationDescriptors.DURATION_MS.max();

    private record Row(AlertSilence silence, String state) {}

    private static final ListQuerySchema<Row> LIST_SCHEMA = ListQuerySchema.<Row>of(
                    "id", row -> row.silence().id())
            .text("state", Row::state)
            .text("comment", row -> row.silence().comment())
            .time("starts_ms", row -> row.silence().startsMs())
            .time("ends_ms", row -> row.silence().endsMs())
            .searching("comment")
            .orderedBy("ends_ms", /* descending= */ true);

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;

    AlertSilenceCommands(LogProjectStore store) {
        this.store = store;
        this.metadata = store.metadata();
    }

    void register(ExtensionHandler.Registry handlers) {
        handlers.add(NotificationDescriptors.CREATE_SILENCE, request -> metadata.exclusively(() -> create(request)));
        handlers.add(NotificationDescriptors.LIST_SILENCES, this::list);
        handlers.add(NotificationDescriptors.DELETE_SILENCE, this::delete);
    }

    private ExtensionReply create(ExtensionRequest request) {
        String project = store.projectId(request);
        long now = store.nowMillis();
        if (request.has(ENDS_MS) == request.has(DURATION_MS)) {
            throw ExtensionRequest.invalid("a silence needs either ends_ms or duration_ms");
        }
        long startMillis = request.integer(STARTS_MS, now, 0, now + DURATION_MILLIS_MAX);
        long effectiveStartMillis = Math.max(startMillis, now);
        long endMillis = request.integer(
                ENDS_MS,
                effectiveStartMillis + request.integer(DURATION_MS, 0),
                effectiveStartMillis + 1,
                effectiveStartMillis + DURATION_MILLIS_MAX);
        AlertSilence silence = new AlertSilence(
                project,
                ResourceIds.checkId(
                        "silence", request.text(ID, UUID.randomUUID().toString())),
                AlertArgumentParser.parseLabels(request, MATCHERS, Map.of()),
                startMillis,
                endMillis,
                request.singleLineText(COMMENT, ""));
        metadata.list(AlertSilence.KIND, project).stream()
                .filter(existing -> existing.endsMs() <= now)
                .forEach(ended -> metadata.remove(AlertSilence.KIND, project, ended.id()));
        AlertArgumentParser.checkCanCreate(
                metadata, AlertSilence.KIND, project, silence.id(), SILENCES_MAX, ALL_SILENCES_MAX);
        metadata.put(AlertSilence.KIND, project, silence.id(), silence);
        return ExtensionReply.of(toJson(new Row(silence, silence.state(now))));
    }

    private ExtensionReply list(ExtensionRequest request) {
        long now = store.nowMillis();
        return LIST_SCHEMA.query(
                request,
                metadata.list(AlertSilence.KIND, store.projectId(request)).stream()
                        .map(silence -> new Row(silence, silence.state(now))),
                AlertSilenceCommands::toJson);
    }

    private ExtensionReply delete(ExtensionRequest request) {
        String project = store.projectId(request);
        String id = request.text(ID);
        var _ = metadata.get(AlertSilence.KIND, project, id, ErrorCode.SILENCE_NOT_FOUND);
        metadata.remove(AlertSilence.KIND, project, id);
        return ExtensionReply.deleted(id);
    }

    private static ObjectNode toJson(Row row) {
        return SnakeCaseJson.object(row.silence()).put("state", row.state());
    }
}
