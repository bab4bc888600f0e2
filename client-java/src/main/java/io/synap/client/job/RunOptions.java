package io.synap.client.job;

import java.time.Duration;
import java.util.Optional;

/** The options for starting a job. Immutable: each method returns a changed copy. */
public final class RunOptions {
    private static final RunOptions NONE = new RunOptions(JobFields.NONE);

    final JobFields fields;

    private RunOptions(JobFields fields) {
        this.fields = fields;
    }

    public static RunOptions none() {
        return NONE;
    }

    /**
     * Sets the idempotency key: while the history has a job of the type with this key, that job is returned and none is
     * started. It has 1 to 64 letters, digits and {@code ._-}. The job's id is {@code TYPE:KEY}.
     */
    public RunOptions key(String key) {
        return new RunOptions(fields.text("key", key));
    }

    Optional<String> key() {
        return fields.findText("key");
    }

    /** No worker receives the job before this delay has passed. */
    public RunOptions delay(Duration delay) {
        return new RunOptions(fields.millis("delay_ms", delay));
    }

    public RunOptions correlationId(String id) {
        return new RunOptions(fields.text("correlation_id", id));
    }

    public RunOptions causationId(String id) {
        return new RunOptions(fields.text("causation_id", id));
    }
}
