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
 * A chunk of a value, a payload or an event's data, starting at the argument {@code offset}. A result shows as many
 * bytes as its token budget allows, as text or as base64, and the offset of the next chunk. Confined to one thread.
 */
final class McpValueChunk {
    /** A result has this member if it holds only the part of a large value that starts at {@code offset}. */
    static final String WHOLE_LENGTH = "whole_length";

    /** The upper bound of bytes per token. */
    private static final int TOKEN_BYTES_MAX = 6;

    private static final String BASE64 = "_base64";

    private final String field;
    private final byte[] bytes;

    /** The offset of the first of {@link #bytes}. */
    private final int start;

    /** The length of the whole value, in bytes. */
    private final int totalLength;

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
        totalLength = result.path(WHOLE_LENGTH).asInt(all.length);
        if (offset < 0 || offset > totalLength) {
            throw JsonObjectReader.invalid("'offset' must be from 0 to " + totalLength + ", the length in bytes");
        }
        int from = result.has(WHOLE_LENGTH) ? 0 : (int) offset;
        result.remove(List.of(field, field + BASE64, WHOLE_LENGTH, "encoding", "payload_length"));
        bytes = Arrays.copyOfRange(all, from, Math.min(all.length, from + bytesMax(input.tier())));
        start = (int) offset;
    }

    /**
     * Returns a copy of the result with the longest chunk that fits the budget, found by binary search.
     *
     * @param continuationHint the start of the sentence that tells the model how to read the rest; the offset is
     *     appended
     */
    ObjectNode addTo(ObjectNode result, OutputDetailLevel tier, String continuationHint) {
        boolean isText = isText();
        int low = 0;
        int high = bytes.length;
        // Tries the whole value first: it needs no continuation hint, so it can fit although a shorter chunk does not.
        for (int count = high; low < high; count = (low + high + 1) / 2) {
            if (LlmTokenEstimator.count(
                            withChunk(result, count, isText, continuationHint).toString())
                    < tier.tokensMax()) {
                low = count;
            } else {
                high = count - 1;
            }
        }
        return withChunk(result, low, isText, continuationHint);
    }

    private boolean isText() {
        boolean isEnd = start + bytes.length == totalLength;
        return !UTF_8.newDecoder()
                .decode(ByteBuffer.wrap(bytes), CharBuffer.allocate(bytes.length), isEnd)
                .isError();
    }

    private ObjectNode withChunk(ObjectNode result, int count, boolean isText, String continuationHint) {
        ObjectNode json = result.deepCopy();
        ObjectNode data = json.withObjectProperty("data").put("bytes", totalLength);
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
        if (next < totalLength) {
            json.put("next_offset", next)
                    .put(
                            "more",
                            "The " + field + " is cut. " + continuationHint + " offset " + next + " for the rest.");
        }
        return json;
    }
}
