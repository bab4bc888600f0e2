package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.limit.BufferLimitException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The published messages and MONITOR lines of one connection that are not written yet. The pub/sub family adds the
 * subscriptions. Confined to the connection's event loop.
 *
 * <p>Messages are collected until the end of their batch. During a command of this connection they wait, and follow its
 * reply, so that no message is inside a reply.
 */
public abstract class RespPushBuffer {
    /** Creates the buffers of one event loop. Confined to that loop. */
    public interface Factory {
        RespPushBuffer create(RespConnection connection);

        /** Releases cached memory; called once a second. */
        void trim();

        /** @throws io.synap.server.core.node.ShardBusyException while a new leader waits for the subscribers of other members */
        void ensureSubscribersKnown();
    }

    /** The minimum size of a buffer for messages. */
    private static final int GATHERED_BYTES_MIN = 512;

    /** At this size messages are written before the end of the batch. */
    private static final int GATHERED_BYTES = 64 * 1024;

    /** The maximum time that a quarter of the limit may be unread. */
    private static final long LAGGING_MILLIS_MAX = 60_000;

    protected final RespConnection connection;
    private @Nullable ByteBuf buffered;

    /** The address of the buffer, and its used size. */
    private long start;

    private int used;
    private int capacity;

    /** The size of the last batch. */
    private int lastBatchBytes = GATHERED_BYTES_MIN;

    private long laggingSinceMillis;

    /** Whether the connection is being closed for that. Some transports continue for a moment. */
    private boolean tooSlow;

    protected RespPushBuffer(RespConnection connection) {
        this.connection = connection;
    }

    /** Ends all subscriptions. */
    public abstract void clear();

    /** Counts a connection that is closed because its client reads too slowly. */
    protected abstract void countSlowConsumer();

    /** Holds the output until the leader knows a change of the subscriptions. */
    public void confirmAfter(CompletionStage<?> registered) {
        connection.route().confirmAfter(registered);
    }

    /** Copies an encoded message. */
    protected final void append(long message, int length) {
        if (capacity - used < length) {
            grow(length);
        }
        RawMemory.copy(message, start + used, length);
        used += length;
        if (used >= GATHERED_BYTES) {
            flush();
        }
    }

    /** Sends a line of MONITOR, within the limits of messages. */
    void send(byte[] line) {
        if (!connection.isClosing()) {
            if (capacity - used < line.length) {
                grow(line.length);
            }
            RawMemory.copy(line, 0, start + used, line.length);
            used += line.length;
            flush();
        }
    }

    private void grow(int more) {
        ByteBuf small = buffered;
        long wanted = Math.max((long) used + more, Math.max(lastBatchBytes, 2L * used));
        ByteBuf large = connection.allocator().directBuffer(Math.toIntExact(wanted));
        long target = DirectBufferAddresses.of(large);
        if (small != null) {
            RawMemory.copy(start, target, used);
            small.release();
        }
        buffered = large;
        start = target;
        capacity = large.capacity();
    }

    private @Nullable ByteBuf take() {
        ByteBuf full = buffered;
        if (full != null) {
            full.writerIndex(used);
            lastBatchBytes = Math.clamp(used, GATHERED_BYTES_MIN, GATHERED_BYTES);
            buffered = null;
            used = 0;
            capacity = 0;
        }
        return full;
    }

    /** Writes the collected messages. During a command they follow its reply instead. */
    public void flush() {
        if (!connection.isInBatch()) {
            connection.push(this);
        }
    }

    /** Moves the collected messages to the output, after all earlier output. */
    void writeTo(RespConnectionOutput output) {
        ByteBuf full = connection.route().isInReply() ? null : take();
        if (full != null) {
            output.push(full);
        }
    }

    /** Moves the collected messages to a reply, which keeps them even if it is dropped. */
    void writeTo(RespReplyEncoder reply) {
        if (buffered == null || connection.route().isInReply()) {
            return;
        }
        reply.push(start, used);
        release();
    }

    /** Closes the connection, because messages for it were dropped. */
    public void missed() {
        if (!tooSlow) {
            tooSlow = true;
            countSlowConsumer();
            closeAtLimit("the number of messages that can wait for another event loop");
        }
    }

    /** Closes the connection, and logs which limit is exceeded. */
    protected final void closeAtLimit(String limit) {
        connection.exceeded(new BufferLimitException(limit));
    }

    /**
     * Checks the size of the unread output.
     *
     * @throws BufferLimitException if it exceeds the limit, or a quarter of it for too long
     */
    void checkUnread(long unsentBytes, long nowMillis) {
        long bytes = unsentBytes + used;
        long most = connection.loop().settings().pushBytesMax();
        if (tooSlow) {
            return;
        }
        if (bytes <= most / 4) {
            laggingSinceMillis = 0;
            return;
        }
        if (laggingSinceMillis == 0) {
            laggingSinceMillis = nowMillis;
        }
        if (bytes > most || nowMillis - laggingSinceMillis > LAGGING_MILLIS_MAX) {
            tooSlow = true;
            countSlowConsumer();
            throw new BufferLimitException("resp.pubsub_buffer_bytes_max");
        }
    }

    /** The connection is closed. */
    void end() {
        clear();
        release();
    }

    private void release() {
        ByteBuf dropped = take();
        if (dropped != null) {
            dropped.release();
        }
    }
}
