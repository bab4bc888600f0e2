package io.synap.client.queue;

import java.time.Duration;
import java.util.Objects;

/** Checks arguments before a call is sent. Stateless. */
final class ClientQueueArgumentChecks {
    private ClientQueueArgumentChecks() {}

    static String name(String what, String given) {
        if (Objects.requireNonNull(given, what).isEmpty()) {
            throw new IllegalArgumentException(what + " is empty");
        }
        return given;
    }

    /** Converts to milliseconds, at least 1. */
    static long positive(String what, Duration given) {
        if (Objects.requireNonNull(given, what).isZero() || given.isNegative()) {
            throw new IllegalArgumentException(what + " must be positive, not " + given);
        }
        return Math.max(1, given.toMillis());
    }

    /** Converts to milliseconds. */
    static long notNegative(String what, Duration given) {
        if (Objects.requireNonNull(given, what).isNegative()) {
            throw new IllegalArgumentException(what + " must not be negative, but is " + given);
        }
        return given.toMillis();
    }

    static int within(String what, int given, int least, int most) {
        if (given < least || given > most) {
            throw new IllegalArgumentException(what + " must be from " + least + " to " + most + ", not " + given);
        }
        return given;
    }

    static long notNegative(String what, long given) {
        if (given < 0) {
            throw new IllegalArgumentException(what + " must not be negative, but is " + given);
        }
        return given;
    }
}
