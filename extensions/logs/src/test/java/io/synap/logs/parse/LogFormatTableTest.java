package io.synap.logs.parse;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LogFormatTableTest {
    private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
    private static final int REPEATS = 20;

    record Sample(List<String> lines, String expected) {}

    private static Stream<String> rows() {
        try (InputStream in =
                Objects.requireNonNull(LogFormatTableTest.class.getResourceAsStream("general-formats.txt"))) {
            return Stream.of((LogFormatTable.text() + "\n" + new String(in.readAllBytes(), UTF_8)).split("\n\n", -1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Sample> samples(String row) {
        List<Sample> samples = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        for (String line : row.lines().toList()) {
            if (line.startsWith(">")) {
                lines.add(line.substring(Math.min(2, line.length())));
            } else if (line.startsWith("= ")) {
                samples.add(new Sample(List.copyOf(lines), line.substring(2)));
                lines.clear();
            }
        }
        return samples;
    }

    static Stream<String> sampleLines() {
        return rows().flatMap(row -> samples(row).stream()).flatMap(sample -> sample.lines.stream());
    }

    private static List<ParsedLogEntry> parse(List<Sample> samples, UnaryOperator<String> wrap) {
        List<RawLogLine> lines = samples.stream()
                .flatMap(each -> each.lines.stream())
                .map(wrap)
                .map(RawLogLine::of)
                .toList();
        return new LogStreamParser("").parse(lines, ZoneOffset.UTC, TIME.toEpochMilli());
    }

    private static boolean isRight(Sample sample, ParsedLogEntry entry) {
        String[] parts = sample.expected.split("\\|", -1);
        Map<String, String> values = new HashMap<>(entry.fields());
        values.putAll(Map.of("logger", entry.logger(), "thread", entry.thread(), "time", "none"));
        return entry.lines() == sample.lines.size()
                && entry.level().text().equals(parts[0])
                && (parts[1].startsWith("*")
                        ? entry.message().contains(parts[1].substring(1))
                        : entry.message().equals(parts[1]))
                && entry.timeNanos() / EpochTime.NANOS_PER_SECOND
                        == (parts[2].contains("time=none") ? 0 : TIME.getEpochSecond())
                && Stream.of(parts[2].split(" ", -1))
                        .map(pair -> pair.split("=", 2))
                        .allMatch(pair -> pair.length == 1 || pair[1].equals(values.get(pair[0])));
    }

    /** Returns the first incorrectly parsed entry of each format. */
    private static List<String> misread(UnaryOperator<String> wrap) {
        List<String> wrong = new ArrayList<>();
        rows().forEach(row -> {
            List<Sample> samples = Collections.nCopies(REPEATS, samples(row)).stream()
                    .flatMap(List::stream)
                    .toList();
            List<ParsedLogEntry> entries = parse(samples, wrap);
            for (int i = 0; i < samples.size(); i++) {
                if (!isRight(samples.get(i), entries.get(i))) {
                    wrong.add(samples.get(i).expected + " is not " + entries.get(i));
                    break;
                }
            }
        });
        return wrong;
    }

    @Test
    void sampleLinesOfEveryFormatAreParsedIntoTheExpectedEntries() {
        assertThat(misread(line -> line)).isEmpty();
    }

    @Test
    void everyLogFormatParsesWithAColoredDockerComposePrefix() {
        assertThat(misread(line -> line.startsWith("[pod/") ? line : "\033[36mweb-1  | \033[0m" + line))
                .isEmpty();
    }

    @Test
    void definitionOfEveryBuiltInFormatAlsoWorksAsAUserDefinedFormat() {
        List<String> rows = rows().filter(row -> row.lines().anyMatch(line -> line.startsWith("name: ")))
                .toList();
        assertThat(rows).hasSameSizeAs(LogFormats.builtIn());
        for (int i = 0; i < rows.size(); i++) {
            LogFormatDefinition row = LogFormats.builtIn().get(i);
            List<String> lines = samples(rows.get(i)).stream()
                    .flatMap(each -> each.lines.stream())
                    .toList();
            LogFormatDefinition own = new LogFormatDefinition(
                    "own", row.pattern(), row.fields(), row.timeLayout(), row.entryStart(), row.levels());
            // A row for the detail lines of an entry names the format only if such a line comes first.
            assertThat(LogStreamParserTest.parse(
                            new LogStreamParser("", LogFormats.of(List.of(own))),
                            Stream.concat(lines.reversed().stream(), lines.stream())
                                    .toList()))
                    .as(row.name())
                    .anyMatch(entry -> entry.format().equals("own"));
        }
    }
}
