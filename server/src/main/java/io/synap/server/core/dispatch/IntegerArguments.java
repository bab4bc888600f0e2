package io.synap.server.core.dispatch;

import io.synap.protocol.command.Field;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;

/** Reads integer arguments within their limits. Its methods throw INVALID_ARGUMENT. Stateless. */
public final class IntegerArguments {
    private IntegerArguments() {}

    /** A required argument within the limits of its field. */
    public static long inRange(RequestParameters arguments, Field field) {
        return checkRange(field, arguments.integer(field), field.max());
    }

    /** An optional argument within the limits of its field. */
    public static long inRange(RequestParameters arguments, Field field, long defaultValue) {
        return inRange(arguments, field, defaultValue, field.max());
    }

    /** An optional argument whose maximum is a setting of the server. */
    public static long inRange(RequestParameters arguments, Field field, long defaultValue, long max) {
        return checkRange(field, arguments.integer(field, defaultValue), max);
    }

    /** A time or a duration; 0 if it is absent. */
    public static long millis(RequestParameters arguments, Field field) {
        long millis = arguments.integer(field, 0);
        if (millis < 0) {
            throw JsonObjectReader.invalid("'" + field + "' is negative");
        }
        return millis;
    }

    private static long checkRange(Field field, long value, long max) {
        if (value < field.min() || value > max) {
            throw JsonObjectReader.invalid("'" + field + "' must be from " + field.min() + " to " + max);
        }
        return value;
    }
}
