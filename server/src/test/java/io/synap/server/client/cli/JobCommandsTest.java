package io.synap.server.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.work.Worker;
import io.synap.server.extension.LogServerFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Jobs from the command line. */
@Timeout(60)
final class JobCommandsTest {
    private final LogServerFixture server = LogServerFixture.shared();
    private final CliTranscriptRunner shell = new CliTranscriptRunner(server.port());
    private final String type = LogServerFixture.newId();

    @AfterEach
    void close() {
        shell.close();
    }

    private String run(String line) {
        return shell.run(line.replace("TYPE", type), "");
    }

    @Test
    void typeAndScheduleAreDeclaredTwiceAndOnlyJsonNamesTheQueue() {
        assertThat(run("jobs create TYPE --handler worker --upsert --in-flight-max 5"))
                .isEqualTo("OK\n");
        assertThat(run("jobs create TYPE --handler worker --upsert --rate-max 100 --rate-period 1m"))
                .isEqualTo("OK\n");
        assertThat(run("jobs show TYPE"))
                .containsPattern("in_flight_max +5\n")
                .containsPattern("rate_period_ms +60000\n")
                .doesNotContain("{logs}");
        assertThat(run("jobs show TYPE -o json")).contains("\"queue\":\"{logs}:jobs:" + type, "\"rate_max\":100");

        assertThat(run("jobs schedules create TYPE TYPE --cron @yearly --upsert"))
                .isEqualTo("OK\n");
        assertThat(run("jobs schedules create TYPE TYPE --cron @yearly --upsert --overlap skip"))
                .isEqualTo("OK\n");
        assertThat(run("jobs schedules show TYPE")).containsPattern("overlap +skip\n");
    }

    @Test
    void waitPrintsTheResultAndItsExitCodeTellsHowTheJobEnded() {
        run("jobs create TYPE --handler worker");
        assertThat(run("jobs run TYPE --once first")).isEqualTo(type + ":first\n");
        assertThat(run("jobs wait TYPE:first --timeout 10ms"))
                .startsWith("job '" + type + ":first' has not ended within 10 ms")
                .endsWith("[5]\n");
        assertThat(run("jobs cancel TYPE:first")).isEqualTo("OK\n");
        assertThat(run("jobs wait TYPE:first"))
                .startsWith("job '" + type + ":first' is cancelled")
                .endsWith("[1]\n");
        assertThat(run("jobs status TYPE:first")).contains("cancelled").doesNotContain("{logs}");

        try (Worker _ = server.client().jobs().worker(type).consumer("ann").handleWithResult(job -> job.payload())) {
            assertThat(run("jobs run TYPE --once second --payload [1.5] --wait 1m"))
                    .isEqualTo("[1.5]\n");
            assertThat(run("jobs wait TYPE:second -o json")).contains("\"status\":\"completed\"", "\"result\":[1.5]");
            assertThat(run("jobs cancel TYPE:second")).isEqualTo("The job has already ended: completed\n[1]\n");
            assertThat(run("jobs workers TYPE")).containsPattern("CONSUMER .*\nann +0 +1 ");
            assertThat(run("jobs list").lines()).anyMatch(row -> row.matches(type + " +worker +0 +0 +0 +1"));
        }
    }
}
