package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.protocol.command.CommandRoute;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.transport.http.HttpRoute;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A request and its response in the OpenAPI document. The contract test sends the examples of each file in their order.
 * Immutable.
 *
 * <pre>
 * [Tag] The sentence about the tag, where it appears first.
 * &gt; PUT /api/v1/kv/greeting?ttl=60 text/plain hello\n
 * &lt; 201,200,412 {"key":"greeting","version":1,"created":true}
 * </pre>
 *
 * @param arguments the variables of the path, and the query
 * @param statuses that of this response, and then others that the route can answer
 */
public record OpenApiExample(
        String tag,
        HttpRoute route,
        Map<String, String> arguments,
        Content request,
        List<Integer> statuses,
        Content response) {
    static final String JSON = "application/json";

    /** The example files, in document order. */
    static final List<String> FILES = Stream.of(
                    "keys",
                    "collections",
                    "queues",
                    "rooms",
                    "logs",
                    "requests",
                    "alerts",
                    "log-assistant",
                    "log-classes",
                    "ai",
                    "log-knowledge",
                    "log-analyses",
                    "log-context",
                    "log-sharing",
                    "loki",
                    "replay",
                    "jobs",
                    "benchmarks",
                    "trace",
                    "api-metrics",
                    "performance",
                    "server",
                    "mcp",
                    "replication",
                    "cluster",
                    "published",
                    "published-collections")
            .map(name -> "examples-" + name)
            .toList();

    /** A body and its media type; both are empty if there is none. */
    public record Content(String media, String text) {
        /** Parses either JSON, or a media type followed by a text with {@code \n} for its line feeds. */
        static Content of(String written) {
            if (written.isEmpty() || !Character.isLetter(written.charAt(0))) {
                return new Content(written.isEmpty() ? "" : JSON, written);
            }
            String[] parts = written.split(" ", 2);
            return new Content(parts[0], parts[1].replace("\\n", "\n"));
        }

        boolean isJson() {
            return media.equals(JSON) || media.endsWith("+json");
        }

        JsonNode value() {
            return isJson() ? BoundedJsonParser.read(text.getBytes(StandardCharsets.UTF_8)) : TextNode.valueOf(text);
        }
    }

    int status() {
        return statuses.getFirst();
    }

    /** Parses the examples of a section, and skips those that match none of the routes. */
    static List<OpenApiExample> of(OpenApiTextSection section, List<HttpRoute> routes) {
        List<OpenApiExample> examples = new ArrayList<>();
        for (int i = 0; i < section.lines().size(); i += 2) {
            // A request line has the parts ">", method, URI and body; a response line has "<", statuses and body. The
            // appended space makes a missing body an empty part.
            String[] request = (section.lines().get(i) + " ").split(" ", 4);
            String[] response = (section.lines().get(i + 1) + " ").split(" ", 3);
            String[] target = request[2].split("\\?", 2);
            routes.stream()
                    .filter(route -> route.method().name().equals(request[1]) && route.matches(target[0]))
                    .min(HttpRoute.PRECEDENCE)
                    .ifPresent(route -> examples.add(new OpenApiExample(
                            section.heading(),
                            route,
                            arguments(route, target),
                            Content.of(request[3].strip()),
                            Stream.of(response[1].split(",", -1))
                                    .map(Integer::valueOf)
                                    .toList(),
                            Content.of(response[2].strip()))));
        }
        return examples;
    }

    private static Map<String, String> arguments(HttpRoute route, String[] target) {
        Map<String, String> arguments = new LinkedHashMap<>();
        String[] names = route.template().split("/", -1);
        String[] values = target[0].split("/", -1);
        for (int i = 0; i < names.length; i++) {
            if (names[i].startsWith("{")) {
                arguments.put(names[i].substring(1, names[i].length() - 1), values[i]);
            }
        }
        if (target.length > 1) {
            for (String pair : target[1].split("&", -1)) {
                String[] parts = pair.split("=", 2);
                arguments.put(parts[0], parts[1]);
            }
        }
        return arguments;
    }

    /** Returns whether the other route is this example's route with the prefix {@code /api/v1} added or removed. */
    boolean hasAlias(HttpRoute other) {
        return other.method().equals(route.method())
                && other.dialect() == route.dialect()
                && (other.template().equals(CommandRoute.PREFIX + route.template())
                        || route.template().equals(CommandRoute.PREFIX + other.template()));
    }
}
