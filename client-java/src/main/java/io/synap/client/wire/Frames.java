package io.synap.client.wire;

import io.synap.client.error.SynapClientException;
import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;
import java.nio.charset.StandardCharsets;

/**
 * Encodes the client's protobuf frames and decodes the server's. A frame carries a batch of requests, or of responses
 * and subscription events. Stateless.
 */
public final class Frames {
    /** Receives the contents of a frame in order; arguments are valid only during the call. */
    public interface Receiver {
        void answer(long id, WireValue payload);

        void failure(long id, SynapClientException reason);

        void event(WireEvent event);
    }

    static final ProtobufReader.Policy POLICY =
            new ProtobufReader.Policy(/* strictUtf8= */ false, BadFrameException::new);

    private static final byte[] NONE = {};
    private static final byte[] FSYNC = {'f', 's', 'y', 'n', 'c'};

    private Frames() {}

    /** Encodes a command's name. */
    public static byte[] command(String name) {
        return name.getBytes(StandardCharsets.UTF_8);
    }

    /** Appends a request without a trace context. */
    public static void request(WireWriter frame, long id, byte[] command, Arguments arguments, long sequence) {
        request(frame, id, command, arguments, sequence, NONE);
    }

    /** Appends a request whose durability the server's configuration decides. */
    public static void request(
            WireWriter frame, long id, byte[] command, Arguments arguments, long sequence, byte[] traceparent) {
        request(frame, id, command, arguments, sequence, traceparent, NONE);
    }

    /** Encodes the durability requirement of a request. */
    public static byte[] durability(boolean disk, int replicas, long timeoutMillis) {
        WireWriter fields = new WireWriter(32);
        if (disk) {
            fields.field(ProtobufTags.REQUEST_DURABILITY, FSYNC);
        }
        if (replicas > 0) {
            fields.octet(ProtobufTags.REQUEST_REPLICAS);
            fields.varint(replicas);
            fields.octet(ProtobufTags.REQUEST_REPLICAS_TIMEOUT);
            fields.varint(timeoutMillis);
        }
        return fields.toArray();
    }

    /**
     * Appends a request to a frame.
     *
     * @param sequence the session sequence number by which the server deduplicates retries; 0 for none
     * @param traceparent the call's trace context; empty for none
     * @param durability see {@link #durability}
     */
    public static void request(
            WireWriter frame,
            long id,
            byte[] command,
            Arguments arguments,
            long sequence,
            byte[] traceparent,
            byte[] durability) {
        request(frame, id, command, arguments, sequence, traceparent, durability, 0, NONE);
    }

    /**
     * Appends one attempt of a request that can be retried.
     *
     * @param attempt the attempt number, starting at 1; 0 for none
     * @param retryId the 16 bytes that identify all attempts of a write that has no sequence number; empty for none
     */
    public static void request(
            WireWriter frame,
            long id,
            byte[] command,
            Arguments arguments,
            long sequence,
            byte[] traceparent,
            byte[] durability,
            int attempt,
            byte[] retryId) {
        // The size is computed first, because it precedes the fields. Each 1 is the tag byte of a varint field.
        int length = 1
                + WireWriter.varintBytes(id)
                + WireWriter.fieldBytes(command.length)
                + arguments.size()
                + (sequence == 0 ? 0 : 1 + WireWriter.varintBytes(sequence))
                + (traceparent.length == 0 ? 0 : WireWriter.fieldBytes(traceparent.length))
                + (attempt == 0 ? 0 : 1 + WireWriter.varintBytes(attempt))
                + (retryId.length == 0 ? 0 : WireWriter.fieldBytes(retryId.length))
                + durability.length;
        frame.head(ProtobufTags.FRAME_REQUEST, length);
        frame.octet(ProtobufTags.REQUEST_ID);
        frame.varint(id);
        frame.field(ProtobufTags.REQUEST_COMMAND, command);
        arguments.writeTo(frame);
        if (sequence != 0) {
            frame.octet(ProtobufTags.REQUEST_NUMBER);
            frame.varint(sequence);
        }
        if (traceparent.length > 0) {
            frame.field(ProtobufTags.REQUEST_TRACEPARENT, traceparent);
        }
        frame.raw(durability, 0, durability.length);
        if (attempt != 0) {
            frame.octet(ProtobufTags.REQUEST_ATTEMPT);
            frame.varint(attempt);
        }
        if (retryId.length > 0) {
            frame.field(ProtobufTags.REQUEST_RETRY_ID, retryId);
        }
    }

    /**
     * Adds the ID of the deduplication session to which the frame's sequence numbers belong, and the sequence number
     * below which all calls were answered.
     */
    public static void session(WireWriter frame, byte[] session, long answeredBelow) {
        frame.field(ProtobufTags.FRAME_SESSION, session);
        frame.octet(ProtobufTags.FRAME_ANSWERED_BELOW);
        frame.varint(answeredBelow);
    }

    /**
     * Reads a frame from the server.
     *
     * @throws BadFrameException if it is invalid
     */
    public static void read(byte[] bytes, int from, int to, Receiver receiver) {
        ProtobufReader in = new ProtobufReader(bytes, from, to, POLICY);
        while (in.skipToField(ProtobufTags.FRAME_MESSAGE)) {
            readServerMessage(in.readMessage(), receiver);
        }
    }

    /**
     * Reads a command's result without a frame: the field {@code payload} of an answer, in the first bytes of an array.
     *
     * @throws BadFrameException if it is invalid
     */
    public static WireValue payload(byte[] bytes, int length) {
        ProtobufReader in = new ProtobufReader(bytes, 0, length, POLICY);
        WireValue payload = WireValue.NULL;
        while (in.skipToField(ProtobufTags.ANSWER_PAYLOAD)) {
            payload = WireValue.read(in);
        }
        return payload;
    }

    private static void readServerMessage(ProtobufReader in, Receiver receiver) {
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.MESSAGE_ANSWER -> answer(in.readMessage(), receiver);
                case ProtobufTags.MESSAGE_EVENT -> receiver.event(WireEvent.read(in.readMessage()));
                default -> in.skipField(tag);
            }
        }
    }

    private static void answer(ProtobufReader in, Receiver receiver) {
        long id = 0;
        boolean success = false;
        WireValue payload = WireValue.NULL;
        String code = "";
        String error = "";
        while (in.hasMore()) {
            int tag = in.readTag();
            switch (tag) {
                case ProtobufTags.ANSWER_ID -> id = in.readVarint();
                case ProtobufTags.ANSWER_SUCCESS -> success = in.readVarint() != 0;
                case ProtobufTags.ANSWER_PAYLOAD -> payload = WireValue.read(in);
                case ProtobufTags.ANSWER_CODE -> code = in.readString();
                case ProtobufTags.ANSWER_ERROR -> error = in.readString();
                default -> in.skipField(tag);
            }
        }
        if (success) {
            receiver.answer(id, payload);
        } else {
            receiver.failure(id, SynapClientException.ofServer(code, error));
        }
    }
}
