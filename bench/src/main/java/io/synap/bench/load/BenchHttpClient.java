package io.synap.bench.load;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * A client for Synap's HTTP API on the loopback interface. A status other than 2xx fails the measurement. Thread-safe.
 */
public final class BenchHttpClient {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration RETRY_DELAY = Duration.ofMillis(20);
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int ERROR_BYTES_MAX = 500;

    private final int port;

    public BenchHttpClient(int port) {
        this.port = port;
    }

    /** URL-encodes a query parameter value. */
    public static String urlEncode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    public JsonNode get(String path) throws IOException {
        try (InputStream body = open(path)) {
            return JSON.readTree(body);
        }
    }

    public String text(String path) throws IOException {
        try (InputStream body = open(path)) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Sends a GET, and returns the response body as a stream. The caller closes it. */
    public InputStream open(String path) throws IOException {
        return body(connect(path));
    }

    public JsonNode post(String path, String content) throws IOException {
        return send("POST", path, content);
    }

    public JsonNode put(String path, String content) throws IOException {
        return send("PUT", path, content);
    }

    /** Sends a request, and reads its response without parsing it. */
    public void discard(String method, String path, String content) throws IOException {
        try (InputStream body = request(method, path, content)) {
            body.transferTo(OutputStream.nullOutputStream());
        }
    }

    /** Streams a file as the body of a POST. */
    public JsonNode upload(String path, Path file) throws IOException {
        HttpURLConnection connection = connect(path);
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "text/plain");
        connection.setFixedLengthStreamingMode(Files.size(file));
        Files.copy(file, connection.getOutputStream());
        try (InputStream body = body(connection)) {
            return JSON.readTree(body);
        }
    }

    private JsonNode send(String method, String path, String content) throws IOException {
        try (InputStream body = request(method, path, content)) {
            return JSON.readTree(body);
        }
    }

    /** Sends a request, and retries on status 429 as a log shipper does. */
    private InputStream request(String method, String path, String content) throws IOException {
        byte[] bytes = content.getBytes(StandardCharsets.UTF_8);
        long start = System.nanoTime();
        while (true) {
            HttpURLConnection connection = connect(path);
            connection.setRequestMethod(method);
            connection.setDoOutput(true);
            connection.getOutputStream().write(bytes);
            if (connection.getResponseCode() != TOO_MANY_REQUESTS || System.nanoTime() - start > TIMEOUT.toNanos()) {
                return body(connection);
            }
            connection.disconnect();
            LockSupport.parkNanos(RETRY_DELAY.toNanos());
        }
    }

    private HttpURLConnection connect(String path) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + path).toURL().openConnection(Proxy.NO_PROXY);
        connection.setConnectTimeout((int) TIMEOUT.toMillis());
        connection.setReadTimeout((int) TIMEOUT.toMillis());
        connection.setRequestProperty("Accept", "*/*");
        return connection;
    }

    private static InputStream body(HttpURLConnection connection) throws IOException {
        int status = connection.getResponseCode();
        if (status / 100 == 2) {
            return connection.getInputStream();
        }
        try (InputStream error = connection.getErrorStream()) {
            String text = error == null ? "" : new String(error.readNBytes(ERROR_BYTES_MAX), StandardCharsets.UTF_8);
            throw new MeasurementException(connection.getURL().getFile() + " returned " + status + ": " + text);
        }
    }
}
