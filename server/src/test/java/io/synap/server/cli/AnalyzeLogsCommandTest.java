package io.synap.server.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.cli.command.CliClientCache;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.TerminalInfo;
import io.synap.extension.text.SnakeCaseJson;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AnalyzeLogsCommandTest {
    private static final Instant START = Instant.parse("2026-03-01T10:00:00Z");
    private static final String HEALTHY = log(i -> "INFO order " + i + " was paid");
    private static final String FAILING = failingWith("disk is full");
    private static final TerminalInfo TERMINAL = new TerminalInfo(true, true, true, () -> 80);

    private record Run(int exitCode, String out, String err) {
        JsonNode json() {
            return SnakeCaseJson.read(out.getBytes(UTF_8), JsonNode.class);
        }

        void assertFailed(int expectedCode, String message) {
            assertThat(err).contains(message);
            assertThat(exitCode).isEqualTo(expectedCode);
            assertThat(out).isEmpty();
        }
    }

    @TempDir
    Path folder;

    private byte[] standardInput = new byte[0];
    private TerminalInfo terminal = TerminalInfo.NONE;

    @Test
    void sampleOfTheReadmeFitsOneScreenWithTheCauseFirst() {
        terminal = TERMINAL;
        Run run = analyze("../docs/examples/logs");

        assertThat(run.out)
                .containsSubsequence("14:08:02 UTC", "Likely cause  payments", "payments.log:85", "No space left")
                .doesNotContain("newsletter");
        assertThat(run.out.lines()).hasSizeLessThan(24).allMatch(line -> line.length() <= 80);
        assertThat(run.err).isEmpty();
        assertThat(run.exitCode).isZero();
    }

    @Test
    void lineNumberCountsBlankLinesAndContinuationsOfEarlierBatches() throws IOException {
        Path file = write("app.log", "\n" + FAILING.replace("paid\n", "paid\r\n\tby card\r\n\r\n"));

        assertThat(analyze(file).out).contains(file + ":2702\n");
        // This line is beyond the batches that stay on the heap.
        write("app.log", FAILING.replace("paid\n", "paid\n" + "\tby card\n".repeat(5)));
        assertThat(analyze(file).out).contains(file + ":5401\n");
    }

    @Test
    void summaryHasThePossibleTriggerTheEndAndAHintAboutServices() throws IOException {
        Path file = write(
                "app.log",
                log(i -> i == 595
                        ? "INFO config reloaded: pool 50 -> 5"
                        : i >= 600 && i <= 700 && i % 2 == 0 ? "ERROR disk is full" : "INFO order " + i + " was paid"));
        Path html = folder.resolve("report.html");

        assertThat(analyze(file, "--html", html).out)
                .containsSubsequence(
                        "Ended         about 1 Mar 2026, 10:11:40",
                        "Just before   " + file + ":596",
                        "50 -> 5",
                        "%{service}");
        assertThat(html).content(UTF_8).containsSubsequence("What changed", "ended at about", "pool 50", "In brief");
    }

    @Test
    void summaryHasOnlyTheTimesAndTheOrderOfTheLog() throws IOException {
        String last = START.plusSeconds(1000).toString();
        write(
                "shop.log",
                "Picked up options\n" + HEALTHY + last + " FATAL wrong checksum\n" + last + " INFO closing\n");
        write("notes.log", "no time\n".repeat(5));

        assertThat(analyze(folder).out)
                .contains("2 files, 1 Mar 2026, 10:00:00 to 10:16:40\n", "wrong checksum")
                .doesNotContain("Just before", "far from all others");
    }

    @Test
    void quotedDatesAreNotTheTimesOfALog() throws IOException {
        Path file = write(
                "build.log",
                "Tue Dec  5 19:58:13 UTC 2023\n" + "installed a package\n".repeat(150)
                        + "2026-03-01 10:00:00 (12.4 MB/s) - tools.tar.gz saved\nerror: the mirror did not answer\n"
                        + "compiling a file\n".repeat(150));

        JsonNode result = analyze(file, "-o", "json").json().path("result");
        assertThat(result.at("/summary/first_ms").isNull()).isTrue();
        assertThat(result.path("timeline")).isEmpty();
        assertThat(result.findValuesAsText("last_ms")).containsOnly("0", "null");
        assertThat(result.toString()).doesNotContain("two runs", "earlier run");
        String html = analyze(file, "--baseline", write("good.log", "installed a package\n"), "--html", "-").out;
        // The folder's random name can contain any digits.
        assertThat(html.replace(folder.toString(), ""))
                .contains("What changed")
                .doesNotContain("1970", "began on", "<h2>Timeline");
    }

    @Test
    void orderOfDayAndMonthThatOnlyMidnightProvesHoldsFromTheFirstLine() throws IOException {
        String log = "02/03/2026 23:59:00 INFO paid\n".repeat(2000) + "03/03/2026 00:01:00 INFO paid\n";

        assertThat(analyze(write("app.log", log)).out)
                .contains("2 Mar 2026, 23:59:00 to 3 Mar 2026, 00:01:00")
                .doesNotContain("guess");
    }

    @Test
    void spellingOfAnExportsHeaderDoesNotMatter() throws IOException {
        String rows = FAILING.replaceAll("Z (\\w+) ", "Z,$1,cart,12,");
        for (String header : List.of(
                "timestamp,level,service,duration_ms,message",
                "TIMESTAMP,LEVEL,SERVICE,DURATION_MS,MESSAGE",
                "Time Stamp,Log Level,Service Name,Duration (ms),Log Message")) {
            JsonNode result = analyze(write("app.csv", header + "\n" + rows), "-o", "json")
                    .json()
                    .path("result");

            assertThat(result.at("/anomalies/0/change/service").asText())
                    .as(header)
                    .isEqualTo("cart");
            assertThat(result.at("/anomalies/0/location/message").asText()).isEqualTo("disk is full");
            assertThat(result.at("/bottlenecks/0/max_ms").asInt()).as(header).isEqualTo(12);
        }
    }

    @Test
    void exportIsLocatedByEntry() throws IOException {
        Path file = write("app.csv", "time,level,message\n" + FAILING.replaceAll("Z (\\w+) ", "Z,$1,"));

        assertThat(analyze(file).out).contains(file + ", entry 901\n");
    }

    @Test
    void standardInputMayBeGzip() throws IOException {
        standardInput = gzip(FAILING);

        assertThat(analyze().out).contains("stdin:901\n").isEqualTo(analyze("-").out);
    }

    @Test
    void evidenceNamesTheRotatedFileThatHasIt() throws IOException {
        int cut = FAILING.indexOf(START.plusSeconds(950).toString());
        Files.write(folder.resolve("app.log.1.gz"), gzip(FAILING.substring(0, cut)));
        write("app.log", FAILING.substring(cut));

        assertThat(analyze(folder).out).contains("Likely cause  app:", "app.log.1.gz:901\n");
    }

    @Test
    void numberedAndDatedFilesBelongToTheServiceOfTheirFolder() throws IOException {
        int cut = FAILING.indexOf(START.plusSeconds(500).toString());
        write("api/0.log", FAILING.substring(0, cut));
        write("api/1.log", FAILING.substring(cut));
        write("db/2026-03-01.log", HEALTHY);

        assertThat(analyze(folder).out)
                .contains("Likely cause  api:", "api/1.log:401\n")
                .doesNotContain("silence");
    }

    @Test
    @Tag("nightly")
    void floodOfUniqueErrorsDoesNotHideALaterIncident() throws IOException {
        Random random = new Random(1);
        for (int part = 1; part <= 12; part++) {
            write(
                    "app.log." + part,
                    log(_ -> "ERROR "
                            + random.ints(40, 0, 20)
                                    .mapToObj(i -> "aeioubdgklmnprstv   ".substring(i, i + 1))
                                    .collect(Collectors.joining())));
        }
        write("store.log", FAILING);

        assertThat(analyze(folder).out).contains("Likely cause  store: new error", "store.log:901\n");
    }

    @Test
    void longEvidenceKeepsItsReason() throws IOException {
        terminal = TERMINAL;
        standardInput = failingWith("cannot save:\n\t" + "context ".repeat(40) + "disk is full")
                .getBytes(UTF_8);

        assertThat(analyze("-").out)
                .containsSubsequence("cannot save: context", "…", "disk is full\n")
                .doesNotContainPattern(".{81}");
    }

    @Test
    void healthyLogHasNothingUnusual() throws IOException {
        assertThat(analyze(write("app.log", HEALTHY)).out).endsWith("\nNothing unusual.\n");
    }

    @Test
    void failureAtTheEndIsFirstOnTheScreenAndInTheReports() throws IOException {
        terminal = TERMINAL;
        Path file = write(
                "app.log",
                HEALTHY + START.plusSeconds(1000) + " FATAL cannot go on\njava.lang.IllegalStateException: closed\n"
                        + "\tat shop.Main.run(Main.java:4)\nCaused by: java.io.IOException: <b>no such ledger\n");

        assertThat(analyze(file).out)
                .containsSubsequence("\nThe log ends with a failure.\n", file + ":1004\n", "no such ledger")
                .doesNotContain("Nothing unusual");
        assertThat(analyze(file).out.lines()).hasSizeLessThan(24);
        assertThat(analyze(file, "--html", "-").out)
                .containsSubsequence("The log ends with a failure.", "&lt;b&gt;no such ledger", ":1004", "In brief");
    }

    @Test
    void baselineUnderAnotherNameSeparatesNewErrorsFromKnownOnes() throws IOException {
        Path file = write("app.log", log(i -> i % 5 == 1 ? "ERROR disk is full" : "INFO order " + i + " was paid"));
        Path healthy = write("healthy.log", HEALTHY.replace("2026-03", "2026-02"));
        Path alike = write("alike.log", Files.readString(file).replace("2026-03", "2026-02"));

        assertThat(analyze(file, "--baseline", healthy).out)
                .contains("Likely cause  app:", file + ":2\n")
                .doesNotContain("Feb");
        assertThat(analyze(file, "--baseline", alike).out)
                .contains("Nothing changed, but there are errors.", file + ":2, 200 times")
                .doesNotContain("Nothing unusual");
    }

    @Test
    void baselineInsideTheFolderIsNotAnalysed() throws IOException {
        write("app.log", FAILING);
        write("good/app.log", HEALTHY);

        assertThat(analyze(folder, "--baseline", folder.resolve("good")).out)
                .startsWith("Read          1,000 lines in 1 file");
    }

    @Test
    void logWithoutTimestampsIsNotCalledHealthy() throws IOException {
        assertThat(analyze(write("build.log", "INFO compiling\nERROR no such module\nINFO done\n")).out)
                .contains("Too few lines have a timestamp", "build.log:2", "--pattern")
                .doesNotContain("Nothing unusual");
    }

    @Test
    void folderIsReadOnceWithoutItsOtherFiles() throws IOException {
        write("api/out.log", HEALTHY);
        Files.createSymbolicLink(folder.resolve("latest.log"), write("db/out.log", FAILING));
        Files.createSymbolicLink(folder.resolve("loop"), folder);
        Files.createSymbolicLink(folder.resolve("gone.log"), folder.resolve("nowhere"));
        write("empty.log", "");
        write(".git/config", "text");
        write("report.html", "text");
        write("manual.pdf", "%PDF-1.7");

        assertThat(analyze(folder, folder.resolve("api")).out)
                .contains(
                        "2,000 lines in 2 files",
                        "Likely cause  db/out:",
                        "manual.pdf: Skipped",
                        "Incomplete",
                        "gone.log")
                .doesNotContain("empty.log");
    }

    @Test
    void truncatedGzipIsReadUpToTheDamage() throws IOException {
        byte[] whole = gzip(FAILING);
        standardInput = Arrays.copyOf(whole, whole.length - 30);

        assertThat(analyze().out).contains("stdin:901\n", "Incomplete", "truncated");
    }

    @Test
    void logTextAndFileNamesStayText() throws IOException {
        Path file = write(
                "<b>\u001b[2J.log", failingWith("bad <script>x</script> \u001b]0;title\u0007 \u009b2J \u202e name"));
        Path page = folder.resolve("report.html");

        assertThat(analyze(file, "--html", page).out)
                .contains("<script>")
                .doesNotContainPattern("[\\p{Cc}\\p{Cf}&&[^\\n]]");
        assertThat(Files.readString(page))
                .contains("&lt;script&gt;", ".log:901")
                .doesNotContain("<script", "\u001b", "\u202e");
        assertThat(analyze(file, "-o", "json").out).doesNotContain("\u001b", "\u009b");
        assertThat(analyze(file, "--html", "-").out).startsWith("<!doctype").endsWith("</html>\n");
    }

    @Test
    void entriesThatMissTheCustomFormatAreCountedAndTheFirstIsShown() {
        String log = log(i -> (i < 10 ? "~" : "") + "INFO order " + i);
        for (String wrapper : new String[] {"", START + " stdout F ", "Mar  1 10:00:00 host shop[1]: "}) {
            standardInput = log.replaceAll("(?m)^", wrapper).getBytes(UTF_8);

            assertThat(analyze("--pattern=%{time} ~%{level} %{message}").out.replaceAll("\\s+", " "))
                    .contains("matched 10 of 1000 entries", "10:00:10Z INFO order 10");
            assertThat(analyze("--pattern=%{time} %{message}").out).doesNotContain("matched");
            assertThat(analyze("--entry-start=%{time}").out).doesNotContain("matched");
        }
    }

    @Test
    void customLevelMayBePaddedOrAnUnmappedCode() {
        String[] levels = {"WARN ", " WARN", "E7", "N1", "main"};
        standardInput = log(i -> "[" + levels[i % levels.length] + "] sale").getBytes(UTF_8);
        String pattern = "--pattern=%{time} [%{level}] %{message}";

        assertThat(analyze(pattern).out).contains("matched 400 of 1000");
        Run mapped = analyze(pattern, "--level=E7=error", "-o", "json");
        assertThat(mapped.out).contains("matched 800 of 1000", "[main] sale");
        assertThat(mapped.json().at("/result/summary/levels/warn").asInt()).isEqualTo(400);
    }

    @Test
    void customFormatAndTimeZoneApply() throws IOException {
        Path file = write(
                "app.log", FAILING.replace("Z ", "~").replace("ERROR ", "E7~").replace("INFO ", "E1~"));

        JsonNode finding = analyze(
                        file,
                        "--pattern=%{time}~%{level}~%{message}",
                        "--level=E7=error",
                        "--level=E1=info",
                        "--time-zone=+02:00",
                        "-o",
                        "json")
                .json()
                .at("/result/anomalies/0");

        assertThat(finding.path("level").asText()).isEqualTo("error");
        assertThat(finding.path("from_ms").asLong())
                .isEqualTo(Instant.parse("2026-03-01T08:15:00Z").toEpochMilli());
    }

    @Test
    void progressOfALargeInputGoesToStandardError() throws IOException {
        Path file = write("app.log", log(_ -> "INFO " + "x".repeat(2100)));

        Run run = analyze(file, "-o", "json");

        assertThat(run.err).containsSubsequence("MB read  2", "MB analysed  2");
        assertThat(run.json().at("/result/summary/lines").asInt()).isEqualTo(1000);
    }

    @Test
    void mistakesFailWithTheirCause() throws IOException {
        Path file = write("app.log", HEALTHY);

        analyze().assertFailed(1, "no log lines in stdin");
        analyze(file, "--baseline", write("empty.log", "")).assertFailed(1, "empty.log");
        analyze(write("logs.zip", "PK\u0003\u0004")).assertFailed(1, "a ZIP archive");
        analyze(file, "missing.log").assertFailed(2, "'missing.log': there is no such file");
        analyze("").assertFailed(2, "name is empty");
        analyze("--baseline", "-").assertFailed(2, "standard input");
        analyze(file, "--time-zone", "Mars").assertFailed(2, "not a time zone");
        analyze(file, "--time-layout", "%T").assertFailed(2, "needs --pattern, --field or --entry-start");
        analyze(file, "--level", "E7=error").assertFailed(2, "needs --pattern");
        analyze(file, "--field", "time=t", "--entry-start", "=").assertFailed(2, "--field cannot be combined");
        analyze(file, "--pattern", "%{").assertFailed(2, "USAGE");
        analyze("--html", file, write("other.log", HEALTHY)).assertFailed(2, "would overwrite");
        analyze(file, "--html", folder.resolve("no/report.html")).assertFailed(2, "existing folder");
        terminal = TERMINAL;
        analyze().assertFailed(2, "name a log file");
    }

    @Test
    void logIsReadInItsEncodingAndInvalidTextNamesTheOption() {
        standardInput = failingWith("диск полон").getBytes(Charset.forName("windows-1251"));

        assertThat(analyze("--encoding", "windows-1251").out)
                .contains("диск полон")
                .doesNotContain("--encoding");
        assertThat(analyze().out).contains("invalid text", "--encoding");
        standardInput = FAILING.getBytes(Charset.forName("UTF-16LE"));
        assertThat(analyze().err).contains("UTF-16 without a byte order mark");
    }

    private Run analyze(Object... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        String[] words = Stream.concat(
                        Stream.of("logs", "analyze"), Stream.of(arguments).map(Object::toString))
                .toArray(String[]::new);
        try (CliContext context = new CliContext(
                new ByteArrayInputStream(standardInput), out, err, terminal, Map.of(), new CliClientCache())) {
            return new Run(RootCliCommand.run(context, words), out.toString(UTF_8), err.toString(UTF_8));
        }
    }

    private Path write(String name, String content) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        return Files.writeString(folder.resolve(name), content);
    }

    /** The first error is in line 901. */
    private static String failingWith(String error) {
        return log(i -> i >= 900 && i % 2 == 0 ? "ERROR " + error : "INFO order " + i + " was paid");
    }

    private static String log(IntFunction<String> line) {
        return IntStream.range(0, 1000)
                .mapToObj(i -> START.plusSeconds(i) + " " + line.apply(i) + "\n")
                .collect(Collectors.joining());
    }

    private static byte[] gzip(String text) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(text.getBytes(UTF_8));
        }
        return bytes.toByteArray();
    }
}
