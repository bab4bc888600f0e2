package io.synap.extension.http;

import java.io.IOException;
import java.time.Duration;

/** A receiver has refused a webhook or an e-mail. The message has its reason, and no secret. */
public final class DeliveryException extends IOException {
    private final boolean permanent;
    private final Duration retryAfter;

    public DeliveryException(String message, boolean permanent, Duration retryAfter) {
        super(message);
        this.permanent = permanent;
        this.retryAfter = retryAfter;
    }

    /** Whether the receiver says that it would refuse the same message again. */
    public boolean isPermanent() {
        return permanent;
    }

    /** The wait that the receiver asks for; else zero. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
