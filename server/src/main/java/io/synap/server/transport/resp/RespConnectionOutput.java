package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.DuplexChannel;
import io.synap.server.transport.resp.codec.ReplyPart;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import io.synap.server.transport.resp.limit.PendingOutputQueue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The output of one connection in order: replies and published messages. Some of it may be held until a log position is
 * synced. Confined to the connection's event loop.
 */
final class RespConnectionOutput {
    private static final ChannelFutureListener END_OUTPUT = RespConnectionOutput::endOutput;

    private final RespEventLoop loop;
    private final ChannelHandlerContext context;
    private final RespClientState client;
    private @Nullable PendingOutputQueue held;
    private boolean unflushed;

    /** The number of reasons to hold all output. */
    private int pauseCount;

    private @Nullable RelayFrameEncoder frameEncoder;

    RespConnectionOutput(RespEventLoop loop, ChannelHandlerContext context, RespClientState client) {
        this.loop = loop;
        this.context = context;
        this.client = client;
    }

    @Nullable
    PendingOutputQueue held() {
        return held;
    }

    void pause() {
        pauseCount++;
    }

    void unpause() {
        pauseCount--;
    }

    boolean isPaused() {
        return pauseCount > 0;
    }

    void frameWith(RelayFrameEncoder encoder) {
        context.pipeline().addBefore("resp", "frames", encoder);
        frameEncoder = encoder;
    }

    /**
     * Takes the content of a reply. Returns false if it was written. If true, it is held after earlier output until the
     * log position is synced, and {@link #drain} may write it.
     */
    boolean deliver(RespReplyEncoder reply, long awaitedPosition) {
        if (held == null && awaitedPosition == 0 && pauseCount == 0) {
            ByteBuf buffer = reply.takeSingleSegment();
            if (buffer != null) {
                write(buffer);
                return false;
            }
            if (reply.bytes() == 0) {
                return false;
            }
        }
        List<ReplyPart> parts = reply.takeParts();
        if (parts.isEmpty()) {
            return false;
        }
        hold(parts, awaitedPosition);
        return true;
    }

    /** Sends push messages after all earlier output. Takes ownership of the buffer. */
    void push(ByteBuf messages) {
        if (held == null && pauseCount == 0) {
            write(messages);
        } else {
            hold(List.of(new ReplyPart.Text(messages)), 0);
        }
    }

    /** Pushes an error line that is not the reply to a command. */
    void error(String line) {
        push(ByteBufUtil.writeAscii(context.alloc(), "-" + line + "\r\n"));
    }

    private void hold(List<ReplyPart> parts, long position) {
        PendingOutputQueue output = held;
        if (output == null) {
            output = new PendingOutputQueue();
            held = output;
        }
        output.add(parts, position);
    }

    private void write(ByteBuf buffer) {
        ByteBuf ready = ConnectionBufferAccounting.compactIfSocketNearlyFull(buffer, context.channel());
        recordSent(ready.readableBytes());
        var _ = context.write(ready, context.voidPromise());
        unflushed = true;
    }

    private void recordSent(long bytes) {
        client.addBytesOut(bytes);
        loop.metrics().recordBytesSent(bytes);
        loop.counters().sentBytes += bytes;
    }

    boolean isUnflushed() {
        return unflushed;
    }

    /** Flushes written output to the socket; returns whether there was any. */
    boolean flush() {
        boolean wrote = (frameEncoder != null && held == null && frameEncoder.writeCheckpoint()) || unflushed;
        if (wrote) {
            unflushed = false;
            context.flush();
        }
        return wrote;
    }

    /** Writes held output that may be sent; returns whether nothing is held any more. */
    boolean drain() {
        PendingOutputQueue output = held;
        if (output == null || pauseCount > 0) {
            return false;
        }
        long bytes = output.drain(context, loop.node().committedPosition());
        if (bytes > 0) {
            recordSent(bytes);
            unflushed = true;
        }
        if (output.isEmpty()) {
            held = null;
        }
        return held == null;
    }

    long heldBytes() {
        return held == null ? 0 : held.bytes();
    }

    /** Whether the limit of held output is reached, so that requests must wait. */
    boolean isFull() {
        PendingOutputQueue output = held;
        return output != null
                && (output.count() > loop.settings().heldBatchesMax()
                        || output.bytes() > loop.settings().heldBytesMax());
    }

    /**
     * Closes the connection once everything written is sent.
     *
     * @param onlyOutput whether to close only this side, because the client may still be sending
     */
    void closeWhenSent(boolean onlyOutput) {
        unflushed = false;
        context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(onlyOutput ? END_OUTPUT : ChannelFutureListener.CLOSE);
    }

    private static void endOutput(ChannelFuture sent) {
        if (sent.isSuccess() && sent.channel() instanceof DuplexChannel duplex) {
            var _ = duplex.shutdownOutput();
        } else {
            var _ = sent.channel().close();
        }
    }

    /** Drops held output. */
    void release() {
        PendingOutputQueue output = held;
        held = null;
        if (output != null) {
            output.release();
        }
    }
}
