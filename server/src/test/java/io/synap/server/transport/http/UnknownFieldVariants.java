package io.synap.server.transport.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import java.util.List;
import java.util.stream.Stream;

/** Derives requests that have an unknown field from a request and its schema. Stateless. */
final class UnknownFieldVariants {
    static final String UNKNOWN = "surplus";

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private UnknownFieldVariants() {}

    /** Returns one copy of the value for each object that its type declares. Objects that the value lacks are added. */
    static Stream<JsonNode> of(JsonNode value, JsonType type) {
        return switch (type) {
            case FieldSchema schema ->
                Stream.concat(
                        Stream.of(object(value).put(UNKNOWN, 1)),
                        schema.fields().stream().flatMap(field -> inMember(value, field.name(), field.type())));
            case JsonType.ArrayOf(JsonType items) -> inLastItem(value, items);
            case JsonType.MapOf(JsonType values) -> inMember(NODES.objectNode(), "name", values);
            case JsonType.AnyOf(List<JsonType> alternatives) ->
                alternatives.stream().flatMap(alternative -> of(value, alternative));
            case JsonType.Scalar _, JsonType.Range _, JsonType.Choice _ -> Stream.empty();
        };
    }

    private static Stream<JsonNode> inMember(JsonNode parent, String name, JsonType type) {
        return of(parent.path(name), type).map(changed -> object(parent).set(name, changed));
    }

    /** The items before the changed one are valid, so a batch that is checked item by item would store them. */
    private static Stream<JsonNode> inLastItem(JsonNode value, JsonType items) {
        ArrayNode array = value instanceof ArrayNode given ? given : NODES.arrayNode();
        return of(array.path(0), items).map(changed -> array.deepCopy().add(changed));
    }

    private static ObjectNode object(JsonNode value) {
        return value instanceof ObjectNode given ? given.deepCopy() : NODES.objectNode();
    }

    /** Returns the names of the fields, at every level, that can hold an object whose members are not declared. */
    static Stream<String> untypedFields(JsonType type) {
        return switch (type) {
            case FieldSchema schema ->
                schema.fields().stream()
                        .filter(field -> !isFilter(schema, field))
                        .flatMap(field ->
                                isUntyped(field.type()) ? Stream.of(field.name()) : untypedFields(field.type()));
            case JsonType.ArrayOf(JsonType items) -> untypedFields(items);
            case JsonType.MapOf(JsonType values) -> untypedFields(values);
            case JsonType.AnyOf(List<JsonType> alternatives) ->
                alternatives.stream().flatMap(UnknownFieldVariants::untypedFields);
            case JsonType.Scalar _, JsonType.Range _, JsonType.Choice _ -> Stream.empty();
        };
    }

    private static boolean isFilter(FieldSchema schema, Field field) {
        return schema.acceptsFilters() && field.type().equals(JsonType.ANY);
    }

    private static boolean isUntyped(JsonType type) {
        return switch (type) {
            case JsonType.Scalar scalar -> scalar.equals(JsonType.ANY);
            case JsonType.ArrayOf(JsonType items) -> isUntyped(items);
            case JsonType.MapOf(JsonType values) -> isUntyped(values);
            case JsonType.AnyOf(List<JsonType> alternatives) ->
                alternatives.stream().anyMatch(UnknownFieldVariants::isUntyped);
            case FieldSchema _, JsonType.Range _, JsonType.Choice _ -> false;
        };
    }
}
