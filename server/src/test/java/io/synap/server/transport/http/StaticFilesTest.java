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

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StaticFilesTest {
    private static final String SCRIPT = "GET /console/index.js";

    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @Test
    void webConsolePageMayLoadResourcesOnlyFromItsOwnOrigin() {
        HttpResponse<byte[]> page = server.send("GET /", "", "accept", "text/html");

        assertThat(page.headers().allValues("content-security-policy"))
                .singleElement()
                .asString()
                .contains("default-src 'none'", "script-src 'self'", "connect-src 'self';")
                .doesNotContain("unsafe", "http");
        // Behind a proxy, the page can be in a folder.
        assertThat(HttpServerFixture.text(page))
                .contains("src=\"console/index.js\"")
                .doesNotContain("=\"/");
    }

    @Test
    void staticFileIsGzippedWhenTheRequestAcceptsGzipEncoding() throws IOException {
        HttpResponse<byte[]> plain = server.send(SCRIPT, "");
        HttpResponse<byte[]> compressed = server.send(SCRIPT, "", "accept-encoding", "gzip");

        assertThat(plain.headers().firstValue("content-type")).hasValue("text/javascript; charset=utf-8");
        assertThat(new GZIPInputStream(new ByteArrayInputStream(compressed.body())).readAllBytes())
                .isEqualTo(plain.body());
        assertThat(compressed.headers().firstValue("etag"))
                .isNotEqualTo(plain.headers().firstValue("etag"));
    }

    @ParameterizedTest
    @ValueSource(strings = {SCRIPT, "GET /openapi.json"})
    void cachedFileIsRevalidatedWith304(String file) {
        HttpResponse<byte[]> first = server.send(file, "");
        String tag = first.headers().firstValue("etag").orElseThrow();

        assertThat(first.headers().firstValue("cache-control")).hasValue("no-cache");
        assertThat(server.send(file, "", "if-none-match", tag).statusCode()).isEqualTo(304);
        assertThat(server.send("GET /", "", "if-none-match", tag).statusCode()).isEqualTo(200);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"none.js", "..%2FStaticFiles.class", "%2e%2e%2fconsole%2findex.js", "index.js.map", "a/index.js"
            })
    void unknownFilesAndPathTraversalReturn404(String name) {
        assertThat(server.send("GET /console/" + name, "").statusCode()).isEqualTo(404);
    }

    @Test
    void crossOriginRequestForAStaticFileGets403() {
        assertThat(server.send(SCRIPT, "", "origin", "https://other.example").statusCode())
                .isEqualTo(403);
    }
}
