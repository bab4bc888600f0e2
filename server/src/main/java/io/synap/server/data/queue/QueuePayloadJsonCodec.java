package io.synap.server.data.queue;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.core.value.Utf8;
import io.synap.server.core.value.ValueJsonCodec;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Converts payloads of messages from JSON and to JSON. Stateless.
 *
 * <p>Reading: an array of integers from 0 to 255 is bytes, as in the hivellm/synap-compatible API; a string is its
 * UTF-8; any other value is its compact JSON text; {@code payload_base64} is bytes. With {@code "type": "json"} every value
 * is its JSON text. Writing: see {@link Form}.
 */
final class QueuePayloadJsonCodec {
    enum Form {
        /** A string, or {@code payload_base64} if the bytes are not UTF-8. */
        TEXT,
        /** An array of numbers. */
        OCTETS,
        /** Always base64. */
        BASE64,
        /** JSON text as that value, and everything else as {@link #TEXT}. */
        JSON;

        /** Parses the argument {@code type}. */
        static Form of(@Nullable String type, Form defaultForm) {
            return switch (type) {
                case null -> defaultForm;
                case "text" -> TEXT;
                case "bytes" -> OCTETS;
                case "base64" -> BASE64;
                case "json" -> JSON;
                default -> throw JsonObjectReader.invalid("'type' must be text, bytes, base64 or json");
            };
        }
    }

    private static final int OCTET_MAX = 255;

    private QueuePayloadJsonCodec() {}

    /** Whether the argument {@code type} says that payloads are JSON. */
    static boolean isJson(JsonObjectReader fields, boolean defaultValue) {
        return switch (fields.textOrNull(QueueFields.PAYLOAD_TYPE)) {
            case "auto" -> false;
            case "json" -> true;
            case null -> defaultValue;
            default -> throw JsonObjectReader.invalid("'type' must be auto or json");
        };
    }

    /** Reads the payload from the fields of a message. */
    static void read(JsonObjectReader message, boolean isJson, NativeByteString target) {
        String encoded = message.textOrNull(QueueFields.PAYLOAD_BASE64);
        if (encoded == null) {
            read(message.requireNode(QueueFields.PAYLOAD), isJson, target);
            return;
        }
        if (message.find(QueueFields.PAYLOAD) != null) {
            throw JsonObjectReader.invalid("'payload' and 'payload_base64' exclude each other");
        }
        try {
            target.set(Base64.getDecoder().decode(encoded));
        } catch (IllegalArgumentException e) {
            throw JsonObjectReader.invalid("field 'payload_base64' is not base64");
        }
    }

    private static void read(JsonNode value, boolean isJson, NativeByteString target) {
        if (isJson) {
            ValueJsonCodec.readAsJson(value, target);
        } else if (!isOctets(value)) {
            ValueJsonCodec.read(value, target);
        } else {
            long address = target.reserve(value.size());
            for (JsonNode octet : value) {
                RawMemory.putByte(address++, (byte) octet.intValue());
            }
        }
    }

    private static boolean isOctets(JsonNode value) {
        if (!value.isArray()) {
            return false;
        }
        for (JsonNode element : value) {
            if (!element.isInt() || element.intValue() < 0 || element.intValue() > OCTET_MAX) {
                return false;
            }
        }
        return true;
    }

    /** Writes the field {@code payload} or {@code payload_base64}. */
    static void write(ResultEncoder out, long address, int length, Form form) {
        switch (form) {
            case OCTETS -> {
                out.name("payload").beginArray().octets(address, length);
                out.endArray();
            }
            case BASE64 -> ValueJsonCodec.writeBytesFieldName(out, "payload").bytes(address, length);
            case TEXT -> ValueJsonCodec.writeNamed(out, "payload", address, length);
            case JSON -> {
                if (Utf8.isValid(address, length)) {
                    out.name("payload").verbatim(ValueJsonCodec.toDocument(address, length, /* forceString= */ false));
                } else {
                    write(out, address, length, Form.BASE64);
                }
            }
        }
    }
}
