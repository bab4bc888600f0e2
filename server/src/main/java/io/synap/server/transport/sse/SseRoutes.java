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
    private static final String MEDIA = "text/event-stream";

    private final SseStreamRegistry streams;

    public SseRoutes(Loop loop, SseLimits limits, SseStreamMetrics metrics) {
        streams = new SseStreamRegistry(loop.node(), loop.timers(), loop.commands(), limits, metrics);
    }

    /** Where another route has the same path, it serves the clients that do not accept events. */
    @Override
    public List<HttpRoute> joinedWith(List<HttpRoute> routes, List<SubscriptionRoute> paths) {
        List<HttpRoute> all = new ArrayList<>(routes);
        for (SubscriptionRoute path : paths) {
            if (path.transport() == SubscriptionRoute.Transport.SERVER_SENT_EVENTS) {
                add(all, path);
            }
        }
        return all;
    }

    private void add(List<HttpRoute> all, SubscriptionRoute path) {
        CommandRoute route = path.route().answersAs(MEDIA).changing();
        HttpRoute own = new HttpRoute(path.command(), route, handler(path)).behind(exchange -> {
            SubscriptionPrechecks.connect(exchange, path);
            return true;
        });

        for (int i = 0; i < all.size(); i++) {
            HttpRoute other = all.get(i);
            if (other.covers(own) && own.covers(other) && other.dialect() == own.dialect()) {
                all.set(i, other.orElse(own, SseRoutes::acceptsEvents));
                return;
            }
        }
        all.add(own);
    }

    private static boolean acceptsEvents(HttpServerExchange exchange) {
        String accept = exchange.header(HeaderNames.ACCEPT);
        return accept != null && ContentTypes.prefersEvents(accept);
    }

    private RouteHandler handler(SubscriptionRoute path) {
        return exchange -> {
            if (exchange.isHead()) {
                exchange.contentType(HeaderNames.EVENTS);
                return;
            }
            RetainedHeapLimit.check();
            SseStream stream = new SseStream(streams, exchange);
            SubscriptionHandle subscription =
                    path.source().open(new SseSubscribeCall(exchange, path.dialect()), stream);
            exchange.who().noteSubscriptionOrWait();
            exchange.replyHeader(HeaderNames.CACHE_CONTROL, HeaderNames.LIVE)
                    .replyHeader(HeaderNames.NGINX_BUFFERING, HeaderNames.NO);
            stream.keepHookSession();
            stream.begin(exchange.takeOver(HeaderNames.EVENTS), subscription);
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
        streams.close(each -> !each.allowsStaleReads(), ErrorCode.NO_LEADER);
    }

    @Override
    public Future<Void> stop() {
        streams.close(_ -> true, ErrorCode.SHUTTING_DOWN);
        return Future.succeededFuture();
    }
}
