package io.synap.server.data.transaction;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.TextTruncation;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.LeaderRequiredException;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The errors of a transaction that has failed in one of its steps. Stateless.
 *
 * <p>An error has only a code and a message on all transports, so the message starts with the step. Clients parse this
 * prefix: {@code step 2 (queue.ack): } or {@code step 2 (queue.ack), item 1: }.
 */
final class StepErrors {
    /** Keeps a stored error within the size of a session's reply. */
    private static final int STORED_MESSAGE_CHARS_MAX = 2000;

    private static final byte[] STORED_ERROR_START = "{\"code\":".getBytes(StandardCharsets.US_ASCII);

    /** The error of one element of a command's batch. */
    static final class RefusedItemException extends SynapException {
        private final int item;

        RefusedItemException(int item, SynapException error) {
            super(error.code(), String.valueOf(error.getMessage()));
            this.item = item;
        }
    }

    private StepErrors() {}

    /** Whether the exception makes the dispatcher restart or forward the request, so that it must stay as it is. */
    static boolean redirectsRequest(SynapException error) {
        return error instanceof ShardBusyException
                || error instanceof ShardNotServedException
                || error instanceof LeaderRequiredException;
    }

    /** Returns the error with the step in its message. */
    static SynapException inStep(int index, String command, SynapException error) {
        if (redirectsRequest(error)) {
            return error;
        }
        String item = error instanceof RefusedItemException refused ? ", item " + refused.item : "";
        return new SynapException(
                error.code(),
                "step " + index + " (" + JsonObjectReader.shorten(command) + ")" + item + ": " + error.getMessage());
    }

    /** Encodes an error as the reply that a session stores. A member without rollback returns it as an abort. */
    static byte[] toStoredReply(SynapException error) {
        JsonResultEncoder out = new JsonResultEncoder(256);
        out.beginObject().name("code").text(error.code().name());
        out.name("success").flag(false).name("aborted").flag(true);
        out.name("message").text(TextTruncation.truncate(String.valueOf(error.getMessage()), STORED_MESSAGE_CHARS_MAX));
        return out.endObject().toArray();
    }

    /** @throws SynapException the error that {@link #toStoredReply} has encoded, if the reply is one */
    static void throwIfStoredError(byte[] reply) {
        if (Arrays.mismatch(reply, STORED_ERROR_START) == STORED_ERROR_START.length) {
            JsonNode error = BoundedJsonParser.read(reply);
            throw new SynapException(
                    ErrorCode.valueOf(error.path("code").asText()),
                    error.path("message").asText());
        }
    }
}
