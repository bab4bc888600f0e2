package io.synap.server.transport.http.header;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.value.JsonObjectReader;
import java.math.BigDecimal;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The fields of a JSON body that may also be set as query parameters: booleans, numbers and enums. Free text is
 * excluded, because it can be a secret and proxies log queries. Immutable.
 */
public final class QueryOptions {
    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,32}(\\.\\d{1,32})?");

    private final FieldSchema request;
    private final FieldSchema accepted;
    private final FieldSchema options;
    private final FieldSchema bodyOnly;

    public QueryOptions(FieldSchema query, FieldSchema request, boolean isJson) {
        this.request = request;
        FieldSchema body = isJson ? request : FieldSchema.NONE;
        FieldSchema bodyFields = body.without(
                field -> query.accepts(field.name()) || DurabilityRequirement.NAMES.contains(field.name()));
        options = FieldSchema.of(
                bodyFields.fields().stream().filter(QueryOptions::isOption).toArray(Field[]::new));
        bodyOnly = bodyFields.without(QueryOptions::isOption);
        accepted = options.isEmpty() ? query : query.and(options);
    }

    private static boolean isOption(Field field) {
        return !field.choices().isEmpty()
                || Set.of("boolean", "integer", "number").contains(field.type().kind());
    }

    /** Refuses query parameters that are neither declared nor options. */
    public void check(QueryString query) {
        for (Field field : bodyOnly.fields()) {
            if (query.has(field.name())) {
                throw JsonObjectReader.invalid("query parameter '" + field + "' belongs in the JSON body");
            }
        }
        query.check(accepted);
    }

    /** Merges the query's options into the body. Refuses unknown fields and conflicting values. */
    public JsonObjectReader merge(QueryString query, JsonObjectReader body) {
        var _ = body.allowOnly(request);
        if (query.isEmpty() || options.isEmpty()) {
            return body;
        }
        ObjectNode merged = JsonNodeFactory.instance.objectNode();
        body.names().forEach(name -> merged.set(name, body.requireNode(name)));
        for (Field field : options.fields()) {
            String text = query.textOrNull(field.name());
            if (text != null) {
                JsonNode value = value(field, text, query);
                if (body.has(field.name()) && !body.requireNode(field).asText().equals(value.asText())) {
                    throw JsonObjectReader.invalid("'" + field + "' has different values in the query and in the body");
                }
                merged.set(field.name(), value);
            }
        }
        return JsonObjectReader.of(merged);
    }

    private static JsonNode value(Field field, String text, QueryString query) {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        return switch (field.type().kind()) {
            case "boolean" -> nodes.booleanNode(query.flag(field.name()));
            case "integer" -> nodes.numberNode(query.integer(field.name()));
            case "number" -> {
                if (!NUMBER.matcher(text).matches()) {
                    throw JsonObjectReader.invalid("query parameter '" + field + "' must be a decimal number");
                }
                yield nodes.numberNode(new BigDecimal(text));
            }
            default -> nodes.textNode(text);
        };
    }
}
