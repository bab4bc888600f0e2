package io.synap.server.cluster.replica;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.synap.replication.replica.ReplicationLink;
import io.synap.server.core.socket.VertxInternals;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A link over TCP. Each frame follows its length, 32 bits. Thread-safe. Frames that have arrived and are not read yet are
 * limited: above that, the socket is not read.
 */
final class TcpReplicationLink implements ReplicationLink {
    private static final long UNREAD_BYTES_MAX = 4 << 20;
    private static final int LENGTH_BYTES = 4;

    private final NetSocket socket;
    private final Queue<byte[]> arrived = new ConcurrentLinkedQueue<>();
    private final AtomicLong unread = new AtomicLong();
    private final AtomicLong unsent = new AtomicLong();
    private volatile Runnable wake = () -> {};
    private volatile @Nullable String ended;
    private volatile boolean paused;

    // Confined to the socket's event loop.
    private byte[] frame = new byte[LENGTH_BYTES];
    private int filled;
    private boolean inFrame;

    /** Must be called on the socket's event loop, before it reads anything. */
    TcpReplicationLink(NetSocket socket) {
        this.socket = socket;
        socket.handler(this::read);
        socket.exceptionHandler(failed -> end(String.valueOf(failed.getMessage())));
        socket.closeHandler(closed -> end("the connection was closed"));
    }

    private void end(String reason) {
        if (ended == null) {
            ended = reason;
        }
        wake.run();
    }

    private void read(Buffer buffer) {
        int at = 0;
        while (at < buffer.length() && ended == null) {
            int part = Math.min(frame.length - filled, buffer.length() - at);
            buffer.getBytes(at, at + part, frame, filled);
            at += part;
            filled += part;
            if (filled == frame.length) {
                complete();
            }
        }
        if (unread.get() > UNREAD_BYTES_MAX) {
            // In this order, because the reader may have taken everything just before.
            socket.pause();
            paused = true;
            resumeIfRead();
        }
        wake.run();
    }

    private void complete() {
        if (inFrame) {
            unread.addAndGet(frame.length);
            arrived.add(frame);
            frame = new byte[LENGTH_BYTES];
        } else {
            int length = Buffer.buffer(frame).getInt(0);
            if (length <= 0 || length > FRAME_BYTES_MAX) {
                end("the other side is not the replication port of a Synap server");
                socket.close();
                return;
            }
            frame = new byte[length];
        }
        inFrame = !inFrame;
        filled = 0;
    }

    @Override
    public void send(byte[] bytes) {
        unsent.addAndGet(bytes.length);
        ByteBuf length = Unpooled.copyInt(bytes.length);
        // Copied only once, into the memory that the socket takes it from.
        socket.write(VertxInternals.wrap(Unpooled.wrappedBuffer(length, Unpooled.wrappedBuffer(bytes))))
                .onComplete(done -> {
                    unsent.addAndGet(-bytes.length);
                    wake.run();
                });
    }

    @Override
    public long unsentBytes() {
        return unsent.get();
    }

    @Override
    public byte @Nullable [] receive() throws IOException {
        byte[] next = arrived.poll();
        if (next == null) {
            String reason = ended;
            if (reason != null && arrived.isEmpty()) {
                throw new IOException(reason);
            }
            return null;
        }
        unread.addAndGet(-next.length);
        resumeIfRead();
        return next;
    }

    private void resumeIfRead() {
        if (paused && unread.get() < UNREAD_BYTES_MAX / 2) {
            paused = false;
            socket.resume();
        }
    }

    @Override
    public void onChange(Runnable action) {
        wake = action;
        action.run();
    }

    @Override
    public String peer() {
        return socket.remoteAddress() == null ? "?" : socket.remoteAddress().toString();
    }

    @Override
    public void close() {
        var _ = socket.end();
    }
}
