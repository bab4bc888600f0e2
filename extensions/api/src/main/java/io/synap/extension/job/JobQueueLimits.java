package io.synap.extension.job;

/** The fixed settings of job queues. Stateless. */
public final class JobQueueLimits {
    /** The size of all outcomes of a queue, with their results. */
    public static final long OUTCOME_BYTES_MAX = 64 << 20;

    private JobQueueLimits() {}
}
