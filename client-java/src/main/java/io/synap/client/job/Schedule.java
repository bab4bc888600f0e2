package io.synap.client.job;

import static io.synap.client.job.JobFields.durationOrZero;
import static io.synap.client.job.JobFields.numberOrZero;
import static io.synap.client.job.JobFields.textOrEmpty;
import static io.synap.client.job.JobFields.timeIfAny;

import io.synap.client.wire.JsonDocuments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * A cron schedule, with the settings of {@link ScheduleSettings}. Immutable. A client that may change the schedule but not
 * read it gets only the id, the type and whether it is paused; the other components are then empty or defaults.
 *
 * @param payload a JSON document
 * @param lastTick the last tick that started a job
 * @param lastMissed the last tick that started no job because it was too late
 * @param lastSkipped the last tick that started no job because the previous job had not ended
 * @param lastError why the schedule cannot start a job
 */
public record Schedule(
        String id,
        String type,
        String cron,
        String timeZone,
        String payload,
        ScheduleSettings.Overlap overlap,
        Duration jitter,
        ScheduleSettings.Missed missed,
        int missedMax,
        Duration lateMax,
        boolean paused,
        Optional<Instant> nextTick,
        Optional<Instant> lastTick,
        Optional<Instant> lastMissed,
        Optional<Instant> lastSkipped,
        Optional<String> lastError) {
    static Schedule read(Value reply) {
        Value payload = reply.get("payload");
        return new Schedule(
                reply.get("id").text(),
                reply.get("type").text(),
                textOrEmpty(reply, "cron"),
                textOrEmpty(reply, "time_zone"),
                payload.isNull() ? "" : JsonDocuments.of(payload),
                ScheduleSettings.Overlap.valueOf(constant(reply, "overlap", "allow")),
                durationOrZero(reply, "jitter_ms"),
                ScheduleSettings.Missed.valueOf(constant(reply, "missed", "one")),
                (int) numberOrZero(reply, "missed_max"),
                durationOrZero(reply, "late_ms_max"),
                reply.get("paused").flag(),
                timeIfAny(reply, "next_ms"),
                timeIfAny(reply, "last_tick_ms"),
                timeIfAny(reply, "last_missed_ms"),
                timeIfAny(reply, "last_skipped_ms"),
                reply.get("last_error").textIfAny());
    }

    private static String constant(Value reply, String name, String byDefault) {
        return reply.get(name).textIfAny().orElse(byDefault).toUpperCase(Locale.ROOT);
    }
}
