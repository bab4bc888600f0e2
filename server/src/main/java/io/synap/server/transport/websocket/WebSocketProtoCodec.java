package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.dispatch.DurabilityRequirement;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.RequestAttempt;
import io.synap.server.core.value.BufferedResultEncoder;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.LargeProtoWriter;
import io.synap.server.core.value.LargeValueBody;
import io.synap.server.core.value.ProtoFrame;
import io.synap.server.core.value.ProtoFrameCodec;
import io.synap.server.core.value.ProtoRequest;
import io.synap.server.core.value.ProtoResultEncoder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code synap.v1.proto}: each message is a frame of {@code synap/v1/synap.proto}, with any number of commands, or of
 * replies and events. Thread-safe.
 */
final class WebSocketProtoCodec implements SubprotocolCodec {
    static final String SUBPROTOCOL = "synap.v1.proto";

    /** A decoded command. */
    private record Command(ProtoRequest request, long answeredBelow) implements Request {
        @Override
        public @Nullable String id() {
            return request.id() == 0 ? null : Long.toUnsignedString(request.id());
        }

        /** The ids of binary requests are unique only within their connection. */
        @Override
        public boolean hasGeneratedId() {
            return true;
        }

        @Override
        public String command() {
            return request.command();
        }

        @Override
        public JsonObjectReader payload() {
            return request.payload();
        }

        @Override
        public @Nullable String traceparent() {
            return request.traceparent();
        }

        @Override
        public @Nullable IdempotencySequencer session(IdempotencySessionId current) {
            return request.number() == 0 ? null : new IdempotencySequencer(current, request.number(), answeredBelow);
        }

        @Override
        public RequestAttempt attempt() {
            return RequestAttempt.of(request.retryId(), request.attempt());
        }

        @Override
        public byte[] toSingleMessage(IdempotencySessionId current) {
            return ProtoFrameCodec.frameOf(request, current, answeredBelow);
        }

        @Override
        public DurabilityRequirement durability() {
            if (request.durability() == null && request.replicas() == 0) {
                return DurabilityRequirement.DEFAULT;
            }
            long timeout = request.replicasTimeoutMillis();
            return DurabilityRequirement.of(
                    request.durability(),
                    request.replicas(),
                    timeout == 0 ? DurabilityRequirement.DEFAULT_TIMEOUT_MILLIS : timeout);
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
    public boolean supportsBatching() {
        return true;
    }

    @Override
    public Message read(byte[] message) {
        ProtoFrame frame = ProtoFrame.read(message);
        List<Request> commands = new ArrayList<>(frame.requests().size());
        for (ProtoRequest request : frame.requests()) {
            commands.add(new Command(request, frame.answeredBelow()));
        }
        return new Message(frame.session(), commands);
    }

    @Override
    public ProtoResultEncoder newOutput(int initialBytes) {
        return ProtoResultEncoder.forResponses(initialBytes);
    }

    @Override
    public void begin(BufferedResultEncoder out, Request request) {
        var _ = ((ProtoResultEncoder) out).beginResponse(requestId(request));
    }

    @Override
    public void end(BufferedResultEncoder out) {
        // No field of an answer follows its payload.
    }

    @Override
    public void fail(BufferedResultEncoder out, @Nullable Request request, ErrorCode code, String detail) {
        ((ProtoResultEncoder) out).replaceWithError(request == null ? 0 : requestId(request), code, detail);
    }

    @Override
    public void addReplicaAcks(BufferedResultEncoder out, int count) {
        ((ProtoResultEncoder) out).addReplicaAcks(count);
    }

    @Override
    public ChunkedReply largeReply(Request request, LargeValueBody body) {
        LargeProtoWriter large = new LargeProtoWriter(requestId(request), body);
        return new ChunkedReply() {
            @Override
            public boolean next(BufferedResultEncoder out) {
                return large.writeNext((ProtoResultEncoder) out);
            }

            @Override
            public void close() {
                large.close();
            }
        };
    }

    @Override
    public byte[] eventHead(@Nullable String subscription) {
        return ProtoFrameCodec.eventHead(subscription);
    }

    @Override
    public int eventBytes(byte[] head, SubscriptionEvent event) {
        return ProtoFrameCodec.eventBytes(head, event.proto());
    }

    @Override
    public void writeEvent(ByteBuf target, byte[] head, SubscriptionEvent event) {
        ProtoFrameCodec.event(target, head, event.proto());
    }

    private static long requestId(Request request) {
        return ((Command) request).request().id();
    }
}
