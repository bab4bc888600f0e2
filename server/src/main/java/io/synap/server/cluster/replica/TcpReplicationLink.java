package io.synap.server.cluster.replica;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.synap.replication.replica.ReplicationLink;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A replication link over TCP. Each frame has a 32-bit length prefix. Thread-safe. It applies backpressure by pausing
 * the socket while too many received bytes are unread.
 *
 * <p>Vert.x opens the socket, with TLS if that is configured. The link then replaces the handler of Vert.x, which is
 * bound to one event loop.
 */
final class TcpReplicationLink implements ReplicationLink {
    private static final long UNREAD_BYTES_MAX = 4 << 20;
    private static final int LENGTH_BYTES = 4;
    private static final long MOVE_TIMEOUT_SECONDS = 20;

    private final Channel channel;
    private final String peer;
    private final Queue<byte[]> receivedFrames = new ConcurrentLinkedQueue<>();
    private final AtomicLong unreadBytes = new AtomicLong();
    private final AtomicLong pendingWriteBytes = new AtomicLong();
    private volatile Runnable wake = () -> {};
    private volatile @Nullable String closeReason;
    private volatile boolean paused;

    // Confined to the socket's event loop.
    private byte[] frame = new byte[LENGTH_BYTES];
    private int filledBytes;
    private boolean readingBody;

    /** Must be called on the socket's event loop, before it reads anything. */
    TcpReplicationLink(NetSocket socket) {
        ChannelHandlerContext vertxHandler = VertxInternals.handlerContext(socket);
        this.channel = vertxHandler.channel();
        this.peer =
                socket.remoteAddress() == null ? "?" : socket.remoteAddress().toString();
        channel.pipeline().replace(vertxHandler.handler(), "replication", new Reader());
        var _ = channel.closeFuture().addListener(_ -> markClosed("the connection was closed"));
    }

    /**
     * Moves the socket to the event loop that the calling thread runs. No other thread may send meanwhile. Blocks until
     * the former loop has released the socket. If the move fails, the connection is closed.
     */
    void moveTo(EventLoop loop) {
        if (!channel.deregister().awaitUninterruptibly(MOVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            abort("the event loop for replication does not respond");
            return;
        }
        // If the registration fails, the channel is closed.
        var _ = loop.register(channel);
        // The former loop may have been waiting for space in the socket's send buffer.
        channel.flush();
    }

    /** Whether the socket is open. After {@link #close}, it stays open until all frames are sent. */
    boolean isOpen() {
        return channel.isOpen();
    }

    private void abort(String reason) {
        markClosed(reason);
        var _ = channel.close();
    }

    private void markClosed(String reason) {
        if (closeReason == null) {
            closeReason = reason;
        }
        wake.run();
    }

    private void read(ByteBuf buffer) {
        while (buffer.isReadable() && closeReason == null) {
            int copyLength = Math.min(frame.length - filledBytes, buffer.readableBytes());
            buffer.readBytes(frame, filledBytes, copyLength);
            filledBytes += copyLength;
            if (filledBytes == frame.length) {
                onBufferFilled();
            }
        }
        if (unreadBytes.get() > UNREAD_BYTES_MAX) {
            // Check again after pausing, because the reader may have just drained the queue.
            channel.config().setAutoRead(false);
            paused = true;
            resumeIfDrained();
        }
        wake.run();
    }

    private void onBufferFilled() {
        if (readingBody) {
            unreadBytes.addAndGet(frame.length);
            receivedFrames.add(frame);
            frame = new byte[LENGTH_BYTES];
        } else {
            int length = ByteBuffer.wrap(frame).getInt();
            if (length <= 0 || length > FRAME_BYTES_MAX) {
                abort("the other side is not the replication port of a Synap server");
                return;
            }
            frame = new byte[length];
        }
        readingBody = !readingBody;
        filledBytes = 0;
    }

    @Override
    public void send(byte[] bytes) {
        pendingWriteBytes.addAndGet(bytes.length);
        ByteBuf length = Unpooled.copyInt(bytes.length);
        // Wrap the bytes, so that they are copied only once, into the socket's direct buffer.
        var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(length, Unpooled.wrappedBuffer(bytes)))
                .addListener(_ -> {
                    if (pendingWriteBytes.getAndAdd(-bytes.length) >= UNSENT_BYTES_MAX) {
                        wake.run();
                    }
                });
    }

    @Override
    public long unsentBytes() {
        return pendingWriteBytes.get();
    }

    @Override
    public byte @Nullable [] receive() throws IOException {
        byte[] next = receivedFrames.poll();
        if (next == null) {
            String reason = closeReason;
            if (reason != null && receivedFrames.isEmpty()) {
                throw new IOException(reason);
            }
            return null;
        }
        unreadBytes.addAndGet(-next.length);
        resumeIfDrained();
        return next;
    }

    private void resumeIfDrained() {
        if (paused && unreadBytes.get() < UNREAD_BYTES_MAX / 2) {
            paused = false;
            channel.config().setAutoRead(true);
        }
    }

    @Override
    public void onChange(Runnable action) {
        wake = action;
        action.run();
    }

    @Override
    public String peer() {
        return peer;
    }

    @Override
    public void close() {
        if (channel.isOpen()) {
            var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
    }

    private final class Reader extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            read(bytes);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable error) {
            abort(String.valueOf(error.getMessage()));
        }
    }
}
