package io.synap.server.transport.http.openapi;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.RouteHandler;
import io.synap.server.transport.http.SubscriptionTransport;
import io.synap.server.transport.http.endpoint.StaticFiles;
import io.synap.server.transport.http.endpoint.StaticResponseBody;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Serves the OpenAPI documents, each written at its first request, and the page that shows the canonical one. Thread-safe: the event loops of a server have the same routes, and share the documents. */
public final class OpenApiRoutes implements SubscriptionTransport {
    private static final StaticFiles REFERENCE = new StaticFiles("reference", StaticFiles.OWN_FILES_ONLY);

    private final String version;
    private final Map<OpenApiEdition, CompletableFuture<StaticResponseBody>> documents =
            new EnumMap<>(OpenApiEdition.class);

    public OpenApiRoutes(String version) {
        this.version = version;
    }

    @Override
    public Future<Void> stop() {
        return Future.succeededFuture();
    }

    /**
     * Adds the routes of the OpenAPI documents. This transport must come last, so that the documents cover all routes.
     */
    @Override
    public List<HttpRoute> mergeRoutes(List<HttpRoute> others, List<SubscriptionRoute> subscriptionRoutes) {
        List<HttpRoute> all = new ArrayList<>(others);
        add(all, OpenApiEdition.COMPLETE, "/openapi.json", "The OpenAPI document of all routes.");
        add(all, OpenApiEdition.COMPLETE, "/doc", "The same as /openapi.json.");
        add(all, OpenApiEdition.CANONICAL, "/openapi/canonical.json", "The OpenAPI document of the canonical API.");
        all.addAll(REFERENCE.routes("/reference", "A page that shows the canonical API, and sends requests."));
        all.add(REFERENCE.page(CommandRoute.PREFIX + "/reference", "The same as /reference."));
        return all;
    }

    private void add(List<HttpRoute> all, OpenApiEdition edition, String path, String summary) {
        RouteHandler handler = exchange -> exchange.await(document(edition, all), body -> body.respond(exchange));
        CommandRoute route = CommandRoute.get(path)
                .withSummary(summary)
                .returns(FieldSchema.ofValue(JsonType.mapOf(JsonType.ANY), "The OpenAPI document."))
                .produces("application/vnd.oai.openapi+json")
                .withPreconditions()
                .superseded();
        all.add(new HttpRoute("server.openapi", route, handler));
        all.add(all.getLast().at(CommandRoute.PREFIX + path));
    }

    private synchronized CompletableFuture<StaticResponseBody> document(
            OpenApiEdition edition, List<HttpRoute> routes) {
        return documents.computeIfAbsent(
                edition,
                _ -> CompletableFuture.supplyAsync(() -> new StaticResponseBody(
                        HeaderNames.OPEN_API, OpenApiGenerator.document(edition, routes, version))));
    }
}
