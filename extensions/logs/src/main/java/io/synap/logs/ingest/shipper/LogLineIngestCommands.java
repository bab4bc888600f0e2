package io.synap.logs.ingest.shipper;

import static io.synap.logs.descriptor.LogCommandFields.SOURCE;
import static io.synap.logs.descriptor.LogIngestDescriptors.LINES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.extension.text.Sha256;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.LogIngestDescriptors;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.InvalidTextCounter;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** The commands that ingest log lines. Thread-safe. */
public final class LogLineIngestCommands {

    private static final String DEFAULT_PROJECT = "default";
    private static final String RETRY_SECONDS = "1";

    /**
     * The timeout of a wait for backlog capacity. The worker commits about twice a second; a longer wait would
     * starve other projects of threads.
     */
    private static final Duration CAPACITY_WAIT = Duration.ofSeconds(1);

    /**
     * At most half of the threads wait for capacity. Further requests fail immediately, so that bodies do not pile up
     * on the heap behind a full backlog.
     */
    private static final int WAITERS_MAX = 8;

    private final LogProjectStore store;
    private final Semaphore waiters = new Semaphore(WAITERS_MAX);
    private final IngestHeapBudget budget =
            new IngestHeapBudget(Runtime.getRuntime().maxMemory() / 5);

    public LogLineIngestCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogIngestDescriptors.INGEST, this::ingest);
        handlers.add(LogIngestDescriptors.PUSH, this::push);
        handlers.add(LogIngestDescriptors.LOKI, shipperHandler(new LokiPushProtocol()));
        handlers.add(LogIngestDescriptors.OTLP, shipperHandler(new OtlpLogsProtocol()));
        handlers.add(LogIngestDescriptors.GELF, shipperHandler(new GelfHttpProtocol()));
        handlers.add(LogIngestDescriptors.BULK, shipperHandler(new ElasticsearchBulkProtocol()));
        handlers.add(LogIngestDescriptors.BULK_INFO, request -> ElasticsearchBulkProtocol.info());
    }

    private ExtensionReply ingest(ExtensionRequest request) {
        JsonNode lines = request.arguments().path(LINES.name());
        if (!lines.isArray()) {
            throw ExtensionRequest.invalid("lines must be an array of strings or objects");
        }
        try (IngestHeapBudget.Reservation heap = newHeapReservation(request)) {
            LogIngestBatch ingestBatch = openBatch(request, request.project(), "websocket", heap);
            String batchId = request.text(LogIngestDescriptors.BATCH_ID, "");
            if (!batchId.isEmpty()) {
                ingestBatch.deduplicateById(batchId + lines);
            }
            SynapLogBatchDecoder.read(lines, ingestBatch);
            return ExtensionReply.of(ingestBatch.commit());
        }
    }

    private ExtensionReply push(ExtensionRequest request) throws IOException {
        try (IngestHeapBudget.Reservation heap = newHeapReservation(request)) {
            TextEncoding encoding = LogIngester.encodingOf(request);
            LogIngestBatch ingestBatch = openBatch(request, request.project(), "http", heap);
            CompressedRequestBody body = readBody(request, heap);
            String batchId = request.text(LogIngestDescriptors.BATCH_ID, "");
            if (!batchId.isEmpty()) {
                ingestBatch.deduplicateById(batchId + Sha256.hex(body.bytes()));
            }
            SynapLogBatchDecoder.read(IngestTextDecoder.contentType(request), encoding, body, ingestBatch);
            ObjectNode receipt = SnakeCaseJson.object(ingestBatch.commit());
            if (ingestBatch.invalidLines() > 0) {
                receipt.putArray("warnings")
                        .add(InvalidTextCounter.warning(ingestBatch.invalidLines(), "the parameter 'encoding'"));
            }
            return ExtensionReply.of(receipt);
        }
    }

    private ExtensionHandler shipperHandler(IngestProtocol protocol) {
        return withProtocolErrors(protocol, request -> {
            try (IngestHeapBudget.Reservation heap = newHeapReservation(request)) {
                LogIngestBatch ingestBatch = openBatch(request, resolveProject(request), protocol.name(), heap);
                return protocol.receive(request, readBody(request, heap), ingestBatch);
            }
        });
    }

    /** Wraps a handler so that failures are returned in the protocol's error format. */
    public static ExtensionHandler withProtocolErrors(IngestProtocol protocol, ExtensionHandler handler) {
        return request -> {
            try {
                return handler.handle(request);
            } catch (SynapException e) {
                return refuse(protocol, request, e);
            } catch (SynapClientException e) {
                return refuse(protocol, request, StorageErrorMapper.of(e));
            }
        };
    }

    /** Maps every server error to 503, because several clients retry only after 429 and 503. */
    private static ExtensionReply refuse(IngestProtocol protocol, ExtensionRequest request, SynapException cause) {
        SynapException error = request.caller().errorToReport(StorageErrorMapper.withoutRedirect(cause));
        ErrorCode code = error.code();
        int status = code.httpStatus() >= 500 ? 503 : code.httpStatus();
        ExtensionReply.Bytes refusal =
                protocol.refuse(request, status, code.name(), String.valueOf(error.getMessage()));
        Map<String, String> headers = new HashMap<>(refusal.headers());
        if (IngestProtocol.isRetryable(status)) {
            headers.put("Retry-After", RETRY_SECONDS);
        }
        return new ExtensionReply.Bytes(status, headers, refusal.body());
    }

    /** Returns the request's project and creates it if it is missing, because log shippers cannot create projects. */
    public String resolveProject(ExtensionRequest request) {
        String id = request.projectOrTenantHeader().isEmpty() ? DEFAULT_PROJECT : request.projectOrTenantHeader();
        request.caller().require(Permission.WRITE, id);
        store.ensureProject(id, request.caller().hasPermission(Permission.CONFIGURE, id));
        request.caller().markUnchanged();
        return id;
    }

    public IngestHeapBudget.Reservation newHeapReservation(ExtensionRequest request) {
        return budget.newReservation(request.heap());
    }

    /**
     * Starts a batch once the project's backlog of unparsed lines has capacity. Throws TOO_MANY_REQUESTS if it stays
     * full.
     */
    private LogIngestBatch openBatch(
            ExtensionRequest request, String project, String protocol, IngestHeapBudget.Reservation heap) {
        String source = ResourceIds.checkId("source", request.text(SOURCE, protocol));
        LogIngester ingester = new LogIngester(store, project, source, protocol);
        boolean mayWait = waiters.tryAcquire();
        try {
            ingester.awaitBacklogCapacity(mayWait ? CAPACITY_WAIT : Duration.ZERO);
        } finally {
            waiters.release(mayWait ? 1 : 0);
        }
        return new LogIngestBatch(ingester, heap);
    }

    public CompressedRequestBody readBody(ExtensionRequest request, IngestHeapBudget.Reservation heap)
            throws IOException {
        return new CompressedRequestBody(
                request.body().readAllBytes(),
                request.header("content-encoding"),
                store.settings().requestBytesMax(),
                heap::reserve);
    }
}
