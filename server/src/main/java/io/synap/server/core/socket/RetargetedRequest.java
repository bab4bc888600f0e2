package io.synap.server.core.socket;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;

/**
 * Wraps a request to override its method and path. It extends an internal wrapper, because the router accepts only
 * Vert.x's own request classes. Confined to its event loop.
 */
public final class RetargetedRequest extends HttpServerRequestWrapper {
    private final HttpMethod method;
    private final String path;

    private RetargetedRequest(HttpServerRequest request, HttpMethod method, String path) {
        super((HttpServerRequestInternal) request);
        this.method = method;
        this.path = path;
    }

    public static HttpServerRequest of(HttpServerRequest request, HttpMethod method, String path) {
        return new RetargetedRequest(request, method, path);
    }

    @Override
    public HttpMethod method() {
        return method;
    }

    @Override
    public String path() {
        return path;
    }

    /**
     * Always true, because the origin guard validates the host. The router would otherwise reject an invalid host with
     * a plain-text response.
     */
    @Override
    public boolean isValidAuthority() {
        return true;
    }
}
