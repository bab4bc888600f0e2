package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The ingest of exports, and the warnings about unparsed or truncated files. */
class LogFileResultsTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();

    private JsonNode upload(String name, String content) {
        return server.post(path(project) + "/files?wait=true&name=" + name, content)
                .ok();
    }

    private JsonNode analyse(String scope) {
        String analysis = path(project) + "/analyses/"
                + server.post(path(project) + "/analyses", scope)
                        .ok()
                        .path("id")
                        .asText();
        Eventually.until(() -> server.get(analysis).ok().hasNonNull("result"));
        return server.get(analysis).ok().path("result");
    }

    @Test
    void jsonAndCsvLogFilesAreParsedByBothTheUploadAndTheIngestEndpoint() {
        String entry = "{\"timestamp\":1772359200000,\"level\":\"error\",\"message\":\"a; b\"}";
        for (String file : List.of(
                "[" + entry + "]",
                "{\"events\":[" + entry + "]}",
                "timestamp;level;message\n2026-03-01T10:00:00Z;ERROR;\"a; b\n\tat C\"")) {
            server.post(path(project) + "/logs", file).ok();
            server.send("POST", path(project) + "/logs", file.getBytes(StandardCharsets.UTF_16))
                    .ok();
            assertThat(upload("export", file).has("warnings")).isFalse();
        }

        assertThat(records(project, 9))
                .map(each -> at(each, "/time_ms /level /message"))
                .containsOnly(List.of("1772359200000", "error", "a; b"));
    }

    @Test
    void unrecognizedFileFormatProducesAWarning() {
        JsonNode file = upload("odd.log", "the till is open\nthe till is closed\n");

        assertThat(file.at("/warnings/0").asText()).contains("not recognized", "2 of 2 entries");
        assertThat(analyse("{}").at("/summary/limits_reached/0").asText())
                .startsWith("odd.log: Its format was not recognized.");
    }

    @Test
    void analysisIsMarkedPartialWhileItIncludesAFileTruncatedByRetention() {
        server.send("PUT", path(project), "{\"retention_bytes\":100000}").ok();
        JsonNode large = upload(
                "large.log",
                new Random(1)
                        .longs(6_000)
                        .mapToObj(id -> "2026-03-01 10:00:00 INFO session " + id + "\n")
                        .collect(Collectors.joining()));
        JsonNode small = upload("small.log", "2026-03-01 10:00:00 INFO done");

        assertThat(large.at("/warnings/0").asText()).contains("first records", "retention_bytes");
        assertThat(small.has("warnings")).isFalse();
        JsonNode all = analyse("{}");
        assertThat(all.at("/summary/partial").asText()).endsWith("large.log");
        assertThat(all.at("/quality/completion").asDouble()).isStrictlyBetween(0.0, 1.0);
        assertThat(analyse("{\"file\":" + small.path("id") + "}")
                        .at("/summary/partial")
                        .isNull())
                .isTrue();
        server.delete(path(project) + "/files/" + large.path("id").asText()).ok();
        assertThat(analyse("{}").at("/summary/partial").isNull()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"/files?wait=true&", "/logs?"})
    void textIsReadInItsEncodingAndInvalidTextNamesTheOption(String route) {
        byte[] log = "2026-03-01 10:00:00 INFO 表\n2026-03-01 10:00:01 INFO ok\n".getBytes(Charset.forName("Shift_JIS"));
        String path = path(project) + route;

        assertThat(server.send("POST", path + "encoding=Shift_JIS", log).ok().has("warnings"))
                .isFalse();
        assertThat(server.send("POST", path + "encoding=UTF-8", log)
                        .ok()
                        .at("/warnings/0")
                        .asText())
                .contains("invalid text (U+FFFD or NUL): 1.", "'encoding'");
        assertThat(server.send("POST", path + "encoding=ansi", log).text()).contains("'ansi' is not an encoding");

        assertThat(records(project, 4))
                .map(each -> each.path("message").asText())
                .containsExactly("表", "ok", "\uFFFD\\", "ok");
    }
}
