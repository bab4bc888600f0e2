package io.synap.server.transport.http.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.JsonType;
import io.synap.server.transport.http.HttpRoute;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The variants of the OpenAPI document, which differ in whether they include alias routes and alias fields. */
enum OpenApiEdition {
    /** All routes and fields, including aliases. */
    COMPLETE,
    /** One route for each purpose, and one field for each value. */
    CANONICAL;

    boolean has(HttpRoute route) {
        return this == COMPLETE || route.declared().isCanonical();
    }

    List<Field> fields(FieldSchema declared) {
        Stream<Field> canonical =
                declared.fields().stream().map(Field::toCanonicalField).filter(Objects::nonNull);
        // The examples use only the declared names, so the canonical names are optional in the complete document.
        Stream<Field> all = this == CANONICAL
                ? canonical
                : Stream.concat(declared.fields().stream(), canonical.map(Field::optional));
        return FieldSchema.of(all.toArray(Field[]::new)).fields();
    }

    /** Removes the members that this edition does not have from a value of that type. */
    JsonNode prune(JsonNode value, JsonType type) {
        switch (type) {
            case JsonType.Scalar _, JsonType.Range _, JsonType.Choice _ -> {}
            case JsonType.ArrayOf array -> value.forEach(item -> prune(item, array.items()));
            case JsonType.MapOf map -> value.forEach(item -> prune(item, map.values()));
            case JsonType.AnyOf any -> prune(value, any.alternatives().getFirst());
            case FieldSchema schema -> {
                Field valueField = schema.singleValue();
                if (valueField != null) {
                    prune(value, valueField.type());
                } else if (this == CANONICAL && value instanceof ObjectNode object) {
                    for (Field field : schema.fields()) {
                        if (field.equals(field.toCanonicalField())) {
                            prune(object.path(field.name()), field.type());
                        } else {
                            object.remove(field.name());
                        }
                    }
                }
            }
        }
        return value;
    }
}
