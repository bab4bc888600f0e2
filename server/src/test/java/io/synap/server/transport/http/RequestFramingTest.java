package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests request smuggling: requests that a proxy and the server could frame differently. Each ends with a second
 * request, which must not be executed.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RequestFramingTest {
    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '>', textBlock = """
        Content-Length: 1|Content-Length: 40            > two lengths
        Content-Length: 1, 40                           > two lengths in one line
        Content-Length: +1                              > a sign
        Content-Length: 1 1                             > a space
        Content-Length: 0x1                             > a hexadecimal length
        Content-Length: 1|Transfer-Encoding: chunked    > a length and chunks
        Transfer-Encoding: chunked|Content-Length: 1    > chunks and a length
        Transfer-Encoding: chunked, identity            > an unknown coding
        Transfer-Encoding: xchunked                     > an unknown coding
        Transfer-Encoding: chunked|Transfer-Encoding: x > two codings
        Transfer-Encoding : chunked                     > a space before the colon
        Content-Length : 1                              > a space before the colon
        X: a\\rContent-Length: 40                       > a bare CR
        X: a\\r\\rContent-Length: 40                    > two bare CRs
        X: a\\n Content-Length: 40                      > a folded line
        X\\0: a                                         > a zero byte in a name
        X: a\\0b                                        > a zero byte in a value
        """)
    void requestWithAnAmbiguousBodyLengthIsRejectedAndItsConnectionClosed(String headers, String what)
            throws IOException {
        String lines = headers.replace("|", "\r\n")
                .replace("\\r", "\r")
                .replace("\\n", "\n")
                .replace("\\0", "\0");
        String key = "/api/v1/kv/smuggled-" + Integer.toHexString(headers.hashCode());
        String answer = server.exchange("PUT /api/v1/kv/first HTTP/1.1\r\nHost: localhost\r\n" + lines
                + "\r\n\r\n0\r\n\r\nPUT " + key + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx");
        assertThat(answer).as(what).matches("(?s)HTTP/1.1 (400|501) .*").containsOnlyOnce("HTTP/1.1");
        assertThat(server.send("GET " + key, "").statusCode()).isEqualTo(404);
    }

    @Test
    void echoedRequestValuesCannotInjectResponseHeaders() throws IOException {
        String end = "Connection: close\r\n\r\n";
        for (String request : new String[] {
            "GET /health HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: a\rInjected: b\r\n",
            "GET /health HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: a%0d%0aInjected: b\r\n",
            "POST /queue/a%0d%0aInjected:%20b HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n",
            "OPTIONS /health HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost\r\n"
                    + "Access-Control-Request-Method: PUT\rInjected: b\r\n",
            "GET /health HTTP/1.1\r\nHost: localhost\r\nOrigin: http://localhost:1\rInjected: b\r\n"
        }) {
            String answer = server.exchange(request + end);
            String head = answer.substring(0, answer.indexOf("\r\n\r\n"));
            assertThat(head.replace('\r', '\n').lines()).as(request).noneMatch(line -> line.startsWith("Injected"));
        }
    }
}
