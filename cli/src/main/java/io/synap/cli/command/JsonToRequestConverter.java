package io.synap.cli.command;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.synap.protocol.text.JsonErrorMessages;
import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.util.Map;

/** Converts JSON objects to requests. Stateless. */
public final class JsonToRequestConverter {
    private static final ObjectMapper MAPPER = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .enable(DeserializationFeature.USE_BIG_INTEGER_FOR_INTS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private JsonToRequestConverter() {}

    /**
     * Converts the members of a JSON object to request fields.
     *
     * @param source the origin of the document for error messages, such as "line 3"
     * @throws IllegalArgumentException if the document is not a JSON object
     */
    public static CliRequestBuilder toRequest(byte[] document, String source) {
        JsonNode node;
        try {
            node = MAPPER.readTree(TextEncoding.read(document));
        } catch (NotTextException e) {
            throw new IllegalArgumentException(
                    source + ", line " + e.line() + ": " + e.getMessage() + "; save it as UTF-8", e);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(
                    source + " is not valid JSON: " + JsonErrorMessages.simplify(e.getOriginalMessage()), e);
        }
        if (!node.isObject()) {
            throw new IllegalArgumentException(source + " is not a JSON object");
        }
        CliRequestBuilder members = new CliRequestBuilder();
        for (Map.Entry<String, JsonNode> member : node.properties()) {
            if (member.getValue().isTextual()) {
                members.text(member.getKey(), member.getValue().textValue());
            } else {
                members.json(member.getKey(), member.getValue().toString());
            }
        }
        return members;
    }

    /** Whether a text is one valid JSON document. */
    public static boolean isValidJson(String text) {
        try {
            return !MAPPER.readTree(text).isMissingNode();
        } catch (IOException e) {
            return false;
        }
    }
}
