package io.synap.extension.command;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.command.CommandTrait;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Map;

/** The reply to an {@link ExtensionRequest}. */
public sealed interface ExtensionReply {
    /**
     * A JSON reply.
     *
     * @param status the HTTP status, or 0 for the command's default
     */
    record Value(int status, JsonNode json) implements ExtensionReply {
        /** Returns the mutable {@code metadata} object of a list reply. */
        public ObjectNode metadata() {
            return json.withObjectProperty("metadata");
        }
    }

    /**
     * A raw reply in a third-party protocol, for HTTP-only commands.
     *
     * @param headers must include Content-Type if there is a body
     */
    record Bytes(int status, Map<String, String> headers, ByteBuffer body) implements ExtensionReply {}

    /**
     * A streamed reply. Requires {@link CommandTrait#STREAMS} and {@link ExtensionRequest#isFromHttpRoute}. The writer runs on
     * the handler's thread and is skipped for HEAD, so it must open its own resources.
     *
     * @param headers must include Content-Type
     */
    record Stream(int status, Map<String, String> headers, Writer writer) implements ExtensionReply {}

    /** Writes the body of a {@link Stream}. */
    interface Writer {
        /**
         * Writes the body. An exception becomes an error response if nothing was sent yet; otherwise it visibly aborts
         * the response.
         *
         * @param out sends every 64 KB and on {@code flush}, and blocks for a slow client. Throws IOException if
         *     the client disconnects or stalls. {@code close} is a no-op, because the server ends the response
         */
        void write(OutputStream out) throws IOException;
    }

    /** @param value a record, a map or a JSON tree */
    static ExtensionReply of(Object value) {
        return of(0, value);
    }

    static ExtensionReply of(int status, Object value) {
        return new Value(status, SnakeCaseJson.tree(value));
    }

    static ExtensionReply deleted(String id) {
        return of(SnakeCaseJson.object().put("id", id).put("deleted", true));
    }
}
