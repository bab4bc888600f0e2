package io.synap.server.extension.logs;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.time.Instant;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A project's analyses over HTTP. */
record AnalysisFixture(LogServerFixture server, String project) {
    private static final Instant START = Instant.parse("2026-03-01T10:00:00Z");

    static AnalysisFixture of(LogServerFixture server) {
        return new AnalysisFixture(server, server.newProject());
    }

    /** One line a second. */
    static String log(int lines, IntFunction<String> line) {
        return IntStream.range(0, lines)
                .mapToObj(i -> START.plusSeconds(i) + " " + line.apply(i) + "\n")
                .collect(Collectors.joining());
    }

    String path(String rest) {
        return "/api/v1/projects/" + project + rest;
    }

    /** Returns the id of the file before it is mined. */
    String upload(String log) {
        return server.post(path("/files"), log).ok().path("id").asText();
    }

    /** @param json with single quotes */
    LogServerFixture.Answer post(String json, String... headers) {
        return server.post(path("/analyses"), json.replace('\'', '"'), headers);
    }

    String start(String json) {
        return post(json).ok().path("id").asText();
    }

    JsonNode get(String id) {
        return server.get(path("/analyses/" + id)).ok();
    }

    JsonNode list(String query) {
        return server.get(path("/analyses?" + query)).ok();
    }

    JsonNode ended(String id) {
        Eventually.until(() -> get(id).hasNonNull("ended_ms"));
        return get(id);
    }

    JsonNode completed(String json) {
        JsonNode ended = ended(start(json));
        if (!ended.has("result")) {
            throw new AssertionError(ended);
        }
        return ended;
    }

    JsonNode of(String log) {
        return completed("{'file':'" + upload(log) + "'}");
    }
}
