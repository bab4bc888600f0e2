package io.synap.server.core.value;

import io.synap.protocol.command.Field;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The named arguments of a request, from its JSON body or its query. */
public interface RequestParameters {
    boolean has(String name);

    /** Returns all arguments as a JSON object. Query parameters become strings. */
    JsonObjectReader fields();

    /**
     * An integer that must exist.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if it is missing or not an integer
     */
    long integer(String name);

    /** A text; null if it is absent. */
    @Nullable
    String textOrNull(String name);

    /**
     * Several texts: an array or one string in JSON, a comma-separated list in the query.
     *
     * @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT if there is none, or more than {@code countMax}
     */
    default List<String> list(String name, int countMax) {
        String text = textOrNull(name);
        if (text == null || text.isEmpty()) {
            throw JsonObjectReader.invalid("'" + name + "' is missing");
        }
        List<String> elements = List.of(text.split(",", -1));
        if (elements.size() > countMax) {
            throw JsonObjectReader.invalid("'" + name + "' holds more than " + countMax + " elements");
        }
        return elements;
    }

    /** An integer, or a default value if it is absent. */
    default long integer(String name, long defaultValue) {
        return has(name) ? integer(name) : defaultValue;
    }

    /** A boolean; false if it is absent. */
    boolean flag(String name);

    // Overloads for declared fields.

    default boolean has(Field field) {
        return has(field.name());
    }

    default boolean flag(Field field) {
        return flag(field.name());
    }

    default long integer(Field field) {
        return integer(field.name());
    }

    default long integer(Field field, long defaultValue) {
        return integer(field.name(), defaultValue);
    }

    default @Nullable String textOrNull(Field field) {
        return textOrNull(field.name());
    }
}
