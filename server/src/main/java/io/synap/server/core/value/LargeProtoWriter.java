package io.synap.server.core.value;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Writes a reply whose result is a large value, in slices: first everything before the value, which includes all lengths,
 * and then the value itself. Confined to one event loop. The owner must close it.
 */
public final class LargeProtoWriter {
    private final long requestId;
    private final LargeValueBody body;
    private final LargeValueSlicer slicer;
    /** The encoded response without the value's bytes; null until the first part is written. */
    private @Nullable ProtoResultEncoder envelope;

    public LargeProtoWriter(long requestId, LargeValueBody body) {
        this.requestId = requestId;
        this.body = body;
        this.slicer = new LargeValueSlicer(body);
    }

    /** Writes the next part, or nothing while the UTF-8 check is still running. Returns true after the last part. */
    public boolean writeNext(ProtoResultEncoder out) {
        if (slicer.checkNextSlices()) {
            return false;
        }
        ProtoResultEncoder response = envelope;
        if (response == null) {
            response = encodeEnvelope();
            envelope = response;
            ByteBuf before = Unpooled.buffer();
            response.copyBeforeGap(before);
            out.appendRaw(before);
        }
        NativeByteString slice = slicer.next();
        out.appendRaw(slice.address(), slice.length());
        if (slicer.hasNext()) {
            return false;
        }
        ByteBuf after = Unpooled.buffer();
        response.copyAfterGap(after);
        out.appendRaw(after);
        return true;
    }

    public void close() {
        body.close();
    }

    private ProtoResultEncoder encodeEnvelope() {
        boolean isText = body.form() == LargeValueBody.Form.TEXT && slicer.isText();
        ProtoResultEncoder response = ProtoResultEncoder.forResponses(256).beginResponse(requestId);
        body.frame().before(response, isText);
        response.reserveGap(isText, body.value().length());
        body.frame().after(response, isText);
        return response;
    }
}
