package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.core.dispatch.CommandEnvelope;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.tracing.RequestTracer;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.core.value.LargeJsonWriter;
import io.synap.server.core.value.LargeValueBody;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code synap.v1.json}: each command, reply or event is one text message in JSON. Thread-safe. */
final class WebSocketJsonCodec implements SubprotocolCodec {
    static final String SUBPROTOCOL = "synap.v1.json";
    private static final byte[] BARE_HEAD = {'{'};
    private static final byte[] NO_TEXT = {};

    private final boolean keepsText;

    /**
     * Creates the codec.
     *
     * @param keepsText whether to retain the original message of each request, which is needed to forward it to another
     *     node
     */
    WebSocketJsonCodec(boolean keepsText) {
        this.keepsText = keepsText;
    }

    /**
     * A decoded command.
     *
     * @param all the whole object, for short commands, which have no payload
     */
    @SuppressWarnings("ArrayRecordComponent") // Requests are never compared.
    record JsonRequest(@Nullable String id, String command, JsonObjectReader all, byte[] message) implements Request {
        @Override
        public boolean hasGeneratedId() {
            return CommandEnvelope.hasGeneratedId(all);
        }

        @Override
        public byte[] toSingleMessage(IdempotencySessionId current) {
            return message;
        }

        @Override
        public JsonObjectReader payload() {
            return CommandEnvelope.payload(all);
        }

        @Override
        public @Nullable String traceparent() {
            JsonNode sent = all.find(RequestTracer.HEADER);
            return sent != null && sent.isTextual() ? sent.textValue() : null;
        }

        @Override
        public @Nullable IdempotencySequencer session(IdempotencySessionId current) {
            return CommandEnvelope.session(all);
        }

        @Override
        public RequestAttempt attempt() {
            return CommandEnvelope.attempt(all);
        }

        @Override
        public DurabilityRequirement durability() {
            return DurabilityRequirement.of(all);
        }
    }

    @Override
    public String subprotocol() {
        return SUBPROTOCOL;
    }

    @Override
    public boolean isBinary() {
        return false;
    }

    @Override
    public boolean supportsBatching() {
        return false;
    }

    @Override
    public Message read(byte[] message) {
        JsonNode envelope = BoundedJsonParser.read(message);
        if (!envelope.isObject()) {
            throw new SynapException(ErrorCode.MALFORMED, "a JSON object is expected");
        }
        JsonNode command = envelope.get("command");
        String name = command != null && command.isTextual() ? command.textValue() : "";
        Request request = new JsonRequest(
                CommandEnvelope.requestId(envelope.get("request_id")),
                name,
                JsonObjectReader.of(envelope),
                keepsText || ConnectionCommandDescriptors.isLogin(name) ? message : NO_TEXT);
        return new Message(IdempotencySessionId.NONE, List.of(request));
    }

    @Override
    public JsonResultEncoder newOutput(int initialBytes) {
        return new JsonResultEncoder(initialBytes);
    }

    @Override
    public void begin(BufferedResultEncoder out, Request request) {
        CommandEnvelope.begin(out, request.id());
    }

    @Override
    public void end(BufferedResultEncoder out) {
        CommandEnvelope.end((JsonResultEncoder) out);
    }

    @Override
    public void fail(BufferedResultEncoder out, @Nullable Request request, ErrorCode code, String detail) {
        CommandEnvelope.error(out, request == null ? null : request.id(), code, detail);
    }

    @Override
    public void addReplicaAcks(BufferedResultEncoder out, int count) {
        CommandEnvelope.addReplicaAcks((JsonResultEncoder) out, count);
    }

    @Override
    public ChunkedReply largeReply(Request request, LargeValueBody body) {
        LargeValueBody enclosed = CommandEnvelope.wrap(body, request.id());
        LargeJsonWriter slices = new LargeJsonWriter(enclosed);
        return new ChunkedReply() {
            @Override
            public boolean next(BufferedResultEncoder out) {
                return slices.writeNext((JsonResultEncoder) out);
            }

            @Override
            public void close() {
                enclosed.close();
            }
        };
    }

    @Override
    public byte[] eventHead(@Nullable String subscription) {
        if (subscription == null) {
            return BARE_HEAD;
        }
        JsonResultEncoder head = new JsonResultEncoder(64);
        head.beginObject().name("subscription").text(subscription).raw(new byte[] {','});
        return head.toArray();
    }

    @Override
    public int eventBytes(byte[] head, SubscriptionEvent event) {
        return head.length + event.json().length + 1;
    }

    @Override
    public void writeEvent(ByteBuf target, byte[] head, SubscriptionEvent event) {
        target.writeBytes(head).writeBytes(event.json()).writeByte('}');
    }
}
