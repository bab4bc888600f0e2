package io.synap.server.lifecycle.matrix;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.Eventually;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/** Sends the requests of {@code feature-matrix.txt} to one server, with one API key. Thread-safe. */
record MatrixClient(TestHttpClient http, Topology topology, int httpPort, int respPort, String key) {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final Pattern WORD = Pattern.compile("\"([^\"]*+)\"|\\S++");
    private static final Pattern MIGRATING = Pattern.compile("SHARD_MOVING|^refused: (TRYAGAIN|MOVED) ");

    MatrixClient with(String otherKey) {
        return new MatrixClient(http, topology, httpPort, respPort, otherKey);
    }

    /** Creates an API key with the grants {@code RESOURCE=ACTIONS}, in which $ stands for the name. */
    MatrixClient withGrants(List<String> grants, String name) throws IOException, InterruptedException {
        String permissions = grants.stream()
                .map(grant -> grant.replace("$", name).split("=", 2))
                .map(sides -> "{'resource':'%s','actions':['%s']}".formatted(sides[0], sides[1].replace(",", "','")))
                .collect(joining(","));
        JsonNode created = succeed("apikey.create {'name':'" + name + "','permissions':[" + permissions + "]}");
        MatrixClient narrow = with(created.at("/key/key").asText());
        // A follower learns of the key later than the leader.
        narrow.awaitReply("PING", "PONG");
        return narrow;
    }

    JsonNode succeed(String request) throws IOException, InterruptedException {
        JsonNode reply = send(request);
        assertThat(reply.has("refusal")).as("%s: %s", request, reply).isFalse();
        return reply;
    }

    void awaitReply(String request, String text) {
        Eventually.untilAskingRarely(() -> replies(request, text));
    }

    boolean replies(String request, String text) {
        try {
            return send(request).toString().contains(text);
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            throw new AssertionError(request, e);
        }
    }

    JsonWebSocketClient socket() {
        return new JsonWebSocketClient(http, httpPort, "/ws", key);
    }

    /** Returns the result, or an object whose field {@code refusal} has the error. */
    JsonNode send(String request) throws IOException, InterruptedException {
        AtomicReference<JsonNode> reply = new AtomicReference<>(sendOnce(request));
        if (shouldRetry(reply.get())) {
            Eventually.holds(() -> {
                reply.set(sendOnce(request));
                return !shouldRetry(reply.get());
            });
        }
        return reply.get();
    }

    /** Whether the manual tells a client in this topology to retry after this error. */
    private boolean shouldRetry(JsonNode reply) {
        return topology.has(Topology.RETRY)
                && MIGRATING.matcher(reply.path("refusal").asText()).find();
    }

    private JsonNode sendOnce(String request) throws IOException, InterruptedException {
        String[] words = request.split(" ", 3);
        if (words[0].equals("as")) {
            return with(words[1]).sendOnce(words[2]);
        }
        if (words[0].equals("ws")) {
            try (JsonWebSocketClient socket = socket()) {
                JsonNode reply = socket.ask(words[1], words[2]);
                return reply.path("success").asBoolean() ? reply.path("payload") : refusal(reply.toString());
            }
        }
        if (words[0].equals("db")) {
            return redis(respPort, words[1], words[2]);
        }
        if (words.length > 1 && words[1].startsWith("/")) {
            return route(words[0], words[1], words.length > 2 ? words[2] : "");
        }
        if (Character.isUpperCase(request.charAt(0))) {
            return redis(respPort, "0", request);
        }
        return route(
                "POST",
                "/api/v1/command",
                "{'command':'" + words[0] + "','payload':" + request.substring(words[0].length()) + "}");
    }

    private JsonNode route(String method, String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> response =
                http.send(TestRequest.to(httpPort, path).bearer(key).asJson().method(method, body.replace('\'', '"')));
        if (response.statusCode() >= 400 || response.body().startsWith("{\"success\":false")) {
            return refusal(response.body());
        }
        if (!response.body().startsWith("{")) {
            return MAPPER.valueToTree(response.body());
        }
        JsonNode reply = MAPPER.readTree(response.body());
        return path.endsWith("/command") ? reply.path("payload") : reply;
    }

    private JsonNode redis(int port, String database, String command) throws IOException {
        try (RespClient client = new RespClient(port)) {
            Object reply = null;
            for (String each : List.of("AUTH " + key, "SELECT " + database, command)) {
                reply = client.call(WORD.matcher(each)
                        .results()
                        .map(word -> word.group(1) == null
                                ? word.group()
                                : word.group(1).replace("\\n", "\n"))
                        .toArray(String[]::new));
                if (reply instanceof RespClient.ErrorReply(String message)) {
                    return message.startsWith("MOVED ") && port == respPort && topology.has(Topology.REDIS_REDIRECT)
                            ? redis(Integer.parseInt(message.replaceFirst(".*:", "")), database, command)
                            : refusal(message);
                }
            }
            return reply == null ? MAPPER.nullNode() : MAPPER.valueToTree(reply);
        }
    }

    private static ObjectNode refusal(String error) {
        return MAPPER.createObjectNode().put("refusal", "refused: " + error.replace('"', '\''));
    }
}
