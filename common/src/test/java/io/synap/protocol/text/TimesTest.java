package io.synap.protocol.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TimesTest {
    /** Summer time begins in the following night. */
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2030-03-30T12:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource({
        "17:30, 2030-03-30T16:30:00Z",
        "9:00, 2030-03-31T07:00:00Z",
        "11:30 UTC, 2030-03-30T11:30:00Z",
        "today 9:00, 2030-03-30T08:00:00Z",
        "Tomorrow 17:30:15, 2030-03-31T15:30:15Z",
        "tomorrow 2:30, 2030-03-31T01:30:00Z",
        "2030-06-01, 2030-05-31T22:00:00Z",
        "2030-06-01 09:00, 2030-06-01T07:00:00Z",
        "2030-06-01T09:00, 2030-06-01T07:00:00Z",
        "2030-06-01T09:00:00.250Z, 2030-06-01T09:00:00.250Z",
        "2030-06-01T09:00:00-04:00, 2030-06-01T13:00:00Z",
        "2030-06-01 09:00 Asia/Tokyo, 2030-06-01T00:00:00Z",
        "in 1h30m, 2030-03-30T12:30:00Z",
        "+1d, 2030-03-31T11:00:00Z"
    })
    void timeIsReadInTheLocalZoneUnlessItNamesOne(String text, Instant expected) {
        assertThat(Times.parseFuture(text, NOW)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "11:31, 2030-03-30T10:31:00Z",
        "12:00, 2030-03-30T11:00:00Z",
        "14:31, 2030-03-29T13:31:00Z",
        "Yesterday 17:00, 2030-03-29T16:00:00Z",
        "10m ago, 2030-03-30T10:50:00Z",
        "10 minutes ago, 2030-03-30T10:50:00Z",
        "1 day 2 hours ago, 2030-03-29T09:00:00Z",
        "1h 30 min ago, 2030-03-30T09:30:00Z",
        "now, 2030-03-30T11:00:00Z",
        "1900000000250, 2030-03-17T17:46:40.250Z"
    })
    void pastTimeWithoutADayIsItsLastOccurrence(String text, Instant expected) {
        assertThat(Times.parsePast(text, NOW)).isEqualTo(expected);
    }

    @Test
    void formattedTimeHasItsOffsetAndIsParsedBack() {
        String text = Times.format(1_900_000_000_250L, NOW.getZone());

        assertThat(text).isEqualTo("2030-03-17T18:46:40.250+01:00");
        assertThat(Times.parsePast(text, NOW).toEpochMilli()).isEqualTo(1_900_000_000_250L);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "soon", "9", "25:00", "9:00 pm", "2030-02-30", "01/02/2030", "1900000000", "in a while"})
    void unclearTimeIsRefusedWithExamples(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Times.parseFuture(text, NOW))
                .withMessageContaining("tomorrow 9:00");
    }
}
