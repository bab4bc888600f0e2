package io.synap.logs.mining.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.parse.LogFormatDefinition;
import io.synap.logs.parse.ParsedLogEntry;
import io.synap.logs.parse.RawLogLine;
import io.synap.logs.store.LogSourceProgress;
import io.synap.logs.store.ProjectLogFormats;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class LogSourceParseStateTest {
    private static final String DIRECTIVE = "#Fields: date time till amount";
    private static final String ROW = "2025-10-20 10:00:00 north 12";
    private static final ProjectLogFormats FORMATS = ProjectLogFormats.NONE.with(
            new LogFormatDefinition("printer", "=== %{time} %{level} %{message}", Map.of(), "", "===", Map.of()));

    private final LogSourceParseState state = new LogSourceParseState(LogSourceProgress.none("source"));

    private static List<ParsedLogEntry> parse(LogSourceParseState source, String text) {
        return source.parse(
                text.lines().map(RawLogLine::of).toList(),
                FORMATS,
                ZoneId.of("Europe/Berlin"),
                Instant.parse("2025-11-01T00:00:00Z").toEpochMilli(),
                (_, _) -> {});
    }

    static Stream<Arguments> logs() {
        String container =
                "web-1  | 2025-10-20 10:00:00 gate mail: sent %s\nweb-1  | 2025-10-20 10:00:01 gate cron: %s ran\n";
        return Stream.of(
                Arguments.of(DIRECTIVE + "\n" + ROW, ROW),
                Arguments.of("2025-10-26 02:50:00 INFO paid", "2025-10-26 02:10:00 INFO paid"),
                Arguments.of("=== 2025-10-20 10:00:00 ERROR jam", "Tray 2 is open"),
                Arguments.of("10:00:00 alert info up\n10:00:00 alert warn up\n".repeat(10), "10:00:01 alert info up"),
                Arguments.of(
                        "2025-10-20 10:00:00 INFO paid\n".repeat(20),
                        "2025-10-20 10:00:01 INFO settings:\nretries = 1"),
                Arguments.of(
                        Stream.of("a b c d e f g h i j k l m n o p q r s t".split(" ", -1))
                                .map(word -> container.replace("%s", word))
                                .reduce("", String::concat),
                        "web-1  | 2025-10-20 10:00:02 gate mail: sent"));
    }

    @ParameterizedTest
    @MethodSource("logs")
    void linesAfterARestartAreParsedAsWithoutIt(String before, String after) {
        parse(state, before);
        LogSourceParseState restarted = new LogSourceParseState(
                SnakeCaseJson.read(SnakeCaseJson.write(state.progress()), LogSourceProgress.class));

        assertThat(parse(restarted, after)).isEqualTo(parse(state, after));
    }

    @Test
    void columnDirectiveOutlastsTheEvictionOfItsParser() {
        parse(state, DIRECTIVE);
        state.clearParsers();

        assertThat(parse(state, ROW).getFirst().fields()).containsEntry("till", "north");
    }
}
