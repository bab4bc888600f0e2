package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;

/** A large reply of another group, which is sent to the client while it arrives. Confined to its event loop. */
final class ForwardedReplyFragments {

    private final ArrayDeque<ByteBuf> frames = new ArrayDeque<>(2);
    private int opcode;
    private boolean complete;
    private boolean cut;

    ForwardedReplyFragments(boolean binary) {
        opcode = binary ? WebSocketFrameHeader.BINARY : WebSocketFrameHeader.TEXT;
    }

    void add(byte[] content, boolean last) {
        ByteBuf frame = Unpooled.buffer(WebSocketFrameHeader.BYTES_MAX + content.length);
        WebSocketFrameHeader.write(frame, opcode | (last ? WebSocketFrameHeader.FIN : 0), content.length);
        frames.add(frame.writeBytes(content));
        opcode = WebSocketFrameHeader.CONTINUATION;
        complete = last;
    }

    /** The rest will not arrive, if there is any. No other message may follow. */
    void cut() {
        cut = !complete;
    }

    boolean isCut() {
        return cut;
    }

    /** The next frame to send. There must be one. */
    ByteBuf next() {
        return frames.remove();
    }

    boolean hasFrames() {
        return !frames.isEmpty();
    }

    /** Whether no more frames are added. */
    boolean isComplete() {
        return complete;
    }
}
