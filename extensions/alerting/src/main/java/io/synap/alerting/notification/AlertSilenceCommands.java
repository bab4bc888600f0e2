package io.synap.alerting.notification;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MetadataStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Creates, lists and deletes the silences of a project. Thread-safe. */
final class AlertSilenceCommands {
    private static final int SILENCES_MAX = 100;
    private static final int ALL_SILENCES_MAX = 5000;
    private static final long MILLIS_MAX = Duration.ofDays(366).toMillis();
    private static final String ALL = NotificationCommands.ALERTS + "/silences";

    private record Row(AlertSilence silence, String state) {}

    private static final ListQuerySchema<Row> FIELDS = ListQuerySchema.<Row>of(
                    "id", row -> row.silence().id())
            .text("state", Row::state)
            .text("comment", row -> row.silence().comment())
            .time("starts_ms", row -> row.silence().startsMs())
            .time("ends_ms", row -> row.silence().endsMs())
            .searching("comment")
            .orderedBy("ends_ms", true);

    private static final LogCommand CREATE = LogCommand.of(
                    "logs.create_silence",
                    ProjectPermission.CONFIGURE,
                    "Holds back the notifications of some alerts for a time.")
            .at("POST", ALL)
            .takes("project:string id?:string matchers?:object starts_ms?:integer ends_ms?:integer"
                    + " duration_ms?:integer comment?:string")
            .answers("project:string id:string matchers:object starts_ms:integer ends_ms:integer comment:string"
                    + " state:string")
            .status(201);
    private static final LogCommand LIST = FIELDS.declare(
            LogCommand.of("logs.list_silences", ProjectPermission.READ, "Lists the silences of a project.")
                    .at("GET", ALL)
                    .takes("project:string"));
    private static final LogCommand DELETE = LogCommand.of(
                    "logs.delete_silence", ProjectPermission.CONFIGURE, "Deletes a silence.")
            .at("DELETE", ALL + "/{id}")
            .takes(NotificationChannelCommands.NAMED)
            .answers("id:string deleted:boolean");

    static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, DELETE);

    private final LogProjectStore store;
    private final MetadataStore catalogue;

    AlertSilenceCommands(LogProjectStore store) {
        this.store = store;
        this.catalogue = store.catalogue();
    }

    Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                CREATE,
                request -> catalogue.exclusively(() -> create(request)),
                LIST,
                this::list,
                DELETE,
                this::delete);
    }

    private ExtensionReply create(ExtensionRequest request) {
        String project = catalogue.project(request.project()).id();
        long now = store.clock().millis();
        if (request.has("ends_ms") == request.has("duration_ms")) {
            throw ExtensionRequest.invalid("a silence needs either ends_ms or duration_ms");
        }
        long starts = request.integer("starts_ms", now, 0, now + MILLIS_MAX);
        long from = Math.max(starts, now);
        long ends = request.integer(
                "ends_ms", from + request.integer("duration_ms", 0, 1, MILLIS_MAX), from + 1, from + MILLIS_MAX);
        AlertSilence silence = new AlertSilence(
                project,
                LogProjectStore.checkId(
                        "silence", request.text("id", UUID.randomUUID().toString())),
                AlertArgumentParser.labels(request, "matchers", Map.of()),
                starts,
                ends,
                request.line("comment", ""));
        catalogue.list(AlertSilence.KIND, project).stream()
                .filter(each -> each.endsMs() <= now)
                .forEach(ended -> catalogue.remove(AlertSilence.KIND, project, ended.id()));
        AlertArgumentParser.checkFree(
                catalogue, AlertSilence.KIND, project, silence.id(), SILENCES_MAX, ALL_SILENCES_MAX);
        catalogue.put(AlertSilence.KIND, project, silence.id(), silence);
        return ExtensionReply.of(json(new Row(silence, silence.state(now))));
    }

    private ExtensionReply list(ExtensionRequest request) {
        long now = store.clock().millis();
        return FIELDS.answer(
                request,
                catalogue
                        .list(
                                AlertSilence.KIND,
                                catalogue.project(request.project()).id())
                        .stream()
                        .map(silence -> new Row(silence, silence.state(now))),
                AlertSilenceCommands::json);
    }

    private ExtensionReply delete(ExtensionRequest request) {
        String project = catalogue.project(request.project()).id();
        String id = request.text("id");
        if (catalogue.find(AlertSilence.KIND, project, id).isEmpty()) {
            throw new SynapException(ErrorCode.SILENCE_NOT_FOUND, "the project has no silence '" + id + "'");
        }
        catalogue.remove(AlertSilence.KIND, project, id);
        return ExtensionReply.of(Map.of("id", id, "deleted", true));
    }

    private static ObjectNode json(Row row) {
        return SnakeCaseJson.MAPPER.<ObjectNode>valueToTree(row.silence()).put("state", row.state());
    }
}
