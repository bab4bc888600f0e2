package io.synap.server.lifecycle.matrix;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.Eventually;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.transport.http.CommandSamples;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Sends a sample of every data command to a single server and to another topology, and compares the replies. Ids, versions and times
 * differ between any two servers, so it compares error codes, fields, list lengths, flags and the signs of numbers. Stateless.
 */
final class CatalogueComparison {
    /** The samples to which a difference applies if all shards are in another group than the client. */
    private static final Map<String, String> SAMPLES_BY_DIFFERENCE =
            Map.of("queued-transactions", "transaction\\.(watch|exec) .*");

    private static final Pattern TIME_FIELD = Pattern.compile(".*_(ms|secs|seconds)");

    private CatalogueComparison() {}

    static void assertSameReplies(MatrixClient single, MatrixClient other) throws IOException, InterruptedException {
        List<String> mismatches = new ArrayList<>();
        for (String sample : CommandSamples.lines()) {
            CommandSpec command = CommandCatalogue.find(sample.split(" ", 2)[0]);
            if (command == null || command.domain() == PermissionDomain.ADMIN) {
                continue;
            }
            if (command.name().equals("stream.redrive_state")) {
                // The redrive of the previous sample runs in the background.
                for (MatrixClient client : List.of(single, other)) {
                    Eventually.holds(() -> !client.send(sample).path("active").asBoolean());
                }
            }
            JsonNode expected = single.send(sample);
            JsonNode actual = other.send(sample);
            if (!outline(expected).equals(outline(actual)) && !isIntended(sample, other.topology())) {
                mismatches.add(sample + " returned " + actual + " instead of " + expected);
            }
        }
        assertThat(mismatches).isEmpty();
    }

    private static boolean isIntended(String sample, Topology topology) {
        return SAMPLES_BY_DIFFERENCE.entrySet().stream()
                .anyMatch(entry -> topology.has(entry.getKey()) && sample.matches(entry.getValue()));
    }

    private static String outline(JsonNode reply) {
        if (reply.has("refusal")) {
            return reply.toString().replaceFirst(".*'code':('\\w+').*", "$1");
        }
        if (reply.isObject()) {
            return reply.propertyStream()
                    .filter(field -> !TIME_FIELD.matcher(field.getKey()).matches())
                    .map(field -> field.getKey() + ":" + outline(field.getValue()))
                    .sorted()
                    .collect(joining(",", "{", "}"));
        }
        if (reply.isArray()) {
            return reply.valueStream()
                    .map(CatalogueComparison::outline)
                    .sorted()
                    .collect(joining(",", "[", "]"));
        }
        if (reply.isNumber()) {
            return Double.toString(Math.signum(reply.asDouble()));
        }
        return reply.isTextual() ? "text" : reply.toString();
    }
}
