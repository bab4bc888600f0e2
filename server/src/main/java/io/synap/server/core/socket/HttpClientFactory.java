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

    /** A broken connection fails its request. Without a handler of its own, Vert.x would also log it as an error of this server. */
    public static HttpClientAgent create(Vertx vertx, HttpClientOptions options, PoolOptions pool) {
        return vertx.httpClientBuilder()
                .with(options)
                .with(pool)
                .withConnectHandler(opened -> opened.exceptionHandler(
                        broken -> LOG.debug("the connection to {} has broken", opened.remoteAddress(), broken)))
                .build();
    }
}
