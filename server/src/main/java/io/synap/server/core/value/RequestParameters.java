package io.synap.server.core.value;

import io.synap.protocol.command.Field;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The named arguments of a request, from its JSON body or its query. */
public interface RequestParameters {
    boolean has(String name);

    /** All of them as an object. Those of a query are strings. */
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
        List<String> all = List.of(text.split(",", -1));
        if (all.size() > countMax) {
            throw JsonObjectReader.invalid("'" + name + "' holds more than " + countMax + " elements");
        }
        return all;
    }

    /** An integer, or a default value if it is absent. */
    default long integer(String name, long otherwise) {
        return has(name) ? integer(name) : otherwise;
    }

    /** A boolean; false if it is absent. */
    boolean flag(String name);

    // The same for declared fields.

    default boolean has(Field field) {
        return has(field.name());
    }

    default boolean flag(Field field) {
        return flag(field.name());
    }

    default long integer(Field field) {
        return integer(field.name());
    }

    default long integer(Field field, long otherwise) {
        return integer(field.name(), otherwise);
    }

    default @Nullable String textOrNull(Field field) {
        return textOrNull(field.name());
    }
}
