package io.synap.logs.parse;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** On 26 October 2025, the clocks in Berlin went back from 03:00 to 02:00 at 01:00 UTC. */
class RepeatedHourTest {
    private final LogStreamParser parser = new LogStreamParser("");
    private ZoneId zone = ZoneId.of("Europe/Berlin");
    private Instant now = Instant.parse("2025-11-01T00:00:00Z");

    private List<String> utcTimes(String layout, String localTimes) {
        List<RawLogLine> lines = Stream.of(localTimes.split(" ", -1))
                .map(time -> RawLogLine.of(layout.replace("TIME", time)))
                .toList();
        return parser.parse(lines, zone, now.toEpochMilli()).stream()
                .map(entry -> Instant.EPOCH.plusNanos(entry.timeNanos()).toString())
                .map(time -> time.substring(11, 16))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "01:50 02:10 02:50 02:10 02:50 03:10, 23:50 00:10 00:50 01:10 01:50 02:10",
        "02:30 02:28 02:31, 00:30 00:28 00:31",
        "02:59 02:00 02:59 02:01, 00:59 01:00 00:59 01:01",
        "03:30 03:20 03:10 02:50 02:10 02:50 02:10 01:50, 02:30 02:20 02:10 01:50 01:10 00:50 00:10 23:50"
    })
    void orderOfTheLinesTellsWhichHourIsMeant(String local, String utc) {
        assertThat(String.join(" ", utcTimes("2025-10-26 TIME:00 INFO paid", local)))
                .isEqualTo(utc);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        {"time":"2025-10-26T%s","msg":"paid"}
        Oct 26 %s gate cron[7]: paid
        2025-10-26 %s Europe/Berlin INFO paid
        """)
    void everyFormatAndALaterBatchGetTheSecondHour(String format) {
        String layout = format.formatted("TIME:00");
        zone = format.contains("Berlin") ? ZoneId.of("UTC") : zone;

        assertThat(utcTimes(layout, "02:50")).containsExactly("00:50");
        assertThat(utcTimes(layout, "02:10")).containsExactly("01:10");
    }

    @Test
    void timeWithAnOffsetStaysAsWritten() {
        assertThat(utcTimes("2025-10-26TTIME:00+02:00 INFO paid", "02:50 02:10"))
                .containsExactly("00:50", "00:10");
    }

    @Test
    void firstLineOfALiveLogGetsTheHourOfItsReceipt() {
        now = Instant.parse("2025-10-26T01:30:02Z");

        assertThat(utcTimes("2025-10-26 TIME:00 INFO paid", "02:30")).containsExactly("01:30");
    }
}
