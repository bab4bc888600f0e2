package io.synap.client.work;

import java.time.Duration;

/**
 * The handler of a queue or job worker throws this to have its message delivered again after a delay. That uses no
 * attempt, and is not reported as a failure. The workers of consumer groups treat it as any other exception.
 */
public class PostponeException extends RuntimeException {
    private final Duration delay;

    public PostponeException(Duration delay) {
        super("postponed for " + delay, null, /* enableSuppression= */ true, /* writableStackTrace= */ false);
        if (delay.isNegative()) {
            throw new IllegalArgumentException("delay must not be negative, but is " + delay);
        }
        this.delay = delay;
    }

    public final Duration delay() {
        return delay;
    }
}
