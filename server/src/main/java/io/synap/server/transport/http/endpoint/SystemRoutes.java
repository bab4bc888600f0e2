package io.synap.server.transport.http.endpoint;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.erasure.ErasureReport;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.security.AuditLog;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.transport.http.HttpRouteBinder;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ResponseBodyStream;
import io.synap.server.transport.http.header.HeaderNames;
import io.synap.server.transport.http.header.RequestHeaderReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Serves the console, health checks, metrics, snapshots, backups and erasures. Confined to one event loop. */
public final class SystemRoutes {
    private static final String SERVICE = "synap";
    private static final String RESPOND_ASYNC = "respond-async";
    private static final StaticFiles CONSOLE = new StaticFiles("console", StaticFiles.OWN_FILES_ONLY);

    private final ServerAdmin admin;
    private final AuditLog audit;

    public SystemRoutes(ServerAdmin admin, AuditLog audit) {
        this.admin = admin;
        this.audit = audit;
    }

    public void register(HttpRouteBinder routes) {
        // The console may connect to other members, so that its cluster page still works while this member is down.
        routes.addAll(CONSOLE.connectingTo(admin::memberAddresses).routes("/", "The console."));
        routes.add(ServerCommandDescriptors.HEALTH_ROUTE, this::health)
                .add(ServerCommandDescriptors.LIVE_ROUTE, this::live)
                .add(ServerCommandDescriptors.READY_ROUTE, this::ready)
                .add(ServerCommandDescriptors.LOKI_READY_ROUTE, this::ready)
                .add(ServerCommandDescriptors.METRICS_ROUTE, this::metrics)
                .add(ServerCommandDescriptors.SNAPSHOT_ROUTE, this::snapshot)
                .add(ServerCommandDescriptors.BACKUP_ROUTE, this::backup)
                .add(ServerCommandDescriptors.CLUSTER_BACKUP_ROUTE, this::sendClusterBackup)
                .add(ServerCommandDescriptors.ERASURE_ROUTE, this::erase)
                .add(ServerCommandDescriptors.PROFILE_ROUTE, ProfilerRoute::record);
    }

    private void health(HttpServerExchange exchange) {
        ServerAdmin.Readiness readiness = admin.readiness();
        JsonResultEncoder out = exchange.out()
                .beginObject()
                .name("status")
                .text("healthy")
                .name("service")
                .text(SERVICE)
                .name("version")
                .text(admin.version())
                .name("uptime_ms")
                .number(admin.uptimeMillis())
                .name("ready")
                .flag(readiness.ready());
        writeReason(out, readiness);
        out.endObject();
    }

    private static void writeReason(JsonResultEncoder out, ServerAdmin.Readiness readiness) {
        if (!readiness.reason().isEmpty()) {
            out.name("reason").text(readiness.reason());
        }
    }

    private void live(HttpServerExchange exchange) {
        exchange.out().beginObject().name("status").text("live").endObject();
    }

    private void ready(HttpServerExchange exchange) {
        ServerAdmin.Readiness readiness = admin.readiness();
        JsonResultEncoder out = exchange.out().beginObject().name("status");
        if (!readiness.ready()) {
            exchange.setStatus(503);
        }
        out.text(readiness.ready() ? "ready" : "not ready");
        writeReason(out, readiness);
        out.endObject();
    }

    private void metrics(HttpServerExchange exchange) {
        String accept = exchange.header(HeaderNames.ACCEPT);
        exchange.await(admin.scrape(accept == null ? "" : accept), page -> {
            exchange.setContentType(page.contentType());
            exchange.out().raw(page.text().getBytes(StandardCharsets.UTF_8));
        });
    }

    private void snapshot(HttpServerExchange exchange) {
        runLongOperation(
                exchange, null, requester -> admin.snapshotNow(requester).thenApply(done -> "Snapshot taken"));
    }

    private void backup(HttpServerExchange exchange) {
        String name = exchange.query().textOrNull(ServerCommandDescriptors.NAME);
        if (name == null) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "query parameter 'name' is missing");
        }
        runLongOperation(exchange, name, requester -> admin.backup(name, requester));
    }

    private void sendClusterBackup(HttpServerExchange exchange) {
        audit.record("backup.requested", exchange.identity().user(), exchange.clientAddress(), Map.of());
        Runnable setHeaders = () -> exchange.setContentType("application/octet-stream");
        ResponseBodyStream body = new ResponseBodyStream(exchange, setHeaders, () -> false);
        exchange.await(admin.sendClusterBackup(writer -> body.fill(writer::writeTo)), rest -> {
            setHeaders.run();
            exchange.out().raw(rest);
        });
    }

    private void erase(HttpServerExchange exchange) {
        audit.record("erasure.requested", exchange.identity().user(), exchange.clientAddress(), Map.of());
        runLongOperation(exchange, null, admin::erase, (ErasureReport report, JsonResultEncoder out) -> {
            out.name("message").text(report.describe());
            report.fields().forEach((name, value) -> out.name(name).any(value));
        });
    }

    /** As the other overload, for an operation whose result is a message. */
    private static void runLongOperation(
            HttpServerExchange exchange,
            @Nullable String name,
            Function<OperationRequester, CompletionStage<String>> operation) {
        runLongOperation(
                exchange, name, operation, (report, out) -> out.name("message").text(report));
    }

    /**
     * Executes a long operation. The response is sent when it ends, or immediately with {@code Prefer: respond-async}.
     */
    private static <T> void runLongOperation(
            HttpServerExchange exchange,
            @Nullable String name,
            Function<OperationRequester, CompletionStage<T>> operation,
            BiConsumer<T, JsonResultEncoder> resultFields) {
        OperationRequester requester = exchange.requester();
        if (!prefersAsync(exchange)) {
            exchange.await(operation.apply(requester), report -> {
                JsonResultEncoder out = beginSuccess(exchange, name);
                resultFields.accept(report, out);
                out.endObject();
            });
            return;
        }
        OperationRequester requesterWithId = requester.withDefaultRequestId(exchange.requestId());
        CompletableFuture<T> running = operation.apply(requesterWithId).toCompletableFuture();
        // An immediate failure is reported as an error instead of 202.
        if (running.isCompletedExceptionally()) {
            exchange.await(running, report -> {});
            return;
        }
        exchange.setStatus(202).addResponseHeader(HeaderNames.PREFERENCE_APPLIED, RESPOND_ASYNC);
        JsonResultEncoder out = beginSuccess(exchange, name);
        out.name("message").text("started; completion is published to the room");
        out.name("request_id").text(requesterWithId.requestId());
        out.name("room")
                .text(OperationRequester.requestRoom(requesterWithId.requestId()))
                .endObject();
    }

    /** Begins a success response, with the name of the created resource if there is one. */
    private static JsonResultEncoder beginSuccess(HttpServerExchange exchange, @Nullable String name) {
        JsonResultEncoder out = exchange.out().beginObject().name("success").flag(true);
        return name == null ? out : out.name("name").text(name);
    }

    private static boolean prefersAsync(HttpServerExchange exchange) {
        return RequestHeaderReader.tokens(exchange.request().headers(), HeaderNames.PREFER)
                .anyMatch(RESPOND_ASYNC::equalsIgnoreCase);
    }
}
