package io.synap.middleware;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * Contract tests that every framework integration must pass. The test application responds to {@code /users/…} with the
 * correlation id and to {@code /echo} with the request body, and throws at {@code /fail}. At {@code /stream} it sends
 * {@code one}, and then {@code two} when the test resumes it.
 */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MiddlewareContract {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";

    final Queue<Runnable> continuations = new ConcurrentLinkedQueue<>();
    FakeIngestServer receiver;
    private final List<Exception> errors = new CopyOnWriteArrayList<>();
    private RequestMonitor monitor;
    private int port;

    /** Starts the test application and returns its port. */
    abstract int start(RequestMonitor own) throws Exception;

    @BeforeAll
    void startAll() throws Exception {
        receiver = new FakeIngestServer(0);
        monitor = receiver.monitor()
                .service("shop-api")
                .headers("X-Region", "Cookie")
                .secretHeaders("X-Pin")
                .skip("/health"::equals)
                .captureWhen(request -> request.path().matches("/(echo|stream)"))
                .bodyBytesMax(8)
                .flushEvery(Duration.ofMillis(2))
                .timeout(Duration.ofMinutes(1))
                .onError(errors::add)
                .build();
        port = start(monitor);
    }

    @AfterEach
    void eachRequestHasOneRecord() {
        monitor.flush();
        assertThat(receiver.records).isEmpty();
        assertThat(errors).isEmpty();
    }

    @AfterAll
    void stopAll() {
        monitor.close();
        receiver.close();
    }

    HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path));
    }

    static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }

    /** The status and the endpoint of a request's record. */
    String recorded(String path) throws Exception {
        int status = send(request(path)).statusCode();
        JsonNode record = receiver.take();
        assertThat(record.path("status").asInt()).isEqualTo(status);
        return status + " " + record.path("endpoint").asText();
    }

    Socket open(String text) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    static void assertHas(JsonNode record, String fields) throws IOException {
        FakeIngestServer.JSON
                .readTree(fields.replace('\'', '"'))
                .properties()
                .forEach(each ->
                        assertThat(record.path(each.getKey())).as(each.getKey()).isEqualTo(each.getValue()));
    }

    @Test
    void recordedRequestContainsNoQueryStringAndOnlyAllowlistedHeaders() throws Exception {
        send(request("/health"));
        HttpResponse<String> response = send(request("/users/7?token=hidden")
                .headers("X-Request-Id", "r\"1", "X-Causation-Id", "c1", "CF-IPCountry", "DE", "X-Region", "north")
                .headers("Cookie", "hidden", "traceparent", "00-" + TRACE + "-00f067aa0ba902b7-01"));

        JsonNode record = receiver.take();
        assertThat(response.body()).isEqualTo("r\"1");
        assertHas(record, """
            {'method':'GET', 'path':'/users/7', 'status':200, 'service':'shop-api', 'user':'ann', 'ip':'127.0.0.1',
             'request_bytes':0, 'response_bytes':3, 'correlation_id':'r\\'1', 'causation_id':'c1', 'trace_id':'%s',
             'parent_span_id':'00f067aa0ba902b7', 'headers':{'cf-ipcountry':'DE', 'x-region':'north'}}
            """.formatted(TRACE));
        assertThat(record.toString()).doesNotContain("hidden", "capture");
    }

    @Test
    void correlationIdFallsBackToTraceIdThenToGeneratedRequestId() throws Exception {
        String parent = "00-" + TRACE + "-00f067aa0ba902b7-01";
        send(request("/users/1").headers("X-Correlation-Id", "c", "X-Request-Id", "r", "traceparent", parent));
        assertHas(receiver.take(), "{'correlation_id':'c'}");
        send(request("/users/1").headers("X-Correlation-Id", "c".repeat(129), "traceparent", parent));
        assertHas(receiver.take(), "{'correlation_id':'" + TRACE + "'}");
        String own = send(request("/users/1").header("traceparent", "00-wrong")).body();
        assertHas(receiver.take(), "{'id':'" + own + "', 'correlation_id':'" + own + "'}");
    }

    @Test
    void extraTraceparentFieldsAreAcceptedOnlyForFutureVersions() throws Exception {
        String rest = "-" + TRACE + "-00f067aa0ba902b7-01";
        for (String valid : List.of("cc" + rest, "cc" + rest + "-more")) {
            send(request("/users/1").header("traceparent", valid));
            assertHas(receiver.take(), "{'trace_id':'" + TRACE + "'}");
        }
        for (String wrong : List.of("00" + rest + "-more", "00" + rest + "1", "cc" + rest + ".more", "ff" + rest)) {
            send(request("/users/1").header("traceparent", wrong));
            assertThat(receiver.take().toString()).as(wrong).doesNotContain(TRACE);
        }
    }

    @Test
    void requestEndingIn500IsRecordedUnderItsRouteButUnknownPathAsUnmatched() throws Exception {
        assertThat(recorded("/wp-admin/1")).isEqualTo("404 (unmatched)");
        assertThat(recorded("/fail")).isEqualTo("500 /fail");
    }

    @Test
    void capturedRequestHasTruncatedBodiesAndOmitsSecretHeaders() throws Exception {
        HttpResponse<String> response = send(request("/echo?a=1")
                .headers("Authorization", "hidden", "X-Api-Key", "hidden", "X-Pin", "hidden", "Accept", "text/plain")
                .POST(BodyPublishers.ofString("1234567é and more")));

        JsonNode record = receiver.take();
        assertThat(response.body()).isEqualTo("1234567é and more");
        assertThat(response.headers().firstValue("set-cookie")).contains("a=hidden");
        assertHas(record, "{'request_bytes':18, 'response_bytes':18}");
        assertHas(record.path("capture"), """
            {'query':'a=1', 'body':'1234567', 'body_truncated':true, 'body_encoding':'text',
             'response_body':'1234567', 'response_body_truncated':true}
            """);
        assertThat(record.toString()).contains("\"accept\":\"text/plain\"").doesNotContain("hidden");
    }

    @Test
    void aChunkedBinaryBodyIsCountedAndCapturedWhole() throws Exception {
        send(request("/echo").POST(BodyPublishers.fromPublisher(BodyPublishers.ofByteArray(new byte[] {-1, 0, 1}))));

        JsonNode record = receiver.take();
        assertHas(record, "{'request_bytes':3}");
        assertHas(record.path("capture"), """
            {'body':'/wAB', 'body_encoding':'base64', 'body_truncated':false, 'response_body':'/wAB',
             'response_body_truncated':false}
            """);
    }

    @Test
    void streamingResponseIsNotBuffered() throws Exception {
        try (InputStream body = HTTP.send(request("/stream").build(), BodyHandlers.ofInputStream())
                .body()) {
            assertThat(body.readNBytes(3)).asString().isEqualTo("one");
            monitor.flush();
            assertThat(receiver.records).isEmpty();
            FakeIngestServer.SOON.until(() -> !continuations.isEmpty());
            continuations.remove().run();
            assertThat(body.readAllBytes()).asString().isEqualTo("two");
        }
        JsonNode record = receiver.take();
        assertHas(record, "{'status':200, 'response_bytes':6}");
        assertHas(record.path("capture"), "{'response_body':'onetwo', 'body_truncated':false}");
    }

    @Test
    void clientDisconnectDuringUploadIsRecordedAs499() throws Exception {
        open("POST /echo HTTP/1.1\r\nHost: shop\r\nContent-Length: 6\r\n\r\nabc")
                .close();

        JsonNode record = receiver.take();
        assertHas(record, "{'status':499, 'endpoint':'/echo'}");
        assertHas(record.path("capture"), "{'body_truncated':true}");
    }
}
