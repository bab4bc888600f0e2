package io.synap.server.transport.mcp;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.protocol.command.Field;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonHeapEstimate;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * An argument of an MCP tool. Immutable.
 *
 * @param type the JSON Schema type. An {@code array} holds strings. {@code any} is declared as a string, but also
 *     accepts values that a client has parsed because they look like JSON
 * @param choices the allowed strings; empty to allow all
 */
record McpToolArgument(String name, String type, boolean required, String description, List<String> choices) {
    static final McpToolArgument TIER = new McpToolArgument(
            "tier",
            "string",
            /* required= */ false,
            "Most tokens in the result: minimal %d, standard %d (default), full %d."
                    .formatted(
                            OutputDetailLevel.MINIMAL.tokensMax(),
                            OutputDetailLevel.STANDARD.tokensMax(),
                            OutputDetailLevel.FULL.tokensMax()),
            OutputDetailLevel.TEXTS);

    /** The numeric arguments for which 0 is invalid. */
    private static final Set<String> POSITIVE = Set.of("limit", "ttl", "lease_ms", "lag_ms");

    static McpToolArgument of(Field field) {

        return new McpToolArgument(
                field.name(), field.type().kind(), field.required(), field.description(), field.choices());
    }

    /**
     * Returns the JSON Schema. Several model providers refuse a schema without exactly one type, or an array without
     * {@code items}.
     */
    ObjectNode schema() {
        ObjectNode schema = JsonNodeFactory.instance.objectNode().put("type", type.equals("any") ? "string" : type);
        if (type.equals("array")) {
            schema.putObject("items").put("type", "string");
        }
        choices.forEach(choice -> schema.withArrayProperty("enum").add(choice));
        return schema.put("description", description);
    }

    /**
     * Returns whether the argument counts as omitted. Models and proxies send null, an empty string or 0 for an
     * argument that they do not use.
     */
    boolean isAbsent(JsonNode input) {
        boolean isUnused = !required
                && !type.equals("any")
                && input.isTextual()
                && input.textValue().isEmpty();
        boolean isZero = POSITIVE.contains(name) && input.asText().matches("0(\\.0)?");
        return input.isMissingNode() || input.isNull() || isUnused || isZero;
    }

    /**
     * Checks a value. Models and URIs send numbers, flags, arrays and objects as strings, ids as numbers and choices in capitals, so
     * these are converted.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    JsonNode validate(JsonNode input) {
        String text = choices.isEmpty() ? input.asText() : input.asText().toLowerCase(Locale.ROOT);
        JsonNode value = switch (type) {
            case "integer" ->
                text.matches("-?\\d{1,18}(\\.0)?") ? LongNode.valueOf(Long.parseLong(text.replace(".0", ""))) : input;
            case "boolean" -> text.matches("true|false") ? BooleanNode.valueOf(text.equals("true")) : input;
            case "string" -> input.isIntegralNumber() || input.isTextual() ? TextNode.valueOf(text) : input;
            case "array", "object" -> input.isTextual() ? parseEmbeddedJson(input) : input;
            default -> input;
        };
        boolean valid = switch (type) {
            case "string" -> value.isTextual() && (choices.isEmpty() || choices.contains(text));
            case "integer" -> value.isIntegralNumber() && value.canConvertToLong();
            case "number" -> value.isNumber();
            case "boolean" -> value.isBoolean();
            case "array" -> value.isArray();
            case "object" -> value.isObject();
            default -> true;
        };
        if (!valid) {
            throw JsonObjectReader.invalid(
                    "'" + name + "' must be " + (choices.isEmpty() ? "of the type " + type : "one of " + choices));
        }
        return value;
    }

    /** Estimates the heap that {@link #validate} needs to parse JSON embedded in a string. */
    long embeddedJsonBytes(JsonNode input) {
        boolean isParsed = input.isTextual() && (type.equals("array") || type.equals("object"));
        return isParsed ? JsonHeapEstimate.bytesOf(input.textValue().getBytes(StandardCharsets.UTF_8)) : 0;
    }

    /** The JSON in a string; the string itself if it has none. */
    private static JsonNode parseEmbeddedJson(JsonNode text) {
        try {
            return McpToolCall.RESULT_PARSER
                    .reader()
                    .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(text.textValue());
        } catch (JsonProcessingException e) {
            return text;
        }
    }
}
