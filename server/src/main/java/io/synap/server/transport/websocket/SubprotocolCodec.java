package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeValueBody;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes commands, replies and events as WebSocket messages. Each subprotocol has one codec. Thread-safe; it writes
 * into outputs of the caller.
 */
public interface SubprotocolCodec {
    /** One command of a message. Immutable. */
    interface Request {
        /** The client's id for the request, for the log; null if there is none. */
        @Nullable
        String id();

        /** Whether the client has made up the id only to match the reply, so that it must not become data. */
        boolean hasGeneratedId();

        /** The command's name; empty if there is none. */
        String command();

        /**
         * The arguments.
         *
         * @throws SynapException INVALID_ARGUMENT if they are not an object, or if the request has an unknown field
         */
        JsonObjectReader payload();

        /**
         * Returns the request's position in an idempotency session; null if it has no number.
         *
         * @param current the session that the connection named last
         * @throws SynapException INVALID_ARGUMENT
         */
        @Nullable
        IdempotencySequencer session(IdempotencySessionId current);

        /**
         * Returns the retry ID and attempt number that the client has sent.
         *
         * @throws SynapException INVALID_ARGUMENT if they are invalid
         */
        RequestAttempt attempt();

        /**
         * The durability that the command's writes need before its reply.
         *
         * @throws SynapException INVALID_ARGUMENT
         */
        DurabilityRequirement durability();

        /** The trace context that the client has sent with the command; null for none. */
        @Nullable
        String traceparent();

        /**
         * Encodes a message that contains only this request.
         *
         * @param current the session that the connection named last
         */
        byte[] toSingleMessage(IdempotencySessionId current);

        /**
         * Returns the top-level fields of the request. Short commands of the hivellm/synap-compatible API have their
         * arguments there, next to the command name.
         */
        default JsonObjectReader all() {
            return payload();
        }
    }

    /**
     * A decoded message.
     *
     * @param session the session of this and later requests; NONE to keep the current one
     * @param requests in the order of execution
     */
    record Message(IdempotencySessionId session, List<Request> requests) {}

    /** A large reply that is written in parts. Confined to its event loop. */
    interface ChunkedReply {
        /** Writes the next part, which may be empty. Returns true after the last one. */
        boolean next(BufferedResultEncoder out);

        void close();
    }

    /** The name in {@code Sec-WebSocket-Protocol}. */
    String subprotocol();

    /** Whether messages are binary in both directions. Otherwise they are text. */
    boolean isBinary();

    /** Whether one message can contain several replies and events. */
    boolean supportsBatching();

    /**
     * Decodes a message. Any thread may call this.
     *
     * @throws SynapException MALFORMED if the message is invalid; none of its commands is executed
     */
    Message read(byte[] message);

    BufferedResultEncoder newOutput(int initialBytes);

    /** Writes the part of the reply envelope that precedes a command's result. */
    void begin(BufferedResultEncoder out, Request request);

    /** Writes the part of the reply envelope that follows a command's result, into the same output. */
    void end(BufferedResultEncoder out);

    /**
     * Writes an error reply into an empty output.
     *
     * @param request null if the message could not be decoded
     */
    void fail(BufferedResultEncoder out, @Nullable Request request, ErrorCode code, String detail);

    /** Adds the number of replicas that have acknowledged the command's writes to its finished reply. */
    void addReplicaAcks(BufferedResultEncoder out, int count);

    /** The reply of a command whose result is a large value. */
    ChunkedReply largeReply(Request request, LargeValueBody body);

    /**
     * The prefix of each event of a subscription.
     *
     * @param subscription its name; null if the connection has only this one
     */
    byte[] eventHead(@Nullable String subscription);

    /** The size that {@link #writeEvent} will write. */
    int eventBytes(byte[] head, SubscriptionEvent event);

    void writeEvent(ByteBuf target, byte[] head, SubscriptionEvent event);
}
