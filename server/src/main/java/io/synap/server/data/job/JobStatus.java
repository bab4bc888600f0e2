package io.synap.server.data.job;

import io.synap.server.core.value.JsonObjectReader;
import java.util.Locale;

/** The status of a job's run. */
enum JobStatus {
    WAITING,
    RUNNING,
    /** The last attempt has failed, and a retry is pending. A job without retries left is {@link #DEAD}. */
    FAILED,
    COMPLETED,
    DEAD,
    CANCELLED,
    /** The job has ended, and its outcome is not stored. */
    UNKNOWN;

    private final String text = name().toLowerCase(Locale.ROOT);

    static JobStatus parse(String text) {
        for (JobStatus status : values()) {
            if (status.text.equals(text)) {
                return status;
            }
        }
        throw JsonObjectReader.invalid(
                "'status' must be waiting, running, failed, completed, dead, cancelled or unknown");
    }

    String text() {
        return text;
    }

    boolean hasEnded() {
        return this != WAITING && this != RUNNING && this != FAILED;
    }
}
