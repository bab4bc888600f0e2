package io.synap.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TickSequenceTest {
    @ParameterizedTest
    @CsvSource({"@every 90s,90000", "@EVERY 1H30M,5400000", "@every 1s500ms,1500", "@every 366d,31622400000"})
    void intervalTicksAtItsMultiples(String expression, long millis) {
        assertThat(TickSequence.of(expression, "Asia/Kolkata").ticks(millis + 1, 4 * millis))
                .containsExactly(2 * millis, 3 * millis, 4 * millis);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", " 0s", " 999ms", " 367d", " 90", " -5s", " 1.5h", " 1h 30m", " 1w", "5s", " 9999999999d"})
    void invalidIntervalIsRefused(String interval) {
        assertThatThrownBy(() -> TickSequence.of("@every" + interval, "UTC")).hasMessageContaining("from 1s to 366d");
    }

    @ParameterizedTest
    @CsvSource({"europe/BERLIN,Europe/Berlin", "utc,UTC", "etc/gmt+2,Etc/GMT+2", "utc+2,UTC+2", "z,Z", "+02:00,+02:00"})
    void timeZoneHasAnyLetterCase(String given, String name) {
        assertThat(TickSequence.zoneName(given)).isEqualTo(name);
    }
}
