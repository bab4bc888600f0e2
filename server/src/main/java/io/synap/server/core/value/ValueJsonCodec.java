package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.protocol.memory.RawMemory;
import java.lang.ref.Reference;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Converts values from and to JSON. Stateless.
 *
 * <p>Input: a string is stored as its text, bytes (from clients that can send them) unchanged, any other JSON value as
 * its compact text, and {@code value_base64} as the decoded bytes.
 *
 * <p>Output: UTF-8 text is written as a string, and other bytes as base64 in a field with the suffix {@code _base64}.
 * Where the hivellm/synap-compatible API parses stored values ({@code mget}, {@code old_value}), {@link
 * #writeUntypedAsJson} does the same.
 */
public final class ValueJsonCodec {
    private ValueJsonCodec() {}

    /** Copies the value from a request's fields. */
    public static void read(JsonObjectReader fields, NativeByteString target) {
        String encoded = fields.textOrNull("value_base64");
        JsonNode value = fields.find("value");
        if (encoded == null) {
            // If the field is missing, any() throws the error for it.
            read(value == null ? fields.requireNode("value") : value, target);
            return;
        }
        if (value != null) {
            throw JsonObjectReader.invalid("'value' and 'value_base64' exclude each other");
        }
        try {
            target.set(Base64.getDecoder().decode(encoded));
        } catch (IllegalArgumentException e) {
            throw JsonObjectReader.invalid("field 'value_base64' is not base64");
        }
    }

    /** Copies a value: a string as its text, bytes unchanged, any other value as compact JSON. */
    public static void read(JsonNode value, NativeByteString target) {
        if (value instanceof BinaryNode bytes) {
            target.set(bytes.binaryValue());
        } else {
            target.set(value.isTextual() ? value.textValue() : value.toString());
        }
    }

    /** Copies the JSON text of a value, so that a string has its quotes. Bytes stay unchanged. */
    public static void readAsJson(JsonNode value, NativeByteString target) {
        if (value.isTextual()) {
            target.set(value.toString());
        } else {
            read(value, target);
        }
    }

    /** Writes field {@code name}, or {@code name_base64} together with {@code "encoding":"base64"}. */
    public static void writeField(ResultEncoder out, String name, long address, int length) {
        writeNamed(out, name, address, length);
        if (!out.isBinary() && !Utf8.isValid(address, length)) {
            out.name("encoding").text("base64");
        }
    }

    /** Writes field {@code name}, or {@code name_base64} for binary data if the output has no type for bytes. */
    public static void writeNamed(ResultEncoder out, String name, long address, int length) {
        if (Utf8.isValid(address, length)) {
            out.name(name).text(address, length);
        } else {
            writeBytesFieldName(out, name).bytes(address, length);
        }
    }

    /** Writes the name of a field with bytes. {@link ResultEncoder#base64} must follow. */
    public static ResultEncoder writeBytesFieldName(ResultEncoder out, String name) {
        return out.name(out.isBinary() ? name : name + "_base64");
    }

    /** Writes field {@code key}, or {@code key_base64} for binary data. */
    public static void writeKey(ResultEncoder out, long address, int length) {
        writeNamed(out, "key", address, length);
    }

    public static void writeKey(ResultEncoder out, NativeByteString name) {
        try {
            writeKey(out, name.address(), name.length());
        } finally {
            Reference.reachabilityFence(name);
        }
    }

    /** Writes a string. Binary data is written as bytes, or as {@code {"encoding":"base64","value_base64":…}}. */
    public static void writeValue(ResultEncoder out, long address, int length) {
        if (Utf8.isValid(address, length)) {
            out.text(address, length);
            return;
        }
        if (out.isBinary()) {
            out.bytes(address, length);
            return;
        }
        out.beginObject();
        writeField(out, "value", address, length);
        out.endObject();
    }

    /** Like {@link #writeAsJson}, for a value that may be text: a number that a double would change is a string. */
    public static void writeUntypedAsJson(ResultEncoder out, long address, int length) {
        if (UntypedNumbers.needsQuotes(address, length)) {
            out.text(address, length);
        } else {
            writeAsJson(out, address, length);
        }
    }

    /** Writes stored JSON as JSON, and any other value as a string. */
    public static void writeAsJson(ResultEncoder out, long address, int length) {
        if (Utf8.isValid(address, length) && isEmbeddableJson(address, length)) {
            out.verbatim(address, length);
        } else {
            writeValue(out, address, length);
        }
    }

    /**
     * Returns a stored value as a JSON document: JSON unchanged, other text as a quoted string. Binary data stays
     * unchanged.
     */
    public static byte[] toDocument(long address, int length, boolean forceString) {
        byte[] stored = RawMemory.toArray(address, length);
        if (!Utf8.isValid(address, length)
                || (!forceString && beginsLikeJson(stored) && BoundedJsonParser.isDocument(stored))) {
            return stored;
        }
        JsonResultEncoder quoted = new JsonResultEncoder(length + 2);
        quoted.text(address, length);
        return quoted.toArray();
    }

    private static boolean beginsLikeJson(byte[] text) {
        return text.length > 0 && "{[\"tfn-0123456789".indexOf(text[0]) >= 0;
    }

    /**
     * Whether a stored text can be written as JSON. Quoted strings cannot: strings are stored without quotes, so the
     * quotes belong to the text.
     */
    private static boolean isEmbeddableJson(long address, int length) {
        if (length == 0) {
            return false;
        }
        byte first = RawMemory.getByte(address);
        byte last = RawMemory.getByte(address + length - 1);
        return switch (first) {
            case '{' -> last == '}' && BoundedJsonParser.isDocument(RawMemory.toArray(address, length));
            case '[' -> last == ']' && BoundedJsonParser.isDocument(RawMemory.toArray(address, length));
            case 't', 'f', 'n' -> length <= 5 && BoundedJsonParser.isDocument(RawMemory.toArray(address, length));
            default ->
                (first == '-' || (first >= '0' && first <= '9'))
                        && last >= '0'
                        && last <= '9'
                        && BoundedJsonParser.isDocument(RawMemory.toArray(address, length));
        };
    }

    /** Like {@link #writeValue}, but writes null if there is no text. */
    public static void writeValueOrNull(ResultEncoder out, @Nullable NativeByteString text) {
        if (text == null) {
            out.nullValue();
        } else {
            writeValue(out, text.address(), text.length());
        }
    }
}
