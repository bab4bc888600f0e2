package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules in which routing differs from the defaults of vertx-web. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class HttpRouterTest {
    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private String send(String line) throws IOException {
        return server.exchange(line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"..", ".", "%2F", "a+b", "a%20b", "%FF", "%FE", "a;b", "stats"})
    void optimizedGetRouteDecodesKeysInTheUrlLikeOtherRoutes(String key) throws IOException {
        assertThat(send("GET /api/v1/kv/" + key)).contains("KEY_NOT_FOUND");
        assertThat(send("POST /api/kv/" + key + "/incr")).startsWith("HTTP/1.1 200");
        assertThat(send("GET /api/v1/kv/" + key)).startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/health/",
                "/health//live",
                "/health/x/../live",
                "/health/%6cive",
                "/api/v1/kv/k/",
                "/api/v1/kv//ttl"
            })
    void nonCanonicalUrlPathGets404InsteadOfBeingNormalized(String path) throws IOException {
        assertThat(send("GET " + path)).startsWith("HTTP/1.1 404").contains("ROUTE_NOT_FOUND");
    }

    @ParameterizedTest
    @CsvSource({"GET /api/v1/kv/%zz/ttl, 400", "GET /api/v1/kv/k/ttl?a=%, 400", "PUT /health, 405"})
    void routingErrorsHaveTheProblemJsonContentType(String line, int status) throws IOException {
        assertThat(send(line)).startsWith("HTTP/1.1 " + status).contains("application/problem+json");
    }

    @Test
    void missingHostHeaderIsRejectedAsMalformed() throws IOException {
        assertThat(server.exchange("GET /health HTTP/1.1\r\nConnection: close\r\n\r\n"))
                .contains("MALFORMED");
    }
}
