package io.synap.server.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Asks servers over HTTP, in lines. Thread-safe. */
final class JsonClient implements AutoCloseable {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final Pattern LONG_TEXT = Pattern.compile("\"([^\"\\\\]{501,})\"");

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Sends a request written as {@code METHOD path body}; a refusal is answered as its status and code. */
    JsonNode ask(SynapServer server, String request) throws Exception {
        return ask(server, "", request);
    }

    /** @param key empty for no login */
    JsonNode ask(SynapServer server, String key, String request) throws Exception {
        String[] parts = request.split(" ", 3);
        int port = TestServer.httpPort(server);
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + parts[1]));
        if (!key.isEmpty()) {
            builder.header("Authorization", "Bearer " + key);
        }
        HttpResponse<String> response = client.send(
                builder.method(parts[0], parts.length < 3 ? BodyPublishers.noBody() : BodyPublishers.ofString(parts[2]))
                        .build(),
                BodyHandlers.ofString());
        String body = response.body();
        boolean json = body.startsWith("{") || body.startsWith("[");
        JsonNode answer = json
                ? MAPPER.readTree(LONG_TEXT.matcher(body).replaceAll(text -> '"' + digest(text.group(1)) + '"'))
                : MAPPER.getNodeFactory().textNode(body);
        return response.statusCode() < 400
                ? answer
                : MAPPER.createObjectNode()
                        .put("http_status", response.statusCode())
                        .put("code", answer.path("code").asText());
    }

    private static String digest(String text) {
        try {
            byte[] sha256 = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return text.length() + " characters, sha256 " + HexFormat.of().formatHex(sha256);
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException(missing);
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
