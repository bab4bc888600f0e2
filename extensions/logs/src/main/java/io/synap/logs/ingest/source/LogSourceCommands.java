package io.synap.logs.ingest.source;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.LogSourceProgress;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Creates, lists, stops, starts and deletes the sources of a project. Thread-safe. */
public final class LogSourceCommands {
    private static final String HIDDEN = "***";
    private static final String ALL = LogCommand.PROJECT + "/streaming/sources";
    private static final String ONE = ALL + "/{id}";
    private static final String NAMED = "project:string id:string";
    private static final String SHOWN = NAMED + " name:string type:string " + SourceDefinitionParser.ARGUMENTS
            + " state:string reason?:string retries?:integer retry_ms?:integer created_ms:integer deleted_ms?:integer"
            + " lines:integer entries:integer bytes:integer problems:object formats:object first_ms?:integer"
            + " last_ms?:integer";

    private record Row(LogSourceDefinition source, LogSourceStatus status, LogSourceProgress counts) {}

    private static final ListQuerySchema<Row> FIELDS = ListQuerySchema.<Row>of(
                    "id", row -> row.source().id())
            .text("name", row -> row.source().name())
            .text("type", row -> row.source().type())
            .text("state", row -> row.status().state())
            .text("path", row -> row.source().path())
            .integer(
                    "port",
                    row -> row.source().port() == 0 ? null : (long) row.source().port())
            .integer("lines", row -> row.counts().lines())
            .integer("bytes", row -> row.counts().bytes())
            .time("last_ms", row -> row.counts().lastMillis())
            .time("created_ms", row -> row.source().createdMillis())
            .time("deleted_ms", row -> row.source().deletedMillis())
            .searching("id", "name", "path");

    private static final LogCommand CREATE = LogCommand.of(
                    "logs.create_source", ProjectPermission.CONFIGURE, "Creates a source of a project, and starts it.")
            .at("POST", ALL)
            .takes("project:string type:string id?:string name?:string " + SourceDefinitionParser.ARGUMENTS)
            .answers(SHOWN)
            .status(201);
    private static final LogCommand LIST =
            FIELDS.declare(LogCommand.of("logs.list_sources", ProjectPermission.READ, "Lists the sources of a project.")
                    .at("GET", ALL)
                    .takes("project:string deleted?:boolean"));
    private static final LogCommand GET = LogCommand.of(
                    "logs.get_source", ProjectPermission.READ, "Shows a source with its state and its counts.")
            .at("GET", ONE)
            .takes(NAMED)
            .answers(SHOWN);
    private static final LogCommand STOP = LogCommand.of(
                    "logs.stop_source", ProjectPermission.CONFIGURE, "Stops a source.")
            .at("POST", ONE + "/stop")
            .takes(NAMED)
            .answers(SHOWN);
    private static final LogCommand START = LogCommand.of(
                    "logs.start_source",
                    ProjectPermission.CONFIGURE,
                    "Starts a source that is stopped, failing or deleted softly.")
            .at("POST", ONE + "/start")
            .takes(NAMED)
            .answers(SHOWN);
    private static final LogCommand DELETE = LogCommand.of(
                    "logs.delete_source", ProjectPermission.CONFIGURE, "Stops and deletes a source; its records stay.")
            .at("DELETE", ONE)
            .takes(NAMED + " hard?:boolean")
            .answers(SHOWN);

    public static final List<LogCommand> COMMANDS = List.of(CREATE, LIST, GET, STOP, START, DELETE);

    private final LogProjectStore store;
    private final LogSourceSupervisor sources;

    public LogSourceCommands(LogProjectStore store, LogSourceSupervisor sources) {
        this.store = store;
        this.sources = sources;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                CREATE,
                this::create,
                LIST,
                this::list,
                GET,
                this::get,
                STOP,
                request -> show(sources.stop(request.project(), request.text("id"))),
                START,
                request -> show(sources.start(request.project(), request.text("id"))),
                DELETE,
                request -> show(sources.delete(request.project(), request.text("id"), request.flag("hard"))));
    }

    private ExtensionReply create(ExtensionRequest request) {
        var _ = store.catalogue().project(request.project());
        String name = request.text("name", "");
        String id = LogProjectStore.isId(name) ? name : UUID.randomUUID().toString();
        LogSourceDefinition source =
                SourceDefinitionParser.of(request, id, store.clock().millis());
        sources.create(source);
        return show(source);
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag("deleted");
        Map<String, LogSourceProgress> counts = store.rooms(request.project()).sources();
        return FIELDS.answer(
                request,
                store.catalogue().list(LogSourceDefinition.KIND, request.project()).stream()
                        .filter(source -> (source.deletedMillis() != 0) == deleted)
                        .map(source -> row(source, counts)),
                LogSourceCommands::json);
    }

    private ExtensionReply get(ExtensionRequest request) {
        LogSourceDefinition source = sources.find(request.project(), request.text("id"));
        if (source.deletedMillis() != 0) {
            throw LogSourceSupervisor.notFound(source.id());
        }
        return show(source);
    }

    private ExtensionReply show(LogSourceDefinition source) {
        return ExtensionReply.of(json(row(source, store.rooms(source.project()).sources())));
    }

    private Row row(LogSourceDefinition source, Map<String, LogSourceProgress> counts) {
        return new Row(
                source, sources.status(source), counts.getOrDefault(source.id(), LogSourceProgress.none(source.id())));
    }

    private static ObjectNode json(Row row) {
        LogSourceDefinition source = row.source();
        LogSourceProgress counts = row.counts();
        ObjectNode json = SnakeCaseJson.MAPPER
                .createObjectNode()
                .put("project", source.project())
                .put("id", source.id())
                .put("name", source.name())
                .put("type", source.type())
                .put("port", source.port())
                .put("protocol", source.protocol())
                .put("path", source.path())
                .put("from", source.from())
                .put("command", source.command())
                // A query can have a token.
                .put("url", source.url().replaceFirst("\\?.+", "?" + HIDDEN))
                .put("interval_ms", source.intervalMillis())
                .put("state", row.status().state())
                .put("reason", row.status().reason())
                .put("retries", row.status().retries())
                .put("retry_ms", row.status().retryMillis())
                .put("created_ms", source.createdMillis())
                .put("deleted_ms", source.deletedMillis())
                .put("first_ms", counts.firstMillis())
                .put("last_ms", counts.lastMillis());
        json.properties()
                .removeIf(each -> each.getValue().isNumber()
                        ? each.getValue().longValue() == 0
                        : each.getValue().asText().isEmpty());
        source.headers()
                .keySet()
                .forEach(name -> json.withObjectProperty("headers").put(name, HIDDEN));
        json.put("lines", counts.lines()).put("entries", counts.entries()).put("bytes", counts.bytes());
        json.set("problems", SnakeCaseJson.MAPPER.valueToTree(counts.problems()));
        json.set("formats", SnakeCaseJson.MAPPER.valueToTree(counts.formats()));
        return json;
    }
}
