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

    /** Returns the monitoring state of a request; empty if the request is not recorded. */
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
     * Gives the router a dynamic proxy of the response, because Vert.x has no hook for the response body and keeps only
     * the last end handler.
     */
    private final class Watched extends HttpServerRequestWrapper implements InvocationHandler {
        private final MonitoredRequest request;
        private final HttpServerResponse realResponse;
        private final HttpServerResponse proxy;
        private volatile @Nullable Handler<Void> onEnd;
        private volatile @Nullable Handler<Void> onClose;

        /** Whether the application has reset the response stream, which is recorded as status 500. */
        private volatile boolean isReset;

        Watched(HttpServerRequestInternal http, MonitoredRequest request) {
            super(http);
            this.request = request;
            realResponse = http.response();
            proxy = (HttpServerResponse) Proxy.newProxyInstance(
                    HttpServerResponse.class.getClassLoader(), new Class<?>[] {HttpServerResponse.class}, this);
            realResponse
                    .endHandler(nothing -> recordAndNotify(onEnd))
                    .closeHandler(nothing -> recordAndNotify(onClose));
        }

        @Override
        public HttpServerResponse response() {
            return proxy;
        }

        @Override
        public HttpServerRequest handler(@Nullable Handler<Buffer> handler) {
            super.handler(handler == null ? null : chunk -> handler.handle(capture(chunk, request.requestBody)));
            return this;
        }

        @Override
        public Future<Buffer> body() {
            return super.body()
                    .map(wholeBody ->
                            request.requestBody.remainingCapacity() == 0 ? wholeBody : replaceCapture(wholeBody));
        }

        /** Replaces the captured bytes, because each call of {@link #body} returns the whole body. */
        private Buffer replaceCapture(Buffer wholeBody) {
            request.requestBody.clear();
            return capture(wholeBody, request.requestBody);
        }

        @Override
        @SuppressWarnings("unchecked") // The casts match the parameter type of endHandler and closeHandler.
        public @Nullable Object invoke(Object self, Method method, @Nullable Object @Nullable [] arguments)
                throws Throwable {
            Object firstArgument = arguments == null ? null : arguments[0];
            switch (method.getName()) {
                case "endHandler" -> {
                    onEnd = (Handler<Void>) firstArgument;
                    return self;
                }
                case "closeHandler" -> {
                    onClose = (Handler<Void>) firstArgument;
                    return self;
                }
                case "equals" -> {
                    return realResponse.equals(firstArgument)
                            || (firstArgument != null
                                    && Proxy.isProxyClass(firstArgument.getClass())
                                    && equals(Proxy.getInvocationHandler(firstArgument)));
                }
                case "reset" -> isReset = true;
                case "write", "end", "send" ->
                    captureWritten(firstArgument, arguments != null && arguments.length > 1 ? arguments[1] : null);
                default -> {}
            }
            try {
                Object result = method.invoke(realResponse, arguments);
                return realResponse.equals(result) ? self : result;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }

        private void captureWritten(@Nullable Object chunk, @Nullable Object encoding) {
            if (request.responseBody.remainingCapacity() == 0) {
                return;
            }
            if (chunk instanceof Buffer bytes) {
                capture(bytes, request.responseBody);
            } else if (chunk instanceof String text) {
                String start = text.substring(0, Math.min(text.length(), request.responseBody.remainingCapacity() + 1));
                capture(Buffer.buffer(start, Objects.toString(encoding, "UTF-8")), request.responseBody);
            }
        }

        private void recordAndNotify(@Nullable Handler<Void> applicationHandler) {
            request.end(this::outcome);
            if (applicationHandler != null) {
                applicationHandler.handle(null);
            }
        }

        private MonitoredRequest.Outcome outcome() {
            int status =
                    realResponse.headWritten() ? realResponse.getStatusCode() : MonitoredRequest.CLIENT_CLOSED_REQUEST;
            boolean hasBody = !method().name().equals("HEAD") && status != 204 && status != 304;
            long contentLength = request.contentLength();
            boolean isEmpty = contentLength <= 0 && !headers().contains("transfer-encoding") && bytesRead() == 0;
            request.requestBody.end(bytesRead(), isEnded() || isEmpty || bytesRead() == contentLength);
            request.responseBody.end(hasBody ? realResponse.bytesWritten() : 0, realResponse.ended());
            String endpoint = routes.template(router, method(), Objects.toString(path(), "/"), status);
            return new MonitoredRequest.Outcome(endpoint, isReset ? 500 : status, realResponse::headers);
        }
    }

    private static Buffer capture(Buffer chunk, HttpBodyCapture body) {
        int length = Math.min(chunk.length(), body.remainingCapacity());
        if (length > 0) {
            body.capture(chunk.getBytes(0, length), 0, length);
        }
        return chunk;
    }
}
