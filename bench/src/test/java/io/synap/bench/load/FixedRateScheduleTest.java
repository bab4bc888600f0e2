package io.synap.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FixedRateScheduleTest {
    @Test
    void requestDueTimesDoNotShiftWhenCallerIsLate() {
        FixedRateSchedule schedule = new FixedRateSchedule(1_000, 3);
        assertThat(issueAllDue(schedule, 1_000)).isEqualTo(1);
        assertThat(issueAllDue(schedule, 333_334_000)).isEqualTo(0);
        assertThat(issueAllDue(schedule, 333_334_400)).isEqualTo(1);
        // After a stall of one second, the three delayed requests must still be sent.
        assertThat(issueAllDue(schedule, 1_333_334_400)).isEqualTo(3);
    }

    @Test
    void roundingErrorsDoNotAccumulate() {
        FixedRateSchedule schedule = new FixedRateSchedule(0, 3);
        for (int i = 0; i < 3_000_000; i++) {
            schedule.issue();
        }
        assertThat(schedule.nextNanos()).isEqualTo(1_000_000L * 1_000_000_000L);
    }

    private static int issueAllDue(FixedRateSchedule schedule, long now) {
        int issued = 0;
        while (schedule.isDue(now)) {
            schedule.issue();
            issued++;
        }
        return issued;
    }
}
