package io.synap.server.transport.http;

import io.synap.protocol.command.Route;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.admin.ServerAdmin;
import io.synap.server.core.admin.SystemHandlers;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.value.JsonResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Routes about the server: health, information, metrics, snapshots, backups, clients. Confined to one event loop. All
 * exist under {@code /api/v1}, and some also without this prefix.
 */
final class SystemRoutes {
    private static final String PREFIX = "/api/v1";
    private static final String SERVICE = "synap";
    private static final String RESPOND_ASYNC = "respond-async";
    private static final String DONE = "success:boolean name?:string message:string request_id?:string room?:string";
    private static final StaticFiles CONSOLE = new StaticFiles("console", StaticFiles.OWN_FILES_ONLY);

    private final SystemHandlers commands;
    private final ServerAdmin admin;

    SystemRoutes(SystemHandlers commands) {
        this.commands = commands;
        this.admin = commands.admin();
    }

    List<HttpRoute> routes() {
        List<HttpRoute> all = new ArrayList<>(CONSOLE.routes("/", "The console."));
        for (HttpRoute route : unprefixed()) {
            all.add(route);
            all.add(route.at(PREFIX + route.template()));
        }
        all.add(HttpRoute.get("/ready", this::ready)
                .command("server.health", "The same as /health/ready, at the path where clients of Loki ask.")
                .answers("status:string reason?:string"));
        all.add(HttpRoute.put(PREFIX + "/config/{name}").taking(Route.Body.JSON).command("config.set"));
        all.add(ProfileRoute.route());
        all.add(HttpRoute.get(PREFIX + "/slowlog").command("slowlog.list"));
        all.add(HttpRoute.delete(PREFIX + "/slowlog").command("slowlog.reset"));
        all.add(HttpRoute.get(PREFIX + "/replication").command("replication.info"));
        all.add(HttpRoute.post(PREFIX + "/replication/follow").command("replication.follow"));
        all.add(HttpRoute.post(PREFIX + "/replication/promote").command("replication.promote"));
        all.add(HttpRoute.get(PREFIX + "/cluster").command("cluster.status"));
        all.add(HttpRoute.post(PREFIX + "/cluster/drain").command("cluster.drain"));
        all.add(HttpRoute.post(PREFIX + "/cluster/remove").command("cluster.remove"));
        all.add(HttpRoute.get(PREFIX + "/cluster/groups").command("cluster.groups"));
        all.add(HttpRoute.post(PREFIX + "/cluster/add-group").command("cluster.add_group"));
        all.add(HttpRoute.post(PREFIX + "/cluster/remove-group").command("cluster.remove_group"));
        all.add(HttpRoute.post(PREFIX + "/cluster/move").command("cluster.move"));
        all.add(HttpRoute.post(PREFIX + "/cluster/take-over").command("cluster.take_over"));
        return all;
    }

    private List<HttpRoute> unprefixed() {
        return List.of(
                HttpRoute.get("/health", this::health)
                        .command("server.health", "Whether the server is healthy, with its version.")
                        .answers("status:string service:string version:string uptime_ms:integer ready:boolean"
                                + " reason?:string"),
                HttpRoute.get("/health/live", this::live)
                        .command("server.health", "Whether the process is running.")
                        .answers("status:string"),
                HttpRoute.get("/health/ready", this::ready)
                        .command(
                                "server.health",
                                "Whether requests can be served: 200, or 503 with the reason. A full disk is reported"
                                        + " too, at 200.")
                        .answers("status:string reason?:string"),
                HttpRoute.get("/info", RouteHandler.to(commands::info))
                        .command("info", "Information about the server, or one section of it.")
                        .query("section?:string"),
                HttpRoute.get("/metrics", this::metrics)
                        .command("server.metrics", "Metrics in Prometheus' text format.")
                        .answersAs("text/plain"),
                HttpRoute.post("/snapshot", this::snapshot)
                        .command(
                                "server.save",
                                "Take a snapshot now; answered when it is on disk, or 202 with Prefer: respond-async.")
                        .answers(DONE),
                HttpRoute.post("/backups", this::backup)
                        .command(
                                "server.backup",
                                "Back up into the folder backups of the data directory; answered when it is verified,"
                                        + " or 202 with Prefer: respond-async.")
                        .query("name:string")
                        .answers(DONE),
                HttpRoute.get("/config", RouteHandler.to(commands::settings))
                        .command("config.show", "The settings in force, and where they come from.")
                        .answers("settings:array count:integer"),
                HttpRoute.post("/config/reload", RouteHandler.to(commands::reload))
                        .command(
                                "config.reload",
                                "Read the configuration file again. The answer lists what has changed; applied is false"
                                        + " for settings that need a restart.")
                        .answers("settings:array count:integer"),
                HttpRoute.get("/clients", RouteHandler.to(commands::clients))
                        .command("client.list", "The connections of all transports.")
                        .answers("clients:array count:integer"),
                HttpRoute.delete("/clients/{id}", RouteHandler.to(commands::disconnect))
                        .command("client.kill", "Disconnect the client of any transport that has this id in the list.")
                        .answers("disconnected:boolean"));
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
        reason(out, readiness);
        out.endObject();
    }

    private static void reason(JsonResultEncoder out, ServerAdmin.Readiness readiness) {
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
            exchange.status(503);
        }
        out.text(readiness.ready() ? "ready" : "not ready");
        reason(out, readiness);
        out.endObject();
    }

    private void metrics(HttpServerExchange exchange) {
        String accept = exchange.header(HeaderNames.ACCEPT);
        exchange.await(admin.scrape(accept == null ? "" : accept), page -> {
            exchange.contentType(page.contentType());
            exchange.out().raw(page.text().getBytes(StandardCharsets.UTF_8));
        });
    }

    private void snapshot(HttpServerExchange exchange) {
        run(exchange, null, by -> admin.snapshotNow(by).thenApply(done -> "Snapshot taken"));
    }

    private void backup(HttpServerExchange exchange) {
        String name = exchange.query().textOrNull("name");
        if (name == null) {
            throw new SynapException(ErrorCode.INVALID_ARGUMENT, "query parameter 'name' is missing");
        }
        run(exchange, name, by -> admin.backup(name, by));
    }

    /** Executes a long operation. The answer is sent at its end, or immediately if the client prefers that. */
    private static void run(
            HttpServerExchange exchange,
            @Nullable String name,
            Function<OperationRequester, CompletionStage<String>> operation) {
        OperationRequester by = exchange.requester();
        if (!prefersAsync(exchange)) {
            exchange.await(operation.apply(by), report -> {
                succeeded(exchange, name).name("message").text(report).endObject();
            });
            return;
        }
        OperationRequester named = by.or(exchange.requestId());
        CompletableFuture<String> running = operation.apply(named).toCompletableFuture();
        if (running.isCompletedExceptionally()) {
            exchange.await(running, report -> {});
            return;
        }
        exchange.status(202).replyHeader(HeaderNames.PREFERENCE_APPLIED, RESPOND_ASYNC);
        JsonResultEncoder out = succeeded(exchange, name);
        out.name("message").text("started; completion is published to the room");
        out.name("request_id").text(named.requestId());
        out.name("room").text(OperationRequester.requestRoom(named.requestId())).endObject();
    }

    /** Starts an answer, with the name of what was created if it has one. */
    private static JsonResultEncoder succeeded(HttpServerExchange exchange, @Nullable String name) {
        JsonResultEncoder out = exchange.out().beginObject().name("success").flag(true);
        return name == null ? out : out.name("name").text(name);
    }

    private static boolean prefersAsync(HttpServerExchange exchange) {
        String prefer = exchange.header(HeaderNames.PREFER);
        return prefer != null
                && Stream.of(prefer.split(",", -1))
                        .anyMatch(each -> each.strip().equalsIgnoreCase(RESPOND_ASYNC));
    }
}
