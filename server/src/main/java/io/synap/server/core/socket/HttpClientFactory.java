package io.synap.server.core.socket;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.PoolOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the HTTP clients of the server. Thread-safe, no state. */
public final class HttpClientFactory {
    private static final Logger LOG = LoggerFactory.getLogger(HttpClientFactory.class);

    private HttpClientFactory() {}

    /**
     * Creates a client that logs connection errors at debug level. They already fail the request, and Vert.x would
     * otherwise log them as server errors.
     */
    public static HttpClientAgent create(Vertx vertx, HttpClientOptions options, PoolOptions pool) {
        return vertx.httpClientBuilder()
                .with(options)
                .with(pool)
                .withConnectHandler(connection -> connection.exceptionHandler(
                        cause -> LOG.debug("the connection to {} has broken", connection.remoteAddress(), cause)))
                .build();
    }
}
