package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import java.time.Instant;
import java.util.List;

/**
 * A cron schedule that publishes one job per tick (firing time). Immutable.
 *
 * @param payload the job payload as JSON
 * @param missed the policy for ticks that are more than {@code lateMsMax} late: {@code skip} them, publish the
 *     latest {@code one}, or publish {@code all} up to {@code missedMax}
 * @param skipsOverlap whether a tick is skipped while a job of the schedule is unfinished. It is stored only if set
 */
record JobSchedule(
        String id,
        String type,
        String cron,
        String timeZone,
        String payload,
        long jitterMs,
        String missed,
        int missedMax,
        long lateMsMax,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean skipsOverlap,
        boolean paused,
        long createdMs,
        Position position)
        implements JobStore.Item {
    private static final int MISSED_MAX_DEFAULT = 100;
    private static final int LATE_MILLIS_MAX_DEFAULT = 60_000;
    static final List<String> POLICIES = List.of("skip", "one", "all");
    static final String OVERLAP_ALLOW = "allow";
    static final String OVERLAP_SKIP = "skip";

    /**
     * A schedule's progress.
     *
     * @param afterMs all ticks up to this time are published or skipped
     * @param lastTickMs the last published tick; 0 for none
     * @param lastMissedMs the last missed tick that was not published; 0 for none
     * @param lastSkippedMs the last tick that was skipped for an overlap; 0 for none, which is not stored
     */
    record Position(
            long afterMs,
            long nextMs,
            long lastTickMs,
            long lastMissedMs,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long lastSkippedMs) {}

    static JobSchedule of(String id, String type, String cron, long createdMs) {
        return new JobSchedule(
                id,
                type,
                cron,
                "UTC",
                "{}",
                0,
                "one",
                MISSED_MAX_DEFAULT,
                LATE_MILLIS_MAX_DEFAULT,
                /* skipsOverlap= */ false,
                /* paused= */ false,
                createdMs,
                new Position(createdMs, /* nextMs= */ 0, /* lastTickMs= */ 0, /* lastMissedMs= */ 0, /* lastSkippedMs= */ 0));
    }

    JsonNode payloadJson() {
        return SnakeCaseJson.readExactly(payload.getBytes(UTF_8), JsonNode.class);
    }

    CronExpression cronExpression() {
        return CronExpression.of(cron, timeZone);
    }

    /** Returns a copy that continues with the first tick after this time. */
    JobSchedule resumingAfter(long millis, boolean isPaused) {
        return withPosition(
                new Position(
                        millis, cronExpression().nextTickAfter(millis), position.lastTickMs(), position.lastMissedMs(), position.lastSkippedMs()),
                isPaused);
    }

    JobSchedule withPosition(Position other, boolean isPaused) {
        return new JobSchedule(
                id, type, cron, timeZone, payload, jitterMs, missed, missedMax, lateMsMax, skipsOverlap, isPaused, createdMs, other);
    }

    String overlap() {
        return skipsOverlap ? OVERLAP_SKIP : OVERLAP_ALLOW;
    }

    /** The limit on catch-up ticks. */
    int catchUpTicksMax() {
        return missed.equals("all") ? missedMax : missed.equals("one") ? 1 : 0;
    }

    String runId(long tick) {
        return id + "@" + Instant.ofEpochMilli(tick);
    }

    /**
     * Returns the tick plus its jitter. The jitter derives from 60 bits of the run id's hash, so every server computes
     * the same time.
     */
    long dueMillis(long tick) {
        return tick + Long.parseLong(SnakeCaseJson.digest(runId(tick)), 0, 15, 16) % (jitterMs + 1);
    }
}
