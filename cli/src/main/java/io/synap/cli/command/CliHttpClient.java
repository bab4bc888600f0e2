package io.synap.cli.command;

import io.synap.cli.output.JsonValueFormatter;
import io.synap.cli.output.JsonValueParser;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Value;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;

/**
 * Sends plain HTTP requests for uploads and node-local commands. A cluster member serves node-local HTTP requests
 * itself, even without a leader, whereas it forwards WebSocket connections to the leader. Stateless.
 */
public final class CliHttpClient {
    private static final String API_PREFIX = "/api/v1";

    private static final int DOWNLOAD_BUFFER_BYTES = 64 << 10;

    /** Reads a response. */
    public interface BodyReader<T> {
        T read(int status, InputStream body) throws IOException;
    }

    private CliHttpClient() {}

    /** Sends a node-local command over its HTTP route. Returns empty for all other commands. */
    static Optional<Value> callIfNodeLocal(CliInvocation invocation, String command, Value fields) {
        String route = switch (command) {
            case "info" -> "GET /info" + query("section", fields.get("section"));
            case "config.show" -> "GET /config";
            case "config.reload" -> "POST /config/reload";
            case "client.list" -> "GET /clients";
            case "client.kill" -> "DELETE /clients/" + fields.get("id").integer();
            case "replication.info" -> "GET /replication";
            case "replication.follow", "replication.promote", "cluster.drain", "cluster.remove" ->
                "POST /" + command.replace('.', '/');
            default -> "";
        };
        if (route.isEmpty()) {
            return Optional.empty();
        }
        String[] parts = route.split(" ", 2);
        String body = parts[0].equals("POST") ? JsonValueFormatter.of(fields) : "";
        return Optional.of(json(invocation, parts[0], API_PREFIX + parts[1], body, invocation.deadline()));
    }

    private static String query(String name, Value value) {
        return value.isNull() ? "" : "?" + name + "=" + URLEncoder.encode(value.text(), StandardCharsets.UTF_8);
    }

    /**
     * Sends a request and parses the JSON response.
     *
     * @throws SynapClientException if the server returned an error
     */
    public static Value json(CliInvocation invocation, String method, String path, Duration timeout) {
        return json(invocation, method, path, "", timeout);
    }

    /** Sends a request with a JSON body (none if it is empty), and parses the JSON response. */
    public static Value json(CliInvocation invocation, String method, String path, String body, Duration timeout) {
        return parseJson(text(invocation, method, path, body, timeout));
    }

    /** Like {@link #json(CliInvocation, String, String, String, Duration)}, but returns the response body unparsed. */
    public static String text(CliInvocation invocation, String method, String path, String body, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder().method(method, BodyPublishers.noBody());
        if (!body.isEmpty()) {
            request.header("Content-Type", "application/json").method(method, BodyPublishers.ofString(body));
        }
        return send(invocation, request, path, timeout, statusCheckingReader(method));
    }

    /** Posts JSON to one server, whatever {@code --server} says, and parses the JSON response. */
    public static Value post(CliInvocation invocation, String server, String path, Value body, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder()
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(JsonValueFormatter.of(body)));
        return parseJson(sendTo(List.of(server), invocation, request, path, timeout, statusCheckingReader("POST")));
    }

    /** Posts bytes with {@code Expect: 100-continue}, and parses the JSON response. */
    public static Value upload(CliInvocation invocation, String path, BodyPublisher bytes, Duration timeout) {
        HttpRequest.Builder request = HttpRequest.newBuilder()
                .header("Content-Type", "application/octet-stream")
                .expectContinue(true)
                .POST(bytes);
        return parseJson(send(invocation, request, path, timeout, statusCheckingReader("POST")));
    }

    /**
     * Streams the response body to the target, and returns its size in bytes.
     *
     * @param timeout the maximum wait for the response headers
     * @throws SynapClientException if the request fails or the response is truncated
     * @throws UncheckedIOException if writing to the target fails
     */
    public static long download(
            CliInvocation invocation, String path, CliRequestBuilder arguments, OutputStream target, Duration timeout) {
        StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
        arguments
                .scalars()
                .members()
                .forEach((name, value) -> query.add(URLEncoder.encode(name, StandardCharsets.UTF_8) + "="
                        + URLEncoder.encode(
                                value instanceof Value.Text(var text) ? text : JsonValueFormatter.of(value),
                                StandardCharsets.UTF_8)));
        return send(invocation, HttpRequest.newBuilder(), path + query, timeout, (status, body) -> {
            if (status != 200) {
                throw toException("GET", status, new String(body.readAllBytes(), StandardCharsets.UTF_8));
            }
            byte[] buffer = new byte[DOWNLOAD_BUFFER_BYTES];
            long size = 0;
            try {
                for (int count; (count = body.read(buffer)) >= 0; size += count) {
                    write(target, buffer, count);
                }
            } catch (IOException e) {
                throw SynapClientException.of(
                        ClientFault.CONNECTION_LOST,
                        "the response was cut off after " + size + " bytes, so it is incomplete",
                        e);
            }
            return size;
        });
    }

    /**
     * Posts the arguments and emits the response's server-sent events, each with one line of JSON. Returns the data of
     * the {@code done} event.
     *
     * @param timeout the maximum wait for the response headers
     * @throws SynapClientException if the request fails, an {@code error} event arrives or the response is
     *     truncated
     */
    public static Value streamEvents(
            CliInvocation invocation,
            String path,
            CliRequestBuilder arguments,
            Duration timeout,
            BiConsumer<String, Value> eventHandler) {
        HttpRequest.Builder request = HttpRequest.newBuilder()
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(JsonValueFormatter.of(arguments.scalars())));
        return send(invocation, request, path, timeout, (status, body) -> {
            if (status != 200) {
                throw toException("POST", status, new String(body.readAllBytes(), StandardCharsets.UTF_8));
            }
            BufferedReader lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
            String type = "";
            for (String line; (line = lines.readLine()) != null; ) {
                if (line.startsWith("event: ")) {
                    type = line.substring("event: ".length());
                } else if (line.startsWith("data: ")) {
                    String data = line.substring("data: ".length());
                    switch (type) {
                        case "done" -> {
                            return parseJson(data);
                        }
                        case "error" -> throw toException("POST", 500, data);
                        default -> eventHandler.accept(type, parseJson(data));
                    }
                }
            }
            throw new IOException("the event stream ended before the final result");
        });
    }

    private static void write(OutputStream target, byte[] bytes, int count) {
        try {
            target.write(bytes, 0, count);
            target.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static BodyReader<String> statusCheckingReader(String method) {
        return (status, body) -> {
            String text = new String(body.readAllBytes(), StandardCharsets.UTF_8);
            if (status >= 300) {
                throw toException(method, status, text);
            }
            return text;
        };
    }

    private static SynapClientException toException(String method, int status, String body) {
        if (status / 100 == 3) {
            return SynapClientException.of(
                    ClientFault.PROTOCOL_BROKEN,
                    "a proxy answers with the redirect " + status + "; give its target as --server",
                    null);
        }
        if (status >= 502 && !body.startsWith("{")) {
            // A gateway error without a JSON body comes from a proxy, which may already have forwarded the request. The
            // outcome of a write is therefore unknown (CONNECTION_LOST), whereas a GET is safe to repeat
            // (NOT_CONNECTED).
            return SynapClientException.of(
                    method.equals("GET") ? ClientFault.NOT_CONNECTED : ClientFault.CONNECTION_LOST,
                    "a proxy answers " + status + " instead of the server",
                    null);
        }
        Value problem = parseJson(body);
        return SynapClientException.ofServer(
                problem.get("code").textIfAny().orElse("HTTP_" + status),
                problem.get("detail").textIfAny().orElse("status " + status));
    }

    private static Value parseJson(String body) {
        try {
            return JsonValueParser.parse(body);
        } catch (IllegalArgumentException e) {
            throw SynapClientException.of(
                    ClientFault.PROTOCOL_BROKEN, "the response is not JSON; a proxy or another program has sent it", e);
        }
    }

    private static <T> T send(
            CliInvocation invocation,
            HttpRequest.Builder request,
            String path,
            Duration timeout,
            BodyReader<T> reader) {
        return sendTo(invocation.servers(), invocation, request, path, timeout, reader);
    }

    private static <T> T sendTo(
            List<String> servers,
            CliInvocation invocation,
            HttpRequest.Builder request,
            String path,
            Duration timeout,
            BodyReader<T> reader) {
        ServerAddress address = ServerAddress.firstListening(servers);
        CliClientCache.validateTlsFiles(invocation.tls());
        try {
            return exchange(
                    invocation
                            .credentials()
                            .addTo(request.uri(address.http(path)).timeout(timeout)),
                    invocation.tls().context(),
                    reader);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw SynapClientException.of(ClientFault.INTERRUPTED);
        } catch (HttpTimeoutException e) {
            throw SynapClientException.of(ClientFault.DEADLINE_PASSED);
        } catch (ProtocolException e) {
            throw SynapClientException.of(ClientFault.NOT_CONNECTED, address + " does not speak HTTP", e);
        } catch (IOException e) {
            // If the TLS handshake failed, or the port does not speak TLS, the request was never sent.
            boolean isUnsent = e instanceof SSLHandshakeException
                    || String.valueOf(e.getMessage()).contains("SSL message");
            throw SynapClientException.of(
                    isUnsent ? ClientFault.NOT_CONNECTED : ClientFault.CONNECTION_LOST,
                    address + ": " + e.getMessage(),
                    e);
        }
    }

    /** Sends one request on a connection of its own. Its timeout, if it has one, also limits connecting. */
    public static <T> T exchange(HttpRequest.Builder request, SSLContext tls, BodyReader<T> reader)
            throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(tls)
                .build()) {
            HttpResponse<InputStream> response = client.send(request.build(), BodyHandlers.ofInputStream());
            try (InputStream body = response.body()) {
                return reader.read(response.statusCode(), body);
            }
        }
    }
}
