package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;

/**
 * The frames of a large reply to a forwarded request, which are sent to the client while the rest still arrives.
 * Confined to its event loop.
 */
final class ForwardedReplyFragments {

    private final ArrayDeque<ByteBuf> frames = new ArrayDeque<>(2);
    private int opcode;
    private boolean complete;
    private boolean truncated;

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

    /**
     * Records that no more fragments will arrive. If the reply is incomplete, no other message may follow it on the
     * connection.
     */
    void truncateIfIncomplete() {
        truncated = !complete;
    }

    boolean isTruncated() {
        return truncated;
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
