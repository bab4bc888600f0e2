package io.synap.server.extension.logs;

import static io.synap.server.extension.logs.ShipperFixture.at;
import static io.synap.server.extension.logs.ShipperFixture.path;
import static io.synap.server.extension.logs.ShipperFixture.records;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.server.Eventually;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class ProjectLogFormatsTest {
    private static final String FORMAT = """
        {"pattern":"till %{till:int} ~ %{time} ~ %{level} ~ %{message}","time_layout":"%d_%m_%Y %Hh%M",
         "entry_start":"till ","levels":{"E7":"error"}}\
        """;
    private static final String ENTRY = "till 3 ~ 01_03_2026 10h00 ~ E7 ~ no paper\nroll 2 is empty\n";
    private static final String PARTS = "/format /time_ms /level /message /attributes/till";
    private static final List<String> PARSED = List.of("till", "1772359200000", "error", "no paper", "3");

    private final LogServerFixture server = LogServerFixture.shared();
    private final String project = server.newProject();
    private final String till = path(project) + "/formats/till";

    private static JsonNode upload(LogServerFixture to, String project, String text) {
        return to.post(path(project) + "/files?wait=true", text).ok();
    }

    @Test
    void customLogFormatAppliesToEveryIngestMethodButOnlyWithinItsProject() throws IOException {
        server.send("PUT", till, FORMAT).ok();
        Path file = Files.writeString(server.folder().resolve(project + ".log"), ENTRY);

        upload(server, project, ENTRY);
        server.post(
                        path(project) + "/gelf",
                        SnakeCaseJson.object().put("short_message", ENTRY).toString())
                .ok();
        server.post(path(project) + "/streaming/sources", "{\"id\":\"f\",\"type\":\"file\",\"path\":\"" + file + "\"}")
                .ok();

        assertThat(records(project, 3)).map(each -> at(each, PARTS)).containsOnly(PARSED);
        assertThat(upload(server, server.newProject(), ENTRY).path("formats").has("till"))
                .isFalse();
        server.delete(path(project) + "/streaming/sources/f").ok();
    }

    @Test
    void formatChangeAppliesFromTheNextIngestedLine() {
        String line = ENTRY.substring(0, ENTRY.indexOf('\n'));
        server.post(path(project) + "/logs", line).ok();
        server.send("PUT", till, FORMAT).ok();
        server.post(path(project) + "/logs", line).ok();
        server.delete(till).ok();
        server.post(path(project) + "/logs", line).ok();

        assertThat(records(project, 3))
                .map(each -> each.path("format").asText().equals("till"))
                .containsExactly(false, true, false);
        assertThat(server.get(till).code()).isEqualTo("FORMAT_NOT_FOUND");
    }

    @Test
    void batchingDoesNotSplitMultilineEntries() {
        server.send("PUT", till, FORMAT).ok();

        upload(server, project, (ENTRY + "more\n".repeat(5)).repeat(100));

        assertThat(records(project, 100)).allMatch(each -> each.path("lines").asInt() == 7);
    }

    @Test
    void fieldMappingAppliesToCsvColumns() {
        server.send(
                        "PUT",
                        till,
                        "{\"fields\":{\"time\":\"Zeit\",\"level\":\"Stufe\",\"message\":\"Meldung\"},\"levels\":{\"Fehler\":\"error\"}}")
                .ok();

        upload(server, project, "Zeit;Stufe;Meldung;till\n01.03.2026 10:00:00;Fehler;no paper;3");

        assertThat(at(records(project, 1).getFirst(), PARTS)).isEqualTo(PARSED);
    }

    @Test
    void logFormatIsNotSavedIfItIsInvalidOrOnlyPreviewed() {
        ObjectNode draft = SnakeCaseJson.read(FORMAT.getBytes(UTF_8), ObjectNode.class)
                .put("name", "till")
                .put("sample", ENTRY.repeat(300));

        JsonNode preview =
                server.post(path(project) + "/format-preview", draft.toString()).ok();

        assertThat(at(preview.at("/entries/0"), PARTS)).isEqualTo(PARSED);
        assertThat(at(preview, "/formats/till /without_time /truncated")).containsExactly("250", "0", "true");
        for (String wrong : List.of(
                "{}", "{\"pattern\":\"%{time\"}", "{\"fields\":{\"time\":1}}", FORMAT.replace("error", "bad"))) {
            assertThat(server.send("PUT", till, wrong).code()).as(wrong).isEqualTo("INVALID_ARGUMENT");
        }
        assertThat(server.send("PUT", till, "{\"pattern\":\"" + "x".repeat(20_000) + "\"}")
                        .code())
                .isEqualTo("LIMIT_REACHED");
        assertThat(server.get(path(project) + "/formats").ok().path("data")).isEmpty();
    }

    @Test
    @Tag("ci")
    void customLogFormatSurvivesRestartAndAppliesToLinesQueuedBeforeIt(@TempDir Path folder) {
        try (LogServerFixture first = LogServerFixture.start(
                "persistence.enabled=true", "persistence.dir=" + folder, "logs.worker_threads=0")) {
            first.post("/api/v1/projects", "{\"id\":\"" + project + "\"}").ok();
            first.send("PUT", till, FORMAT).ok();
            first.post(path(project) + "/logs", ENTRY).ok();
        }
        try (LogServerFixture second =
                LogServerFixture.start("persistence.enabled=true", "persistence.dir=" + folder)) {
            upload(second, project, ENTRY);
            assertThat(second.get(path(project) + "/logs").ok().path("data"))
                    .map(each -> at(each, PARTS))
                    .containsExactly(PARSED, PARSED);
        }
    }

    @Test
    void fieldMappingCanConcatenateTheSameFieldTwice() {
        String preview = path(project) + "/format-preview";
        String draft = "{\"fields\":{\"message\":\"a+b+a?\"},\"sample\":\"{\\\"a\\\":\\\"x\\\",\\\"b\\\":\\\"y\\\"}\"}";
        assertThat(server.post(preview, draft).ok().at("/entries/0/message").asText())
                .isEqualTo("x y x");
    }

    @Test
    @Tag("nightly")
    void formatSurvivesAFailover(@TempDir Path folder) throws IOException {
        List<LogServerFixture> members = new ArrayList<>(LogServerFixture.cluster(folder, 3));
        try {
            Eventually.untilAskingRarely(
                    () -> members.getFirst().get("/api/v1/projects").status() == 200);
            members.getFirst()
                    .post("/api/v1/projects", "{\"id\":\"" + project + "\"}")
                    .ok();
            members.getLast().send("PUT", till, FORMAT).ok();
            String leader = members.getFirst()
                    .get("/api/v1/cluster")
                    .ok()
                    .path("leader")
                    .asText();
            members.remove(Integer.parseInt(leader.substring(1))).close();

            for (LogServerFixture each : members) {
                Eventually.untilAskingRarely(() -> each.get(till).status() == 200);
                assertThat(upload(each, project, ENTRY).at("/formats/till").asInt())
                        .isOne();
            }
        } finally {
            members.forEach(LogServerFixture::close);
        }
    }
}
