package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A project that a test fills and searches over HTTP. */
public record SearchFixture(LogServerFixture server, String project) {
    static SearchFixture ofNewProject(LogServerFixture server) {
        return new SearchFixture(server, server.newProject());
    }

    String path(String rest) {
        return "/api/v1/projects/" + project + rest;
    }

    /** Uploads the lines, waits until they are records, and returns the id of the file. */
    String upload(String... lines) {
        JsonNode file = server.send("PUT", path("/files?wait=true&name=a.log"), String.join("\n", lines) + "\n")
                .ok();
        assertThat(file.path("status").asText()).isEqualTo("completed");
        return file.path("id").asText();
    }

    /** @param arguments each as {@code name=value}, not encoded */
    LogServerFixture.Answer ask(String route, String... arguments) {
        return server.get(path(route)
                + Stream.of(arguments)
                        .map(each ->
                                URLEncoder.encode(each, StandardCharsets.UTF_8).replaceFirst("%3D", "="))
                        .collect(Collectors.joining("&", "?", "")));
    }

    /** Waits until the index is ready and has exactly so many records of the project. Returns its status. */
    public JsonNode await(long records) {
        JsonNode[] status = new JsonNode[1];
        Eventually.untilAskingRarely(() -> {
            status[0] = ask("/search/index").ok();
            return status[0].path("records").asLong() == records
                    && status[0].path("behind_batches").asLong() == 0
                    && status[0].path("state").asText().equals("ready");
        });
        return status[0];
    }

    /** The bodies on all pages. */
    List<String> bodies(String route, String... arguments) {
        List<String> bodies = new ArrayList<>();
        List<String> next = new ArrayList<>(List.of(arguments));
        while (true) {
            JsonNode page = ask(route, next.toArray(String[]::new)).ok();
            page.path("data").forEach(record -> bodies.add(record.path("body").asText()));
            if (page.at("/metadata/cursor").isNull()) {
                return bodies;
            }
            next = new ArrayList<>(List.of(arguments));
            next.add("cursor=" + page.at("/metadata/cursor").asText());
        }
    }

    List<String> find(String text) {
        return bodies("/search", "q=" + text);
    }
}
