package io.synap.server.transport.resp.limit;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.node.DataNode;
import io.synap.server.transport.resp.codec.MallocBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for one connection's buffers in the budget that all connections share. The buffers are an incomplete
 * request, a reply that is being built, and replies that the client has not read. Confined to the connection's event
 * loop, except where noted.
 *
 * <p>When memory is low, connections with large buffers get backpressure. One connection at a time may still grow, with
 * a {@link BufferOvercommitPermit}, so that some request always completes and frees its memory.
 */
public final class ConnectionBufferAccounting {
    /** Unsent output up to this size never makes requests wait. */
    public static final int UNSENT_BYTES = 128 * 1024;

    /** Connections with less than this do not wait when the buffers of all connections are full. */
    public static final int BACKPRESSURE_EXEMPT_BYTES = 16 * 1024;

    /**
     * The maximum size of one request or queued transaction, as a multiple of the shared budget. It bounds the
     * overcommit, which could otherwise exhaust the memory of a small container.
     */
    private static final int REQUEST_BUDGET_FACTOR_MAX = 3;

    private final Channel channel;
    private final RespSettings settings;
    private final ConnectionBufferBudget budget;
    private final DataNode node;
    private final long clientId;
    private final BufferOvercommitPermit requestPermit;
    private final BufferOvercommitPermit replyPermit;
    /** The size that is counted in the budget of all connections. */
    private long accountedBytes;
    /** The part of {@link #accountedBytes} that belongs to an incomplete request. */
    private long incompleteRequestBytes;
    /** The heap memory of an incomplete request. */
    private final HeapReservation heap = new HeapReservation();
    /** The part of {@link #accountedBytes} that belongs to a reply that is being built. */
    private long partialReplyBytes;
    /** The bytes that the client had read or sent at the last stall check. */
    private long progressBytes = Long.MIN_VALUE;

    private long stalledSinceMillis;

    public ConnectionBufferAccounting(
            Channel channel,
            long clientId,
            RespSettings settings,
            DataNode node,
            ConnectionBufferBudget budget,
            BufferOvercommitPermit requestPermit,
            BufferOvercommitPermit replyPermit) {
        this.clientId = clientId;
        this.requestPermit = requestPermit;
        this.replyPermit = replyPermit;
        this.channel = channel;
        this.settings = settings;
        this.budget = budget;
        this.node = node;
    }

    /** The size of all buffers. Another thread may see an earlier value. */
    public long accountedBytes() {
        return accountedBytes;
    }

    /** The output that the socket has not accepted yet. */
    public long unsentBytes() {
        ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
        return unsent == null ? 0 : unsent.totalPendingWriteBytes();
    }

    /**
     * Reports this connection's current buffer size to the shared budget.
     *
     * @param held the replies that have not been passed to the socket yet; null if there are none
     * @param requestBytes the size of an incomplete request
     * @throws BufferLimitException if that request alone is too large
     */
    public void updateBufferUsage(@Nullable PendingOutputQueue held, long requestBytes) {
        long newBytes = unsentBytes() + partialReplyBytes + requestBytes;
        if (held != null) {
            newBytes += held.textBytes();
        }
        incompleteRequestBytes = requestBytes;
        long deltaBytes = newBytes - accountedBytes;
        if (deltaBytes == 0) {
            return;
        }
        accountedBytes = newBytes;
        budget.adjust(deltaBytes);
        if (deltaBytes > 0
                && requestBytes
                        > Math.max(BACKPRESSURE_EXEMPT_BYTES, REQUEST_BUDGET_FACTOR_MAX * settings.buffersBytesMax())) {
            throw new BufferLimitException("resp.buffers_bytes_max");
        }
    }

    /**
     * Returns whether buffer memory is low. Deleted values that are still being sent count too, as far as they exceed
     * the free data memory.
     */
    public boolean isMemoryLow() {
        long deletedButUnsentBytes = node.engine().retainedBytes();
        // The first test is a shortcut that counts all such deleted values. The second counts only the part that
        // exceeds the free data memory.
        return budget.isNearlyFull(deletedButUnsentBytes)
                && budget.isNearlyFull(
                        deletedButUnsentBytes - Math.clamp(node.budget().freeBytes(), 0, deletedButUnsentBytes));
    }

    /**
     * Returns whether the connection may add a large reply. If memory is low, it tries to acquire the reply overcommit
     * permit.
     */
    public boolean tryAdmitLargeReply() {
        return !isMemoryLow() || (channel.isActive() && replyPermit.tryAcquire(clientId));
    }

    /**
     * Returns whether the connection may read and execute more input. If memory is low and its buffers are large, it
     * tries to acquire the request overcommit permit.
     */
    public boolean tryAdmitMoreInput() {
        return accountedBytes <= BACKPRESSURE_EXEMPT_BYTES
                || !isMemoryLow()
                || (channel.isActive() && requestPermit.tryAcquire(clientId));
    }

    /**
     * Releases the overcommit permits if the buffers are small again or memory is no longer low.
     *
     * @param heldBytes the size of the replies that have not been passed to the socket yet
     * @param isSuspended whether a command is blocked, in which case the input behind it does not count
     */
    public void releaseUnusedPermits(long heldBytes, boolean isSuspended) {
        if (!holdsOvercommitPermit()) {
            return;
        }
        long output = heldBytes + unsentBytes() + partialReplyBytes;
        if (output <= BACKPRESSURE_EXEMPT_BYTES || !isMemoryLow()) {
            replyPermit.release(clientId);
        }
        if (output + (isSuspended ? 0 : incompleteRequestBytes) <= BACKPRESSURE_EXEMPT_BYTES || !isMemoryLow()) {
            requestPermit.release(clientId);
        }
    }

    private boolean holdsOvercommitPermit() {
        return requestPermit.isHeldBy(clientId) || replyPermit.isHeldBy(clientId);
    }

    /**
     * Checks the limits after push messages were added, to which backpressure does not apply.
     *
     * @throws BufferLimitException if the unread output exceeds the connection's limit or the shared budget
     */
    public void checkLimitsAfterPush() {
        if (accountedBytes - incompleteRequestBytes > Math.max(settings.outputBytesMax(), settings.pushBytesMax())) {
            throw new BufferLimitException("resp.output_buffer_bytes_max");
        }
        if (accountedBytes - incompleteRequestBytes > BACKPRESSURE_EXEMPT_BYTES
                && !holdsOvercommitPermit()
                && budget.isExceeded()) {
            throw new BufferLimitException("resp.buffers_bytes_max");
        }
    }

    /**
     * Reports the heap memory of this connection's request to the {@link RequestHeapBudget}.
     *
     * @throws BufferLimitException if that budget is exhausted
     */
    public void updateHeapUsage(long newBytes) {
        if (!heap.tryResize(newBytes)) {
            throw new BufferLimitException("the memory for requests; SYNAP_JAVA_OPTS=-Xmx");
        }
    }

    /** Sets the size of a reply that is being collected; 0 when it is complete. */
    public void setPartialReplyBytes(long replyBytes) {
        partialReplyBytes = replyBytes;
    }

    /** The buffer to write. A mostly empty buffer is replaced if the socket may not accept it at once. */
    public static ByteBuf compactIfSocketNearlyFull(ByteBuf buffer, Channel channel) {
        return channel.bytesBeforeUnwritable() < UNSENT_BYTES ? compactIfMostlyEmpty(buffer) : buffer;
    }

    /**
     * Returns the buffer, or an exactly sized copy if less than a quarter of it is used. The original is then released.
     */
    static ByteBuf compactIfMostlyEmpty(ByteBuf buffer) {
        int length = buffer.readableBytes();
        if (length >= buffer.capacity() / 4) {
            return buffer;
        }
        ByteBuf compacted = MallocBuffer.allocate(buffer.alloc(), length);
        compacted.writeBytes(buffer);
        buffer.release();
        return compacted;
    }

    /** Removes this connection from the budgets. */
    public void release() {
        updateHeapUsage(0);
        requestPermit.release(clientId);
        replyPermit.release(clientId);
        budget.adjust(-accountedBytes);
        accountedBytes = 0;
        incompleteRequestBytes = 0;
        partialReplyBytes = 0;
    }

    /** The memory to allocate at once for a request that announces a larger size. */
    public int preallocationBytesMax(int defaultBytes) {
        return budget.isOverHalfFull() ? BACKPRESSURE_EXEMPT_BYTES : defaultBytes;
    }

    /**
     * Whether requests must wait until the client has read more. A full socket alone is no reason, because many clients
     * send a whole pipeline before they read.
     */
    public boolean isOutputFull() {
        return !channel.isWritable()
                && (accountedBytes - incompleteRequestBytes > settings.outputWaitBytes() || budget.isOverHalfFull());
    }

    /**
     * Whether the client has read nothing of its replies for too long. If buffers are nearly full, this also applies to
     * small replies and to the rest of an incomplete request. Called regularly.
     *
     * @param written all output that the channel has received
     * @param requestBytes the size of an incomplete request
     */
    public boolean updateAndCheckStall(long nowMillis, long written, long requestBytes) {
        long unsent = unsentBytes();
        // The memory that waits for the client: unread output if there is any, and otherwise its incomplete request.
        // For a permit holder, the request's whole buffer counts.
        long outstandingBytes = unsent > 0
                ? unsent
                : requestBytes > 0 && holdsOvercommitPermit() ? incompleteRequestBytes : requestBytes;
        // The client must make progress if its socket is full, or if it holds much memory while the budget is tight. A
        // socket that was just closed is not writable either, but it has no outstanding bytes.
        boolean expectsProgress = outstandingBytes > 0
                && (!channel.isWritable()
                        || (outstandingBytes > BACKPRESSURE_EXEMPT_BYTES
                                && (holdsOvercommitPermit() || budget.isOverHalfFull())));
        ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
        long previousProgressBytes = progressBytes;
        // Progress is the output that the socket has accepted, plus the received request bytes if no output is pending.
        progressBytes =
                written - unsent + (queue == null ? 0 : queue.currentProgress()) + (unsent > 0 ? 0 : requestBytes);
        // Any change counts as progress.
        if (!expectsProgress || progressBytes != previousProgressBytes) {
            stalledSinceMillis = nowMillis;
            return false;
        }
        long limit = ConnectionBufferBudget.stallMillis(settings.outputStallMillis(), isMemoryLow());
        return limit > 0 && nowMillis - stalledSinceMillis > limit;
    }
}
