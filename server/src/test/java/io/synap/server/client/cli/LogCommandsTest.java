package io.synap.server.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.extension.LogServerFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands below {@code synap logs} that use a server. */
@Timeout(120)
class LogCommandsTest {
    private static final LogServerFixture SERVER = LogServerFixture.shared();
    private static final CliTranscriptRunner SHELL = new CliTranscriptRunner(SERVER.port());

    private final String project = SERVER.newProject();

    @AfterAll
    static void disconnect() {
        SHELL.close();
    }

    private String run(String line) {
        return run(line, "");
    }

    private String run(String line, String in) {
        return SHELL.run("logs " + line.replace("PROJECT", project), in);
    }

    @Test
    void projectsAreCreatedChangedDeletedAndRestored() {
        String id = LogServerFixture.newId();

        assertThat(run("projects create " + id + " --keep-for 2d --keep-bytes 1MB"))
                .isEqualTo("OK\n");
        assertThat(run("projects change " + id + " --name Shop")).isEqualTo("OK\n");
        assertThat(run("projects show " + id + " -o json")).contains("\"Shop\"", "172800000", "1048576");
        assertThat(run("projects delete " + id)).isEqualTo("OK\n");
        assertThat(run("projects list --deleted --search " + id)).contains("Shop");
        assertThat(run("projects restore " + id)).isEqualTo("OK\n");
        assertThat(run("projects delete " + id + " --hard")).contains("use --yes to confirm");
        assertThat(run("projects delete " + id + " --hard --yes")).isEqualTo("OK\n");
        assertThat(run("send " + id, "a line")).startsWith("error: PROJECT_NOT_FOUND");
    }

    @Test
    void knowledgeEntriesAreAddedSuggestedExportedAndImported() {
        assertThat(run("knowledge add PROJECT 'Toner empty' --id toner --solution - --tag office", "Replace it."))
                .isEqualTo("toner, version 1\n");
        assertThat(run("knowledge change PROJECT toner --cause Printing --if-version 2"))
                .contains("VERSION_MISMATCH");
        assertThat(run("knowledge suggest PROJECT --text 'the toner is empty'"))
                .containsPattern("toner +0[.]\\d+ +words");
        String file = run("knowledge export PROJECT");
        assertThat(file).contains("\n    \"solution\" : \"Replace it.\",\n");
        String copy = SERVER.newProject();
        assertThat(run("knowledge import " + copy + " -", file)).containsPattern("created +1");
        assertThat(run("knowledge export " + copy)).isEqualTo(file);
        assertThat(run("knowledge import " + copy + " -", "{\"entries\":[],\"entires\":[]}"))
                .contains("unknown field 'entires'; nearest is 'entries'");
        assertThat(run("knowledge import " + copy + " -", file + file)).contains("must be one JSON document");
        assertThat(run("knowledge import " + copy + " -", "[".repeat(2000))).contains("must be one JSON document");
    }

    @Test
    void anomalyOfASingleRecordShowsItsValues() {
        run(
                "upload PROJECT -",
                IntStream.range(0, 1000)
                        .mapToObj(i -> Instant.parse("2026-03-01T10:00:00Z").plusSeconds(i)
                                + (i == 595
                                        ? " INFO config reloaded: pool 50 -> 5"
                                        : i >= 600 && i % 2 == 0 ? " ERROR disk is full" : " INFO paid"))
                        .collect(Collectors.joining("\n")));

        assertThat(run("anomalies PROJECT")).contains("pool 50 -> 5");
        run("analyses start PROJECT --wait");
        assertThat(run("explain PROJECT")).contains("pool 50 -> 5");
    }

    @Test
    void uploadWarnsAboutUnrecognizedLogFormatUntilACustomFormatIsAdded() {
        String line = "till ~ 01_03_2026 10h00 ~ E7 ~ no paper";
        String format =
                " --pattern 'till ~ %{time} ~ %{level} ~ %{message}' --time-layout '%d_%m_%Y %Hh%M' --level E7=error";

        assertThat(run("upload PROJECT -", line)).contains("No time was found in 1 of 1");
        assertThat(run("formats preview PROJECT -" + format, line))
                .containsPattern("draft +<moment> +error +1 +no paper");
        assertThat(run("formats set PROJECT till" + format)).isEqualTo("OK\n");
        assertThat(run("formats list PROJECT")).contains("till ~ %{time}");
        assertThat(run("formats set --help")).contains("'%{time}");
        assertThat(run("upload PROJECT -", line)).contains("completed").doesNotContain("No time");
        assertThat(run("formats delete PROJECT till")).isEqualTo("OK\n");
        assertThat(run("formats show PROJECT till")).contains("FORMAT_NOT_FOUND");
    }

    @Test
    void formatOptionsThatFormNoFormatAreRefusedByTheirNames() {
        for (String command : List.of("formats set PROJECT till", "formats preview PROJECT -")) {
            assertThat(run(command + " --level E7=error", "a line")).contains("a format needs --pattern");
            assertThat(run(command + " --field time=t --entry-start x", "a line"))
                    .contains("--field cannot be combined");
        }
    }

    @Test
    void formatOptionsMayBeEmptyAndAPreviewNeedsNone() {
        assertThat(run("formats set PROJECT till --field time=t --pattern '' --entry-start ''"))
                .isEqualTo("OK\n");
        assertThat(run("formats preview PROJECT -", "no paper")).contains("no paper");
    }

    @Test
    void sentLinesArePrintedWithControlCharactersEscaped() {
        assertThat(run("send PROJECT", "first\nbell \u001b]0;x\u0007\u009b\nlast"))
                .endsWith("3 accepted\n");

        assertThat(run("tail PROJECT --first --count 2 -q"))
                .contains("stdin  first\n", "stdin  bell \\x1b]0;x\\x07\\x9b\n")
                .doesNotContain("last");
        assertThat(run("read PROJECT --search bell -o json")).contains("bell \\u001B]0;x\\u0007\\u009B");
        assertThat(run("read PROJECT --limit 2 --where body__endswith=st --raw"))
                .isEqualTo("first\nlast\n");
        assertThat(run("read PROJECT --limit 1 --raw -q")).isEqualTo("last\n");
        assertThat(run("read PROJECT --where colour=red")).contains("'colour' is not a field");
    }

    @Test
    void logPatternsOfUploadedFileCanBeListedNamedAndIgnored(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("a b.log"), "user 1 left\nuser 2 left\nthe disk is full\n");

        assertThat(run("upload PROJECT '" + file + "'")).contains("completed, 3 lines", "bytes uploaded");
        assertThat(run("search PROJECT absent")).contains("no matches");
        assertThat(run("search PROJECT --from '2026-03-01 10:00'")).contains("is not a time such as");
        assertThat(run("files list PROJECT")).contains("a b.log");
        assertThat(run("stats PROJECT")).containsPattern("patterns +2\n");
        JsonNode patterns =
                SERVER.get("/api/v1/projects/" + project + "/patterns").ok().path("data");
        String left = patterns.at("/0/id").asText();
        String full = patterns.at("/1/id").asText();
        assertThat(run("patterns show PROJECT " + left)).contains("user <*> left", "1 (1)", "user 2 left");
        assertThat(run("patterns name PROJECT " + left + " Logout")).isEqualTo("OK\n");
        assertThat(run("patterns ignore PROJECT " + full)).isEqualTo("OK\n");
        assertThat(run("patterns list PROJECT")).contains("Logout").doesNotContain(full);
        assertThat(run("patterns ignore PROJECT " + full + " --undo")).isEqualTo("OK\n");
        assertThat(run("patterns list PROJECT")).contains(full);
        assertThat(run("upload absent '" + file + "'")).contains("error: PROJECT_NOT_FOUND");
    }
}
