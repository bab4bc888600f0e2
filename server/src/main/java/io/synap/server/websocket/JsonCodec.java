package io.synap.server.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.SessionId;
import io.synap.server.call.Durability;
import io.synap.server.call.Envelope;
import io.synap.server.call.LiveEvent;
import io.synap.server.node.SessionRequest;
import io.synap.server.tracing.Tracing;
import io.synap.server.value.EncodedOutput;
import io.synap.server.value.Fields;
import io.synap.server.value.JsonInput;
import io.synap.server.value.JsonOutput;
import io.synap.server.value.LargeBody;
import io.synap.server.value.LargeJsonWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code synap.v1.json}: each command, reply or event is one text message in JSON. Thread-safe. */
final class JsonCodec implements FrameCodec {
    static final String SUBPROTOCOL = "synap.v1.json";
    private static final byte[] BARE_HEAD = {'{'};
    private static final byte[] NO_TEXT = {};

    private final boolean keepsText;

    /** @param keepsText whether requests can be forwarded to another group, which needs them as they were sent */
    JsonCodec(boolean keepsText) {
        this.keepsText = keepsText;
    }

    /**
     * A decoded command.
     *
     * @param all the whole object, for short commands, which have no payload
     */
    @SuppressWarnings("ArrayRecordComponent") // Requests are never compared.
    record JsonRequest(@Nullable String id, String command, Fields all, byte[] message) implements Request {
        @Override
        public byte[] alone(SessionId current) {
            return message;
        }

        @Override
        public Fields payload() {
            return Fields.tracked(all.find("payload"));
        }

        @Override
        public @Nullable String traceparent() {
            JsonNode sent = all.find(Tracing.HEADER);
            return sent != null && sent.isTextual() ? sent.textValue() : null;
        }

        @Override
        public @Nullable SessionRequest session(SessionId current) {
            return Envelope.session(all);
        }

        @Override
        public Durability durability() {
            return Durability.of(all);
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
    public boolean joins() {
        return false;
    }

    @Override
    public Message read(byte[] message) {
        JsonNode envelope = JsonInput.read(message);
        if (!envelope.isObject()) {
            throw new SynapException(ErrorCode.MALFORMED, "a JSON object is expected");
        }
        JsonNode command = envelope.get("command");
        Request request = new JsonRequest(
                Envelope.requestId(envelope.get("request_id")),
                command != null && command.isTextual() ? command.textValue() : "",
                Fields.of(envelope),
                keepsText ? message : NO_TEXT);
        return new Message(SessionId.NONE, List.of(request));
    }

    @Override
    public JsonOutput newOutput(int initialBytes) {
        return new JsonOutput(initialBytes);
    }

    @Override
    public void begin(EncodedOutput out, Request request) {
        Envelope.begin(out, request.id());
    }

    @Override
    public void end(EncodedOutput out, Fields payload) {
        Envelope.end((JsonOutput) out, payload);
    }

    @Override
    public void fail(EncodedOutput out, @Nullable Request request, ErrorCode code, String detail) {
        Envelope.error(out, request == null ? null : request.id(), code, detail);
    }

    @Override
    public void copies(EncodedOutput out, int count) {
        Envelope.copies((JsonOutput) out, count);
    }

    @Override
    public Parts large(Request request, Fields payload, LargeBody body) {
        LargeBody enclosed = Envelope.enclose(body, request.id(), payload);
        LargeJsonWriter slices = new LargeJsonWriter(enclosed);
        return new Parts() {
            @Override
            public boolean next(EncodedOutput out) {
                return slices.next((JsonOutput) out);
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
        JsonOutput head = new JsonOutput(64);
        head.beginObject().name("subscription").text(subscription).raw(new byte[] {','});
        return head.toArray();
    }

    @Override
    public int eventBytes(byte[] head, LiveEvent event) {
        return head.length + event.json().length + 1;
    }

    @Override
    public void writeEvent(ByteBuf target, byte[] head, LiveEvent event) {
        target.writeBytes(head).writeBytes(event.json()).writeByte('}');
    }
}
