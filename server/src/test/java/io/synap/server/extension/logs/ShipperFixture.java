package io.synap.server.extension.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.zip.GZIPOutputStream;

/** What the tests of shippers share. Stateless. */
final class ShipperFixture {
    private ShipperFixture() {}

    static String path(String project) {
        return "/api/v1/projects/" + project;
    }

    /** Waits until a project of the shared server has this many records, and returns them in the order of their receipt. */
    static List<JsonNode> records(String project, int count) {
        Eventually.until(() -> records(project).size() >= count);
        List<JsonNode> records = records(project);
        assertThat(records).hasSize(count);
        return records;
    }

    static List<String> bodies(String project, int count) {
        return records(project, count).stream()
                .map(each -> each.path("body").asText())
                .toList();
    }

    /** None while the project does not exist. */
    private static List<JsonNode> records(String project) {
        JsonNode page = LogServerFixture.shared()
                .get(path(project) + "/logs?limit=1000")
                .json();
        return page.path("data").valueStream().toList().reversed();
    }

    /** The texts at these JSON pointers, which have blanks between them. */
    static List<String> at(JsonNode json, String pointers) {
        return List.of(pointers.split(" ", -1)).stream()
                .map(each -> json.at(each).asText(""))
                .toList();
    }

    static byte[] gzip(String text) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(text.getBytes(UTF_8));
        }
        return bytes.toByteArray();
    }
}
