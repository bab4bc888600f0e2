package io.synap.server.websocket;

import io.netty.buffer.ByteBuf;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.SessionId;
import io.synap.server.call.Durability;
import io.synap.server.call.LiveEvent;
import io.synap.server.node.SessionRequest;
import io.synap.server.value.EncodedOutput;
import io.synap.server.value.Fields;
import io.synap.server.value.LargeBody;
import io.synap.server.value.LargeProtoWriter;
import io.synap.server.value.ProtoFrame;
import io.synap.server.value.ProtoFrames;
import io.synap.server.value.ProtoOutput;
import io.synap.server.value.ProtoRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code synap.v1.proto}: each message is a frame of {@code synap/v1/synap.proto}, with any number of commands, or of
 * replies and events. Thread-safe.
 */
final class ProtoCodec implements FrameCodec {
    static final String SUBPROTOCOL = "synap.v1.proto";

    private final ProtoFrames frames = new ProtoFrames();

    /** A decoded command. */
    private record Command(ProtoRequest request, long answeredBelow) implements Request {
        @Override
        public @Nullable String id() {
            return request.id() == 0 ? null : Long.toUnsignedString(request.id());
        }

        @Override
        public String command() {
            return request.command();
        }

        @Override
        public Fields payload() {
            return request.payload();
        }

        @Override
        public @Nullable String traceparent() {
            return request.traceparent();
        }

        @Override
        public @Nullable SessionRequest session(SessionId current) {
            return request.number() == 0 ? null : new SessionRequest(current, request.number(), answeredBelow);
        }

        @Override
        public byte[] alone(SessionId current) {
            return ProtoFrames.frameOf(request, current, answeredBelow);
        }

        @Override
        public Durability durability() {
            if (request.durability() == null && request.replicas() == 0) {
                return Durability.DEFAULT;
            }
            long timeout = request.replicasTimeoutMillis();
            return Durability.of(
                    request.durability(), request.replicas(), timeout == 0 ? Durability.TIMEOUT_MILLIS : timeout);
        }
    }

    @Override
    public String subprotocol() {
        return SUBPROTOCOL;
    }

    @Override
    public boolean isBinary() {
        return true;
    }

    @Override
    public boolean joins() {
        return true;
    }

    @Override
    public Message read(byte[] message) {
        ProtoFrame frame = frames.read(message);
        List<Request> commands = new ArrayList<>(frame.requests().size());
        for (ProtoRequest each : frame.requests()) {
            commands.add(new Command(each, frame.answeredBelow()));
        }
        return new Message(frame.session(), commands);
    }

    @Override
    public ProtoOutput newOutput(int initialBytes) {
        return ProtoOutput.ofAnswers(initialBytes);
    }

    @Override
    public void begin(EncodedOutput out, Request request) {
        var _ = ((ProtoOutput) out).begin(number(request));
    }

    @Override
    public void end(EncodedOutput out, Fields payload) {
        // Protobuf writes lengths first, so nothing follows a result.
    }

    @Override
    public void fail(EncodedOutput out, @Nullable Request request, ErrorCode code, String detail) {
        ((ProtoOutput) out).fail(request == null ? 0 : number(request), code, detail);
    }

    @Override
    public void copies(EncodedOutput out, int count) {
        ((ProtoOutput) out).copies(count);
    }

    @Override
    public Parts large(Request request, Fields payload, LargeBody body) {
        LargeProtoWriter large = new LargeProtoWriter(number(request), body);
        return new Parts() {
            @Override
            public boolean next(EncodedOutput out) {
                return large.next((ProtoOutput) out);
            }

            @Override
            public void close() {
                large.close();
            }
        };
    }

    @Override
    public byte[] eventHead(@Nullable String subscription) {
        return ProtoFrames.eventHead(subscription);
    }

    @Override
    public int eventBytes(byte[] head, LiveEvent event) {
        return ProtoFrames.eventBytes(head, event.proto());
    }

    @Override
    public void writeEvent(ByteBuf target, byte[] head, LiveEvent event) {
        ProtoFrames.event(target, head, event.proto());
    }

    private static long number(Request request) {
        return ((Command) request).request().id();
    }
}
