package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.MallocBuffer;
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

        /**
         * Checks that this node knows all subscribers in the cluster.
         *
         * @throws io.synap.server.core.node.ShardBusyException while a new leader waits for the subscribers of other
         *     members
         */
        void ensureSubscribersKnown();
    }

    /** The minimum size of a buffer for messages. */
    private static final int BUFFER_BYTES_MIN = 512;

    /** At this size messages are written before the end of the batch. */
    private static final int FLUSH_THRESHOLD_BYTES = 64 * 1024;

    /** The maximum time for which the unread output may exceed a quarter of the limit. */
    private static final long LAGGING_MILLIS_MAX = 60_000;

    protected final RespConnection connection;
    private @Nullable ByteBuf buffer;

    /** The native address of the buffer. */
    private long bufferAddress;

    private int usedBytes;
    private int capacity;

    /** The size of the last batch. */
    private int lastBatchBytes = BUFFER_BYTES_MIN;

    /** The time since which the unread output has exceeded a quarter of the limit; 0 while it does not. */
    private long laggingSinceMillis;

    /**
     * Whether the connection is being closed as a slow consumer. With some Netty transports, messages still arrive for
     * a moment.
     */
    private boolean tooSlow;

    protected RespPushBuffer(RespConnection connection) {
        this.connection = connection;
    }

    /** Ends all subscriptions. */
    public abstract void clear();

    /** Appends the messages that wait for their turn in a broadcast, so that no reply overtakes them. */
    protected abstract void collectPending();

    /** Counts a connection that is closed because its client reads too slowly. */
    protected abstract void countSlowConsumer();

    /** Holds back the output until the leader has registered a subscription change. */
    public void holdOutputUntil(CompletionStage<?> registered) {
        connection.route().holdOutputUntil(registered);
    }

    /** Copies an encoded message. */
    protected final void append(long messageAddress, int length) {
        if (capacity - usedBytes < length) {
            grow(length);
        }
        RawMemory.copy(messageAddress, bufferAddress + usedBytes, length);
        usedBytes += length;
        if (usedBytes >= FLUSH_THRESHOLD_BYTES) {
            flush();
        }
    }

    /** Sends a MONITOR line. The buffer limits of pub/sub messages apply. */
    void send(byte[] line) {
        if (!connection.isClosing()) {
            if (capacity - usedBytes < line.length) {
                grow(line.length);
            }
            RawMemory.copy(line, 0, bufferAddress + usedBytes, line.length);
            usedBytes += line.length;
            flush();
        }
    }

    private void grow(int extraBytes) {
        ByteBuf oldBuffer = buffer;
        long newCapacity = Math.max((long) usedBytes + extraBytes, Math.max(lastBatchBytes, 2L * usedBytes));
        ByteBuf newBuffer = MallocBuffer.allocate(connection.allocator(), Math.toIntExact(newCapacity));
        long target = DirectBufferAddresses.of(newBuffer);
        if (oldBuffer != null) {
            RawMemory.copy(bufferAddress, target, usedBytes);
            oldBuffer.release();
        }
        buffer = newBuffer;
        bufferAddress = target;
        capacity = newBuffer.capacity();
    }

    private @Nullable ByteBuf take() {
        ByteBuf messages = buffer;
        if (messages != null) {
            messages.writerIndex(usedBytes);
            lastBatchBytes = Math.clamp(usedBytes, BUFFER_BYTES_MIN, FLUSH_THRESHOLD_BYTES);
            buffer = null;
            usedBytes = 0;
            capacity = 0;
        }
        return messages;
    }

    /** Writes the collected messages. During a command they follow its reply instead. */
    public void flush() {
        if (!connection.isInBatch()) {
            connection.sendPushMessages(this);
        }
    }

    /** Moves the collected messages to the output, after all earlier output. */
    void writeTo(RespConnectionOutput output) {
        // Messages wait while a reply relayed from the leader is only partly written.
        ByteBuf messages = connection.route().hasPartlyRelayedReply() ? null : take();
        if (messages != null) {
            output.push(messages);
        }
    }

    /** Moves the collected messages to a reply buffer, where they survive a rewind of the reply. */
    void writeTo(RespReplyEncoder reply) {
        collectPending();
        if (buffer == null || connection.route().hasPartlyRelayedReply()) {
            return;
        }
        reply.appendEncodedPushes(bufferAddress, usedBytes);
        release();
    }

    /** Closes the connection, because messages for it were dropped. */
    public void onMessagesDropped() {
        if (!tooSlow) {
            tooSlow = true;
            countSlowConsumer();
            closeAtLimit("the number of messages that can wait for another event loop");
        }
    }

    /** Closes the connection, and logs which limit is exceeded. */
    protected final void closeAtLimit(String limit) {
        connection.onLimitExceeded(new BufferLimitException(limit));
    }

    /**
     * Checks the size of the unread output.
     *
     * @throws BufferLimitException if it exceeds the limit, or a quarter of it for too long
     */
    void checkUnread(long unsentBytes, long nowMillis) {
        long bytes = unsentBytes + usedBytes;
        long bytesMax = connection.loop().settings().pushBytesMax();
        if (tooSlow) {
            return;
        }
        if (bytes <= bytesMax / 4) {
            laggingSinceMillis = 0;
            return;
        }
        if (laggingSinceMillis == 0) {
            laggingSinceMillis = nowMillis;
        }
        if (bytes > bytesMax || nowMillis - laggingSinceMillis > LAGGING_MILLIS_MAX) {
            tooSlow = true;
            countSlowConsumer();
            throw new BufferLimitException("resp.pubsub_buffer_bytes_max");
        }
    }

    /** Ends all subscriptions and releases the buffer after the connection has closed. */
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
