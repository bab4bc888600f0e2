package io.synap.server.core.value;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.JsonErrorMessages;
import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import io.synap.protocol.wire.StrictUtf8;
import io.synap.server.core.limit.RequestHeapBudget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Parses JSON with limits for its depth and for the length of numbers and names. Thread-safe. */
public final class BoundedJsonParser {
    private static final int DEPTH_MAX = 64;
    private static final int NUMBER_CHARS_MAX = 400;
    /** A name can be a key, which has at most 65,535 bytes. */
    private static final int NAME_CHARS_MAX = 65_535;

    /**
     * The memory of larger documents is estimated before they are parsed, and their text is decoded during parsing.
     */
    private static final int LARGE_BYTES = 64 * 1024;

    private static final JsonFactory FACTORY = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(DEPTH_MAX)
                    .maxNumberLength(NUMBER_CHARS_MAX)
                    .maxNameLength(NAME_CHARS_MAX)
                    .maxStringLength(Integer.MAX_VALUE)
                    .build())
            // Clients choose the names: if they were interned, a client could fill a global table.
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
            .build();

    /** Numbers keep all their digits, because a value must not change before it is stored. */
    private static final ObjectMapper MAPPER = JsonMapper.builder(FACTORY)
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .enable(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private BoundedJsonParser() {}

    /**
     * Parses one document.
     *
     * @throws SynapException MALFORMED if it is not JSON, not UTF-8 or exceeds a limit; BODY_TOO_LARGE if parsing it
     *     would need more memory than all requests together may use
     */
    public static JsonNode read(byte[] encoded) {
        byte[] body = toUtf8(encoded);
        boolean large = body.length >= LARGE_BYTES;
        if (large && JsonHeapEstimate.bytesOf(body) > RequestHeapBudget.GLOBAL.bytesMax()) {
            throw RequestHeapBudget.GLOBAL.tooLargeError();
        }
        try {
            // The parser gets decoded text. Given bytes, it would guess the encoding and replace invalid characters.
            JsonNode node = large
                    ? MAPPER.readTree(decodingReader(body))
                    : MAPPER.readTree(StrictUtf8.decode(body, 0, body.length));
            if (node == null || node.isMissingNode()) {
                throw malformed("the body is empty; JSON was expected");
            }
            return node;
        } catch (CharacterCodingException e) {
            throw malformed("the body is not UTF-8 text" + describeInvalidByte(body));
        } catch (StreamConstraintsException e) {
            throw malformed(
                    "the body is nested deeper than " + DEPTH_MAX + ", or a number or name in it is longer than "
                            + NUMBER_CHARS_MAX + " or " + NAME_CHARS_MAX + " characters");
        } catch (MismatchedInputException e) {
            // The syntax is valid, so one of the mapper's own checks has failed: duplicate keys or trailing tokens.
            throw malformed("a name comes twice in an object, or something follows the document" + describeLocation(e));
        } catch (JsonProcessingException e) {
            throw malformed("the body is not the JSON expected: " + JsonErrorMessages.simplify(e.getOriginalMessage())
                    + describeLocation(e));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether the bytes are exactly one JSON document. */
    public static boolean isDocument(byte[] text) {
        try (JsonParser parser = FACTORY.createParser(StrictUtf8.decode(text, 0, text.length))) {
            JsonToken first = parser.nextToken();
            if (first == null) {
                return false;
            }
            parser.skipChildren();
            if (first.isScalarValue()) {
                parser.getText();
            }
            return parser.nextToken() == null;
        } catch (IOException e) {
            return false;
        }
    }

    /** Decodes a document while it is parsed, without a copy of the whole text. */
    private static Reader decodingReader(byte[] bytes) {
        return new InputStreamReader(new ByteArrayInputStream(bytes), StandardCharsets.UTF_8.newDecoder());
    }

    /** Converts a body to UTF-8 if it starts with a byte-order mark. JSON itself starts with ASCII. */
    private static byte[] toUtf8(byte[] body) {
        // Two leading non-zero ASCII bytes rule out both a byte-order mark and UTF-16.
        if (body.length < 2 || (body[0] > 0 && body[1] > 0)) {
            return body;
        }
        try {
            return TextEncoding.read(body).getBytes(StandardCharsets.UTF_8);
        } catch (NotTextException e) {
            throw malformed("the body is not UTF-8 text: line " + e.line() + ", " + e.getMessage());
        }
    }

    private static String describeInvalidByte(byte[] body) {
        try {
            var _ = TextEncoding.UTF_8.decode(body);
            return "";
        } catch (NotTextException e) {
            return ": line " + e.line() + ", " + e.getMessage();
        }
    }

    private static SynapException malformed(String detail) {
        return new SynapException(ErrorCode.MALFORMED, detail);
    }

    private static String describeLocation(JsonProcessingException error) {
        var location = error.getLocation();
        return location == null ? "" : " at line " + location.getLineNr() + ", column " + location.getColumnNr();
    }
}
