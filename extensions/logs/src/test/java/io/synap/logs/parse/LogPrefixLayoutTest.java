package io.synap.logs.parse;

import static io.synap.logs.parse.LogStreamParserTest.parse;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogPrefixLayoutTest {
    private static final List<String> MESSAGES =
            List.of("Server started on port 80", "closing the idle connection", "disk is full", "retry later, please");

    private final LogStreamParser parser = new LogStreamParser("");

    private static String message(LogStreamParser parser, String line) {
        return parse(parser, List.of(line)).getFirst().message();
    }

    /** Parses the given number of lines with this prefix. A # in the prefix stands for a varying word. */
    private void learn(String start, int lines) {
        parse(
                parser,
                IntStream.range(0, lines)
                        .mapToObj(i -> start.replace(
                                        "#", List.of("cart", "stock", "mail").get(i % 3))
                                + MESSAGES.get(i % MESSAGES.size()))
                        .toList());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "2026-03-01T10:00:00.123Z ERROR ",
                "03-01 10:00:00.123  170  239 D Window: ",
                "[Sun Mar 01 10:00:00 2026] [notice] ",
                "[03.01 10:00:00] mail.exe - ",
                "[10:00:00 INF] ",
                "[INFO] ",
                "7:M 01 Mar 2026 10:00:00.123 * ",
                "01-Mar-2026 10:00:00.123 INFO [main] org.example.Shop.start ",
                "- 1772359200 2026.03.01 R1-M0 2026-03-01-10.00.00.123456 R1-M0 RAS APP INFO ",
                "1772359200 2026.03.01 R1-M0 2026-03-01-10.00.00.123456 R1-M0 RAS APP INFO ",
                "20260301-10:00:00|Cart|3001|",
                "2026-03-01T10:00:00Z\tinfo\tcart/add.go:7\t"
            })
    void wellKnownLinePrefixesAreStrippedWithoutALearningPhase(String start) {
        for (int i = 0; i < 20; i++) {
            String message = MESSAGES.get(i % MESSAGES.size());
            assertThat(message(parser, start + message)).isEqualTo(message);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "order 17 paid",
                "connection error again",
                "connection failed: reset",
                "job [a] ended - well",
                "due at 10:00:00 today"
            })
    void textOfAConstantlyRepeatedMessageIsNotMistakenForALinePrefix(String message) {
        for (String start : List.of("", "2026-03-01 10:00:00 ")) {
            assertThat(parse(new LogStreamParser(""), Collections.nCopies(20, start + message)))
                    .extracting(ParsedLogEntry::message)
                    .containsOnly(message);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {": ", " - "})
    void loggerNameInHeaderMayContainSpaces(String closing) {
        learn("10:00:00 #" + closing, 20);
        assertThat(message(parser, "10:00:00 my own editor" + closing + "saved"))
                .isEqualTo("saved");
    }

    @Test
    void unixTimestampInsideMessageTextIsNotStrippedAsPartOfThePrefix() {
        assertThat(message(parser, "10:00:00 job7 1772359200 is late")).isEqualTo("job7 1772359200 is late");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Mar  1 10:00:00 gate sshd[7]: ", "2026-03-01 10:00:00 "})
    void levelIsTakenFromMessageWhenHeaderHasNone(String start) {
        assertThat(parse(parser, List.of(start + "error: the key is too short", start + "no error: all is well")))
                .extracting(ParsedLogEntry::level)
                .containsExactly(LogEntryLevel.ERROR, LogEntryLevel.UNKNOWN);
    }

    @Test
    void learnedHeaderIsNotStrippedFromLineWithoutTimestamp() {
        learn("2026-03-01 10:00:00 INFO ", 20);
        assertThat(message(parser, "[1] Out of memory")).isEqualTo("[1] Out of memory");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "r7 ", "Signal Dispatcher "})
    void optionalColumnBeforeTheLevelDoesNotShiftTheHeader(String first) {
        List<String> headers = List.of(first, "", "r7 ", "Signal Dispatcher ").stream()
                .map(each -> "10:00:00 [main] " + each + "INFO c.e.Shop pay - ")
                .toList();
        headers.forEach(each -> learn(each, 20));
        assertThat(headers)
                .map(each -> message(new LogStreamParser(parser.save()), each + "paid"))
                .containsOnly("paid");
    }

    @Test
    void detectsMessageColumnThatIsNotLast() {
        String line = "2026-03-01 10:00:00,192 | INFO  | closing the idle connection | org.shop.Broker | Broker Task-1";
        assertThat(message(parser, line)).isEqualTo("closing the idle connection");
        assertThat(message(new LogStreamParser(parser.save()), line)).isEqualTo("closing the idle connection");
    }

    @Test
    void headerIsNotStrippedFromLineWithTooFewColumns() {
        learn("10:00:00|#|1|", 100);
        assertThat(message(parser, "10:00:00|down")).isEqualTo("10:00:00|down");
        assertThat(message(parser, "10:00:00|cart|1|paid|")).isEqualTo("paid|");
    }

    @Test
    void learnedLinePrefixFormatSurvivesSavingAndRestoringTheParser() {
        long empty = parser.estimateHeapBytes();
        learn("10:00:00 gate #: ", 20);
        assertThat(parser.estimateHeapBytes()).isGreaterThan(empty + LogPrefixStatistics.BYTES);
        String line = "10:00:00 gate mail: sent";
        assertThat(message(new LogStreamParser(""), line)).isEqualTo("gate mail: sent");
        assertThat(message(new LogStreamParser(parser.save()), line)).isEqualTo("sent");
        learn("10:00:00 gate #: ", LogPrefixLearner.SAMPLE_LINES);
        assertThat(parser.estimateHeapBytes()).isLessThan(empty + LogPrefixStatistics.BYTES);
        assertThat(new LogStreamParser(parser.save()).save()).isEqualTo(parser.save());
    }

    @Test
    void headerLayoutIsRelearnedWhenLevelFieldDisappears() {
        learn("10:00:00 INFO [#] ", LogPrefixLearner.SAMPLE_LINES);
        learn("10:00:00 ", 200);
        assertThat(message(parser, "10:00:00 disk is full")).isEqualTo("disk is full");
    }
}
