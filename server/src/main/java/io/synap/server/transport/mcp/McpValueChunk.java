package io.synap.server.transport.mcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.tokenbudget.LlmTokenEstimator;
import io.synap.extension.tokenbudget.OutputDetailLevel;
import io.synap.server.core.value.JsonObjectReader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * The bytes of a value, a payload or an event's data, from the argument {@code offset} on. A result shows as many as its budget
 * holds, as text or as base64, and says where the next part starts. Confined to one thread.
 */
final class McpValueChunk {
    /** A result has this member if it holds only the part of a large value that starts at {@code offset}. */
    static final String WHOLE_LENGTH = "whole_length";

    /** No text has more bytes for each token. */
    private static final int TOKEN_BYTES_MAX = 6;

    private static final String BASE64 = "_base64";

    private final String field;
    private final byte[] bytes;

    /** The offset of the first of {@link #bytes}. */
    private final int start;

    /** Of the whole value. */
    private final int length;

    static int bytesMax(OutputDetailLevel tier) {
        return TOKEN_BYTES_MAX * tier.tokensMax();
    }

    /** Takes the value out of a command's result. */
    McpValueChunk(ObjectNode result, String field, McpToolInput input) {
        this.field = field;
        JsonNode plain = result.path(field);
        byte[] all = result.has(field + BASE64)
                ? Base64.getDecoder().decode(result.path(field + BASE64).asText())
                : (plain.isContainerNode() ? plain.toString() : plain.asText("")).getBytes(UTF_8);
        long offset = input.arguments().path("offset").asLong();
        length = result.path(WHOLE_LENGTH).asInt(all.length);
        if (offset < 0 || offset > length) {
            throw JsonObjectReader.invalid("'offset' must be from 0 to " + length + ", the length in bytes");
        }
        int from = result.has(WHOLE_LENGTH) ? 0 : (int) offset;
        result.remove(List.of(field, field + BASE64, WHOLE_LENGTH, "encoding", "payload_length"));
        bytes = Arrays.copyOfRange(all, from, Math.min(all.length, from + bytesMax(input.tier())));
        start = (int) offset;
    }

    /**
     * Adds the longest part that fits to a portion.
     *
     * @param more how to read the rest, up to its offset
     */
    ObjectNode addTo(ObjectNode portion, OutputDetailLevel tier, String more) {
        boolean isText = isText();
        int fits = 0;
        int most = bytes.length;
        // The whole value needs no note about its rest, so it can fit although a shorter part does not.
        for (int count = most; fits < most; count = (fits + most + 1) / 2) {
            if (LlmTokenEstimator.count(with(portion, count, isText, more).toString()) < tier.tokensMax()) {
                fits = count;
            } else {
                most = count - 1;
            }
        }
        return with(portion, fits, isText, more);
    }

    private boolean isText() {
        boolean isEnd = start + bytes.length == length;
        return !UTF_8.newDecoder()
                .decode(ByteBuffer.wrap(bytes), CharBuffer.allocate(bytes.length), isEnd)
                .isError();
    }

    private ObjectNode with(ObjectNode portion, int count, boolean isText, String more) {
        ObjectNode json = portion.deepCopy();
        ObjectNode data = json.withObjectProperty("data").put("bytes", length);
        ByteBuffer part = ByteBuffer.wrap(bytes, 0, count);
        if (isText) {
            // The decoder stops before a character that is incomplete.
            CharBuffer text = CharBuffer.allocate(count);
            UTF_8.newDecoder().decode(part, text, false);
            data.put(field, text.flip().toString());
        } else {
            data.put(field + BASE64, Base64.getEncoder().encodeToString(Arrays.copyOf(bytes, count)));
        }
        int next = start + (isText ? part.position() : count);
        if (next < length) {
            json.put("next_offset", next)
                    .put("more", "The " + field + " is cut. " + more + " offset " + next + " for the rest.");
        }
        return json;
    }
}
