package io.synap.client.job;

import io.synap.client.wire.OptionalArguments;
import java.time.Duration;

/**
 * The settings of a job type. Settings that are not set keep their values, or have the server's defaults in a new type.
 * Immutable: each method returns a changed copy.
 */
public final class JobTypeSettings {
    private static final JobTypeSettings NONE = new JobTypeSettings(OptionalArguments.NONE);

    final OptionalArguments fields;

    private JobTypeSettings(OptionalArguments fields) {
        this.fields = fields;
    }

    public static JobTypeSettings none() {
        return NONE;
    }

    public JobTypeSettings description(String text) {
        return new JobTypeSettings(fields.text("description", text));
    }

    /** After this many failed attempts a job becomes a dead letter. Default: 3. */
    public JobTypeSettings attemptsMax(int attempts) {
        return new JobTypeSettings(fields.count("attempts_max", attempts));
    }

    /** The backoff before the first retry. It doubles up to an hour, and jitter can halve it. Default: 1 second. */
    public JobTypeSettings backoff(Duration first) {
        return new JobTypeSettings(fields.millis("backoff_ms", first));
    }

    /** The wait for a webhook's response, and the lease of consumers that set none. Default: 30 seconds. */
    public JobTypeSettings timeout(Duration ofAttempt) {
        return new JobTypeSettings(fields.millis("timeout_ms", ofAttempt));
    }

    /** The maximum number of jobs that all workers together hold; 0 for no limit. Default: 0. */
    public JobTypeSettings inFlightMax(int jobs) {
        return new JobTypeSettings(fields.count("in_flight_max", jobs));
    }

    /**
     * The maximum number of jobs with the same {@linkplain RunOptions#fairnessKey fairness key} that all workers together
     * hold; 0 for no limit. It does not apply to jobs without a key. Default: 0.
     */
    public JobTypeSettings fairnessInFlightMax(int jobs) {
        return new JobTypeSettings(fields.count("fairness_in_flight_max", jobs));
    }

    /** For this time after a start, its {@linkplain RunOptions#key(String) key} starts no other job. Default: 5 minutes. */
    public JobTypeSettings dedupWindow(Duration window) {
        return new JobTypeSettings(fields.millis("dedup_window_ms", window));
    }

    /** The maximum number of deliveries to all workers in each {@link #ratePeriod}; 0 for no limit. Default: 0. */
    public JobTypeSettings rateMax(int deliveries) {
        return new JobTypeSettings(fields.count("rate_max", deliveries));
    }

    /** The period of {@link #rateMax}. Default: 1 second. */
    public JobTypeSettings ratePeriod(Duration period) {
        return new JobTypeSettings(fields.millis("rate_period_ms", period));
    }

    /** Makes it a webhook type: the server posts its jobs to this URL. */
    public JobTypeSettings url(String webhook) {
        return new JobTypeSettings(fields.text("url", webhook));
    }

    /** The secret that signs the calls of the webhook. By default the server generates one. */
    public JobTypeSettings secret(String secret) {
        return new JobTypeSettings(fields.text("secret", secret));
    }

    /** The maximum number of concurrent calls of the webhook. Default: 1. */
    public JobTypeSettings concurrency(int calls) {
        return new JobTypeSettings(fields.count("concurrency", calls));
    }
}
