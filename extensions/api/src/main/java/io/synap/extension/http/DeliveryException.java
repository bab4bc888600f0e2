package io.synap.extension.http;

import java.io.IOException;
import java.time.Duration;

/** Thrown when a receiver rejects a webhook or email. The message contains the reason but no secrets. */
public final class DeliveryException extends IOException {
    private final boolean permanent;
    private final Duration retryAfter;

    public DeliveryException(String message, boolean permanent, Duration retryAfter) {
        super(message);
        this.permanent = permanent;
        this.retryAfter = retryAfter;
    }

    /** Whether the rejection is permanent, so that a retry would fail too. */
    public boolean isPermanent() {
        return permanent;
    }

    /** Returns the retry delay requested by the receiver, or zero. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
