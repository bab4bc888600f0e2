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
 * The flags, numbers and choices of a JSON body, which the query can also set. Free text can be a secret, and proxies log queries.
 * Immutable.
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
        FieldSchema own =
                body.without(field -> query.knows(field.name()) || DurabilityRequirement.NAMES.contains(field.name()));
        options = FieldSchema.of(
                own.fields().stream().filter(QueryOptions::isOption).toArray(Field[]::new));
        bodyOnly = own.without(QueryOptions::isOption);
        accepted = options.isEmpty() ? query : query.and(options);
    }

    private static boolean isOption(Field field) {
        return !field.choices().isEmpty()
                || Set.of("boolean", "integer", "number").contains(field.type().kind());
    }

    /** Refuses the parameters that neither the query nor the options have. */
    public void check(QueryString query) {
        for (Field each : bodyOnly.fields()) {
            if (query.has(each.name())) {
                throw JsonObjectReader.invalid("query parameter '" + each + "' belongs in the JSON body");
            }
        }
        query.check(accepted);
    }

    /** The body with the options of the query. It refuses an unknown field, and one with two values. */
    public JsonObjectReader merge(QueryString query, JsonObjectReader body) {
        var _ = body.only(request);
        if (query.isEmpty() || options.isEmpty()) {
            return body;
        }
        ObjectNode all = JsonNodeFactory.instance.objectNode();
        body.names().forEach(name -> all.set(name, body.any(name)));
        for (Field each : options.fields()) {
            String text = query.textOrNull(each.name());
            if (text != null) {
                JsonNode value = value(each, text, query);
                if (body.has(each.name()) && !body.any(each).asText().equals(value.asText())) {
                    throw JsonObjectReader.invalid("'" + each + "' has different values in the query and in the body");
                }
                all.set(each.name(), value);
            }
        }
        return JsonObjectReader.of(all);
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
