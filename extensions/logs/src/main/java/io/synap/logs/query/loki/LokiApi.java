package io.synap.logs.query.loki;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonMappingException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.mining.pattern.StoredPatternReader;
import io.synap.logs.query.index.LogIndex;
import io.synap.logs.store.LogProjectStore;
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

    static final String ROOT = "/loki/api/v1/";

    /** Clients choose their features by it. */
    private static final String LOKI_VERSION = "3.5.0";

    private static final String RANGE = " start?:string end?:string since?:string";
    private static final String SELECTOR = "query?:string" + RANGE;
    private static final String SAMPLE = SELECTOR + " limit?:integer line_limit?:integer";
    private static final String VOLUMES = SELECTOR + " limit?:integer targetLabels?:string aggregateBy?:string";

    private static final LogCommand QUERY =
            command("query", "query", "the values of a metric query at one time", "query?:string time?:string");
    private static final LogCommand QUERY_RANGE = command(
            "query_range",
            "query_range",
            "the lines or the series of a query",
            SELECTOR + " step?:string interval?:string limit?:integer direction?:string");
    private static final LogCommand LABELS = command("labels", "labels", "the names of labels", SELECTOR);
    private static final LogCommand VALUES =
            command("label_values", "label/{name}/values", "the values of a label", "name:string " + SELECTOR);
    private static final LogCommand SERIES =
            command("series", "series", "the labels of streams", "match?:string" + RANGE);
    private static final LogCommand STATS = command("stats", "index/stats", "the size of streams", SELECTOR);
    private static final LogCommand VOLUME = command("volume", "index/volume", "the bytes of lines by labels", VOLUMES);
    private static final LogCommand VOLUME_RANGE =
            command("volume_range", "index/volume_range", "the bytes of lines over time", VOLUMES + " step?:string");
    private static final LogCommand PATTERNS =
            command("patterns", "patterns", "the patterns of lines over time", SELECTOR + " step?:string");
    private static final LogCommand DETECTED_LABELS =
            command("detected_labels", "detected_labels", "the number of values of each label", SELECTOR);
    private static final LogCommand FIELDS =
            command("detected_fields", "detected_fields", "the fields of the latest lines", SAMPLE);
    private static final LogCommand FIELD_VALUES =
            command("field_values", "detected_field/{name}/values", "the values of a field", "name:string " + SAMPLE);
    private static final LogCommand BUILD = read("build_info", "status/buildinfo", "the version of the API", "");

    public static final List<LogCommand> COMMANDS = List.of(
            QUERY,
            QUERY_RANGE,
            LABELS,
            VALUES,
            SERIES,
            STATS,
            VOLUME,
            VOLUME_RANGE,
            PATTERNS,
            DETECTED_LABELS,
            FIELDS,
            FIELD_VALUES,
            BUILD);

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

    private static LogCommand read(String name, String path, String answer, String takes) {
        return LogCommand.of(PREFIX + name, ProjectPermission.READ, "Returns " + answer + ", as Loki does.")
                .at("GET", LogCommand.PROJECT + ROOT + path)
                .at("GET", ROOT + path)
                .takes(("project?:string " + takes).strip())
                .answersAs("application/json", "text/plain")
                .reading(LogCommand.Body.BYTES);
    }

    /** It also takes its parameters as a form. */
    private static LogCommand command(String name, String path, String answer, String takes) {
        return read(name, path, answer, takes)
                .at("POST", LogCommand.PROJECT + ROOT + path)
                .at("POST", ROOT + path);
    }

    /** The project of a request that names this one, which can be empty. */
    public static String project(String named) {
        return named.isEmpty() ? "default" : named;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.ofEntries(
                handler(QUERY, LokiQueryExecutor::instant),
                handler(QUERY_RANGE, LokiQueryExecutor::range),
                handler(LABELS, LokiLabelQueries::labels),
                handler(VALUES, LokiLabelQueries::values),
                handler(SERIES, LokiLabelQueries::series),
                handler(STATS, LokiLabelQueries::stats),
                handler(VOLUME, call -> new LokiVolumeQuery(call).total()),
                handler(VOLUME_RANGE, call -> new LokiVolumeQuery(call).range()),
                handler(
                        PATTERNS,
                        call -> new LokiPatternQuery(call, new StoredPatternReader(store.rooms(call.project())))
                                .answer()),
                handler(DETECTED_LABELS, LokiLabelQueries::detectedLabels),
                handler(FIELDS, call -> new LokiDetectedFields(call).names()),
                handler(FIELD_VALUES, call -> new LokiDetectedFields(call).values()),
                handler(BUILD, call -> call.out().writeStringField("version", LOKI_VERSION)));
    }

    private Map.Entry<LogCommand, ExtensionHandler> handler(LogCommand command, Route route) {
        return Map.entry(command, request -> answer(request, route));
    }

    private ExtensionReply answer(ExtensionRequest request, Route route) throws IOException {
        String project = project(request.namedProject());
        request.caller().require(ProjectPermission.READ, project);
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
