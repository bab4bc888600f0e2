package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests security headers and response compression. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ResponseHeadersTest {
    private static final String READ_SEVERAL = "POST /api/v1/kv/mget";
    private static final String LARGE = "{\"keys\":[\"large\"]}";

    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture();
        server.send("PUT /api/v1/kv/large?raw", "x".repeat(100_000));
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"GET /health", "GET /api/v1/kv/large", "GET /api/v1/kv/none", "GET /no/route", "GET /metrics"})
    void securityHeadersForbidScriptExecutionAndFraming(String line) {
        HttpResponse<byte[]> answer = server.send(line, "", "accept", "text/html,application/xhtml+xml,*/*;q=0.8");
        assertThat(answer.headers().map())
                .containsKeys("referrer-policy", "permissions-policy")
                .doesNotContainKey("strict-transport-security");
        assertThat(answer.headers().allValues("x-content-type-options")).containsExactly("nosniff");
        assertThat(answer.headers().allValues("content-security-policy"))
                .containsExactly("default-src 'none'; frame-ancestors 'none'");
    }

    @Test
    void largeResponseIsGzippedWhenClientAcceptsIt() throws IOException {
        HttpResponse<byte[]> plain = server.send(READ_SEVERAL, LARGE);
        HttpResponse<byte[]> compressed = server.send(READ_SEVERAL, LARGE, "accept-encoding", "br, gzip;q=0.5");
        assertThat(plain.headers().firstValue("content-encoding")).isEmpty();
        assertThat(compressed.headers().firstValue("content-encoding")).hasValue("gzip");
        assertThat(compressed.headers().firstValue("vary")).hasValue("origin, accept-encoding");
        assertThat(compressed.body().length).isLessThan(plain.body().length / 4);
        try (GZIPInputStream content = new GZIPInputStream(new ByteArrayInputStream(compressed.body()))) {
            assertThat(content.readAllBytes()).isEqualTo(plain.body());
        }
    }

    @Test
    void gzipIsNotAppliedToSmallResponsesOrSingleKeyReadsOrSseStreams() throws IOException {
        for (String line : new String[] {"GET /health", "GET /api/v1/kv/large", "GET /api/v1/kv/large?raw"}) {
            assertThat(server.send(line, "", "accept-encoding", "gzip")
                            .headers()
                            .firstValue("content-encoding"))
                    .as(line)
                    .isEmpty();
        }
        assertThat(server.send(READ_SEVERAL, LARGE, "accept-encoding", "gzip;q=0, br")
                        .headers()
                        .firstValue("content-encoding"))
                .isEmpty();
        try (SseTestClient events =
                SseTestClient.open(server, "/api/v1/pubsub/live?channels=a", "Accept-Encoding: gzip")) {
            assertThat(events.head()).doesNotContain("content-encoding");
        }
    }
}
