package io.synap.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import java.time.Instant;
import java.util.List;

/**
 * When jobs of a type are published. Immutable.
 *
 * @param payload as JSON
 * @param missed what happens to ticks that are more than {@code lateMsMax} late: one of {@link #POLICIES}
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
        boolean paused,
        long createdMs,
        Position position)
        implements JobStore.Item {
    static final List<String> POLICIES = List.of("skip", "one", "all");

    /**
     * A schedule's progress.
     *
     * @param afterMs all ticks up to this time are published or given up
     * @param lastTickMs the last tick that was published; 0 for none
     * @param lastMissedMs the last tick that was given up; 0 for none
     */
    record Position(long afterMs, long nextMs, long lastTickMs, long lastMissedMs) {}

    static JobSchedule of(String id, String type, String cron, long createdMs) {
        return new JobSchedule(
                id, type, cron, "UTC", "{}", 0, "one", 100, 60_000, false, createdMs, new Position(createdMs, 0, 0, 0));
    }

    JsonNode payloadJson() {
        return SnakeCaseJson.readExactly(payload.getBytes(UTF_8), JsonNode.class);
    }

    CronExpression ticks() {
        return CronExpression.of(cron, timeZone);
    }

    /** The same schedule, which continues with the first tick after this time. */
    JobSchedule after(long millis, boolean isPaused) {
        return at(new Position(millis, ticks().next(millis), position.lastTickMs(), position.lastMissedMs()), isPaused);
    }

    JobSchedule at(Position other, boolean isPaused) {
        return new JobSchedule(
                id, type, cron, timeZone, payload, jitterMs, missed, missedMax, lateMsMax, isPaused, createdMs, other);
    }

    /** The limit on catch-up ticks. */
    int missedKept() {
        return missed.equals("all") ? missedMax : missed.equals("one") ? 1 : 0;
    }

    String runId(long tick) {
        return id + "@" + Instant.ofEpochMilli(tick);
    }

    /** When workers can receive the job of a tick. Every server calculates the same time. */
    long due(long tick) {
        return tick + Long.parseLong(SnakeCaseJson.digest(runId(tick)), 0, 15, 16) % (jitterMs + 1);
    }
}
