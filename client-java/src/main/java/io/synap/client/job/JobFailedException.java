package io.synap.client.job;

import java.util.Locale;

/** An awaited job has ended without completing: it is dead, cancelled or unknown. */
public final class JobFailedException extends RuntimeException {
    private final transient JobRun<?> run;

    JobFailedException(JobRun<?> run) {
        super("job '" + run.id() + "' is " + run.status().name().toLowerCase(Locale.ROOT)
                + run.lastError().map(error -> ": " + error).orElse(""));
        this.run = run;
    }

    /** The ended run, with its status and its last error. */
    public JobRun<?> run() {
        return run;
    }
}
