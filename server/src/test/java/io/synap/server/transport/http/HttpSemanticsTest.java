package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.synap.server.control.admin.ServerAdmin;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests standard HTTP semantics: methods, ETags, preconditions, request ids and problem details. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class HttpSemanticsTest {
    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    private static String header(HttpResponse<byte[]> response, String name) {
        return response.headers().firstValue(name).orElse("");
    }

    @Test
    void etagIsTheKeyVersionAndWorksInConditionalRequests() {
        HttpResponse<byte[]> put = server.send("PUT /api/v1/kv/e", "one");
        String first = header(put, "etag");
        assertThat(first).isEqualTo('"' + header(put, "x-synap-version") + '"');
        HttpResponse<byte[]> get = server.send("GET /api/v1/kv/e", "");
        assertThat(header(get, "etag")).isEqualTo(first);
        HttpResponse<byte[]> known = server.send("GET /api/v1/kv/e", "", "if-none-match", "\"0\", W/" + first);
        assertThat(known.statusCode()).isEqualTo(304);
        assertThat(known.body()).isEmpty();
        assertThat(header(known, "etag")).isEqualTo(first);
        HttpResponse<byte[]> changed = server.send("PUT /api/v1/kv/e", "two", "if-match", first);
        assertThat(changed.statusCode()).isEqualTo(200);
        assertThat(server.send("PUT /api/v1/kv/e", "three", "if-match", first).statusCode())
                .isEqualTo(412);
        assertThat(server.send("PUT /api/v1/kv/e", "three", "if-none-match", "*")
                        .statusCode())
                .isEqualTo(412);
        assertThat(server.send("PUT /api/v1/kv/e-no", "x", "if-match", "*").statusCode())
                .isEqualTo(412);
        assertThat(server.send("PUT /api/v1/kv/e", "x", "if-match", "nonsense").statusCode())
                .isEqualTo(400);
        assertThat(server.send("DELETE /api/v1/kv/e", "", "if-match", first).statusCode())
                .isEqualTo(412);
        assertThat(server.send("DELETE /api/v1/kv/e", "", "if-match", header(changed, "etag"))
                        .statusCode())
                .isEqualTo(204);
    }

    private int status(String line, String... headers) {
        return server.send(line, line.startsWith("DELETE") ? "" : "x", headers).statusCode();
    }

    @Test
    void ifMatchAndIfNoneMatchFollowHttpComparisonRules() {
        String tag = header(server.send("PUT /api/v1/kv/m", "one"), "etag");
        assertThat(status("PUT /api/v1/kv/m", "if-match", "W/" + tag)).isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/m", "if-match", "\"a,b\", \"0\"")).isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/m-new", "if-match", "\"0\"")).isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/m-new", "if-match", "\"0\", \"1\"")).isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/m", "if-match", "\"-1\"")).isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/m", "if-match", "\"open")).isEqualTo(400);
        assertThat(status("PUT /api/v1/kv/m", "if-match", "")).isEqualTo(400);
        assertThat(status("PUT /api/v1/kv/m", "if-none-match", tag)).isEqualTo(412);
        assertThat(status("DELETE /api/v1/kv/m", "if-none-match", "W/" + tag)).isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/m-new", "if-match", "\"0\"", "if-none-match", "\"0\""))
                .isEqualTo(412);
        assertThat(server.send("GET /api/v1/kv/m", "", "if-match", "\"0\"").statusCode())
                .isEqualTo(412);
        assertThat(server.send("GET /api/v1/kv/m", "", "if-match", "\"0\", " + tag)
                        .statusCode())
                .isEqualTo(200);
        assertThat(server.send("GET /api/v1/kv/m", "", "if-match", tag, "if-none-match", tag)
                        .statusCode())
                .isEqualTo(304);
        assertThat(HttpServerFixture.text(server.send("GET /api/v1/kv/m?raw", "")))
                .isEqualTo("one");
        assertThat(status("PUT /api/v1/kv/m", "if-match", "\"0\", " + tag)).isEqualTo(200);
    }

    @Test
    void repeatedIfMatchOrIfNoneMatchHeadersAreTreatedAsOneListOfEtags() {
        String tag = header(server.send("PUT /api/v1/kv/l", "one"), "etag");
        assertThat(status("PUT /api/v1/kv/l", "if-none-match", "\"0\"", "if-none-match", tag))
                .isEqualTo(412);
        assertThat(status("PUT /api/v1/kv/l", "if-match", "*", "if-match", tag)).isEqualTo(400);
        assertThat(status("PUT /api/v1/kv/l", "if-match", "\"0\"", "if-match", tag))
                .isEqualTo(200);
        assertThat(status("PUT /api/v1/kv/l", "if-none-match", tag)).isEqualTo(200);
        assertThat(status("PUT /api/v1/kv/l-new", "if-none-match", tag)).isEqualTo(201);
    }

    @Test
    void jsonAndRawRepresentationsHaveDifferentEtags() {
        String plain = header(server.send("PUT /api/v1/kv/c", "one"), "etag");
        HttpResponse<byte[]> json = server.send("GET /api/v1/kv/c", "");
        HttpResponse<byte[]> bytes = server.send("GET /api/v1/kv/c", "", "accept", "application/octet-stream");
        String raw = header(bytes, "etag");
        assertThat(header(json, "etag")).isEqualTo(plain).isNotEqualTo(raw);
        assertThat(header(bytes, "x-synap-version")).isEqualTo(header(json, "x-synap-version"));
        for (HttpResponse<byte[]> each : List.of(json, bytes)) {
            assertThat(header(each, "vary")).isEqualTo("accept, origin");
            assertThat(header(each, "cache-control")).isEqualTo("no-cache");
        }
        assertThat(status("GET /api/v1/kv/c?raw", "if-none-match", plain)).isEqualTo(200);
        assertThat(status("GET /api/v1/kv/c", "if-none-match", raw)).isEqualTo(200);
        HttpResponse<byte[]> known = server.send("GET /api/v1/kv/c?raw", "", "if-none-match", raw);
        assertThat(known.statusCode()).isEqualTo(304);
        assertThat(header(known, "etag")).isEqualTo(raw);
        assertThat(status("GET /api/v1/kv/c", "if-match", raw)).isEqualTo(200);
        assertThat(status("PUT /api/v1/kv/c", "if-match", raw)).isEqualTo(200);
        assertThat(status("PUT /api/v1/kv/c", "if-match", raw)).isEqualTo(412);
        assertThat(header(server.send("GET /health", ""), "cache-control")).isEqualTo("no-store");
    }

    @Test
    void everyResponseHasADateHeader() throws Exception {
        for (String request : List.of(
                "GET /health HTTP/1.1\r\nHost: localhost",
                "GET /nowhere HTTP/1.1\r\nHost: evil.example",
                "GET /" + "x".repeat(70_000) + " HTTP/1.1\r\nHost: localhost",
                "nonsense\r\nHost: localhost")) {
            String date = server.exchange(request + "\r\nConnection: close\r\n\r\n")
                    .replaceFirst("(?s).*\r\ndate: ([^\r]+)\r\n.*", "$1");
            assertThat(Instant.from(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date)))
                    .isCloseTo(Instant.now(), within(20, ChronoUnit.SECONDS));
            assertThat(date).hasSize("Fri, 04 Dec 2026 00:00:00 GMT".length());
        }
    }

    @Test
    void unescapedUtf8IsAcceptedInPathAndQuery() throws Exception {
        server.send("PUT /api/v1/kv/%C3%A9t%C3%A9", "x");
        String typed = new String("été".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        String close = " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
        assertThat(server.exchange("GET /api/v1/kv/" + typed + close)).startsWith("HTTP/1.1 200");
        assertThat(server.exchange("GET /api/v1/kv?prefix=" + typed + close)).contains("\"key\":\"" + typed);
        assertThat(server.exchange("GET /api/v1/kv?prefix=\u00e9" + close))
                .startsWith("HTTP/1.1 400")
                .contains("not UTF-8");
    }

    @Test
    void conditionalRequestHeadersAreEitherEnforcedOrRejectedButNeverIgnored() {
        server.send("PUT /api/v1/kv/p", "1");
        assertThat(server.send("DELETE /api/v1/kv/p", "", "if-none-match", "*").statusCode())
                .isEqualTo(412);
        assertThat(server.send("DELETE /api/v1/kv/p-no", "", "if-none-match", "*")
                        .statusCode())
                .isEqualTo(404);
        assertThat(server.send("POST /api/v1/kv/p/incr", "", "if-match", "\"99\"")
                        .statusCode())
                .isEqualTo(400);
        assertThat(server.send("DELETE /api/v1/kv?confirm=all", "", "if-match", "*")
                        .statusCode())
                .isEqualTo(400);
        for (String option :
                List.of("xx", "nx", "get", "keep_ttl", "ttl=5", "expire_at_ms=5", "expire_at=5", "at=5", "at_ms=5")) {
            HttpResponse<byte[]> both =
                    server.send("PUT /api/v1/kv/p-no?" + option, "{\"value\":1}", "content-type", "application/json");
            assertThat(both.statusCode()).as(option).isEqualTo(400);
        }
        assertThat(status("PUT /api/v1/kv/p-no?ttl=5&ttl=6")).isEqualTo(400);
        assertThat(HttpServerFixture.text(server.send("GET /api/v1/kv/p?raw", "")))
                .isEqualTo("1");
        assertThat(server.send("GET /api/v1/kv/p-no", "").statusCode()).isEqualTo(404);
    }

    @Test
    void bodyWithInvalidOrUnsupportedEncodingIsRejected() throws Exception {
        byte[] latin = "{\"keys\":[\"\u00e4\"]}".getBytes(StandardCharsets.ISO_8859_1);
        HttpResponse<byte[]> wrong = server.send("POST /api/v1/kv/mget", latin);
        assertThat(wrong.statusCode()).isEqualTo(400);
        assertThat(HttpServerFixture.text(wrong)).contains("MALFORMED").contains("UTF-8");
        assertThat(server.send("POST /api/v1/kv/mget", "{\"keys\":[\"\ufffd\"]}")
                        .statusCode())
                .isEqualTo(200);
        server.send("PUT /api/v1/kv/\u20ac", "wide");
        byte[] wide = "{\"keys\":[\"\u20ac\"]}".getBytes(StandardCharsets.UTF_16);
        assertThat(HttpServerFixture.text(server.send("POST /api/v1/kv/mget", wide)))
                .contains("\"wide\"");
        assertThat(status("POST /api/v1/kv/mget", "content-type", "application/json; charset=utf-16"))
                .isEqualTo(415);
        assertThat(server.send(
                                "POST /api/v1/kv/mget",
                                "{\"keys\":[]}",
                                "content-type",
                                "application/json; charset=\"UTF-8\"")
                        .statusCode())
                .isEqualTo(200);
        assertThat(status("PUT /api/v1/kv/z", "content-encoding", "gzip")).isEqualTo(415);
        assertThat(status("PUT /api/v1/kv/z", "content-range", "bytes 0-0/9")).isEqualTo(400);
        assertThat(server.exchange("PUT /api/v1/kv/z HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n"
                        + "Transfer-Encoding: gzip\r\n\r\n1\r\nx\r\n0\r\n\r\n"))
                .doesNotStartWith("HTTP/1.1 2");
        assertThat(server.exchange("PUT /api/v1/kv/z HTTP/1.1\r\nHost: localhost\r\n"
                        + "Transfer-Encoding: gzip, chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n"))
                .startsWith("HTTP/1.1 501")
                .contains("NOT_SUPPORTED");
        assertThat(server.exchange("PUT /api/v1/kv/z HTTP/1.1\r\nHost: localhost\r\n"
                        + "Transfer-Encoding: chunked\r\n\r\nnonsense\r\n"))
                .startsWith("HTTP/1.1 400")
                .contains("MALFORMED");
        assertThat(server.send("GET /api/v1/kv/z", "").statusCode()).isEqualTo(404);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        application/octet-stream                            | application/octet-stream
        application/json;q=0.1, application/octet-stream    | application/octet-stream
        application/octet-stream;q=0.5, application/json    | application/json
        application/json, application/octet-stream          | application/json
        application/octet-stream;q=0                        | application/json
        application/octet-stream;q=x                        | application/octet-stream
        Application/Octet-Stream                            | application/octet-stream
        */*                                                 | application/json
        text/html                                           | application/json
        """)
    void contentNegotiationHonorsAcceptQValues(String accept, String type) {
        server.send("PUT /api/v1/kv/w", "value");
        assertThat(header(server.send("GET /api/v1/kv/w", "", "accept", accept), "content-type"))
                .isEqualTo(type);
    }

    @Test
    void concurrentCompareAndSetIncrementsOfOneKeyLoseNoUpdate() throws Exception {
        server.send("PUT /api/v1/kv/cas", "0");
        int writers = 4;
        int each = 50;
        List<Future<?>> running = new ArrayList<>();
        try (ExecutorService pool = Executors.newFixedThreadPool(writers)) {
            for (int i = 0; i < writers; i++) {
                running.add(pool.submit(() -> addOneTimes(each)));
            }
            for (Future<?> one : running) {
                one.get();
            }
        }
        assertThat(HttpServerFixture.text(server.send("GET /api/v1/kv/cas?raw", "")))
                .isEqualTo(Integer.toString(writers * each));
    }

    private void addOneTimes(int times) {
        for (int done = 0; done < times; ) {
            HttpResponse<byte[]> seen = server.send("GET /api/v1/kv/cas?raw", "");
            int next = Integer.parseInt(HttpServerFixture.text(seen)) + 1;
            HttpResponse<byte[]> written =
                    server.send("PUT /api/v1/kv/cas", Integer.toString(next), "if-match", header(seen, "etag"));
            assertThat(written.statusCode()).isIn(200, 412);
            done += written.statusCode() == 200 ? 1 : 0;
        }
    }

    @Test
    void headRequestReturnsTheSameHeadersAsGetButNoBody() {
        server.send("PUT /api/v1/kv/h", "value");
        HttpResponse<byte[]> get = server.send("GET /api/v1/kv/h", "");
        HttpResponse<byte[]> head = server.send("HEAD /api/v1/kv/h", "");
        assertThat(head.statusCode()).isEqualTo(200);
        assertThat(head.body()).isEmpty();
        for (String name : List.of("content-length", "content-type", "etag", "x-synap-version")) {
            assertThat(header(head, name)).as(name).isEqualTo(header(get, name)).isNotEmpty();
        }
        assertThat(server.send("HEAD /api/v1/kv/h-no", "").statusCode()).isEqualTo(404);
    }

    @Test
    void optionsAnd405ResponsesHaveAnAllowHeader() {
        HttpResponse<byte[]> options = server.send("OPTIONS /api/v1/kv/foo", "");
        assertThat(options.statusCode()).isEqualTo(204);
        assertThat(header(options, "allow")).isEqualTo("DELETE, GET, HEAD, OPTIONS, PUT");
        HttpResponse<byte[]> wrong = server.send("PATCH /api/v1/kv/foo", "x");
        assertThat(wrong.statusCode()).isEqualTo(405);
        assertThat(header(wrong, "allow")).isEqualTo("DELETE, GET, HEAD, OPTIONS, PUT");
        assertThat(server.send("OPTIONS /nowhere", "").statusCode()).isEqualTo(404);
    }

    @Test
    void problemDetailsContainErrorCodeAndRequestId() {
        HttpResponse<byte[]> response = server.send("GET /api/v1/kv/none", "", "x-request-id", "trace:42/a");
        assertThat(header(response, "content-type")).isEqualTo("application/problem+json");
        assertThat(header(response, "x-request-id")).isEqualTo("trace:42/a");
        assertThat(header(response, "x-content-type-options")).isEqualTo("nosniff");
        assertThat(HttpServerFixture.shown(HttpServerFixture.text(response)))
                .isEqualTo("{'type':'urn:synap:error:KEY_NOT_FOUND','title':'no such key','status':404,"
                        + "'detail':'no such key 'none'','code':'KEY_NOT_FOUND','request_id':'trace:42/a',"
                        + "'retry_is_safe':false}");
        HttpResponse<byte[]> made = server.send("GET /health", "", "x-request-id", "bad id\"");
        assertThat(header(made, "x-request-id")).matches("[0-9a-f]{12}-[0-9a-z]+");
    }

    @Test
    void clientsEndpointListsAnHttpConnectionUntilItCloses() throws Exception {
        String address;
        try (Socket socket = server.connect()) {
            address = "'addr':'127.0.0.1:" + socket.getLocalPort() + "'";
            socket.getOutputStream()
                    .write("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().read()).isEqualTo('H');
            assertThat(server.ask("GET /clients", ""))
                    .startsWith("200 ")
                    .contains("'clients':[{'protocol':'http','id':")
                    .contains(address)
                    .containsPattern("'idle':(0,'idle_ms':0|(?<seconds>[1-9]),'idle_ms':\\k<seconds>000),'requests':1}")
                    .contains("'protocol':'other'");
            String enveloped = server.ask("POST /api/v1/command", "{'command':'client.list'}");
            assertThat(enveloped).contains(address).endsWith(",'error':null,'code':null}");
            int listed = enveloped.split("'protocol'", -1).length - 1;
            assertThat(enveloped).contains("'count':" + listed + "}");
        }
        long deadline = System.nanoTime() + 20_000_000_000L;
        while (server.ask("GET /clients", "").contains(address)) {
            assertThat(System.nanoTime())
                    .as("a closed connection is still listed")
                    .isLessThan(deadline);
        }
    }

    @Test
    void healthInfoAndMetricsEndpointsReportServerState() {
        assertThat(server.ask("GET /health", ""))
                .isEqualTo("200 {'status':'healthy','service':'synap','version':'1.2.3','uptime_ms':5,'ready':true}");
        assertThat(server.ask("GET /health/live", "")).isEqualTo("200 {'status':'live'}");
        assertThat(server.ask("GET /api/v1/health/ready", "")).isEqualTo("200 {'status':'ready'}");
        server.admin.readiness = new ServerAdmin.Readiness(false, "loading");
        assertThat(server.ask("GET /health/ready", "")).isEqualTo("503 {'status':'not ready','reason':'loading'}");
        assertThat(server.ask("GET /ready", "")).startsWith("503");
        server.admin.readiness = ServerAdmin.Readiness.READY;
        assertThat(server.ask("GET /info?section=server", ""))
                .startsWith("200 {'server':{")
                .contains("'threads':2");
        assertThat(server.ask("GET /info?section=none", "")).startsWith("400");
        HttpResponse<byte[]> metrics = server.send("GET /metrics", "");
        assertThat(HttpServerFixture.text(metrics)).isEqualTo("# TYPE up gauge\nup 1\n");
        assertThat(header(metrics, "content-type")).startsWith("text/plain; version=0.0.4");
    }
}
