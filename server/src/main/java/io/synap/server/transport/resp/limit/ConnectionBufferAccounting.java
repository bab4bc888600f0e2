package io.synap.server.transport.resp.limit;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.limit.HeapReservation;
import io.synap.server.core.node.DataNode;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for one connection's buffers: an incomplete request, and replies that are being collected or that the client
 * has not read. Confined to the connection's event loop, except where noted.
 */
public final class ConnectionBufferAccounting {
    /** Unsent output up to this size never makes requests wait. */
    public static final int UNSENT_BYTES = 128 * 1024;

    /** Connections with less than this do not wait when the buffers of all connections are full. */
    public static final int SPARED_BYTES = 16 * 1024;

    /** The largest request or queued transaction, as a multiple of the budget. It protects a small container. */
    private static final int REQUEST_BUDGETS_MAX = 3;

    private final Channel channel;
    private final RespSettings settings;
    private final ConnectionBufferBudget budget;
    private final DataNode node;
    private final long client;
    private final BufferOvercommitPermit requests;
    private final BufferOvercommitPermit replies;
    /** The size that is counted in the budget of all connections. */
    private long bytes;
    /** The part of it for an incomplete request. */
    private long arrivingBytes;
    /** The heap memory of an incomplete request. */
    private final HeapReservation heap = new HeapReservation();
    /** The part of it for a reply that is being collected. */
    private long gatheredBytes;
    /** The bytes that the client had read or sent at the last check, and since when they are the same. */
    private long stalledBytes = Long.MIN_VALUE;

    private long stalledSinceMillis;

    public ConnectionBufferAccounting(
            Channel channel,
            long client,
            RespSettings settings,
            DataNode node,
            ConnectionBufferBudget budget,
            BufferOvercommitPermit requests,
            BufferOvercommitPermit replies) {
        this.client = client;
        this.requests = requests;
        this.replies = replies;
        this.channel = channel;
        this.settings = settings;
        this.budget = budget;
        this.node = node;
    }

    /** The size of all buffers. Another thread may see an earlier value. */
    public long bytes() {
        return bytes;
    }

    /** The output that the socket has not accepted yet. */
    public long unsentBytes() {
        ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
        return unsent == null ? 0 : unsent.totalPendingWriteBytes();
    }

    /**
     * Updates the budget of all connections.
     *
     * @param arriving the size of an incomplete request
     * @throws BufferLimitException if that alone is too large
     */
    public void account(@Nullable PendingOutputQueue held, long arriving) {
        long now = unsentBytes() + gatheredBytes + arriving;
        if (held != null) {
            now += held.textBytes();
        }
        arrivingBytes = arriving;
        long more = now - bytes;
        if (more == 0) {
            return;
        }
        bytes = now;
        budget.changed(more);
        if (more > 0 && arriving > Math.max(SPARED_BYTES, REQUEST_BUDGETS_MAX * settings.buffersBytesMax())) {
            throw new BufferLimitException("resp.buffers_bytes_max");
        }
    }

    /** Whether memory for buffers is short. Removed values that are being sent count as far as other data has taken their place. */
    public boolean isMemoryLow() {
        long retained = node.engine().retainedBytes();
        return budget.isNearlyFull(retained)
                && budget.isNearlyFull(retained - Math.clamp(node.budget().freeBytes(), 0, retained));
    }

    /** Whether the connection may add a large reply. If memory is short, it tries to take the overdraft. */
    public boolean mayGrow() {
        return !isMemoryLow() || (channel.isActive() && replies.tryTake(client));
    }

    /** As {@link #mayGrow}, for reading and executing further input. */
    public boolean mayContinue() {
        return bytes <= SPARED_BYTES || !isMemoryLow() || (channel.isActive() && requests.tryTake(client));
    }

    /**
     * Releases the overcommit permits that the connection does not use. The input after a suspended command does not
     * count.
     */
    public void releaseUnusedPermits(long heldBytes, boolean isSuspended) {
        if (!isOvercommitted()) {
            return;
        }
        long output = heldBytes + unsentBytes() + gatheredBytes;
        if (output <= SPARED_BYTES || !isMemoryLow()) {
            replies.release(client);
        }
        if (output + (isSuspended ? 0 : arrivingBytes) <= SPARED_BYTES || !isMemoryLow()) {
            requests.release(client);
        }
    }

    private boolean isOvercommitted() {
        return requests.isHeldBy(client) || replies.isHeldBy(client);
    }

    /**
     * Checks the limits after messages were added, which cannot wait.
     *
     * @throws BufferLimitException if the client has not read them, and there is no memory
     */
    public void checkPushed() {
        if (bytes - arrivingBytes > Math.max(settings.outputBytesMax(), settings.pushBytesMax())) {
            throw new BufferLimitException("resp.output_buffer_bytes_max");
        }
        if (bytes - arrivingBytes > SPARED_BYTES && !isOvercommitted() && budget.isExceeded()) {
            throw new BufferLimitException("resp.buffers_bytes_max");
        }
    }

    /**
     * Updates the heap memory of all requests.
     *
     * @throws BufferLimitException if there is not enough
     */
    public void accountHeap(long now) {
        if (!heap.tryResize(now)) {
            throw new BufferLimitException("the memory for requests; SYNAP_JAVA_OPTS=-Xmx");
        }
    }

    /** Sets the size of a reply that is being collected; 0 when it is complete. */
    public void gathered(long replyBytes) {
        gatheredBytes = replyBytes;
    }

    /** The buffer to write. A mostly empty buffer is replaced if the socket may not accept it at once. */
    public static ByteBuf forSocket(ByteBuf buffer, Channel channel) {
        return channel.bytesBeforeUnwritable() < UNSENT_BYTES ? fitted(buffer) : buffer;
    }

    /** The same bytes, copied to a smaller buffer if most of this one is empty. */
    static ByteBuf fitted(ByteBuf buffer) {
        int length = buffer.readableBytes();
        if (length >= buffer.capacity() / 4) {
            return buffer;
        }
        ByteBuf fitted = buffer.alloc().directBuffer(length);
        fitted.writeBytes(buffer);
        buffer.release();
        return fitted;
    }

    /** Removes this connection from the budgets. */
    public void release() {
        accountHeap(0);
        requests.release(client);
        replies.release(client);
        budget.changed(-bytes);
        bytes = 0;
        arrivingBytes = 0;
        gatheredBytes = 0;
    }

    /** The memory to allocate at once for a request that announces a larger size. */
    public int trustedBytes(int usually) {
        return budget.isOverHalfFull() ? SPARED_BYTES : usually;
    }

    /**
     * Whether requests must wait until the client has read more. A full socket alone is no reason, because many clients
     * send a whole pipeline before they read.
     */
    public boolean isOutputFull() {
        return !channel.isWritable() && (bytes - arrivingBytes > settings.outputWaitBytes() || budget.isOverHalfFull());
    }

    /**
     * Whether the client has read nothing of its replies for too long. If buffers are nearly full, this also applies to
     * small replies and to the rest of an incomplete request. Called regularly.
     *
     * @param written all output that the channel has received
     * @param arriving the size of an incomplete request
     */
    public boolean isStalled(long nowMillis, long written, long arriving) {
        long unsent = unsentBytes();
        long expected = unsent > 0 ? unsent : arriving > 0 && isOvercommitted() ? arrivingBytes : arriving;
        // A socket that was just closed accepts nothing either, and nothing is expected of it.
        boolean matters = expected > 0
                && (!channel.isWritable()
                        || (expected > SPARED_BYTES && (isOvercommitted() || budget.isOverHalfFull())));
        ChannelOutboundBuffer queue = channel.unsafe().outboundBuffer();
        long before = stalledBytes;
        stalledBytes = written - unsent + (queue == null ? 0 : queue.currentProgress()) + (unsent > 0 ? 0 : arriving);
        // It can also fall, because a tunnel writes to the channel directly.
        if (!matters || stalledBytes != before) {
            stalledSinceMillis = nowMillis;
            return false;
        }
        long limit = ConnectionBufferBudget.stallMillis(settings.outputStallMillis(), isMemoryLow());
        return limit > 0 && nowMillis - stalledSinceMillis > limit;
    }
}
