package io.synap.server.transport.sse;

import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.transport.http.HttpRoute;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.RouteHandler;
import io.synap.server.transport.http.SubscriptionPrechecks;
import io.synap.server.transport.http.SubscriptionTransport;
import io.synap.server.transport.http.header.ContentTypes;
import io.synap.server.transport.http.header.HeaderNames;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/** The routes that send server-sent events. Confined to one event loop. */
public final class SseRoutes implements SubscriptionTransport {
    private static final String MEDIA_TYPE = "text/event-stream";

    private final SseStreamRegistry streams;

    public SseRoutes(Loop loop, SseLimits limits, SseStreamMetrics metrics) {
        streams = new SseStreamRegistry(loop.node(), loop.timers(), loop.commands(), limits, metrics);
    }

    /**
     * Adds the SSE routes to the given routes. If a route with the same path exists, the Accept header selects between
     * the two.
     */
    @Override
    public List<HttpRoute> mergeRoutes(List<HttpRoute> routes, List<SubscriptionRoute> subscriptionRoutes) {
        List<HttpRoute> allRoutes = new ArrayList<>(routes);
        for (SubscriptionRoute subscriptionRoute : subscriptionRoutes) {
            if (subscriptionRoute.transport() == SubscriptionRoute.Transport.SERVER_SENT_EVENTS) {
                add(allRoutes, subscriptionRoute);
            }
        }
        return allRoutes;
    }

    private void add(List<HttpRoute> allRoutes, SubscriptionRoute subscriptionRoute) {
        CommandRoute route = subscriptionRoute.route().produces(MEDIA_TYPE).mutating();
        HttpRoute sseRoute = new HttpRoute(subscriptionRoute.command(), route, handler(subscriptionRoute))
                .withGate(exchange -> {
                    SubscriptionPrechecks.connect(exchange, subscriptionRoute);
                    return true;
                });

        for (int i = 0; i < allRoutes.size(); i++) {
            HttpRoute other = allRoutes.get(i);
            if (other.covers(sseRoute) && sseRoute.covers(other) && other.dialect() == sseRoute.dialect()) {
                allRoutes.set(i, other.orElse(sseRoute, SseRoutes::acceptsEvents));
                return;
            }
        }
        allRoutes.add(sseRoute);
    }

    private static boolean acceptsEvents(HttpServerExchange exchange) {
        String accept = exchange.header(HeaderNames.ACCEPT);
        return accept != null && ContentTypes.prefersEvents(accept);
    }

    private RouteHandler handler(SubscriptionRoute subscriptionRoute) {
        return exchange -> {
            if (exchange.isHead()) {
                exchange.setContentType(HeaderNames.EVENT_STREAM);
                return;
            }
            RetainedHeapLimit.check();
            SseStream stream = new SseStream(streams, exchange);
            SubscriptionHandle subscription = subscriptionRoute
                    .source()
                    .open(new SseSubscribeCall(exchange, subscriptionRoute.dialect()), stream);
            exchange.authState().noteSubscriptionOrWait();
            exchange.addResponseHeader(HeaderNames.CACHE_CONTROL, HeaderNames.NO_STORE_NO_TRANSFORM)
                    .addResponseHeader(HeaderNames.NGINX_BUFFERING, HeaderNames.NO);
            stream.adoptHookSession();
            stream.begin(exchange.beginEventStream(HeaderNames.EVENT_STREAM), subscription);
        };
    }

    @Override
    public void sweep(long nowNanos) {
        streams.sweep(nowNanos);
    }

    @Override
    public void leadershipEnded() {
        streams.close(SseStream::needsLeader, ErrorCode.LEADER_LOST);
    }

    @Override
    public void cutOff() {
        streams.close(stream -> !stream.allowsStaleReads(), ErrorCode.NO_LEADER);
    }

    @Override
    public Future<Void> stop() {
        streams.close(_ -> true, ErrorCode.SHUTTING_DOWN);
        return Future.succeededFuture();
    }
}
