package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import java.nio.charset.StandardCharsets;

/** Parses the JSON arguments that can be binary, and the integers that can be sent as text. Stateless. */
public final class JsonArgumentParser {
    private JsonArgumentParser() {}

    /** Reads a value as kv.set does. Bytes can also be given as the base64 object that results use. */
    public static byte[] parseValue(JsonNode node, NativeByteString scratch) {
        if (isBase64(node)) {
            ValueJsonCodec.read(JsonObjectReader.of(node), scratch);
        } else {
            ValueJsonCodec.read(node, scratch);
        }
        return scratch.toArray();
    }

    /** Whether {@link #parseValue} returns the node's content instead of its JSON text. */
    public static boolean isByteString(JsonNode node) {
        return node.isTextual() || node.isBinary() || isBase64(node);
    }

    private static boolean isBase64(JsonNode node) {
        return node.size() == 2
                && node.has("value_base64")
                && node.path("encoding").asText().equals("base64");
    }

    /** Reads a name, such as a key. */
    public static byte[] parseText(String name, JsonNode node, NativeByteString scratch) {
        if (isBase64(node)) {
            return parseValue(node, scratch);
        }
        JsonObjectReader.copyValue(node, name, scratch);
        return scratch.toArray();
    }

    /** Returns a node as text. Paths, queries and clients without 64-bit integers send numbers as text. */
    public static String plainText(JsonNode node) {
        return node instanceof BinaryNode bytes
                ? new String(bytes.binaryValue(), StandardCharsets.UTF_8)
                : node.asText();
    }

    public static long parseInteger(String name, JsonNode node) {
        try {
            return Long.parseLong(plainText(node));
        } catch (NumberFormatException e) {
            throw JsonObjectReader.invalid("field '" + name + "' must be an integer of 64 bits");
        }
    }
}
