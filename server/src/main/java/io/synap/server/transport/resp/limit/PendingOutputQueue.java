package io.synap.server.transport.resp.limit;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.MallocBuffer;
import io.synap.server.transport.resp.codec.ReplyPart;
import io.synap.server.transport.resp.codec.ReplyPart.LargeRange;
import java.util.ArrayDeque;
import java.util.List;

/**
 * A FIFO queue for the output of one connection that cannot be written to the socket yet. A part waits here if its log
 * position is not synced, if it is a large value that is copied at the socket's speed, or if it follows such a part.
 * Confined to the connection's event loop.
 */
public final class PendingOutputQueue {
    private static final int CHUNK_BYTES = 64 * 1024;
    /** The maximum size that is written to the channel at once; the rest follows when the socket is writable. */
    private static final long DRAIN_BYTES_MAX = 1024 * 1024;

    /** A part, and the log position that must be synced before it is sent. */
    private record PendingPart(ReplyPart part, long position) {}

    private final ArrayDeque<PendingPart> queue = new ArrayDeque<>();
    private long bytes;
    /** The part of {@link #bytes} that is in buffers, as opposed to references to stored data. */
    private long textBytes;
    /** The bytes of the first part that were already sent, if it is a large value. */
    private int headSentBytes;
    /** The bytes that the current call of {@link #drain} has written. */
    private long writtenBytes;

    public void add(List<ReplyPart> parts, long position) {
        for (ReplyPart original : parts) {
            ReplyPart part = position == 0 ? original : compacted(original);
            queue.add(new PendingPart(part, position));
            bytes += part.bytes();
            textBytes += textBytes(part);
        }
    }

    /** Compacts a part, so that output that waits for an fsync does not use much more memory than its size. */
    private static ReplyPart compacted(ReplyPart part) {
        return part instanceof ReplyPart.Text text
                ? new ReplyPart.Text(ConnectionBufferAccounting.compactIfMostlyEmpty(text.buffer()))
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
    public long drain(ChannelHandlerContext context, long committedPosition) {
        writtenBytes = 0;
        PendingPart head = queue.peek();
        long remainingBytesMin = bytes - DRAIN_BYTES_MAX;
        // Buffered parts already occupy memory, so up to DRAIN_BYTES_MAX of them are written even to a full channel.
        // Other parts wait until it is writable.
        while (head != null
                && head.position() <= committedPosition
                && (context.channel().isWritable()
                        || (head.part() instanceof ReplyPart.Text && bytes > remainingBytesMin))) {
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
        return writtenBytes;
    }

    /** Writes a part or a chunk of it; returns whether all of it is written. */
    private boolean write(ReplyPart part, ChannelHandlerContext context) {
        return switch (part) {
            case ReplyPart.Text text -> {
                writtenBytes += text.bytes();
                ByteBuf ready = ConnectionBufferAccounting.compactIfSocketNearlyFull(text.buffer(), context.channel());
                var _ = context.write(ready, context.voidPromise());
                yield true;
            }
            case LargeRange range -> writeChunk(range, context);
            case ReplyPart.Streamed streamed -> {
                boolean more = streamed.fill();
                streamed.chunk().takeParts().forEach(text -> write(text, context));
                if (!more) {
                    streamed.release();
                }
                yield !more;
            }
        };
    }

    private boolean writeChunk(LargeRange range, ChannelHandlerContext context) {
        int length = Math.min(CHUNK_BYTES, range.length() - headSentBytes);
        ByteBuf chunk = MallocBuffer.allocate(context.alloc(), length);
        range.value().copy(range.from() + headSentBytes, length, DirectBufferAddresses.of(chunk));
        chunk.writerIndex(length);
        var _ = context.write(chunk, context.voidPromise());
        headSentBytes += length;
        writtenBytes += length;
        if (headSentBytes < range.length()) {
            return false;
        }
        headSentBytes = 0;
        range.release();
        return true;
    }

    /** Drops all output. */
    public void release() {
        for (PendingPart held : queue) {
            held.part().release();
        }
        queue.clear();
        bytes = 0;
        textBytes = 0;
    }
}
