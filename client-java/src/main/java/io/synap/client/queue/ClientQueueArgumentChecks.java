package io.synap.client.queue;

import java.time.Duration;
import java.util.Objects;

/** Checks arguments before a call is sent. Stateless. */
final class ClientQueueArgumentChecks {
    private ClientQueueArgumentChecks() {}

    static String requireNonEmpty(String parameterName, String value) {
        if (Objects.requireNonNull(value, parameterName).isEmpty()) {
            throw new IllegalArgumentException(parameterName + " is empty");
        }
        return value;
    }

    /** Converts to milliseconds, at least 1. */
    static long positiveMillis(String parameterName, Duration value) {
        if (Objects.requireNonNull(value, parameterName).isZero() || value.isNegative()) {
            throw new IllegalArgumentException(parameterName + " must be positive, not " + value);
        }
        return Math.max(1, value.toMillis());
    }

    /** Converts to milliseconds. */
    static long notNegative(String parameterName, Duration value) {
        if (Objects.requireNonNull(value, parameterName).isNegative()) {
            throw new IllegalArgumentException(parameterName + " must not be negative, but is " + value);
        }
        return value.toMillis();
    }

    static int requireInRange(String parameterName, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    parameterName + " must be from " + min + " to " + max + ", not " + value);
        }
        return value;
    }

    static long notNegative(String parameterName, long value) {
        if (value < 0) {
            throw new IllegalArgumentException(parameterName + " must not be negative, but is " + value);
        }
        return value;
    }
}
