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
            while (requests.skipToField(ProtobufTags.FRAME_REQUEST)) {
                sum += REQUEST_BYTES + new ProtoHeapEstimate(requests.readMessage()).estimateArguments();
            }
        } catch (SynapException e) {
            return sum;
        }
        return sum;
    }

    /**
     * Estimates one request. Malformed arguments fail only their own request, so the following requests still count.
     */
    private long estimateArguments() {
        try {
            scanFields(ProtobufTags.REQUEST_PAYLOAD, /* areMapEntries= */ true);
        } catch (SynapException e) {
            return bytes;
        }
        return bytes;
    }

    /** Scans a message whose fields with this tag are map entries or values. */
    private void scanMessage(int fieldTag, boolean areMapEntries) {
        int outerLimit = in.enterMessage(in.readLength());
        scanFields(fieldTag, areMapEntries);
        in.leaveMessage(outerLimit);
    }

    private void scanFields(int fieldTag, boolean areMapEntries) {
        while (in.skipToField(fieldTag)) {
            if (areMapEntries) {
                bytes += ENTRY_BYTES;
                scanMessage(ProtobufTags.VALUE, /* areMapEntries= */ false);
            } else {
                scanValue();
            }
        }
    }

    private void scanValue() {
        if (++depth > DEPTH_MAX) {
            throw ProtoFrame.malformed("it is nested too deep");
        }
        bytes += VALUE_BYTES;
        int outerLimit = in.enterMessage(in.readLength());
        while (in.hasMore()) {
            int tag = in.readTag();
            if (tag == ProtobufTags.OBJECT || tag == ProtobufTags.LIST) {
                bytes += CONTAINER_BYTES;
                scanMessage(ProtobufTags.ELEMENT, tag == ProtobufTags.OBJECT);
            } else if (tag == ProtobufTags.JSON) {
                bytes += JsonHeapEstimate.bytesOf(in.readBytes());
            } else {
                bytes += tag == ProtobufTags.TEXT || tag == ProtobufTags.OCTETS ? TEXT_BYTES : 0;
                in.skipField(tag);
            }
        }
        in.leaveMessage(outerLimit);
        depth--;
    }
}
