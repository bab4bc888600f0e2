package io.synap.logs.ingest.source;

import static io.synap.logs.descriptor.LogCommandFields.DELETED;
import static io.synap.logs.descriptor.LogCommandFields.HARD;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogSourceDescriptors;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.logs.store.LogSourceProgress;
import java.util.Map;
import java.util.UUID;

/** Creates, lists, stops, starts and deletes the sources of a project. Thread-safe. */
public final class LogSourceCommands {
    private static final String HIDDEN = "***";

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

    private final LogProjectStore store;
    private final LogSourceSupervisor sources;

    public LogSourceCommands(LogProjectStore store, LogSourceSupervisor sources) {
        this.store = store;
        this.sources = sources;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogSourceDescriptors.CREATE_SOURCE, this::create);
        handlers.add(LogSourceDescriptors.LIST_SOURCES, this::list);
        handlers.add(LogSourceDescriptors.GET_SOURCE, this::get);
        handlers.add(
                LogSourceDescriptors.STOP_SOURCE, request -> show(sources.stop(request.project(), request.text(ID))));
        handlers.add(
                LogSourceDescriptors.START_SOURCE, request -> show(sources.start(request.project(), request.text(ID))));
        handlers.add(
                LogSourceDescriptors.DELETE_SOURCE,
                request -> show(sources.delete(request.project(), request.text(ID), request.flag(HARD))));
    }

    private ExtensionReply create(ExtensionRequest request) {
        var _ = store.metadata().project(request.project());
        String name = request.text(NAME, "");
        String id = LogProjectStore.isId(name) ? name : UUID.randomUUID().toString();
        LogSourceDefinition source = LogSourceDefinitionParser.of(request, id, store.nowMillis());
        sources.create(source);
        return show(source);
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag(DELETED);
        Map<String, LogSourceProgress> counts = store.rooms(request.project()).sources();
        return FIELDS.answer(
                request,
                store.metadata().list(LogSourceDefinition.KIND, request.project()).stream()
                        .filter(source -> (source.deletedMillis() != 0) == deleted)
                        .map(source -> row(source, counts)),
                LogSourceCommands::json);
    }

    private ExtensionReply get(ExtensionRequest request) {
        LogSourceDefinition source = sources.find(request.project(), request.text(ID));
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
        json.set("problems", SnakeCaseJson.tree(counts.problems()));
        json.set("formats", SnakeCaseJson.tree(counts.formats()));
        return json;
    }
}
