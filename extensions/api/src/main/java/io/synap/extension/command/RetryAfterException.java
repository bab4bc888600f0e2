package io.synap.extension.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;

/** A TOO_MANY_REQUESTS error with a retry delay, which HTTP routes send as {@code Retry-After}. */
public final class RetryAfterException extends SynapException {
    private final long seconds;

    public RetryAfterException(String reason, long seconds) {
        super(ErrorCode.TOO_MANY_REQUESTS, reason + "; try again in " + seconds + " s");
        this.seconds = seconds;
    }

    public long seconds() {
        return seconds;
    }
}
