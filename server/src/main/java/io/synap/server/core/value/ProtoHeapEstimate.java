package io.synap.server.core.value;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.wire.ProtobufReader;
import io.synap.protocol.wire.ProtobufTags;

/** Estimates the heap memory of a frame's parsed arguments. Confined to its owner. */
final class ProtoHeapEstimate {
    /** Larger than the nesting depth that the parser allows. */
    private static final int DEPTH_MAX = 100;

    private static final int REQUEST_BYTES = 120;
    private static final int ENTRY_BYTES = 90;
    private static final int VALUE_BYTES = 24;
    private static final int TEXT_BYTES = 60;
    private static final int CONTAINER_BYTES = 130;

    private final ProtobufReader in;
    private long bytes;
    private int depth;

    private ProtoHeapEstimate(ProtobufReader in) {
        this.in = in;
    }

    /** The estimate for a frame. If the frame is malformed, the estimate covers the part before the error. */
    static long of(byte[] frame) {
        ProtobufReader requests = new ProtobufReader(frame, 0, frame.length, ProtoFrame.POLICY);
        long sum = frame.length;
        try {
            while (requests.find(ProtobufTags.FRAME_REQUEST)) {
                sum += REQUEST_BYTES + new ProtoHeapEstimate(requests.message()).arguments();
            }
        } catch (SynapException malformed) {
            return sum;
        }
        return sum;
    }

    /** Malformed arguments fail only their request; those of the next one are still parsed. */
    private long arguments() {
        try {
            parts(ProtobufTags.REQUEST_PAYLOAD, true);
        } catch (SynapException malformed) {
            return bytes;
        }
        return bytes;
    }

    /** Scans a message whose fields with this tag are map entries or values. */
    private void fields(int wanted, boolean entries) {
        int outer = in.enter(in.length());
        parts(wanted, entries);
        in.leave(outer);
    }

    private void parts(int wanted, boolean entries) {
        while (in.find(wanted)) {
            if (entries) {
                bytes += ENTRY_BYTES;
                fields(ProtobufTags.VALUE, false);
            } else {
                value();
            }
        }
    }

    private void value() {
        if (++depth > DEPTH_MAX) {
            throw ProtoFrame.malformed("it is nested too deep");
        }
        bytes += VALUE_BYTES;
        int outer = in.enter(in.length());
        while (in.hasMore()) {
            int tag = in.tag();
            if (tag == ProtobufTags.OBJECT || tag == ProtobufTags.LIST) {
                bytes += CONTAINER_BYTES;
                fields(ProtobufTags.ELEMENT, tag == ProtobufTags.OBJECT);
            } else if (tag == ProtobufTags.JSON) {
                bytes += JsonHeapEstimate.bytesOf(in.octets());
            } else {
                bytes += tag == ProtobufTags.TEXT || tag == ProtobufTags.OCTETS ? TEXT_BYTES : 0;
                in.skip(tag);
            }
        }
        in.leave(outer);
        depth--;
    }
}
