package io.synap.logs.parse;

import static io.synap.logs.parse.LogStreamParserTest.parse;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProgramOutputTest {
    private final LogStreamParser parser = new LogStreamParser("");

    private List<String> entries(String text) {
        return parse(parser, text.lines().toList()).stream()
                .map(each -> (each.fields().getOrDefault("service", "") + " "
                                + each.level().text() + " " + each.lines() + " "
                                + (each.continuation() ? "continued" : each.message()))
                        .strip())
                .toList();
    }

    @Test
    void interleavedDockerComposeOutputIsParsedSeparatelyPerService() {
        assertThat(entries("""
            web-1  | 2026-03-01 10:00:00,000 - shop - ERROR - failed
            web-1  | Traceback (most recent call last):
            api-2  | fail: Shop.Orders[0]
            web-1  |   File "a.py", line 7
            web-1  | KeyError: 'a'
            api-2  |       no answer
            cache  | 1:M 01 Mar 2026 10:00:00.123 * saved
            """))
                .containsExactly(
                        "web error 2 failed",
                        "api error 1 no answer",
                        "web error 2 continued",
                        "api error 1 continued",
                        "cache info 1 saved");
    }

    @Test
    void perContainerParserStateIsBounded() {
        parse(
                parser,
                IntStream.range(0, 100).mapToObj(i -> "web-" + i + "  | up").toList());
        long bytes = parser.estimateHeapBytes();
        parse(
                parser,
                IntStream.range(0, 500).mapToObj(i -> "api-" + i + "  | up").toList());
        assertThat(parser.estimateHeapBytes()).isEqualTo(bytes);
    }

    @Test
    void lineWithoutTimestampJoinsThePreviousEntryUnlessItStartsACrashReport() {
        parse(parser, Collections.nCopies(10, "10:00:00 INFO up"));
        assertThat(entries("""
            10:00:00 INFO query
            select 1
            10:00:00 INFO up
            Error: x is null
            10:00:00 INFO up
            Traceback (most recent call last):
              File "a.py", line 7
            KeyError: 'a'
            10:00:00 ERROR failed
            panic: nil map
            """))
                .containsExactly(
                        "info 2 query",
                        "info 1 up",
                        "error 1 Error: x is null",
                        "info 1 up",
                        "error 3 Traceback (most recent call last):",
                        "error 1 failed",
                        "fatal 1 panic: nil map");
    }

    @Test
    void levelIsNotInferredFromWordsOrNumbersInsideMessageText() {
        assertThat(entries("""
            10:00:00 the level was set to DEBUG today
            10:00:00 opened /var/log/error.log
            10:00:00 ERROR_COUNT=0
            10:00:00 GET /a took 500 ms
            10:00:00 I am ready
            """)).hasSize(5).allMatch(each -> each.startsWith("unknown"));
    }

    @Test
    void messageOfADotNetConsoleLogEntryIsTakenFromItsSecondLine() {
        RawLogLine whole = new RawLogLine("fail: Shop[0]\r\n      no answer", "", 0, Map.of(), true);
        assertThat(parser.parse(List.of(whole), ZoneOffset.UTC, 0))
                .map(ParsedLogEntry::message)
                .containsExactly("no answer");
    }

    @Test
    void timestampedLineStartsANewEntryEvenIfItsLevelNameIsUnknown() {
        String lines = """
            INFO      Mar 01 10:00:00.120 [7]: opened
            CONNECT   Mar 01 10:00:00.121 [7]: accepted
            INFO      Mar 01 10:00:00.122 [7]: response
            Date: Sun, 01 Mar 2026 10:00:00 GMT
            INFO      Mar 01 10:00:00.123 [7]: closed
            """;
        assertThat(parse(parser, lines.repeat(10).lines().toList()))
                .map(ParsedLogEntry::lines)
                .endsWith(1, 1, 2, 1);
    }

    @Test
    void multilineBlockEndsAtHeaderOfAnotherFormat() {
        for (String block : List.of("/app/cart.js:7", "2026-03-01T10:00:00.123456+00:00", "--0a1b-A--")) {
            assertThat(entries(block + "\nWARN 2026-03-01 10:00:00 disk is full"))
                    .endsWith("warn 1 disk is full");
            assertThat(entries(block + "\n10.0.0.1 - - [01/Mar/2026:10:00:00 +0000] \"GET / HTTP/1.1\" 502 7"))
                    .hasSize(2);
        }
    }

    @Test
    void tracebackIsNotJoinedToPrecedingAccessLogLine() {
        String request = "[pid: 7] 10.0.0.1 [Sun Mar  1 10:00:00 2026] GET /a => (HTTP/1.1 200)\n";
        String trace = "Traceback (most recent call last):\n  File \"a.py\", line 7\nKeyError: 'a'\n";
        assertThat(entries(request.repeat(20) + trace + request).get(20)).startsWith("error 3");
        assertThat(entries(trace)).singleElement().asString().startsWith("error 3");
    }

    @Test
    void continuationLineInLaterBatchDoesNotMutateAlreadyReturnedEntry() {
        ParsedLogEntry first = parse(parser, List.of("fail: Shop.Orders[0]")).getFirst();
        parse(parser, List.of("      => RequestPath:/pay"));
        assertThat(first.fields()).containsOnlyKeys("event_id");
    }

    @Test
    void rfc7464JsonTextSequenceIsParsedAsJson() {
        assertThat(entries("\036{\"level\":\"warn\",\"msg\":\"stock is low\"}")).containsExactly("warn 1 stock is low");
    }

    @Test
    void logLevelInTheMessageTextOverridesTheRsyslogPriorityField() {
        assertThat(entries("""
            {"message":"ERROR failed","priority":"info"}
            {"message":"no error","priority":"info"}
            {"message":"ERROR failed","priority":"info","level":"debug"}
            """)).containsExactly("error 1 ERROR failed", "info 1 no error", "debug 1 ERROR failed");
    }

    @Test
    void unwrapStripsComposeDockerAndSyslogEnvelopes() {
        assertThat(LogStreamParser.unwrap("web-1  | 2026-03-01T10:00:00.123456789Z a\n"
                        + "{\"log\":\"\\tb\\n"
                        + "\"}\n"
                        + "Mar  1 10:00:00 h p[7]:   c\n"
                        + "d"))
                .isEqualTo("a\n\tb\n  c\nd");
    }
}
