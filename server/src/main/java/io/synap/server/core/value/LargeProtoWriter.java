package io.synap.server.core.value;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Writes a reply whose result is a large value, in slices: first everything before the value, which includes all lengths,
 * and then the value itself. Confined to one event loop. The owner must close it.
 */
public final class LargeProtoWriter {
    private final long request;
    private final LargeValueBody body;
    private final LargeValueSlicer slices;
    private @Nullable ProtoResultEncoder around;

    public LargeProtoWriter(long request, LargeValueBody body) {
        this.request = request;
        this.body = body;
        this.slices = new LargeValueSlicer(body);
    }

    /** Writes the next part, or nothing while the value is checked. Returns true after the last part. */
    public boolean next(ProtoResultEncoder out) {
        if (slices.check()) {
            return false;
        }
        ProtoResultEncoder reply = around;
        if (reply == null) {
            reply = begin();
            around = reply;
            ByteBuf before = Unpooled.buffer();
            reply.copyBefore(before);
            out.raw(before);
        }
        NativeByteString slice = slices.next();
        out.raw(slice.address(), slice.length());
        if (slices.hasNext()) {
            return false;
        }
        ByteBuf after = Unpooled.buffer();
        reply.copyAfter(after);
        out.raw(after);
        return true;
    }

    public void close() {
        body.close();
    }

    private ProtoResultEncoder begin() {
        boolean text = body.form() == LargeValueBody.Form.TEXT && slices.isText();
        ProtoResultEncoder reply = ProtoResultEncoder.ofAnswers(256).begin(request);
        body.frame().before(reply, text);
        reply.leaveOut(text, body.value().length());
        body.frame().after(reply, text);
        return reply;
    }
}
