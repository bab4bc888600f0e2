package io.synap.server.core.socket;

import io.vertx.core.Handler;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Presents a unary gRPC call as an HTTP request whose body is the message. Confined to its event loop.
 *
 * <p>It streams the message as it arrives. vertx-grpc would buffer all of it, before the client is authenticated and
 * outside the budgets for request bodies.
 */
public abstract class GrpcMessageRequest extends HttpServerRequestWrapper {
    /** The compression flag and the length. */
    private static final int PREFIX_BYTES = 5;

    private final String path;
    private final MultiMap headers;
    private final Buffer prefix = Buffer.buffer(PREFIX_BYTES);
    private long messageBytes;
    private @Nullable Handler<Throwable> failureHandler;

    protected GrpcMessageRequest(HttpServerRequest request, String path, MultiMap headers) {
        super((HttpServerRequestInternal) request);
        this.path = path;
        this.headers = headers;
        request.handler(null).endHandler(null);
    }

    /** Responds with an error to a call whose stream did not contain exactly one complete message. */
    protected abstract void refuseMalformed(String reason);

    @Override
    public final String path() {
        return path;
    }

    @Override
    public final String uri() {
        return path;
    }

    @Override
    public final @Nullable String query() {
        return null;
    }

    @Override
    public final MultiMap headers() {
        return headers;
    }

    @Override
    public final HttpServerRequest handler(@Nullable Handler<Buffer> handler) {
        delegate.handler(
                handler == null
                        ? null
                        : chunk -> {
                            // Strip the gRPC message prefix, which can span chunks, and pass on the rest.
                            int start = Math.min(chunk.length(), PREFIX_BYTES - prefix.length());
                            prefix.appendBuffer(chunk, 0, start);
                            messageBytes += chunk.length() - start;
                            if (start < chunk.length()) {
                                handler.handle(chunk.slice(start, chunk.length()));
                            }
                        });
        return this;
    }

    @Override
    public final HttpServerRequest exceptionHandler(@Nullable Handler<Throwable> handler) {
        failureHandler = handler;
        delegate.exceptionHandler(handler);
        return this;
    }

    @Override
    public final HttpServerRequest endHandler(@Nullable Handler<Void> handler) {
        delegate.endHandler(
                handler == null
                        ? null
                        : _ -> {
                            // The message is complete if its size equals the length in the prefix, which follows the
                            // one-byte compression flag.
                            if (response().ended()
                                    || (prefix.length() == PREFIX_BYTES && prefix.getUnsignedInt(1) == messageBytes)) {
                                handler.handle(null);
                                return;
                            }
                            String reason = "the call must have exactly one complete message";
                            refuseMalformed(reason);
                            if (failureHandler != null) {
                                failureHandler.handle(new IOException(reason));
                            }
                        });
        return this;
    }
}
