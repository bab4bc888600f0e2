package io.synap.logs.ingest.source;

import static io.synap.logs.descriptor.LogCommandFields.DELETED;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogSourceDescriptors;
import io.synap.logs.store.IngestProblem;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.LogSourceProgress;
import io.synap.protocol.text.InvalidTextCounter;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** Creates, lists, stops, starts and deletes the sources of a project. Thread-safe. */
public final class LogSourceCommands {
    private static final String REDACTED = "***";

    private record Row(LogSourceDefinition source, LogSourceStatus status, LogSourceProgress progress) {}

    private static final ListQuerySchema<Row> FIELDS = ListQuerySchema.<Row>of(
                    "id", row -> row.source().id())
            .text("name", row -> row.source().name())
            .text("type", row -> row.source().type())
            .text("state", row -> row.status().state())
            .text("path", row -> row.source().path())
            .integer(
                    "port",
                    row -> row.source().port() == 0 ? null : (long) row.source().port())
            .integer("lines", row -> row.progress().lines())
            .integer("bytes", row -> row.progress().bytes())
            .time("last_ms", row -> row.progress().lastMillis())
            .time("created_ms", row -> row.source().createdMillis())
            .time("deleted_ms", row -> row.source().deletedMillis())
            .searching("id", "name", "path");

    private final LogProjectStore store;
    private final LogSourceSupervisor supervisor;

    public LogSourceCommands(LogProjectStore store, LogSourceSupervisor supervisor) {
        this.store = store;
        this.supervisor = supervisor;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogSourceDescriptors.CREATE_SOURCE, this::create);
        handlers.add(LogSourceDescriptors.LIST_SOURCES, this::list);
        handlers.add(LogSourceDescriptors.GET_SOURCE, this::get);
        handlers.add(
                LogSourceDescriptors.STOP_SOURCE,
                request -> toReply(supervisor.stopSource(request.project(), request.text(ID))));
        handlers.add(
                LogSourceDescriptors.START_SOURCE,
                request -> toReply(supervisor.startSource(request.project(), request.text(ID))));
        handlers.add(
                LogSourceDescriptors.DELETE_SOURCE,
                request -> toReply(supervisor.delete(
                        request.project(), request.text(ID), request.flag(LogSourceDescriptors.HARD))));
    }

    private ExtensionReply create(ExtensionRequest request) {
        var _ = store.metadata().project(request.project());
        String name = request.text(NAME, "");
        String id = ResourceIds.isId(name) ? name : UUID.randomUUID().toString();
        LogSourceDefinition source = LogSourceDefinitionParser.parse(request, id, store.nowMillis());
        supervisor.create(source);
        return toReply(source);
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag(DELETED);
        Map<String, LogSourceProgress> progress = store.rooms(request.project()).readSourceProgress();
        return FIELDS.query(
                request,
                store.metadata().list(LogSourceDefinition.KIND, request.project()).stream()
                        .filter(source -> (source.deletedMillis() != 0) == deleted)
                        .map(source -> row(source, progress)),
                LogSourceCommands::toJson);
    }

    private ExtensionReply get(ExtensionRequest request) {
        LogSourceDefinition source = supervisor.requireSource(request.project(), request.text(ID));
        if (source.deletedMillis() != 0) {
            throw LogSourceSupervisor.notFound(source.id());
        }
        return toReply(source);
    }

    private ExtensionReply toReply(LogSourceDefinition source) {
        return ExtensionReply.of(
                toJson(row(source, store.rooms(source.project()).readSourceProgress())));
    }

    private Row row(LogSourceDefinition source, Map<String, LogSourceProgress> progress) {
        return new Row(
                source,
                supervisor.status(source),
                progress.getOrDefault(source.id(), LogSourceProgress.none(source.id())));
    }

    private static String reasonOf(Row row) {
        long invalid = row.progress().problems().getOrDefault(IngestProblem.INVALID_TEXT.text(), 0L);
        boolean takesEncoding = LogSourceType.named(row.source().type())
                .filter(type -> type.accepts("encoding"))
                .isPresent();
        return row.status().reason().isEmpty() && invalid > 0 && takesEncoding
                ? InvalidTextCounter.warning(invalid, "the option 'encoding' of the source")
                : row.status().reason();
    }

    private static ObjectNode toJson(Row row) {
        LogSourceDefinition source = row.source();
        LogSourceProgress progress = row.progress();
        ObjectNode json = SnakeCaseJson.object()
                .put("project", source.project())
                .put("id", source.id())
                .put("name", source.name())
                .put("type", source.type())
                .put("port", source.port())
                .put("protocol", source.protocol())
                .put("path", source.path())
                .put("from", source.from())
                .put("command", source.command())
                // The query string can contain a secret token.
                .put("url", source.url().replaceFirst("\\?.+", "?" + REDACTED))
                .put("interval_ms", source.intervalMillis())
                .put("encoding", Objects.requireNonNullElse(source.encoding(), ""))
                .put("state", row.status().state())
                .put("reason", reasonOf(row))
                .put("retries", row.status().retries())
                .put("retry_ms", row.status().retryMillis())
                .put("created_ms", source.createdMillis())
                .put("deleted_ms", source.deletedMillis())
                .put("first_ms", progress.firstMillis())
                .put("last_ms", progress.lastMillis());
        // Omit the fields that do not apply, which are 0 or empty.
        json.properties()
                .removeIf(field -> field.getValue().isNumber()
                        ? field.getValue().longValue() == 0
                        : field.getValue().asText().isEmpty());
        source.headers()
                .keySet()
                .forEach(name -> json.withObjectProperty("headers").put(name, REDACTED));
        json.put("lines", progress.lines()).put("entries", progress.entries()).put("bytes", progress.bytes());
        json.set("problems", SnakeCaseJson.tree(progress.problems()));
        json.set("formats", SnakeCaseJson.tree(progress.formats()));
        return json;
    }
}
