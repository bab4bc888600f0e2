package io.synap.monitoring.ingest;

import static io.synap.extension.command.LogCommand.PROJECT;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.LogCommand;
import io.synap.extension.command.ProjectPermission;
import io.synap.logs.ingest.shipper.IngestHeapBudget;
import io.synap.logs.ingest.shipper.IngestTextDecoder;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.logs.ingest.shipper.OtlpLogsProtocol;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.geo.GeoLocator;
import io.synap.monitoring.request.HttpCapture;
import io.synap.monitoring.request.RequestCounters;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** The commands that ingest request records. They share the heap budget with log ingestion. Thread-safe. */
public final class RequestIngestCommands {
    private static final LogCommand PUSH = LogCommand.of(
                    "monitor.push", ProjectPermission.WRITE, "Adds records of HTTP requests to a project.")
            .at("POST", PROJECT + "/requests")
            .takes("project:string")
            .answers("accepted:integer rejected:integer errors:array")
            .reading(LogCommand.Body.BYTES);

    private static final LogCommand OTLP = LogLineIngestCommands.at(
                    LogCommand.of(
                            "monitor.otlp",
                            ProjectPermission.WRITE,
                            "Adds the spans of HTTP servers to a project, with OTLP/HTTP."),
                    "POST",
                    "/v1/traces",
                    "/otlp/v1/traces")
            .takes("project?:string")
            .answersAs("application/json", "application/x-protobuf", "text/plain")
            .reading(LogCommand.Body.BYTES);

    public static final List<LogCommand> COMMANDS = List.of(PUSH, OTLP);

    private final RequestCounters counters;
    private final LogProjectStore store;
    private final LogLineIngestCommands shippers;
    private final GeoLocator geography;
    private final HttpCapture.Sink captures;

    public RequestIngestCommands(
            LogProjectStore store,
            RequestCounters counters,
            LogLineIngestCommands shippers,
            GeoLocator geography,
            HttpCapture.Sink captures) {
        this.counters = counters;
        this.store = store;
        this.shippers = shippers;
        this.geography = geography;
        this.captures = captures;
    }

    public Map<LogCommand, ExtensionHandler> handlers() {
        return Map.of(PUSH, this::push, OTLP, LogLineIngestCommands.refusing(new OtlpLogsProtocol(), this::traces));
    }

    private ExtensionReply push(ExtensionRequest request) throws IOException {
        return ExtensionReply.of(receive(
                request,
                "http",
                (body, shipment) -> new RequestRecordJsonDecoder(
                                shipment, geography, store.clock().millis())
                        .read(IngestTextDecoder.contentType(request), body)));
    }

    private ExtensionReply traces(ExtensionRequest request) throws IOException {
        RequestIngestBatch.Receipt receipt = receive(
                request,
                "otlp",
                (body, shipment) -> new OtlpSpanDecoder(
                                shipment, geography, store.clock().millis())
                        .read(OtlpLogsProtocol.export(request, body)));
        String message = receipt.rejected() == 0
                ? ""
                : receipt.rejected() + " spans were rejected; the first has index "
                        + receipt.errors().getFirst().index() + ": "
                        + receipt.errors().getFirst().message();
        return OtlpLogsProtocol.answer(request, "rejectedSpans", receipt.rejected(), message);
    }

    private RequestIngestBatch.Receipt receive(
            ExtensionRequest request, String protocol, BiConsumer<byte[], RequestIngestBatch> reader)
            throws IOException {
        String project = shippers.project(request);
        geography.refresh();
        try (IngestHeapBudget.Reservation heap = shippers.share(request)) {
            RequestIngestBatch shipment =
                    new RequestIngestBatch(heap, store.settings().redaction());
            reader.accept(shippers.payload(request, heap).bytes(), shipment);
            return shipment.commit(store, counters, project, protocol, captures);
        }
    }
}
