package io.synap.server.core.value;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.util.ArrayList;
import java.util.List;

/**
 * A protobuf frame from a client: a batch of requests. Confined to one thread at a time.
 *
 * @param requests in the order of the frame
 * @param session the idempotency session, within which the server deduplicates retries by request number; NONE if
 *     the frame has none
 * @param answeredBelow the client has received the replies to all requests of the session that are numbered below
 *     this; 0 if unknown
 */
public record ProtoFrame(List<ProtoRequest> requests, IdempotencySessionId session, long answeredBelow) {
    /** The maximum number of requests in a frame. It limits the memory of requests that are almost empty. */
    public static final int REQUESTS_MAX = 10_000;

    static final ProtobufReader.Policy POLICY =
            new ProtobufReader.Policy(/* strictUtf8= */ true, ProtoFrame::malformed);

    /** Larger frames are read on a worker thread, which also parses their arguments. */
    private static final int LAZY_PARSE_BYTES_MAX = 256 * 1024;

    /**
     * Reads a frame. The arguments of a request are parsed when they are needed.
     *
     * @param frame must not change while the requests are in use
     * @throws SynapException MALFORMED
     */
    public static ProtoFrame read(byte[] frame) {
        List<ProtoRequest> requests = new ArrayList<>();
        IdempotencySessionId session = IdempotencySessionId.NONE;
        long answeredBelow = 0;
        ProtobufReader in = new ProtobufReader(frame, 0, frame.length, POLICY);
        while (in.hasMore()) {
            int tag = in.readTag();
            if (tag == ProtobufTags.FRAME_REQUEST) {
                if (requests.size() == REQUESTS_MAX) {
                    throw malformed("it has more than " + REQUESTS_MAX + " requests");
                }
                int outerLimit = in.enterMessage(in.readLength());
                int begin = in.position();
                in.leaveMessage(outerLimit);
                requests.add(new ProtoRequest(frame, begin, in.position()));
            } else if (tag == ProtobufTags.FRAME_SESSION) {
                session = id(in.readBytes(), "a session");
            } else if (tag == ProtobufTags.FRAME_ANSWERED_BELOW) {
                answeredBelow = in.readVarint();
            } else {
                in.skipField(tag);
            }
        }
        if (frame.length > LAZY_PARSE_BYTES_MAX) {
            requests.forEach(ProtoRequest::parseEagerly);
        }
        return new ProtoFrame(requests, session, answeredBelow);
    }

    /**
     * Parses a 16-byte ID. An empty array gives NONE.
     *
     * @param subject names the field in the error message
     */
    static IdempotencySessionId id(byte[] id, String subject) {
        IdempotencySessionId session =
                id.length == IdempotencySessionId.BYTES ? IdempotencySessionId.of(id) : IdempotencySessionId.NONE;
        if (id.length > 0 && session.isNone()) {
            throw malformed(subject + " has 16 bytes, not all of them 0");
        }
        return session;
    }

    static SynapException malformed(String detail) {
        return new SynapException(ErrorCode.MALFORMED, "the frame is not the protobuf expected: " + detail);
    }
}
