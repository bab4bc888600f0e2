package io.synap.extension.command;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.protocol.command.CommandTrait;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Map;

/** The reply to a {@link ExtensionRequest}. */
public sealed interface ExtensionReply {
    /** @param status 0 for that of the command */
    record Value(int status, JsonNode json) implements ExtensionReply {
        /** The metadata of a list, to which the handler may add. */
        public ObjectNode metadata() {
            return json.withObjectProperty("metadata");
        }
    }

    /**
     * An answer in the form of another protocol, for commands that only have routes.
     *
     * @param headers with the Content-Type, if there is a body
     */
    record Bytes(int status, Map<String, String> headers, ByteBuffer body) implements ExtensionReply {}

    /**
     * An answer of any length, for a command that {@link CommandTrait#STREAMS} and a request that {@link ExtensionRequest#isRouted}.
     * The writer runs on the thread of the handler, but not for HEAD, so it must open what it reads itself.
     *
     * @param headers with the Content-Type
     */
    record Stream(int status, Map<String, String> headers, Writer writer) implements ExtensionReply {}

    /** Writes the body of a {@link Stream}. */
    interface Writer {
        /**
         * An exception becomes an error answer if nothing was sent yet. Later it breaks the response, which the client notices.
         *
         * @param out sends when it has 64 KB and at {@code flush}, and waits for a slow client. It throws an IOException if the
         *     client has left or stalls. The server ends the response, so {@code close} does nothing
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
