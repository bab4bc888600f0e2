package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonMappingException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LokiDescriptors;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.query.index.LogIndex;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The commands of Loki's query API. Thread-safe. */
public final class LokiApi {
    /** The start of their names. Their errors are plain text. */
    public static final String PREFIX = "logs.loki_";

    /** The header with which a client asks for a form of results. */
    public static final String FLAGS = "x-loki-response-encoding-flags";

    /** The flag for metadata and parsed labels beside each line. */
    public static final String CATEGORIZE = "categorize-labels";

    /** Clients choose their features by it. */
    private static final String LOKI_VERSION = "3.5.0";

    /** Writes the members of an answer. */
    private interface Route {
        void answer(LokiRequest call) throws IOException;
    }

    private final LogProjectStore store;
    private final LogIndex index;

    public LokiApi(LogProjectStore store, LogIndex index) {
        this.store = store;
        this.index = index;
    }

    /** The project of a request that names this one, which can be empty. */
    public static String project(String named) {
        return named.isEmpty() ? "default" : named;
    }

    public Map<CommandSpec, ExtensionHandler> handlers() {
        return Map.ofEntries(
                handler(LokiDescriptors.LOKI_QUERY, LokiQueryExecutor::instant),
                handler(LokiDescriptors.LOKI_QUERY_RANGE, LokiQueryExecutor::range),
                handler(LokiDescriptors.LOKI_LABELS, LokiLabelQueries::labels),
                handler(LokiDescriptors.LOKI_LABEL_VALUES, LokiLabelQueries::values),
                handler(LokiDescriptors.LOKI_SERIES, LokiLabelQueries::series),
                handler(LokiDescriptors.LOKI_STATS, LokiLabelQueries::stats),
                handler(LokiDescriptors.LOKI_VOLUME, call -> new LokiVolumeQuery(call).total()),
                handler(LokiDescriptors.LOKI_VOLUME_RANGE, call -> new LokiVolumeQuery(call).range()),
                handler(
                        LokiDescriptors.LOKI_PATTERNS,
                        call -> new LokiPatternQuery(call, new StoredPatternReader(store.rooms(call.project())))
                                .answer()),
                handler(LokiDescriptors.LOKI_DETECTED_LABELS, LokiLabelQueries::detectedLabels),
                handler(LokiDescriptors.LOKI_DETECTED_FIELDS, call -> new LokiDetectedFields(call).names()),
                handler(LokiDescriptors.LOKI_FIELD_VALUES, call -> new LokiDetectedFields(call).values()),
                handler(LokiDescriptors.LOKI_BUILD_INFO, call -> call.out().writeStringField("version", LOKI_VERSION)));
    }

    private Map.Entry<CommandSpec, ExtensionHandler> handler(CommandSpec command, Route route) {
        return Map.entry(command, request -> answer(request, route));
    }

    private ExtensionReply answer(ExtensionRequest request, Route route) throws IOException {
        String project = project(request.namedProject());
        request.caller().require(Permission.READ, project);
        var _ = store.rooms(LogProjectStore.checkId("project", project));
        LokiParameters parameters = LokiParameters.of(request, store.clock().instant());
        try (LokiResponseBuffer answer = new LokiResponseBuffer(request.heap())) {
            IndexedLineSource lines = new IndexedLineSource(
                    store, index, project, store.settings().index().searchTimeMax(), answer::reserve);
            // It is not closed, because that would write again after a refusal. It holds only heap.
            JsonGenerator out = SnakeCaseJson.MAPPER.createGenerator(answer);
            out.writeStartObject();
            route.answer(new LokiRequest(project, parameters, lines, out));
            List<String> warnings = lines.warnings();
            if (!warnings.isEmpty()) {
                out.writeObjectField("warnings", warnings);
            }
            out.writeEndObject();
            out.flush();
            return answer.reply();
        } catch (JsonMappingException wrapped) {
            // Jackson wraps a refusal of the answer.
            if (wrapped.getCause() instanceof SynapException refusal) {
                throw refusal;
            }
            throw wrapped;
        }
    }
}
