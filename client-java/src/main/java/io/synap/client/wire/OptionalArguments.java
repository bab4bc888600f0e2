package io.synap.client.wire;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The arguments that a class of options has collected. Only those that the user has set are sent. Immutable: each
 * method returns a changed copy, in which a later value replaces an earlier one of the same name.
 */
public final class OptionalArguments {
    public static final OptionalArguments NONE = new OptionalArguments(Map.of());

    private final Map<String, Value> values;

    private OptionalArguments(Map<String, Value> values) {
        this.values = values;
    }

    public OptionalArguments text(String name, String value) {
        return with(name, new Value.Text(Objects.requireNonNull(value, name)));
    }

    public OptionalArguments json(String name, String document) {
        return with(name, new Value.Json(Objects.requireNonNull(document, name)));
    }

    public OptionalArguments flag(String name, boolean value) {
        return with(name, new Value.Flag(value));
    }

    /** @throws IllegalArgumentException if the value is negative */
    public OptionalArguments count(String name, long value) {
        if (value < 0) {
            throw new IllegalArgumentException(name + " must not be negative, but is " + value);
        }
        return with(name, new Value.Whole(value));
    }

    /** @throws IllegalArgumentException if the duration is negative */
    public OptionalArguments millis(String name, Duration value) {
        return count(name, value.toMillis());
    }

    public OptionalArguments without(String name) {
        Map<String, Value> rest = new TreeMap<>(values);
        rest.remove(name);
        return new OptionalArguments(rest);
    }

    private OptionalArguments with(String name, Value value) {
        Map<String, Value> all = new TreeMap<>(values);
        all.put(name, value);
        return new OptionalArguments(all);
    }

    public boolean has(String name) {
        return values.containsKey(name);
    }

    public Optional<String> findText(String name) {
        return values.getOrDefault(name, Value.nothing()).textIfAny();
    }

    public Arguments writeTo(Arguments target) {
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
}
