package io.synap.client.job;

import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Decodes the optional fields in the replies of job commands. Stateless. */
final class JobFields {
    private JobFields() {}

    static long numberOrZero(Value reply, String name) {
        return reply.get(name).integerIfAny().orElse(0);
    }

    static Duration durationOrZero(Value reply, String name) {
        return Duration.ofMillis(numberOrZero(reply, name));
    }

    static String textOrEmpty(Value reply, String name) {
        return reply.get(name).textIfAny().orElse("");
    }

    static Optional<Instant> timeIfAny(Value reply, String name) {
        Value millis = reply.get(name);
        return millis.isNull() ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis.integer()));
    }
}
