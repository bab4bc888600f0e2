package io.synap.monitoring.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.synap.client.room.NewEvent;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.Sha256;
import io.synap.logs.ingest.shipper.IngestHeapBudget;
import io.synap.logs.ingest.shipper.IngestTextDecoder;
import io.synap.logs.ingest.shipper.LogLineIngestCommands;
import io.synap.logs.ingest.shipper.OtlpLogsProtocol;
import io.synap.logs.store.LogProjectStore;
import io.synap.monitoring.descriptor.RequestRecordDescriptors;
import io.synap.monitoring.geo.GeoLocator;
import io.synap.monitoring.request.HttpCapture;
import io.synap.monitoring.request.RequestDeduplicationWindow;
import io.synap.monitoring.request.RequestIngestCounters;
import io.synap.monitoring.request.RequestRecordStore;
import io.synap.protocol.text.Plural;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The commands that ingest request records. They share the heap budget with log ingestion. Thread-safe. */
public final class RequestIngestCommands {
    private final RequestIngestCounters counters;
    private final LogProjectStore store;
    private final LogLineIngestCommands logIngest;
    private final GeoLocator geoLocator;
    private final RequestDeduplicationWindow deduplication;
    private final HttpCapture.Sink captureSink;

    public RequestIngestCommands(
            LogProjectStore store,
            RequestIngestCounters counters,
            LogLineIngestCommands logIngest,
            GeoLocator geoLocator,
            HttpCapture.Sink captureSink) {
        this.deduplication = new RequestDeduplicationWindow(store);
        this.counters = counters;
        this.store = store;
        this.logIngest = logIngest;
        this.geoLocator = geoLocator;
        this.captureSink = captureSink;
    }

    /** Call when this server becomes the leader. */
    public void start() {
        deduplication.clear();
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(RequestRecordDescriptors.PUSH, this::push);
        handlers.add(
                RequestRecordDescriptors.OTLP,
                LogLineIngestCommands.withProtocolErrors(new OtlpLogsProtocol(), this::ingestTraces));
    }

    private ExtensionReply push(ExtensionRequest request) throws IOException {
        // Equal request records can be different requests, so only the sender can identify a retry.
        String batchId = request.text(RequestRecordDescriptors.BATCH_ID, "");
        return ExtensionReply.of(receive(
                request,
                "http",
                body -> batchId.isEmpty()
                        ? OptionalLong.empty()
                        : OptionalLong.of(Sha256.prefix((batchId + Sha256.hex(body)).getBytes(UTF_8))),
                (body, batch) -> new RequestRecordJsonDecoder(batch, geoLocator, store.nowMillis())
                        .read(IngestTextDecoder.contentType(request), body)));
    }

    private ExtensionReply ingestTraces(ExtensionRequest request) throws IOException {
        // Spans have ids and times, so an equal body is a retry.
        RequestIngestBatch.Receipt receipt = receive(
                request,
                "otlp",
                body -> OptionalLong.of(Sha256.prefix(body)),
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
            ExtensionRequest request,
            String protocol,
            Function<byte[], OptionalLong> deduplicationKey,
            BiConsumer<byte[], RequestIngestBatch> decoder)
            throws IOException {
        String project = logIngest.resolveProject(request);
        geoLocator.refresh();
        try (IngestHeapBudget.Reservation heap = logIngest.newHeapReservation(request)) {
            RequestIngestBatch batch =
                    new RequestIngestBatch(heap, store.settings().redaction());
            byte[] body = logIngest.readBody(request, heap).bytes();
            decoder.accept(body, batch);
            return batch.commit(
                    events -> append(project, deduplicationKey.apply(body), events),
                    counters,
                    project,
                    protocol,
                    captureSink);
        }
    }

    /** @param deduplicationKey equal for the retries of a request; empty if they cannot be recognized */
    private RequestDeduplicationWindow.Outcome append(
            String project, OptionalLong deduplicationKey, List<NewEvent<byte[]>> events) {
        if (deduplicationKey.isPresent() && !events.isEmpty()) {
            return deduplication.appendOnce(project, deduplicationKey.getAsLong(), events);
        }
        return new RequestDeduplicationWindow.Outcome(
                new RequestRecordStore(store, project).appendBatches(events, /* durable= */ true),
                /* isStored= */ true);
    }
}
