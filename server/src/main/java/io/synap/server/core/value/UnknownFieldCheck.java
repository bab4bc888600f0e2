package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.UnknownNameMessages;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the fields of a request that its schema does not declare, at every level of nesting. Stateless.
 *
 * <p>It checks only names; the handlers check types and ranges. It descends only as far as the schema does, so it never
 * looks into a user's data, such as the value of a key.
 */
final class UnknownFieldCheck {
    /**
     * An undeclared field.
     *
     * @param parentPath the path of its object, such as {@code .messages[2]}; empty at the top level
     */
    private record UnknownField(String parentPath, String name, Set<String> known) {
        UnknownField below(String segment) {
            return new UnknownField(segment + parentPath, name, known);
        }
    }

    private UnknownFieldCheck() {}

    /** @throws SynapException INVALID_ARGUMENT, which names the first unknown field */
    static void check(JsonNode object, FieldSchema schema) {
        UnknownField unknown = findInObject(object, schema);
        if (unknown != null) {
            String prefix =
                    unknown.parentPath().isEmpty() ? "" : unknown.parentPath().substring(1) + ".";
            throw JsonObjectReader.invalid(UnknownNameMessages.of("field", prefix, unknown.name(), unknown.known()));
        }
    }

    private static @Nullable UnknownField find(JsonNode value, JsonType type) {
        if (!value.isContainerNode()) {
            return null;
        }
        return switch (type) {
            case FieldSchema schema -> findInObject(value, schema);
            case JsonType.ArrayOf(JsonType items) -> value.isArray() ? findInArray(value, items) : null;
            case JsonType.MapOf(JsonType values) -> findInMap(value, values);
            case JsonType.AnyOf(List<JsonType> alternatives) -> findInAlternatives(value, alternatives);
            case JsonType.Scalar _, JsonType.Range _, JsonType.Choice _ -> null;
        };
    }

    private static @Nullable UnknownField findInObject(JsonNode object, FieldSchema schema) {
        for (Map.Entry<String, JsonNode> member : object.properties()) {
            String name = member.getKey();
            Field field = schema.find(name);
            if (field == null) {
                if (!schema.accepts(name)) {
                    return new UnknownField("", name, schema.names());
                }
                continue;
            }
            UnknownField unknown = find(member.getValue(), field.type());
            if (unknown != null) {
                return unknown.below("." + name);
            }
        }
        return null;
    }

    private static @Nullable UnknownField findInArray(JsonNode array, JsonType items) {
        if (items instanceof JsonType.Scalar) {
            return null;
        }
        for (int i = 0; i < array.size(); i++) {
            UnknownField unknown = find(array.get(i), items);
            if (unknown != null) {
                return unknown.below("[" + i + "]");
            }
        }
        return null;
    }

    private static @Nullable UnknownField findInMap(JsonNode map, JsonType values) {
        if (values instanceof JsonType.Scalar) {
            return null;
        }
        for (Map.Entry<String, JsonNode> member : map.properties()) {
            UnknownField unknown = find(member.getValue(), values);
            if (unknown != null) {
                return unknown.below("." + JsonObjectReader.shorten(member.getKey()));
            }
        }
        return null;
    }

    /** The alternatives differ in their shape, and one of another shape than the value finds nothing. */
    private static @Nullable UnknownField findInAlternatives(JsonNode value, List<JsonType> alternatives) {
        for (JsonType alternative : alternatives) {
            UnknownField unknown = find(value, alternative);
            if (unknown != null) {
                return unknown;
            }
        }
        return null;
    }
}
