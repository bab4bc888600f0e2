package io.synap.jobs;

/** The work of the built-in job {@code PROCESS_RAW_METRICS}, which API monitoring provides. Thread-safe. */
public interface RequestRollupJob {
    /** Returns the result of the job. */
    Object rollUp();
}
