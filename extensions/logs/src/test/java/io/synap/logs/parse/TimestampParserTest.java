package io.synap.logs.parse;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TimestampParserTest {
    private static String read(String text, String now) {
        long nanos = TimestampParser.parse(
                text, ZoneId.of("Europe/Berlin"), Instant.parse(now).toEpochMilli());
        return nanos == 0 ? "none" : Instant.EPOCH.plusNanos(nanos).toString();
    }

    private static String read(String text) {
        return read(text, "2026-03-01T14:00:00Z");
    }

    private static void assertAll(String expected, String... texts) {
        assertThat(Stream.of(texts))
                .allSatisfy(text -> assertThat(read(text)).as(text).isEqualTo(expected));
    }

    @Test
    void equivalentTimestampFormatsParseToTheSameInstant() {
        assertAll(
                "2026-03-01T13:00:00Z",
                "2026-03-01T13:00:00Z",
                "2026-03-01T18:30:00+05:30",
                "2026-03-01 05:00:00 PST",
                "2026-03-01 16:00:00+03",
                "2026-03-01 14:00:00 +0100 CET",
                "2026-03-01 15:00:00 GMT+2",
                "2026-03-01T14:00+01:00[Europe/Paris]",
                "2026/03/01 14:00:00",
                "2026-03-01-14.00.00",
                "20260301T130000Z",
                "260301 140000",
                "26/03/01 14:00:00",
                "03/01/26 14:00:00",
                "3/1/2026 2:00:00 PM",
                "01/03/2026 14:00:00",
                "01.03.2026 14:00:00",
                "01/Mar/2026:08:00:00 -0500",
                "Sun, 01 Mar 2026 13:00:00 GMT",
                "Sun Mar  1 13:00:00 UTC 2026",
                "Mar 1, 2026 2:00:00 PM",
                "Mar  1 14:00:00",
                "03-01 14:00:00",
                "14:00:00",
                "1772370000",
                "1772370000000",
                "1772370000000000",
                "1772370000000000000",
                "1.77237E9");
        assertAll(
                "2026-03-01T13:00:00.050Z",
                "2026-03-01 14:00:00,05",
                "20260301-14:0:0:50",
                "1772370000.05",
                "2026-03-01T13:00:00.050000000999Z");
        assertAll("2026-02-28T23:00:00Z", "2026-03-01");
        assertAll("2026-07-01T12:00:00Z", "2026-07-01 14:00:00", "2026-07-01 14:00:00 CST");
    }

    @Test
    void invalidOrOutOfRangeTimestampReturnsZero() {
        assertAll(
                "none",
                "",
                "soon",
                "42",
                "2026-02-30 10:00:00",
                "2026-03-01 24:00:00",
                "2026-03-01 10:00:00 or so",
                "0001-01-01T00:00:00Z",
                "2262-06-01T00:00:00Z",
                "9999999999",
                "9999999999999999999",
                "1e400");
    }

    @Test
    void missingYearOrDateResolvesToMostRecentOccurrence() {
        assertThat(read("Dec 31 23:59:00", "2027-01-01T00:01:00Z")).isEqualTo("2026-12-31T22:59:00Z");
        assertThat(read("Jan  1 00:30:00", "2026-12-31T23:30:00Z")).isEqualTo("2026-12-31T23:30:00Z");
        assertThat(read("Jun 14 12:00:00")).isEqualTo("2025-06-14T10:00:00Z");
        assertThat(read("Feb 29 12:00:00")).isEqualTo("2024-02-29T11:00:00Z");
        assertThat(read("23:59:00", "2026-03-01T23:01:00Z")).isEqualTo("2026-03-01T22:59:00Z");
        assertThat(read("00:01:00", "2026-03-01T23:01:00Z")).isEqualTo("2026-03-01T23:01:00Z");
    }

    @Test
    void ambiguousDateUsesDayMonthOrderLearnedFromTheStream() {
        LogStreamParser parser = new LogStreamParser("");
        LogStreamParserTest.parse(parser, List.of("31/05/2025 10:00:00 a"));
        ParsedLogEntry next = LogStreamParserTest.parse(
                        new LogStreamParser(parser.save()), List.of("01/06/2025 10:00:00 a"))
                .getFirst();
        assertThat(Instant.EPOCH.plusNanos(next.timeNanos())).isEqualTo("2025-06-01T08:00:00Z");
        assertThat(read("01/06/2025 10:00:00")).isEqualTo("2025-01-06T09:00:00Z");
    }

    @Test
    void textThatIsNotADateDoesNotChangeDayMonthOrder() {
        assertThat(List.of("45.10.20", "13.10.20.5", "31/02/2025 10:00:00", "10:00:00 45.10.20"))
                .allSatisfy(text -> {
                    TimestampParser parser = new TimestampParser();
                    assertThat(parser.parse(text)).isZero();
                    assertThat(parser.dateOrder.save()).as(text).isEqualTo('m');
                });
    }
}
