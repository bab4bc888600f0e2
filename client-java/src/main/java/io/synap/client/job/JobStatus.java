package io.synap.client.job;

import java.util.Arrays;

/** The status of a job. */
public enum JobStatus {
    /** It waits for a worker or for its delay. */
    WAITING,
    RUNNING,
    /** An attempt has failed, and a retry follows. */
    FAILED,
    COMPLETED,
    /** It is a dead letter. */
    DEAD,
    CANCELLED,
    /** It has ended, but the server no longer knows how: its key is still known, and the history has dropped it. */
    UNKNOWN,
    /** The reply has no status that this client knows, for example because it may start jobs but not read them. */
    HIDDEN;

    /** Whether no attempt follows, unless a dead letter is redriven. */
    public boolean hasEnded() {
        return this == COMPLETED || this == DEAD || this == CANCELLED || this == UNKNOWN;
    }

    static JobStatus of(String text) {
        return Arrays.stream(values())
                .filter(each -> each.name().equalsIgnoreCase(text))
                .findFirst()
                .orElse(HIDDEN);
    }
}
