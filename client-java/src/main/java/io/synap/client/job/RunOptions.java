package io.synap.client.job;

import io.synap.client.wire.OptionalArguments;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** The options for starting a job. Immutable: each method returns a changed copy. */
public final class RunOptions {
    private static final RunOptions NONE = new RunOptions(OptionalArguments.NONE);

    final OptionalArguments fields;

    private RunOptions(OptionalArguments fields) {
        this.fields = fields;
    }

    public static RunOptions none() {
        return NONE;
    }

    /**
     * Sets the idempotency key: while the server knows a job of the type with this key, that job is returned and none is
     * started. The key holds until the job has ended, and at least for the type's {@linkplain JobTypeSettings#dedupWindow
     * deduplication window}. A cancel frees it. It has 1 to 64 letters, digits and {@code ._-}. The job's id is
     * {@code TYPE:KEY}.
     */
    public RunOptions key(String key) {
        return new RunOptions(fields.text("key", key));
    }

    Optional<String> key() {
        return fields.findText("key");
    }

    /**
     * Replaces the waiting job with the same {@linkplain #key(String) key}, and restarts the delay (debouncing). If that
     * job is running, the new one waits until it has ended. If it has ended, a new one starts.
     */
    public RunOptions replace() {
        return new RunOptions(fields.flag("replace", true));
    }

    boolean replaces() {
        return fields.has("replace");
    }

    /** With {@link #replace()}: the longest total delay, counted from the first of the replaced jobs. */
    public RunOptions delayMax(Duration total) {
        return new RunOptions(fields.millis("delay_ms_max", total));
    }

    /** No worker receives the job before this delay has passed. It cannot be combined with {@link #runAt}. */
    public RunOptions delay(Duration delay) {
        return new RunOptions(fields.millis("delay_ms", delay));
    }

    /** No worker receives the job before this time, by the server's clock. A past time means now. */
    public RunOptions runAt(Instant time) {
        return new RunOptions(fields.count("run_at_ms", Math.max(0, time.toEpochMilli())));
    }

    /** The priority, from 0 to 9; 9 is delivered first. Default: 4. */
    public RunOptions priority(int priority) {
        return new RunOptions(fields.count("priority", priority));
    }

    /** Jobs with the same ordering key run one at a time, in the order of their starts. */
    public RunOptions orderingKey(String key) {
        return new RunOptions(fields.text("ordering_key", key));
    }

    /**
     * The group of the job, such as its tenant. Within a priority, the groups take turns. See also
     * {@link JobTypeSettings#fairnessInFlightMax}.
     */
    public RunOptions fairnessKey(String key) {
        return new RunOptions(fields.text("fairness_key", key));
    }

    public RunOptions correlationId(String id) {
        return new RunOptions(fields.text("correlation_id", id));
    }

    public RunOptions causationId(String id) {
        return new RunOptions(fields.text("causation_id", id));
    }
}
