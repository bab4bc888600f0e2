package io.synap.protocol.oplog;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class IncarnationsTest {
    private static final long NOW = Instant.parse("2027-01-04T10:00:00Z").toEpochMilli();
    private static final long FIRST = Incarnations.next(7, NOW);

    @Test
    void firstRecoveryExceedsAllNumbersOfAServerThatHasOnlyCrashed() {
        assertThat(FIRST).isGreaterThan(1L << 47);
    }

    @Test
    void secondRestoreOfABackupExceedsFourMillionWritesPerSecond() {
        assertThat(Incarnations.next(7, NOW + 1)).isGreaterThan(FIRST + 4_000);
        assertThat(Incarnations.next(7, NOW + 60_000)).isGreaterThan(FIRST + 240_000_000);
    }

    @Test
    void crashOfARecoveredServerDoesNotOutrunTheClock() {
        long afterCrash = Incarnations.next(FIRST + 100, NOW + 2_000);

        assertThat(afterCrash).isGreaterThan(FIRST + 4_000_000).isLessThan(Incarnations.next(7, NOW + 2_001));
    }

    @Test
    void clockThatIsBehindTheKnownNumbersIsIgnored() {
        long earlier = NOW - Duration.ofMinutes(1).toMillis();

        assertThat(Incarnations.next(FIRST, earlier)).isEqualTo(FIRST + EpochSequenceNumbers.SKIPPED);
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MIN_VALUE, 0, 4_102_444_800_000L, Long.MAX_VALUE})
    void implausibleClockIsIgnored(long wallMillis) {
        assertThat(Incarnations.next(7, wallMillis)).isEqualTo(Incarnations.MIN + EpochSequenceNumbers.SKIPPED + 1);
        assertThat(Incarnations.next(FIRST, wallMillis)).isEqualTo(FIRST + EpochSequenceNumbers.SKIPPED);
    }

    @Test
    void numbersStayExactInADouble() {
        long lastYear = Instant.parse("2082-12-31T00:00:00Z").toEpochMilli();

        assertThat(Incarnations.next(FIRST, lastYear)).isBetween(29 * Incarnations.MIN, 30 * Incarnations.MIN);
        assertThat(Incarnations.next(31 * Incarnations.MIN, NOW)).isLessThan((1L << 53) - (1L << 47));
    }
}
