package io.synap.client.kv;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Objects;

/** Checks arguments before a call is sent. Stateless. */
final class KvArgumentChecks {
    private KvArgumentChecks() {}

    static String key(String key) {
        return requireNonEmpty("key", key);
    }

    static String requireNonEmpty(String name, String text) {
        Objects.requireNonNull(text, name);
        if (text.isEmpty()) {
            throw new IllegalArgumentException(name + " must not be empty");
        }
        return text;
    }

    static Collection<String> keys(Collection<String> keys) {
        Objects.requireNonNull(keys, "keys");
        keys.forEach(KvArgumentChecks::key);
        return keys;
    }

    /** Converts to milliseconds; at least 1. */
    static long ttlMillis(Duration ttl) {
        Objects.requireNonNull(ttl, "ttl");
        if (ttl.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException("ttl must be at least 1 millisecond, but is " + ttl);
        }
        return millis("ttl", ttl);
    }

    private static long millis(String name, Duration duration) {
        try {
            return duration.toMillis();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException(name + " is too long: " + duration, e);
        }
    }

    /** Converts to milliseconds since 1970. */
    static long deadlineMillis(Instant deadline) {
        Objects.requireNonNull(deadline, "deadline");
        long millis;
        try {
            millis = deadline.toEpochMilli();
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("deadline is too far in the future: " + deadline, e);
        }
        if (millis <= 0) {
            throw new IllegalArgumentException("deadline must be after 1970, but is " + deadline);
        }
        return millis;
    }
}
