package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.net.URLEncoder;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** A project of the shared server, as a client of Loki uses it. Immutable. */
final class LokiFixture {
    static final long SECOND = 1_000_000_000;

    final LogServerFixture server = LogServerFixture.shared();
    final String id = server.newProject();
    final String base = "/api/v1/projects/" + id;
    /** A whole minute, about half an hour ago. */
    final long start = (System.currentTimeMillis() / 60_000 - 30) * 60 * SECOND;

    /** An entry of a push, so many nanoseconds after {@link #start}. */
    List<Object> entry(long nanos, String line) {
        return entry(nanos, line, Map.of());
    }

    List<Object> entry(long nanos, String line, Map<String, String> metadata) {
        return List.of(at(nanos), line, metadata);
    }

    String at(long nanos) {
        return Long.toString(start + nanos);
    }

    void push(Map<String, String> labels, List<List<Object>> entries) {
        byte[] body = SnakeCaseJson.write(Map.of("streams", List.of(Map.of("stream", labels, "values", entries))));
        LogServerFixture.Answer answer =
                server.send("POST", base + "/loki/api/v1/push", body, "Content-Type", "application/json");
        assertThat(answer.status()).as(answer.text()).isEqualTo(204);
    }

    /** Waits until the index has this number of records. */
    void await(int records) {
        Eventually.until(() -> get("index/stats", "query", "{service_name=~\".+\"}")
                        .path("entries")
                        .asInt()
                == records);
    }

    /** @param parameters names and values in turn */
    static String form(String... parameters) {
        StringJoiner form = new StringJoiner("&");
        for (int i = 0; i < parameters.length; i += 2) {
            form.add(URLEncoder.encode(parameters[i], UTF_8) + "=" + URLEncoder.encode(parameters[i + 1], UTF_8));
        }
        return form.toString();
    }

    String path(String route, String... parameters) {
        return base + "/loki/api/v1/" + route + "?" + form(parameters);
    }

    JsonNode get(String route, String... parameters) {
        return server.get(path(route, parameters)).ok();
    }

    /** JSON with single quotes. */
    static JsonNode json(String text) {
        return SnakeCaseJson.read(text.replace('\'', '"').getBytes(UTF_8), JsonNode.class);
    }

    /** The lines of streams, in their order. */
    static List<String> lines(JsonNode streams) {
        return streams.valueStream()
                .flatMap(stream -> stream.path("values").valueStream())
                .map(entry -> entry.path(1).asText())
                .toList();
    }
}
