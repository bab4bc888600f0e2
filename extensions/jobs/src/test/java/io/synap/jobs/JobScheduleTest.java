package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.text.SnakeCaseJson;
import org.junit.jupiter.api.Test;

class JobScheduleTest {
    private static final String STORED_BY_VERSION_1_1 = """
        {"id":"s","type":"mail","cron":"@daily","time_zone":"UTC","payload":"{}","jitter_ms":0,"missed":"one",\
        "missed_max":100,"late_ms_max":60000,"paused":false,"created_ms":7,\
        "position":{"after_ms":7,"next_ms":0,"last_tick_ms":0,"last_missed_ms":0}}""";

    @Test
    void scheduleThatAllowsOverlapsIsStoredAsInVersionOneOne() {
        JobSchedule schedule = JobSchedule.of("s", "mail", "@daily", 7);
        assertThat(SnakeCaseJson.read(STORED_BY_VERSION_1_1.getBytes(UTF_8), JobSchedule.class))
                .isEqualTo(schedule);
        assertThat(new String(SnakeCaseJson.write(schedule), UTF_8)).isEqualTo(STORED_BY_VERSION_1_1);
    }
}
