package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Makes JSON Schemas of fields, and collects the named types to which they refer. Confined to one thread. */
final class OpenApiSchemaBuilder {

    private final ObjectNode namedSchemas = JsonNodeFactory.instance.objectNode();

    /** The named types that occur in a response. They show no limits: a response can have values that no request may have. */
    private final Set<String> responseTypeNames = new HashSet<>();

    private final OpenApiEdition edition;

    OpenApiSchemaBuilder(OpenApiEdition edition) {
        this.edition = edition;
    }

    OpenApiEdition edition() {
        return edition;
    }

    /** The schemas to which the others refer. */
    ObjectNode namedSchemas() {
        return namedSchemas;
    }

    /**
     * Returns the schema of a body, which is either a single value or an object.
     *
     * @param inRequest true for a request, whose schema includes value limits and is inlined instead of referenced
     */
    ObjectNode body(FieldSchema fields, boolean inRequest) {
        Field value = fields.singleValue();
        if (value != null) {
            return field(value, inRequest);
        }
        return inRequest ? object(fields, /* inRequest= */ true) : schema(fields, /* inRequest= */ false);
    }

    ObjectNode field(Field field, boolean inRequest) {
        return schema(field.type(), inRequest).put("description", field.description());
    }

    private ObjectNode schema(JsonType type, boolean inRequest) {
        return switch (type) {
            case JsonType.Scalar _ -> baseSchema(type);
            case JsonType.Range range -> inRequest ? rangeSchema(range) : baseSchema(type);
            case JsonType.Choice choice -> choice(choice);
            case JsonType.ArrayOf array -> baseSchema(type).set("items", schema(array.items(), inRequest));
            case JsonType.MapOf map -> baseSchema(type).set("additionalProperties", schema(map.values(), inRequest));
            case JsonType.AnyOf any -> anyOf(any.alternatives(), inRequest);
            case FieldSchema fields ->
                fields.typeName().isEmpty() ? object(fields, inRequest) : namedType(fields, inRequest);
        };
    }

    private ObjectNode baseSchema(JsonType type) {
        ObjectNode schema = namedSchemas.objectNode();
        // Without a format, generated clients use 32-bit integers, which cannot hold a timestamp in milliseconds.
        return switch (type.kind()) {
            case "any" -> schema;
            case "integer" -> schema.put("type", "integer").put("format", "int64");
            case "number" -> schema.put("type", "number").put("format", "double");
            default -> schema.put("type", type.kind());
        };
    }

    private ObjectNode rangeSchema(JsonType.Range range) {
        boolean isLength = range.kind().equals("string");
        ObjectNode schema = baseSchema(range).put(isLength ? "minLength" : "minimum", range.min());
        return range.max() == Long.MAX_VALUE ? schema : schema.put(isLength ? "maxLength" : "maximum", range.max());
    }

    private ObjectNode choice(JsonType.Choice choice) {
        ObjectNode schema = baseSchema(choice);
        choice.values().forEach(schema.putArray("enum")::add);
        if (!choice.equals(JsonType.ERROR_CODE)) {
            return schema;
        }
        namedSchemas.set("ErrorCode", schema);
        return reference("ErrorCode");
    }

    private ObjectNode anyOf(List<JsonType> alternatives, boolean inRequest) {
        JsonType first = alternatives.getFirst();
        boolean isScalar = first instanceof JsonType.Scalar || first instanceof JsonType.Range;
        // A nullable scalar is written as a type array, such as ["string", "null"].
        if (isScalar && alternatives.equals(List.of(first, JsonType.NULL))) {
            return schema(first, inRequest)
                    .set("type", namedSchemas.arrayNode().add(first.kind()).add("null"));
        }
        boolean hasCollection = alternatives.stream()
                .anyMatch(alternative ->
                        alternative instanceof JsonType.ArrayOf || alternative instanceof JsonType.MapOf);
        if (edition == OpenApiEdition.CANONICAL && hasCollection) {
            // For a union with a collection, OpenAPI Generator writes Java that does not compile.
            return baseSchema(JsonType.ANY);
        }
        ArrayNode all = namedSchemas.arrayNode();
        alternatives.forEach(alternative -> all.add(schema(alternative, inRequest)));
        return namedSchemas.objectNode().set("anyOf", all);
    }

    private ObjectNode object(FieldSchema fields, boolean inRequest) {
        ObjectNode schema = baseSchema(fields);
        ObjectNode properties = schema.putObject("properties");
        for (Field field : edition.fields(fields)) {
            properties.set(field.name(), field(field, inRequest));
            if (field.required()) {
                schema.withArrayProperty("required").add(field.name());
            }
        }
        return schema;
    }

    private ObjectNode namedType(FieldSchema type, boolean inRequest) {
        String name = type.typeName();
        // An empty type is a recursive reference, and defines nothing. A type that occurs in both requests and
        // responses gets the response's definition, which has no limits.
        if (!type.isEmpty() && (inRequest ? !namedSchemas.has(name) : responseTypeNames.add(name))) {
            namedSchemas.set(name, object(type, inRequest));
        }
        return reference(name);
    }

    private ObjectNode reference(String name) {
        return namedSchemas.objectNode().put("$ref", "#/components/schemas/" + name);
    }
}
