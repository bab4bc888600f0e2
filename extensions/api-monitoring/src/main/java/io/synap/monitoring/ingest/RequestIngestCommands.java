package io.synap.monitoring.ingest;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.ingest.shipper.IngestHeapBudget;
import io.synap.logs.ingest.shipper.IngestTextDecoder;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.logs.ingest.shipper.OtlpLogsProtocol;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.descriptor.RequestRecordDescriptors;
import io.synap.monitoring.geo.GeoLocator;
import io.synap.monitoring.request.HttpCapture;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.protocol.text.Plural;
import java.io.IOException;
import java.util.function.BiConsumer;

/** The commands that ingest request records. They share the heap budget with log ingestion. Thread-safe. */
public final class RequestIngestCommands {
    private final RequestIngestCounters counters;
    private final LogProjectStore store;
    private final LogLineIngestCommands logIngest;
    private final GeoLocator geoLocator;
    private final HttpCapture.Sink captureSink;

    public RequestIngestCommands(
            LogProjectStore store,
            RequestIngestCounters counters,
            LogLineIngestCommands logIngest,
            GeoLocator geoLocator,
            HttpCapture.Sink captureSink) {
        this.counters = counters;
        this.store = store;
        this.logIngest = logIngest;
        this.geoLocator = geoLocator;
        this.captureSink = captureSink;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(RequestRecordDescriptors.PUSH, this::push);
        handlers.add(
                RequestRecordDescriptors.OTLP,
                LogLineIngestCommands.withProtocolErrors(new OtlpLogsProtocol(), this::ingestTraces));
    }

    private ExtensionReply push(ExtensionRequest request) throws IOException {
        return ExtensionReply.of(receive(
                request,
                "http",
                (body, batch) -> new RequestRecordJsonDecoder(batch, geoLocator, store.nowMillis())
                        .read(IngestTextDecoder.contentType(request), body)));
    }

    private ExtensionReply ingestTraces(ExtensionRequest request) throws IOException {
        RequestIngestBatch.Receipt receipt = receive(
                request,
                "otlp",
                (body, batch) -> new OtlpSpanDecoder(batch, geoLocator, store.nowMillis())
                        .read(OtlpLogsProtocol.exportRequestReader(request, body)));
        String message = receipt.rejected() == 0
                ? ""
                : Plural.of(receipt.rejected(), "span was", "spans were") + " rejected; the first has index "
                        + receipt.errors().getFirst().index() + ": "
                        + receipt.errors().getFirst().message();
        return OtlpLogsProtocol.exportResponse(request, "rejectedSpans", receipt.rejected(), message);
    }

    private RequestIngestBatch.Receipt receive(
            ExtensionRequest request, String protocol, BiConsumer<byte[], RequestIngestBatch> decoder)
            throws IOException {
        String project = logIngest.resolveProject(request);
        geoLocator.refresh();
        try (IngestHeapBudget.Reservation heap = logIngest.newHeapReservation(request)) {
            RequestIngestBatch batch =
                    new RequestIngestBatch(heap, store.settings().redaction());
            decoder.accept(logIngest.readBody(request, heap).bytes(), batch);
            return batch.commit(store, counters, project, protocol, captureSink);
        }
    }
}
