package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.UnknownNameMessages;
import io.synap.protocol.wire.StrictUtf8;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a JSON object by name and type. A null field counts as absent, except where any JSON value is
 * allowed. Thread-safe as long as the node does not change.
 */
public final class JsonObjectReader implements RequestParameters {
    private static final JsonObjectReader NONE = new JsonObjectReader(JsonNodeFactory.instance.objectNode());

    private final JsonNode node;

    private JsonObjectReader(JsonNode node) {
        this.node = node;
    }

    /**
     * The fields of a node. A node that is null or absent has none.
     *
     * @throws SynapException INVALID_ARGUMENT if the node is not an object
     */
    public static JsonObjectReader of(@Nullable JsonNode node) {
        if (node == null || node.isNull() || node.isMissingNode()) {
            return NONE;
        }
        if (!node.isObject()) {
            throw invalid("a JSON object is expected");
        }
        return new JsonObjectReader(node);
    }

    /** Returns a reader for a nested object. An absent object has no fields. */
    public JsonObjectReader object(String name) {
        return of(find(name));
    }

    /**
     * Returns a reader for an object in a nested list.
     *
     * @throws SynapException INVALID_ARGUMENT if the element is not an object
     */
    public JsonObjectReader element(String list, JsonNode element) {
        if (!element.isObject() && !element.isNull()) {
            throw invalid("a JSON object is expected in field '" + list + "'");
        }
        return of(element);
    }

    /** Rejects all fields but the allowed ones. The error names the first unknown field. */
    public JsonObjectReader allowOnly(Set<String> allowed) {
        for (String name : names()) {
            if (!allowed.contains(name)) {
                throw invalid(UnknownNameMessages.ofField(name, allowed));
            }
        }
        return this;
    }

    /** Rejects the fields that the schema does not accept, also in nested objects. */
    public JsonObjectReader allowOnly(FieldSchema schema) {
        UnknownFieldCheck.check(node, schema);
        return this;
    }

    /** Rejects a request that has both fields, because only one of them could take effect. */
    public void refuseBoth(Field first, Field second) {
        if (has(first) && has(second)) {
            throw invalid("'" + first + "' and '" + second + "' exclude each other");
        }
    }

    /** Rejects the top-level fields of a batch that only its items can have. */
    public void refuseBesideBatch(Field batch, FieldSchema itemFields) {
        for (String name : names()) {
            if (has(name) && itemFields.accepts(name)) {
                throw invalid("field '" + name + "' belongs in each item of '" + batch + "'");
            }
        }
    }

    @Override
    public JsonObjectReader fields() {
        return this;
    }

    /** The names of all fields. */
    public Iterable<String> names() {
        return node::fieldNames;
    }

    @Override
    public boolean has(String name) {
        return node.hasNonNull(name);
    }

    /** Any JSON value, including null. The field must exist. */
    public JsonNode requireNode(String name) {
        JsonNode value = find(name);
        if (value == null) {
            throw invalid("field '" + name + "' is missing");
        }
        return value;
    }

    /** Any JSON value, or null when absent. */
    public @Nullable JsonNode find(String name) {
        return node.get(name);
    }

    /** A string, bytes or a number as text for an error message; null for any other field. */
    public @Nullable String displayText(String name) {
        return displayText(node.path(name));
    }

    /** Returns the elements of a list that {@link #displayText} can show. */
    public List<String> displayTexts(String name) {
        List<String> texts = new ArrayList<>();
        for (JsonNode element : node.path(name)) {
            String text = displayText(element);
            if (text != null) {
                texts.add(text);
            }
        }
        return texts;
    }

    private static @Nullable String displayText(JsonNode value) {
        if (value instanceof BinaryNode bytes) {
            return new String(bytes.binaryValue(), StandardCharsets.UTF_8);
        }
        return value.isTextual() || value.isIntegralNumber() || value.isBoolean() ? value.asText() : null;
    }

    /** Copies the first of these fields that exists: a string, or bytes. */
    public void copyFirstPresent(NativeByteString target, String... names) {
        for (String name : names) {
            if (has(name)) {
                text(name, target);
                return;
            }
        }
        throw invalid("field '" + names[0] + "' is missing");
    }

    /** Copies a field that must exist: a string, or bytes. */
    public void text(String name, NativeByteString target) {
        copyValue(requireNode(name), name, target);
    }

    /** Copies a string, or bytes. Returns false if the field is absent. */
    public boolean copyTextIfPresent(String name, NativeByteString target) {
        if (!has(name)) {
            return false;
        }
        copyValue(requireNode(name), name, target);
        return true;
    }

    /**
     * Copies a node that must be a string, or bytes.
     *
     * @param name the field's name for the error message
     */
    public static void copyValue(JsonNode value, String name, NativeByteString target) {
        if (value instanceof BinaryNode bytes) {
            target.set(bytes.binaryValue());
        } else if (value.isTextual()) {
            target.set(value.textValue());
        } else {
            throw invalid("field '" + name + "' must be a string");
        }
    }

    public String text(String name) {
        String text = textOrNull(name);
        if (text == null) {
            throw invalid("field '" + name + "' is missing");
        }
        return text;
    }

    @Override
    public @Nullable String textOrNull(String name) {
        if (!has(name)) {
            return null;
        }
        return text(requireNode(name), "field '" + name + "' must be a string");
    }

    /** A string. Bytes are allowed if they are UTF-8. */
    private static String text(JsonNode value, String errorMessage) {
        if (value.isTextual()) {
            return Utf8.requireEncodable(value.textValue());
        }
        if (value instanceof BinaryNode bytes) {
            try {
                byte[] encoded = bytes.binaryValue();
                return StrictUtf8.decode(encoded, 0, encoded.length);
            } catch (CharacterCodingException e) {
                throw invalid(errorMessage);
            }
        }
        throw invalid(errorMessage);
    }

    @Override
    public long integer(String name) {
        JsonNode value = requireNode(name);
        if (!value.isIntegralNumber() || !value.canConvertToLong()) {
            throw invalid("field '" + name + "' must be an integer of 64 bits");
        }
        return value.longValue();
    }

    @Override
    public boolean flag(String name) {
        if (!has(name)) {
            return false;
        }
        JsonNode value = requireNode(name);
        if (!value.isBoolean()) {
            throw invalid("field '" + name + "' must be true or false");
        }
        return value.booleanValue();
    }

    /** An array of strings. */
    public List<String> texts(String name, int countMax) {
        JsonNode array = array(name, countMax);
        List<String> texts = new ArrayList<>(array.size());
        for (JsonNode element : array) {
            texts.add(text(element, "field '" + name + "' must hold strings"));
        }
        return texts;
    }

    /** An array of strings, or one string. */
    @Override
    public List<String> list(String name, int countMax) {
        JsonNode value = requireNode(name);
        return value.isTextual() ? List.of(text(name)) : texts(name, countMax);
    }

    public JsonNode array(String name, int countMax) {
        JsonNode value = requireNode(name);
        if (!value.isArray()) {
            throw invalid("field '" + name + "' must be an array");
        }
        if (value.size() > countMax) {
            throw invalid("field '" + name + "' holds more than " + countMax + " elements");
        }
        return value;
    }

    public static SynapException invalid(String message) {
        return new SynapException(ErrorCode.INVALID_ARGUMENT, message);
    }

    /** Truncates a client-supplied name for an error message. */
    public static String shorten(String name) {
        return TextTruncation.abridge(name, 64);
    }

    // Overloads for declared fields.

    public String text(Field field) {
        return text(field.name());
    }

    public void text(Field field, NativeByteString target) {
        text(field.name(), target);
    }

    public boolean copyTextIfPresent(Field field, NativeByteString target) {
        return copyTextIfPresent(field.name(), target);
    }

    public List<String> texts(Field field, int countMax) {
        return texts(field.name(), countMax);
    }

    public JsonNode requireNode(Field field) {
        return requireNode(field.name());
    }

    public @Nullable JsonNode find(Field field) {
        return find(field.name());
    }

    public JsonNode array(Field field, int countMax) {
        return array(field.name(), countMax);
    }

    public JsonObjectReader object(Field field) {
        return object(field.name());
    }

    public JsonObjectReader element(Field field, JsonNode element) {
        return element(field.name(), element);
    }
}
