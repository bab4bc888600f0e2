package io.synap.server.data.job;

import java.util.concurrent.CompletionStage;

/** The extension that owns the job types and calls their webhooks. Thread-safe; no method blocks. */
public interface JobTypeHost {
    /**
     * Creates or configures the queue of a type, if necessary. The result says whether the type exists. This node must be
     * the primary of the shard that stores the types.
     */
    CompletionStage<Boolean> repairJobQueue(String type);

    /** Aborts the webhook call of a job that was cancelled. The caller holds the lock of a shard. */
    void onJobCancelled(String queue, long messageId);
}
