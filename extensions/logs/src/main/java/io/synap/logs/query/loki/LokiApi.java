package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonMappingException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LokiDescriptors;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.query.index.LogSearchIndex;
import io.synap.logs.query.logql.LogQlQuery;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.util.List;

/** The commands of Loki's query API. Thread-safe. */
public final class LokiApi {
    /** The name prefix of the Loki commands, whose errors are sent as plain text. */
    public static final String PREFIX = "logs.loki_";

    /** The request header that selects the response encoding. */
    public static final String FLAGS = "x-loki-response-encoding-flags";

    /** The request header in which Grafana names the app that sends a query. */
    static final String TAGS = "x-query-tags";

    /** The flag for metadata and parsed labels beside each line. */
    public static final String CATEGORIZE = "categorize-labels";

    /** The Loki version to report. Clients enable features by it. */
    private static final String LOKI_VERSION = "3.5.0";

    /** Writes the members of a response object. */
    private interface Route {
        void respond(LokiRequest lokiRequest) throws IOException;
    }

    private final LogProjectStore store;
    private final LogSearchIndex index;

    public LokiApi(LogProjectStore store, LogSearchIndex index) {
        this.store = store;
        this.index = index;
    }

    /** Returns the requested project, or "default" if the request names none. */
    public static String project(String requestedProject) {
        return requestedProject.isEmpty() ? "default" : requestedProject;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LokiDescriptors.LOKI_QUERY, handler(LokiQueryExecutor::instant));
        handlers.add(LokiDescriptors.LOKI_QUERY_RANGE, handler(LokiQueryExecutor::range));
        handlers.add(LokiDescriptors.LOKI_LABELS, handler(LokiLabelQueries::labels));
        handlers.add(LokiDescriptors.LOKI_LABEL_VALUES, handler(LokiLabelQueries::values));
        handlers.add(LokiDescriptors.LOKI_SERIES, handler(LokiLabelQueries::series));
        handlers.add(LokiDescriptors.LOKI_STATS, handler(LokiLabelQueries::stats));
        handlers.add(
                LokiDescriptors.LOKI_VOLUME, handler(lokiRequest -> new LokiVolumeQuery(lokiRequest).writeTotals()));
        handlers.add(
                LokiDescriptors.LOKI_VOLUME_RANGE,
                handler(lokiRequest -> new LokiVolumeQuery(lokiRequest).writeRange()));
        handlers.add(
                LokiDescriptors.LOKI_PATTERNS,
                handler(lokiRequest -> new LokiPatternQuery(
                                lokiRequest, new StoredPatternReader(store.rooms(lokiRequest.project())))
                        .writeResponse()));
        handlers.add(LokiDescriptors.LOKI_DETECTED_LABELS, handler(LokiLabelQueries::detectedLabels));
        handlers.add(
                LokiDescriptors.LOKI_DETECTED_FIELDS,
                handler(lokiRequest -> new LokiDetectedFields(lokiRequest).writeFields()));
        handlers.add(
                LokiDescriptors.LOKI_FIELD_VALUES,
                handler(lokiRequest -> new LokiDetectedFields(lokiRequest).writeValues()));
        handlers.add(
                LokiDescriptors.LOKI_BUILD_INFO,
                handler(lokiRequest -> lokiRequest.out().writeStringField("version", LOKI_VERSION)));
        handlers.add(LokiDescriptors.LOKI_DRILLDOWN_LIMITS, handler(LokiApi::writeDrilldownLimits));
    }

    /**
     * Writes the limits and features by which Logs Drilldown sets up its pages. They lack {@code retention_period}, which
     * would hide longer time ranges: retention counts from a line's receipt, and its timestamp can be much older.
     */
    private static void writeDrilldownLimits(LokiRequest request) throws IOException {
        request.out()
                .writeObjectField(
                        "limits",
                        SnakeCaseJson.object()
                                .put("discover_log_levels", true)
                                .put("max_entries_limit_per_query", LokiParameters.LINES_MAX)
                                .put("max_query_series", LogQlQuery.SERIES_MAX)
                                .put("metric_aggregation_enabled", false)
                                .put("volume_enabled", true));
        request.out().writeBooleanField("pattern_ingester_enabled", true);
        request.out().writeStringField("version", LOKI_VERSION);
    }

    private ExtensionHandler handler(Route route) {
        return request -> execute(request, route);
    }

    private ExtensionReply execute(ExtensionRequest request, Route route) throws IOException {
        String project = project(request.projectOrTenantHeader());
        request.caller().require(Permission.READ, project);
        // Throws if the project does not exist.
        var _ = store.rooms(ResourceIds.checkId("project", project));
        LokiParameters parameters = LokiParameters.of(request, store.clock().instant());
        try (LokiResponseBuffer response = new LokiResponseBuffer(request.heap())) {
            IndexedLogQlSource source = new IndexedLogQlSource(
                    store, index, project, store.settings().index().searchTimeMax(), response::reserve);
            // The generator is not closed, because closing would write again after a rejected write. It holds only
            // heap.
            JsonGenerator out = SnakeCaseJson.MAPPER.createGenerator(response);
            out.writeStartObject();
            route.respond(new LokiRequest(project, parameters, request.header(TAGS), source, out));
            List<String> warnings = source.warnings();
            if (!warnings.isEmpty()) {
                out.writeObjectField("warnings", warnings);
            }
            out.writeEndObject();
            out.flush();
            return response.reply();
        } catch (JsonMappingException e) {
            // Jackson wraps exceptions from the response buffer.
            if (e.getCause() instanceof SynapException refusal) {
                throw refusal;
            }
            throw e;
        }
    }
}
