package io.synap.analysis.shipper;

import static io.synap.analysis.command.LogCommand.PROJECT;

import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.command.Reply;
import io.synap.analysis.command.Request;
import io.synap.analysis.command.Right;
import io.synap.analysis.geo.Geography;
import io.synap.analysis.request.Capture;
import io.synap.analysis.store.LogStore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** The commands that ingest request records. They share the heap budget with log ingestion. Thread-safe. */
public final class RequestShippers {
    private static final LogCommand PUSH = LogCommand.of(
                    "monitor.push", Right.WRITE, "Adds records of HTTP requests to a project.")
            .at("POST", PROJECT + "/requests")
            .takes("project:string")
            .answers("accepted:integer rejected:integer errors:array")
            .reading(LogCommand.Body.BYTES);

    private static final LogCommand OTLP = Shippers.at(
                    LogCommand.of(
                            "monitor.otlp",
                            Right.WRITE,
                            "Adds the spans of HTTP servers to a project, with OTLP/HTTP."),
                    "POST",
                    "/v1/traces",
                    "/otlp/v1/traces")
            .takes("project?:string")
            .answersAs("application/json", "application/x-protobuf", "text/plain")
            .reading(LogCommand.Body.BYTES);

    public static final List<LogCommand> COMMANDS = List.of(PUSH, OTLP);

    private final LogStore store;
    private final Shippers shippers;
    private final Geography geography;
    private final Capture.Sink captures;

    public RequestShippers(LogStore store, Shippers shippers, Geography geography, Capture.Sink captures) {
        this.store = store;
        this.shippers = shippers;
        this.geography = geography;
        this.captures = captures;
    }

    public Map<LogCommand, Handler> handlers() {
        return Map.of(PUSH, this::push, OTLP, Shippers.refusing(new Otlp(), this::traces));
    }

    private Reply push(Request request) throws IOException {
        return Reply.of(receive(
                request,
                "http",
                (body, shipment) -> new RequestJson(
                                shipment, geography, store.clock().millis())
                        .read(Texts.contentType(request), body)));
    }

    private Reply traces(Request request) throws IOException {
        RequestShipment.Receipt receipt = receive(
                request,
                "otlp",
                (body, shipment) ->
                        new OtlpSpans(shipment, geography, store.clock().millis()).read(Otlp.export(request, body)));
        String message = receipt.rejected() == 0
                ? ""
                : receipt.rejected() + " spans were rejected; the first has index "
                        + receipt.errors().getFirst().index() + ": "
                        + receipt.errors().getFirst().message();
        return Otlp.answer(request, "rejectedSpans", receipt.rejected(), message);
    }

    private RequestShipment.Receipt receive(
            Request request, String protocol, BiConsumer<byte[], RequestShipment> reader) throws IOException {
        String project = shippers.project(request);
        geography.refresh();
        try (HeapBudget.Share heap = shippers.share(request)) {
            RequestShipment shipment =
                    new RequestShipment(heap, store.settings().redaction());
            reader.accept(shippers.payload(request, heap).bytes(), shipment);
            return shipment.commit(store, project, protocol, captures);
        }
    }
}
