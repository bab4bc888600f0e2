package io.synap.client.job;

import io.synap.client.wire.Value;
import java.time.Instant;

/**
 * A time that matches a cron expression. Immutable.
 *
 * @param local the time as text, in the expression's time zone
 * @param due the time with the schedule's jitter, from which a worker can receive the job
 */
public record ScheduleTick(Instant time, String local, Instant due) {
    static ScheduleTick read(Value reply) {
        return new ScheduleTick(
                Instant.ofEpochMilli(reply.get("tick_ms").integer()),
                reply.get("local").text(),
                Instant.ofEpochMilli(reply.get("due_ms").integer()));
    }
}
