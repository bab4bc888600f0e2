package io.synap.logs.ingest.shipper;

import static io.synap.extension.command.LogCommand.PROJECT;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** The commands that ingest log lines. Thread-safe. */
public final class LogLineIngestCommands {
    private static final String RECEIPT = "accepted:integer rejected:integer cut:integer errors:array";

    private static final LogCommand INGEST = LogCommand.of(
                    "logs.ingest", ProjectPermission.WRITE, "Adds lines to a project.")
            .takes("project:string source?:string lines:array")
            .answers(RECEIPT);
    private static final LogCommand PUSH = LogCommand.of(
                    "logs.push",
                    ProjectPermission.WRITE,
                    "Adds the lines of a body to a project: text, NDJSON or JSON.")
            .at("POST", PROJECT + "/logs")
            .takes("project:string source?:string")
            .answers(RECEIPT)
            .reading(LogCommand.Body.BYTES);

    private static final LogCommand LOKI = foreign("logs.loki", "Loki's push", "", "/loki/api/v1/push");
    private static final LogCommand OTLP = foreign("logs.otlp", "OTLP/HTTP", "", "/v1/logs", "/otlp/v1/logs");
    private static final LogCommand GELF = foreign("logs.gelf", "GELF", "", "/gelf");

    /** A client that asks its base URL for the version needs one that is no other route. */
    private static final String ELASTICSEARCH = PROJECT + "/elasticsearch";

    /** Its clients need text in place of JSON if they should repeat a request. */
    public static final String BULK_NAME = "logs.bulk";

    /** {@code /{index}/_bulk} alone would take {@code /queue/_bulk}, which creates a queue. */
    private static final LogCommand BULK = foreign(BULK_NAME, "Elasticsearch's bulk API", " index?:string", "/_bulk")
            .at("POST", PROJECT + "/{index}/_bulk")
            .at("POST", ELASTICSEARCH + "/_bulk")
            .at("POST", ELASTICSEARCH + "/{index}/_bulk");

    private static final LogCommand BULK_INFO = at(
                    LogCommand.of(
                            "logs.bulk_info",
                            ProjectPermission.WRITE,
                            "Answers the checks of Elasticsearch's clients."),
                    "GET",
                    "/_cat/health",
                    "/_cluster/health")
            .at("GET", ELASTICSEARCH)
            .at("GET", ELASTICSEARCH + "/")
            .at("GET", ELASTICSEARCH + "/_cluster/health")
            .at("GET", ELASTICSEARCH + "/_license")
            .takes("project?:string")
            .answersAs("application/json", "text/plain")
            .reading(LogCommand.Body.BYTES);

    public static final List<LogCommand> COMMANDS = List.of(INGEST, PUSH, LOKI, OTLP, GELF, BULK, BULK_INFO);

    private static final String DEFAULT_PROJECT = "default";
    private static final String RETRY_SECONDS = "1";

    /** The worker commits about twice a second. A longer wait would keep the threads from other projects. */
    private static final Duration ROOM_WAIT = Duration.ofSeconds(1);

    /** Half of the threads. The others refuse at once, so that bodies do not pile up on the heap behind a full backlog. */
    private static final int WAITERS_MAX = 8;

    private final LogProjectStore store;
    private final Semaphore waiters = new Semaphore(WAITERS_MAX);
    private final IngestHeapBudget budget =
            new IngestHeapBudget(Runtime.getRuntime().maxMemory() / 5);

    public LogLineIngestCommands(LogProjectStore store) {
        this.store = store;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(
                INGEST, this::ingest,
                PUSH, this::push,
                LOKI, handler(new LokiPushProtocol()),
                OTLP, handler(new OtlpLogsProtocol()),
                GELF, handler(new GelfHttpProtocol()),
                BULK, handler(new ElasticsearchBulkProtocol()),
                BULK_INFO, request -> ElasticsearchBulkProtocol.info());
    }

    private static LogCommand foreign(String name, String protocol, String arguments, String... paths) {
        return at(
                        LogCommand.of(name, ProjectPermission.WRITE, "Adds lines to a project, with " + protocol + "."),
                        "POST",
                        paths)
                .takes("project?:string source?:string" + arguments)
                .answersAs("application/json", "application/x-protobuf", "text/plain")
                .reading(LogCommand.Body.BYTES);
    }

    /** Adds each path as it is, and below a project. */
    public static LogCommand at(LogCommand command, String method, String... paths) {
        LogCommand routed = command;
        for (String path : paths) {
            routed = routed.at(method, path).at(method, PROJECT + path);
        }
        return routed;
    }

    private ExtensionReply ingest(ExtensionRequest request) {
        JsonNode lines = request.arguments().path("lines");
        if (!lines.isArray()) {
            throw ExtensionRequest.invalid("lines must be an array of strings or objects");
        }
        try (IngestHeapBudget.Reservation heap = share(request)) {
            LogIngestBatch ingestBatch = open(request, request.project(), "websocket", heap);
            SynapLogBatchDecoder.read(lines, ingestBatch);
            return ExtensionReply.of(ingestBatch.commit());
        }
    }

    private ExtensionReply push(ExtensionRequest request) throws IOException {
        try (IngestHeapBudget.Reservation heap = share(request)) {
            LogIngestBatch ingestBatch = open(request, request.project(), "http", heap);
            SynapLogBatchDecoder.read(IngestTextDecoder.contentType(request), payload(request, heap), ingestBatch);
            return ExtensionReply.of(ingestBatch.commit());
        }
    }

    private ExtensionHandler handler(IngestProtocol protocol) {
        return refusing(protocol, request -> {
            try (IngestHeapBudget.Reservation heap = share(request)) {
                LogIngestBatch ingestBatch = open(request, project(request), protocol.name(), heap);
                return protocol.receive(request, payload(request, heap), ingestBatch);
            }
        });
    }

    /** Answers a failure in the form of a protocol. */
    public static ExtensionHandler refusing(IngestProtocol protocol, ExtensionHandler handler) {
        return request -> {
            try {
                return handler.handle(request);
            } catch (SynapException failed) {
                return refuse(protocol, request, failed);
            } catch (SynapClientException failed) {
                return refuse(protocol, request, StorageErrorMapper.of(failed));
            }
        };
    }

    /** Several clients retry only after 429 and 503, so every fault of the server is one of these. */
    private static ExtensionReply refuse(IngestProtocol protocol, ExtensionRequest request, SynapException failed) {
        ErrorCode code = failed.code();
        int status = code.httpStatus() >= 500 ? 503 : code.httpStatus();
        ExtensionReply.Bytes refusal =
                protocol.refuse(request, status, code.name(), String.valueOf(failed.getMessage()));
        Map<String, String> headers = new HashMap<>(refusal.headers());
        if (IngestProtocol.isTemporary(status)) {
            headers.put("Retry-After", RETRY_SECONDS);
        }
        return new ExtensionReply.Bytes(status, headers, refusal.body());
    }

    /** The project of a shipper. A missing one is created, because shippers cannot do that. */
    public String project(ExtensionRequest request) {
        String id = request.namedProject().isEmpty() ? DEFAULT_PROJECT : request.namedProject();
        request.caller().require(ProjectPermission.WRITE, id);
        store.ensureProject(id, request.caller().may(ProjectPermission.CONFIGURE, id));
        return id;
    }

    public IngestHeapBudget.Reservation share(ExtensionRequest request) {
        return budget.share(request.heap());
    }

    private LogIngestBatch open(
            ExtensionRequest request, String project, String protocol, IngestHeapBudget.Reservation heap) {
        String source = LogProjectStore.checkId("source", request.text("source", protocol));
        LogIngester ingester = new LogIngester(store, project, source, protocol);
        boolean waits = waiters.tryAcquire();
        try {
            ingester.requireCapacity(waits ? ROOM_WAIT : Duration.ZERO);
        } finally {
            waiters.release(waits ? 1 : 0);
        }
        return new LogIngestBatch(ingester, heap);
    }

    public CompressedRequestBody payload(ExtensionRequest request, IngestHeapBudget.Reservation heap)
            throws IOException {
        return new CompressedRequestBody(
                request.body().readAllBytes(),
                request.header("content-encoding"),
                store.settings().requestBytesMax(),
                heap::take);
    }
}
