package io.synap.server.client.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.job.Job;
import io.synap.client.work.Worker;
import io.synap.server.extension.LogServerFixture;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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
    void statusAndScanSayWhyAJobWaits() {
        run("jobs create TYPE --handler worker --fairness-in-flight-max 2 --dedup-window 1h");
        Instant time = Instant.now().plus(Duration.ofDays(30)).truncatedTo(ChronoUnit.MINUTES);
        run("jobs run TYPE --once later --run-at " + time + " --fairness-key acme --priority 7 --payload [1]");
        run("jobs run TYPE --once now");

        assertThat(server.client().jobs().blocking().getRun(type + ":later").runAt())
                .contains(time);
        assertThat(run("jobs show TYPE"))
                .containsPattern("fairness_in_flight_max +2\n")
                .containsPattern("dedup_window_ms +3600000\n");
        assertThat(run("jobs status TYPE:later --with-payload"))
                .contains("delay: it is delayed until <moment>")
                .containsPattern("priority +7\n")
                .containsPattern("payload +\\[1]\n");
        assertThat(run("jobs status TYPE:now")).contains("no_worker: no worker is connected");
        assertThat(run("jobs status TYPE:now -o json")).contains("\"waiting_reason\":\"no_worker\"");
        assertThat(run("jobs scan TYPE --status waiting"))
                .containsPattern(":later +waiting +0 +acme +delay ")
                .containsPattern(":now +waiting .*no_worker");
        assertThat(run("jobs scan TYPE --limit 1")).contains("there may be more");
        assertThat(run("jobs run TYPE --run-at soon")).contains("tomorrow 9:00").endsWith("[2]\n");
    }

    @Test
    void replaceWorksWithAndWithoutAWaitOnATypeWithAHashTag() {
        run("jobs create {shop}TYPE --handler worker");
        run("jobs run {shop}TYPE --replace k --payload 1 --delay 1h");
        assertThat(run("jobs run {shop}TYPE --replace k --payload 2 --delay 1h -o json"))
                .contains("\"replaced\":true");
        assertThat(run("queue stats {shop}TYPE --job-type")).containsPattern("delayed +1\n");

        try (Worker _ = server.client().jobs().worker("{shop}" + type).handleWithResult(Job::payload)) {
            assertThat(run("jobs run {shop}TYPE --replace k --payload 3 --wait 1m"))
                    .isEqualTo("3\n");
        }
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
