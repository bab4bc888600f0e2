package io.synap.middleware;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Records the requests of a router of Vert.x Web 5. Thread-safe.
 *
 * <pre>{@code vertx.createHttpServer().requestHandler(new VertxMonitor(monitor, router)).listen(8080);}</pre>
 */
public final class VertxMonitor implements Handler<HttpServerRequest> {
    private final RequestMonitor monitor;
    private final Router router;
    private final VertxRouteTemplateResolver routes = new VertxRouteTemplateResolver();

    public VertxMonitor(RequestMonitor monitor, Router router) {
        this.monitor = monitor;
        this.router = router;
    }

    /** Empty for a request that is not recorded. */
    public static Optional<MonitoredRequest> of(RoutingContext context) {
        HttpServerResponse response = context.response();
        return Proxy.isProxyClass(response.getClass())
                        && Proxy.getInvocationHandler(response) instanceof Watched watched
                ? Optional.of(watched.request)
                : Optional.empty();
    }

    @Override
    public void handle(HttpServerRequest http) {
        MonitoredRequest request = monitor.begin(http.method().name(), Objects.toString(http.path(), "/"), () -> {
            SocketAddress peer = http.remoteAddress();
            return new MonitoredRequest.Head(http.query(), http.headers(), peer == null ? null : peer.hostAddress());
        });
        router.handle(request == null ? http : new Watched((HttpServerRequestInternal) http, request));
    }

    /**
     * Vert.x shows the content of a response to no handler, and keeps only the last handler for its end. So the router gets
     * a proxy of the response.
     */
    private final class Watched extends HttpServerRequestWrapper implements InvocationHandler {
        private final MonitoredRequest request;
        private final HttpServerResponse real;
        private final HttpServerResponse proxy;
        private volatile @Nullable Handler<Void> onEnd;
        private volatile @Nullable Handler<Void> onClose;
        private volatile boolean isReset;

        Watched(HttpServerRequestInternal http, MonitoredRequest request) {
            super(http);
            this.request = request;
            real = http.response();
            proxy = (HttpServerResponse) Proxy.newProxyInstance(
                    HttpServerResponse.class.getClassLoader(), new Class<?>[] {HttpServerResponse.class}, this);
            real.endHandler(nothing -> ended(onEnd)).closeHandler(nothing -> ended(onClose));
        }

        @Override
        public HttpServerResponse response() {
            return proxy;
        }

        @Override
        public HttpServerRequest handler(@Nullable Handler<Buffer> handler) {
            super.handler(handler == null ? null : chunk -> handler.handle(keep(chunk, request.requestBody)));
            return this;
        }

        @Override
        public Future<Buffer> body() {
            return super.body().map(all -> request.requestBody.space() == 0 ? all : keepOnly(all));
        }

        /** Each call of {@link #body} gets the whole body. */
        private Buffer keepOnly(Buffer all) {
            request.requestBody.clear();
            return keep(all, request.requestBody);
        }

        @Override
        @SuppressWarnings("unchecked") // The parameter of endHandler and closeHandler.
        public @Nullable Object invoke(Object self, Method method, @Nullable Object @Nullable [] arguments)
                throws Throwable {
            Object first = arguments == null ? null : arguments[0];
            switch (method.getName()) {
                case "endHandler" -> {
                    onEnd = (Handler<Void>) first;
                    return self;
                }
                case "closeHandler" -> {
                    onClose = (Handler<Void>) first;
                    return self;
                }
                case "equals" -> {
                    return real.equals(first)
                            || (first != null
                                    && Proxy.isProxyClass(first.getClass())
                                    && equals(Proxy.getInvocationHandler(first)));
                }
                case "reset" -> isReset = true;
                case "write", "end", "send" ->
                    keepWritten(first, arguments != null && arguments.length > 1 ? arguments[1] : null);
                default -> {}
            }
            try {
                Object result = method.invoke(real, arguments);
                return real.equals(result) ? self : result;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }

        private void keepWritten(@Nullable Object chunk, @Nullable Object encoding) {
            if (request.responseBody.space() == 0) {
                return;
            }
            if (chunk instanceof Buffer bytes) {
                keep(bytes, request.responseBody);
            } else if (chunk instanceof String text) {
                String start = text.substring(0, Math.min(text.length(), request.responseBody.space() + 1));
                keep(Buffer.buffer(start, Objects.toString(encoding, "UTF-8")), request.responseBody);
            }
        }

        private void ended(@Nullable Handler<Void> next) {
            request.end(this::outcome);
            if (next != null) {
                next.handle(null);
            }
        }

        private MonitoredRequest.Outcome outcome() {
            int status = real.headWritten() ? real.getStatusCode() : MonitoredRequest.CLIENT_LEFT;
            boolean hasBody = !method().name().equals("HEAD") && status != 204 && status != 304;
            long announced = request.announcedBytes();
            boolean isEmpty = announced <= 0 && !headers().contains("transfer-encoding") && bytesRead() == 0;
            request.requestBody.end(bytesRead(), isEnded() || isEmpty || bytesRead() == announced);
            request.responseBody.end(hasBody ? real.bytesWritten() : 0, real.ended());
            String endpoint = routes.template(router, method(), Objects.toString(path(), "/"), status);
            return new MonitoredRequest.Outcome(endpoint, isReset ? 500 : status, real::headers);
        }
    }

    private static Buffer keep(Buffer chunk, HttpBodyCapture body) {
        int length = Math.min(chunk.length(), body.space());
        if (length > 0) {
            body.keep(chunk.getBytes(0, length), 0, length);
        }
        return chunk;
    }
}
