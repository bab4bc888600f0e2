package io.synap.server.core.value;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the frames of the protobuf API. A frame from the server is a repeated field of messages, each a
 * response or a subscription event, so concatenated messages form a valid frame. Thread-safe.
 */
public final class ProtoFrameCodec {
    /** The encoded size of the success field: its tag and its value. */
    private static final int SUCCESS_BYTES = 2;

    private ProtoFrameCodec() {}

    /** Estimates the heap memory of a frame's parsed arguments. */
    public static long heapBytes(byte[] frame) {
        return ProtoHeapEstimate.of(frame);
    }

    /**
     * Parses the arguments of a request without a frame.
     *
     * @param entries repeated {@code Request.payload}, in the first {@code length} bytes; the caller may reuse the
     *     array
     * @throws SynapException MALFORMED
     */
    public static JsonObjectReader arguments(byte[] entries, int length) {
        JsonNode tree =
                new ProtoArgumentParser(new ProtobufReader(entries, 0, length, ProtoFrame.POLICY)).parsePayload();
        return JsonObjectReader.of(tree);
    }

    /**
     * Encodes a client frame with a single request.
     *
     * @param session the idempotency session, which is written only if the request has a sequence number
     * @param answeredBelow the client has the responses to all requests below this number
     */
    public static byte[] frameOf(ProtoRequest request, IdempotencySessionId session, long answeredBelow) {
        ByteBuf frame = Unpooled.buffer();
        if (request.number() != 0 && !session.isNone()) {
            writeField(frame, ProtobufTags.FRAME_SESSION, session.toArray());
            writeVarint(frame.writeByte(ProtobufTags.FRAME_ANSWERED_BELOW), answeredBelow);
        }
        writeField(frame, ProtobufTags.FRAME_REQUEST, request.encoded());
        return ByteBufUtil.getBytes(frame);
    }

    /** Writes the header that precedes the payload of a successful response. */
    static void writeResponseHeader(ByteBuf target, long id, int payloadBytes) {
        int idBytes = id == 0 ? 0 : 1 + ProtoResultEncoder.varintBytes(id);
        writeMessageHeader(target, ProtobufTags.MESSAGE_ANSWER, Math.addExact(idBytes + SUCCESS_BYTES, payloadBytes));
        if (id != 0) {
            target.writeByte(ProtobufTags.ANSWER_ID);
            writeVarint(target, id);
        }
        target.writeByte(ProtobufTags.ANSWER_SUCCESS);
        target.writeByte(1);
    }

    /** Returns the length of a successful response, including its header. */
    static int responseBytes(long id, int payloadBytes) {
        int idBytes = id == 0 ? 0 : 1 + ProtoResultEncoder.varintBytes(id);
        return fieldBytes(fieldBytes(Math.addExact(idBytes + SUCCESS_BYTES, payloadBytes)));
    }

    /** Writes an error reply. */
    static void writeError(ByteBuf target, long id, String code, String error) {
        byte[] codeText = code.getBytes(StandardCharsets.UTF_8);
        byte[] errorText = error.getBytes(StandardCharsets.UTF_8);
        int idBytes = id == 0 ? 0 : 1 + ProtoResultEncoder.varintBytes(id);
        writeMessageHeader(
                target,
                ProtobufTags.MESSAGE_ANSWER,
                idBytes + fieldBytes(codeText.length) + fieldBytes(errorText.length));
        if (id != 0) {
            target.writeByte(ProtobufTags.ANSWER_ID);
            writeVarint(target, id);
        }
        writeField(target, ProtobufTags.ANSWER_CODE, codeText);
        writeField(target, ProtobufTags.ANSWER_ERROR, errorText);
    }

    /** Encodes the subscription's name, with which each of its events starts; empty if the name is null. */
    public static byte[] eventHead(@Nullable String subscription) {
        if (subscription == null) {
            return new byte[0];
        }
        byte[] name = subscription.getBytes(StandardCharsets.UTF_8);
        ByteBuf head = Unpooled.buffer(fieldBytes(name.length));
        writeField(head, ProtobufTags.EVENT_SUBSCRIPTION, name);
        return ByteBufUtil.getBytes(head);
    }

    /** The size that {@link #event(ByteBuf, byte[], byte[])} writes. */
    public static int eventBytes(byte[] head, byte[] event) {
        return fieldBytes(fieldBytes(Math.addExact(head.length, event.length)));
    }

    /** Writes an event of a subscription. */
    public static void event(ByteBuf target, byte[] head, byte[] event) {
        writeMessageHeader(target, ProtobufTags.MESSAGE_EVENT, Math.addExact(head.length, event.length));
        target.writeBytes(head).writeBytes(event);
    }

    /** Encodes an event without the name of its subscription, so that all subscriptions can share the bytes. */
    public static byte[] event(String type, @Nullable String cursor, ProtoResultEncoder members) {
        byte[] typeText = type.getBytes(StandardCharsets.UTF_8);
        byte[] cursorText = cursor == null ? new byte[0] : cursor.getBytes(StandardCharsets.UTF_8);
        ByteBuf event = Unpooled.buffer(fieldBytes(typeText.length) + fieldBytes(cursorText.length) + members.size());
        writeField(event, ProtobufTags.EVENT_TYPE, typeText);
        if (cursor != null) {
            writeField(event, ProtobufTags.EVENT_CURSOR, cursorText);
        }
        members.copyTo(event);
        return ByteBufUtil.getBytes(event);
    }

    /**
     * Writes two nested field headers: that of the message in the frame, and that of the response or event in the
     * message.
     */
    private static void writeMessageHeader(ByteBuf target, int bodyTag, int length) {
        target.writeByte(ProtobufTags.FRAME_MESSAGE);
        writeVarint(target, fieldBytes(length));
        target.writeByte(bodyTag);
        writeVarint(target, length);
    }

    /** Returns the encoded size of a length-delimited field: a one-byte tag, the length and the content. */
    private static int fieldBytes(int length) {
        return Math.addExact(1 + ProtoResultEncoder.varintBytes(length), length);
    }

    private static void writeField(ByteBuf target, int tag, byte[] content) {
        target.writeByte(tag);
        writeVarint(target, content.length);
        target.writeBytes(content);
    }

    private static void writeVarint(ByteBuf target, long value) {
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            target.writeByte((int) (rest | 0x80));
            rest >>>= 7;
        }
        target.writeByte((int) rest);
    }
}
