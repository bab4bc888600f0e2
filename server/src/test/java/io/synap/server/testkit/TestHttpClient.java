package io.synap.server.testkit;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** The HTTP client of the tests. Each instance has its own connections. Thread-safe. */
public final class TestHttpClient implements AutoCloseable {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final Pattern LONG_TEXT = Pattern.compile("\"([^\"\\\\]{501,})\"");

    private final HttpClient client;

    /** A client for HTTP/1.1. */
    public TestHttpClient() {
        this(HttpClient.Version.HTTP_1_1, null);
    }

    /** @param tls null for the JDK's trust store */
    public TestHttpClient(HttpClient.Version version, @Nullable SSLContext tls) {
        HttpClient.Builder builder = HttpClient.newBuilder().version(version);
        client = (tls == null ? builder : builder.sslContext(tls)).build();
    }

    /** A client that offers the upgrade to cleartext HTTP/2, as the JDK's client does by default. */
    public static TestHttpClient offeringHttp2() {
        return new TestHttpClient(HttpClient.Version.HTTP_2, null);
    }

    /** A client that offers HTTP/2 in the TLS handshake. */
    public static TestHttpClient offeringHttp2(SSLContext tls) {
        return new TestHttpClient(HttpClient.Version.HTTP_2, tls);
    }

    /** Sends one request on a connection of its own, and closes the connection. */
    public static HttpResponse<String> sendOnce(TestRequest request) throws IOException, InterruptedException {
        try (TestHttpClient http = new TestHttpClient()) {
            return http.send(request);
        }
    }

    public HttpResponse<String> send(TestRequest request) throws IOException, InterruptedException {
        return send(request, BodyHandlers.ofString());
    }

    public <T> HttpResponse<T> send(TestRequest request, HttpResponse.BodyHandler<T> handler)
            throws IOException, InterruptedException {
        return client.send(request.build(), handler);
    }

    public CompletableFuture<HttpResponse<String>> sendAsync(TestRequest request) {
        return sendAsync(request, BodyHandlers.ofString());
    }

    public <T> CompletableFuture<HttpResponse<T>> sendAsync(TestRequest request, HttpResponse.BodyHandler<T> handler) {
        return client.sendAsync(request.build(), handler);
    }

    /** Returns the lines of the response as they arrive, for example server-sent events. */
    public Stream<String> lines(TestRequest request) throws IOException, InterruptedException {
        return send(request, BodyHandlers.ofLines()).body();
    }

    /**
     * Sends a request written as {@code METHOD path body}, and returns the response as JSON. An error response is reduced to the fields
     * {@code http_status} and {@code code}, and a JSON string of more than 500 characters to its length and digest.
     */
    public JsonNode ask(TestServer server, String request) throws IOException, InterruptedException {
        return ask(server, "", request);
    }

    /** @param key an API key or a token; empty for an anonymous request */
    public JsonNode ask(TestServer server, String key, String request) throws IOException, InterruptedException {
        String[] parts = request.split(" ", 3);
        TestRequest parsed = server.request(parts[1]).method(parts[0], parts.length < 3 ? "" : parts[2]);
        HttpResponse<String> response = send(key.isEmpty() ? parsed : parsed.bearer(key));
        String body = response.body();
        JsonNode json = body.startsWith("{") || body.startsWith("[")
                ? MAPPER.readTree(LONG_TEXT.matcher(body).replaceAll(text -> '"' + digest(text.group(1)) + '"'))
                : MAPPER.getNodeFactory().textNode(body);
        return response.statusCode() < 400
                ? json
                : MAPPER.createObjectNode()
                        .put("http_status", response.statusCode())
                        .put("code", json.path("code").asText());
    }

    private static String digest(String text) {
        try {
            byte[] sha256 = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return text.length() + " characters, sha256 " + HexFormat.of().formatHex(sha256);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    public WebSocket.Builder newWebSocketBuilder() {
        return client.newWebSocketBuilder();
    }

    public HttpClient.Version version() {
        return client.version();
    }

    /** Closes the client, and aborts its open requests and streams. */
    public void shutdownNow() {
        client.shutdownNow();
    }

    /** Closes the client after its open requests and streams have ended. */
    @Override
    public void close() {
        client.close();
    }
}
