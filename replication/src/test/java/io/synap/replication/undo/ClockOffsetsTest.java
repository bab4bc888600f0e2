package io.synap.replication.undo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class ClockOffsetsTest {
    private static final ClockOffsets UNCHANGED = new ClockOffsets(List.of(new ClockOffsets.Period(0, 0)));

    @Test
    void skippedWallTimeIsTheLastReadingBeforeTheStep() {
        ClockOffsets offsets = UNCHANGED.withReading(1000, 2000, 60_000, 0);

        assertThat(offsets.stateMillisAt(900, 0)).isEqualTo(900);
        assertThat(offsets.stateMillisAt(30_000, 0)).isEqualTo(1000);
        assertThat(offsets.stateMillisAt(61_500, 0)).isEqualTo(1500);
        assertThat(offsets.wallMillisAt(3000)).isEqualTo(63_000);
    }

    @Test
    void repeatedWallTimeIsItsFirstOccurrenceInTheWindow() {
        ClockOffsets offsets = UNCHANGED.withReading(99_000, 100_000, -60_000, 0);

        assertThat(offsets.stateMillisAt(50_000, 0)).isEqualTo(50_000);
        assertThat(offsets.stateMillisAt(99_500, 0)).isEqualTo(99_500);
        assertThat(offsets.stateMillisAt(50_000, 70_000)).isEqualTo(110_000);
        assertThat(offsets.stateMillisAt(120_000, 0)).isEqualTo(180_000);
        assertThat(offsets.stateMillisAt(30_000, 70_000))
                .as("before the window")
                .isLessThan(70_000);
    }

    @Test
    void longSlewStaysBoundedAndNeverGivesALaterStateTime() {
        ClockOffsets offsets = UNCHANGED;
        for (long second = 1; second <= 1500; second++) {
            offsets = offsets.withReading((second - 1) * 1000, second * 1000, second * 100, 0);
        }

        assertThat(offsets.periods()).hasSize(ClockOffsets.PERIODS_MAX);
        for (long second = 2; second <= 1500; second += 7) {
            assertThat(offsets.stateMillisAt(second * 1100, 0)).isBetween(second * 1000 - 1000, second * 1000);
        }
    }

    @Test
    void periodsBeforeTheWindowAreDropped() {
        ClockOffsets offsets = UNCHANGED.withReading(10, 20, 5, 0).withReading(30, 40, 9, 25);

        assertThat(offsets.periods()).containsExactly(new ClockOffsets.Period(11, 5), new ClockOffsets.Period(31, 9));
    }
}
