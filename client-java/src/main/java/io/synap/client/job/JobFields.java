package io.synap.client.job;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The optional arguments of a job command, and the decoding of optional fields in its reply. Immutable. */
final class JobFields {
    static final JobFields NONE = new JobFields(Map.of());

    private final Map<String, Value> values;

    private JobFields(Map<String, Value> values) {
        this.values = values;
    }

    JobFields text(String name, String value) {
        return with(name, new Value.Text(Objects.requireNonNull(value, name)));
    }

    JobFields json(String name, String document) {
        return with(name, new Value.Json(Objects.requireNonNull(document, name)));
    }

    JobFields flag(String name, boolean value) {
        return with(name, new Value.Flag(value));
    }

    JobFields count(String name, long value) {
        if (value < 0) {
            throw new IllegalArgumentException(name + " must not be negative, but is " + value);
        }
        return with(name, new Value.Whole(value));
    }

    JobFields millis(String name, Duration value) {
        return count(name, value.toMillis());
    }

    private JobFields with(String name, Value value) {
        Map<String, Value> all = new TreeMap<>(values);
        all.put(name, value);
        return new JobFields(all);
    }

    Optional<String> findText(String name) {
        return values.getOrDefault(name, Value.nothing()).textIfAny();
    }

    Arguments writeTo(Arguments target) {
        values.forEach((name, value) -> {
            if (value instanceof Value.Whole whole) {
                target.integer(name, whole.value());
            } else if (value instanceof Value.Flag flag) {
                target.flag(name, flag.value());
            } else if (value instanceof Value.Json json) {
                target.json(name, json.document());
            } else {
                target.text(name, value.text());
            }
        });
        return target;
    }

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
