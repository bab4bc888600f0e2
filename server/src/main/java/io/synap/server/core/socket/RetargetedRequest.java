package io.synap.server.core.socket;

import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;

/** A request with another method and path, for a router, which accepts only Vert.x's own request classes. Confined to its event loop. */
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

    /** The origin guard checks the host. The router would answer an invalid one itself, in plain text. */
    @Override
    public boolean isValidAuthority() {
        return true;
    }
}
