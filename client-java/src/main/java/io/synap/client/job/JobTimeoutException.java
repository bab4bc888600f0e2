package io.synap.client.job;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An awaited job has not ended in time. The job continues, so you can wait for it again or cancel it. If no server has
 * answered, the job may not have been started.
 */
public final class JobTimeoutException extends RuntimeException {
    private final String jobId;

    /** @param cause the error of the last call, if it failed */
    JobTimeoutException(String jobId, Duration timeout, @Nullable Throwable cause) {
        super("job '" + jobId + "' has not ended within " + timeout.toMillis() + " ms", cause);
        this.jobId = jobId;
    }

    public String jobId() {
        return jobId;
    }
}
