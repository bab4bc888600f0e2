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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Serves the OpenAPI document of all routes, written at its first request, and the page that shows it. Thread-safe: the event loops of a server have the same routes, and share the document. */
public final class OpenApiRoutes implements SubscriptionTransport {
    private static final StaticFiles REFERENCE = new StaticFiles("reference", StaticFiles.OWN_FILES_ONLY);

    private final String version;
    private @Nullable CompletableFuture<StaticResponseBody> document;

    public OpenApiRoutes(String version) {
        this.version = version;
    }

    @Override
    public Future<Void> stop() {
        return Future.succeededFuture();
    }

    /** These routes, and those of the document. It must follow all other transports. */
    @Override
    public List<HttpRoute> joinedWith(List<HttpRoute> others, List<SubscriptionRoute> paths) {
        List<HttpRoute> all = new ArrayList<>(others);
        RouteHandler handler = exchange -> exchange.await(document(all), body -> body.answer(exchange));
        for (String path :
                List.of("/openapi.json", "/doc", CommandRoute.PREFIX + "/openapi.json", CommandRoute.PREFIX + "/doc")) {
            CommandRoute route = CommandRoute.get(path)
                    .about("This document.")
                    .answers(FieldSchema.ofValue(JsonType.mapOf(JsonType.ANY), "The OpenAPI document."))
                    .answersAs("application/vnd.oai.openapi+json")
                    .withPreconditions();
            all.add(new HttpRoute("server.openapi", route, handler));
        }
        all.addAll(REFERENCE.routes("/reference", "A page that shows this document, and sends requests."));
        all.add(REFERENCE.page(CommandRoute.PREFIX + "/reference", "The same as /reference."));
        return all;
    }

    private synchronized CompletableFuture<StaticResponseBody> document(List<HttpRoute> routes) {
        if (document == null) {
            document = CompletableFuture.supplyAsync(
                    () -> new StaticResponseBody(HeaderNames.OPEN_API, OpenApiGenerator.document(routes, version)));
        }
        return document;
    }
}
