package io.synap.client.job;

import static io.synap.client.job.JobFields.durationOrZero;
import static io.synap.client.job.JobFields.numberOrZero;
import static io.synap.client.job.JobFields.textOrEmpty;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.Optional;

/**
 * A job type, with the settings of {@link JobTypeSettings} and the statistics of its queue. Immutable. A client that may
 * change the type but not read it gets only the name and the queue; the other components are then empty or zero.
 * In a list, the statistics and the limits of a type are zero while its shard group is unavailable.
 *
 * @param handler {@code worker}, {@code webhook} or {@code builtin}
 * @param queue the queue of the type, which also has its dead letters
 * @param url the webhook's URL without its path
 * @param secret the webhook's secret, only in the reply to the call that generated it
 * @param waiting the jobs that wait for a worker, a delay or a retry
 * @param running the jobs that workers hold
 */
public record JobType(
        String name,
        String handler,
        String description,
        String queue,
        Optional<String> url,
        Optional<String> secret,
        int concurrency,
        int attemptsMax,
        Duration backoff,
        Duration timeout,
        int inFlightMax,
        int rateMax,
        Duration ratePeriod,
        boolean paused,
        long waiting,
        long running,
        long completed,
        long deadLetters,
        int workersConnected,
        int fairnessInFlightMax,
        Duration dedupWindow) {
    /** A type without a limit for fairness keys, and without a deduplication window. */
    public JobType(
            String name,
            String handler,
            String description,
            String queue,
            Optional<String> url,
            Optional<String> secret,
            int concurrency,
            int attemptsMax,
            Duration backoff,
            Duration timeout,
            int inFlightMax,
            int rateMax,
            Duration ratePeriod,
            boolean paused,
            long waiting,
            long running,
            long completed,
            long deadLetters,
            int workersConnected) {
        this(
                name,
                handler,
                description,
                queue,
                url,
                secret,
                concurrency,
                attemptsMax,
                backoff,
                timeout,
                inFlightMax,
                rateMax,
                ratePeriod,
                paused,
                waiting,
                running,
                completed,
                deadLetters,
                workersConnected,
                /* fairnessInFlightMax= */ 0,
                Duration.ZERO);
    }

    static JobType read(Value reply) {
        return new JobType(
                reply.get("type").text(),
                textOrEmpty(reply, "handler"),
                textOrEmpty(reply, "description"),
                reply.get("queue").text(),
                reply.get("url").textIfAny(),
                reply.get("secret").textIfAny(),
                (int) numberOrZero(reply, "concurrency"),
                (int) numberOrZero(reply, "attempts_max"),
                durationOrZero(reply, "backoff_ms"),
                durationOrZero(reply, "timeout_ms"),
                (int) numberOrZero(reply, "in_flight_max"),
                (int) numberOrZero(reply, "rate_max"),
                durationOrZero(reply, "rate_period_ms"),
                reply.get("paused").isTrue(),
                numberOrZero(reply, "waiting"),
                numberOrZero(reply, "running"),
                numberOrZero(reply, "completed"),
                numberOrZero(reply, "dead_letters"),
                (int) numberOrZero(reply, "workers_connected"),
                (int) numberOrZero(reply, "fairness_in_flight_max"),
                durationOrZero(reply, "dedup_window_ms"));
    }
}
