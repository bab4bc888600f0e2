package io.synap.server.transport.resp.limit;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.ReplyPart;
import io.synap.server.transport.resp.codec.ReplyPart.LargeRange;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The output of one connection that the socket cannot get yet: it is not synced, it is a large value that is copied at
 * the socket's speed, or it follows such output. Confined to the connection's event loop. The order never changes.
 */
public final class PendingOutputQueue {
    private static final int CHUNK_BYTES = 64 * 1024;
    /** The maximum size that is written to the channel at once; the rest follows when the socket is writable. */
    private static final long DRAINED_BYTES = 1024 * 1024;

    /** A part, and the log position that must be synced before it is sent. */
    private record Held(ReplyPart part, long position) {}

    private final ArrayDeque<Held> queue = new ArrayDeque<>();
    private long bytes;
    /** The part of it in buffers. */
    private long textBytes;
    /** The sent part of the first element, if that is a large value. */
    private int sent;
    /** The output of the current call of {@link #drain}. */
    private long written;

    public void add(List<ReplyPart> parts, long position) {
        for (ReplyPart each : parts) {
            ReplyPart part = position == 0 ? each : fitted(each);
            queue.add(new Held(part, position));
            bytes += part.bytes();
            textBytes += textBytes(part);
        }
    }

    /** Output that waits for an fsync should not take much more memory than its size. */
    private static ReplyPart fitted(ReplyPart part) {
        return part instanceof ReplyPart.Text text
                ? new ReplyPart.Text(ConnectionBufferAccounting.fitted(text.buffer()))
                : part;
    }

    private static long textBytes(ReplyPart part) {
        return part instanceof ReplyPart.Text ? part.bytes() : 0;
    }

    public boolean isEmpty() {
        return queue.isEmpty();
    }

    public int count() {
        return queue.size();
    }

    public long bytes() {
        return bytes;
    }

    long textBytes() {
        return textBytes;
    }

    /** Writes output that may be sent, up to the capacity of the channel, and returns its size; the caller flushes. */
    public long drain(ChannelHandlerContext context, long synced) {
        written = 0;
        Held head = queue.peek();
        long least = bytes - DRAINED_BYTES;
        while (head != null
                && head.position() <= synced
                && (context.channel().isWritable() || (head.part() instanceof ReplyPart.Text && bytes > least))) {
            ReplyPart part = head.part();
            long partBytes = part.bytes();
            long partTextBytes = textBytes(part);
            if (write(part, context)) {
                queue.remove();
                bytes -= partBytes;
                textBytes -= partTextBytes;
                head = queue.peek();
            }
        }
        return written;
    }

    /** Writes a part or a chunk of it; returns whether all of it is written. */
    private boolean write(ReplyPart part, ChannelHandlerContext context) {
        return switch (part) {
            case ReplyPart.Text text -> {
                written += text.bytes();
                ByteBuf ready = ConnectionBufferAccounting.forSocket(text.buffer(), context.channel());
                var _ = context.write(ready, context.voidPromise());
                yield true;
            }
            case LargeRange range -> writeChunk(range, context);
            case ReplyPart.Streamed rest -> {
                boolean more = rest.fill();
                rest.chunk().take().forEach(text -> write(text, context));
                if (!more) {
                    rest.release();
                }
                yield !more;
            }
        };
    }

    private boolean writeChunk(LargeRange range, ChannelHandlerContext context) {
        int length = Math.min(CHUNK_BYTES, range.length() - sent);
        ByteBuf chunk = context.alloc().directBuffer(length);
        range.value().copy(range.from() + sent, length, DirectBufferAddresses.of(chunk));
        chunk.writerIndex(length);
        var _ = context.write(chunk, context.voidPromise());
        sent += length;
        written += length;
        if (sent < range.length()) {
            return false;
        }
        sent = 0;
        range.release();
        return true;
    }

    /** Drops all output. */
    public void release() {
        for (Held held : queue) {
            held.part().release();
        }
        queue.clear();
        bytes = 0;
        textBytes = 0;
    }
}
