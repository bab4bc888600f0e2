package io.synap.server.transport.resp.relay;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.resp.RespParser;
import io.synap.server.transport.resp.codec.DirectBufferAddresses;
import io.synap.server.transport.resp.codec.MallocBuffer;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A follower's connection to the leader on behalf of one client. Confined to the event loop that it shares with the
 * client's connection.
 *
 * <p>The requests of a batch are sent as one buffer, and replies are passed to the client without a copy. Between
 * replies the leader sends {@link RelayCheckpoint}s, which hold state flags and the offset in the request stream up to
 * which it has replied. Requests stay in flight until a checkpoint covers them.
 *
 * <p>After a leader change, the in-flight requests are handed back for a retry if the former leader has "released"
 * them, that is, confirmed that it has not executed them, or if they are all idempotent and have no partial reply.
 * Otherwise the client cannot continue. Neither can it if the connection is "pinned": it has state on that leader, such
 * as an open MULTI.
 */
public final class RespUpstream extends ChannelInboundHandlerAdapter {
    /** The connection of the client. */
    public interface Downstream {
        /** Receives a chunk of the leader's output. */
        void write(ByteBuf output);

        void onCheckpoint(RelayCheckpoint checkpoint);

        /**
         * Called when the upstream ends, with the requests that are safe to retry elsewhere, or with null if the client
         * cannot continue.
         */
        void onUpstreamEnded(@Nullable Collection<ByteBuf> inFlightRequests);

        /** Called after a series of the other callbacks, so that the connection flushes and continues. */
        void resume();

        void failed(Throwable cause);
    }

    private static final Logger LOG = LoggerFactory.getLogger(RespUpstream.class);

    /** The size of the in-flight requests at which further requests wait. */
    private static final int IN_FLIGHT_BYTES_MAX = 1 << 20;

    /** The time that a former leader has to report which requests it has executed. */
    private static final long RELEASE_WAIT_MILLIS_MAX = 1_000;

    private final Downstream downstream;
    private final Channel channel;
    private final ArrayDeque<ByteBuf> inFlightRequests = new ArrayDeque<>(2);

    /** The start address of the current batch's requests that have not been copied from the input buffer yet. */
    private long rangeStart;

    private long rangeEnd;

    /** The total size of the requests sent so far, which is the end offset of the request stream. */
    private long sentBytes;

    /** The offset in the request stream up to which the leader has replied. */
    private long repliedBytes;

    /** The offset after the last request that must not be executed twice. */
    private long nonRetryableEndOffset;

    private int checkpointFlags;

    /** Whether the client has got output since the last checkpoint. */
    private boolean inReply;

    /** Whether the client has received output for requests after {@link #repliedBytes}. */
    private boolean partlyReplied;

    /**
     * Whether the former leader gets more time, because its RELEASED checkpoint may be queued behind output that this
     * node has not read.
     */
    private boolean shouldExtendReleaseWait;

    /** The time of the checkpoint that reported a blocked command; empty if no command is blocked. */
    private OptionalLong blockedSinceNanos = OptionalLong.empty();

    private boolean isLeaderLost;
    private boolean closed;

    /** Accumulates a frame's length prefix, and for a checkpoint also its payload, across socket reads. */
    private final ByteBuf header = Unpooled.buffer(16);

    private int frameBytesLeft;

    public RespUpstream(Downstream downstream, Channel channel, boolean pinned) {
        this.downstream = downstream;
        this.channel = channel;
        this.checkpointFlags = pinned ? RelayCheckpoint.PINNED : 0;
    }

    /** Whether the last checkpoint had one of these flags. */
    public boolean hasFlag(int mask) {
        return (checkpointFlags & mask) != 0;
    }

    public long inFlightBytes() {
        return sentBytes - repliedBytes;
    }

    /** Whether the client has all replies, so that the last checkpoint describes the connection. */
    public boolean isSettled() {
        return sentBytes == repliedBytes && !inReply;
    }

    /** Returns when the first request that the leader has released began to block; empty if it did not block. */
    public OptionalLong blockedSinceNanos() {
        return hasFlag(RelayCheckpoint.RELEASED) ? blockedSinceNanos : OptionalLong.empty();
    }

    public boolean isInReply() {
        return inReply;
    }

    public boolean hasCapacity() {
        return !isLeaderLost && inFlightBytes() < IN_FLIGHT_BYTES_MAX;
    }

    /** Adds a request, whose memory must stay valid until {@link #flushBatch}. */
    public void send(RespParser request, long start, long end, boolean retryable) {
        if (request.isInline()) {
            sendEncoded(RespRequestEncoder.encode(request.arguments()));
        } else {
            // Adjacent requests extend one range, which is copied once.
            if (start != rangeEnd) {
                copyAndWritePendingRange();
                rangeStart = start;
            }
            rangeEnd = end;
            sentBytes += end - start;
        }
        if (!retryable) {
            nonRetryableEndOffset = sentBytes;
        }
    }

    /** Adds an encoded request that is safe to repeat. */
    public void sendEncoded(byte[] encoded) {
        copyAndWritePendingRange();
        writeAndTrackInFlight(Unpooled.wrappedBuffer(encoded));
        sentBytes += encoded.length;
    }

    /** Adds an encoded request that must not be executed twice. */
    public void sendNonRetryable(byte[] encoded) {
        sendEncoded(encoded);
        nonRetryableEndOffset = sentBytes;
    }

    public void flushBatch() {
        copyAndWritePendingRange();
        channel.flush();
    }

    private void copyAndWritePendingRange() {
        int length = (int) (rangeEnd - rangeStart);
        if (length > 0) {
            ByteBuf copy = MallocBuffer.allocate(channel.alloc(), length);
            RawMemory.copy(rangeStart, DirectBufferAddresses.of(copy), length);
            writeAndTrackInFlight(copy.writerIndex(length));
        }
        rangeStart = 0;
        rangeEnd = 0;
    }

    private void writeAndTrackInFlight(ByteBuf requests) {
        inFlightRequests.add(requests);
        var _ = channel.write(requests.retainedDuplicate(), channel.voidPromise());
    }

    /** Pauses or resumes reading replies, which passes the backpressure of a slow client to the leader. */
    public void setReading(boolean enabled) {
        if (channel.config().isAutoRead() != enabled) {
            shouldExtendReleaseWait = true;
            channel.config().setAutoRead(enabled);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && !closed) {
                if (frameBytesLeft > 0) {
                    relayOutput(in);
                } else {
                    readHeader(in);
                }
            }
        } catch (Throwable cause) {
            downstream.failed(cause);
        } finally {
            in.release();
        }
    }

    private void relayOutput(ByteBuf in) {
        int length = Math.min(frameBytesLeft, in.readableBytes());
        inReply = true;
        partlyReplied = true;
        frameBytesLeft -= length;
        // Uses a duplicate instead of a slice, because its capacity shows how much memory it retains.
        downstream.write(in.retainedDuplicate().writerIndex(in.readerIndex() + length));
        in.skipBytes(length);
    }

    /**
     * Reads a frame's length prefix. A positive value announces output, zero closes the connection, and a negative
     * value is the negated length of a checkpoint.
     */
    private void readHeader(ByteBuf in) {
        if (!fillHeader(in, Integer.BYTES)) {
            return;
        }
        int length = header.getInt(0);
        if (length > 0) {
            frameBytesLeft = length;
            header.clear();
        } else if (length == RelayCheckpoint.CLOSE) {
            notifyDownstreamAndClose(false);
        } else if (fillHeader(in, Integer.BYTES - length)) {
            RelayCheckpoint checkpoint = RelayCheckpoint.read(header.skipBytes(Integer.BYTES));
            header.clear();
            onCheckpoint(checkpoint);
        }
    }

    /** Reads input until {@link #header} has this many bytes, and returns whether it does. */
    private boolean fillHeader(ByteBuf in, int bytes) {
        header.writeBytes(in, Math.clamp((long) bytes - header.writerIndex(), 0, in.readableBytes()));
        return header.writerIndex() >= bytes;
    }

    private void onCheckpoint(RelayCheckpoint checkpoint) {
        checkpointFlags = checkpoint.flags();
        // Record when a command such as BLPOP blocks. The time is kept if it is then released without a reply, so that
        // the next leader applies only the remaining timeout.
        if (hasFlag(RelayCheckpoint.BLOCKED) && !hasFlag(RelayCheckpoint.PINNED)) {
            blockedSinceNanos = OptionalLong.of(System.nanoTime());
        } else if (inReply || !hasFlag(RelayCheckpoint.RELEASED)) {
            blockedSinceNanos = OptionalLong.empty();
        }
        inReply = false;
        // A BLOCKED checkpoint does not advance the offset, so earlier output still belongs to in-flight requests.
        partlyReplied &= hasFlag(RelayCheckpoint.BLOCKED);
        while (repliedBytes < checkpoint.repliedBytes()) {
            ByteBuf first = inFlightRequests.element();
            int length = (int) Math.min(first.readableBytes(), checkpoint.repliedBytes() - repliedBytes);
            repliedBytes += length;
            if (!first.skipBytes(length).isReadable()) {
                inFlightRequests.remove().release();
            }
        }
        downstream.onCheckpoint(checkpoint);
        if (hasFlag(RelayCheckpoint.RELEASED) || (isLeaderLost && canFailOverWithoutRelease())) {
            notifyDownstreamAndClose(!hasFlag(RelayCheckpoint.PINNED));
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        context.fireChannelReadComplete();
        downstream.resume();
    }

    /**
     * Returns whether the in-flight requests can be retried on another leader without knowing whether this leader has
     * executed them.
     */
    private boolean canFailOverWithoutRelease() {
        return nonRetryableEndOffset <= repliedBytes && !partlyReplied && !hasFlag(RelayCheckpoint.PINNED);
    }

    /** Starts to end the upstream, because its peer is no longer the leader. */
    public void onLeaderLost() {
        isLeaderLost = true;
        shouldExtendReleaseWait = true;
        channel.eventLoop().execute(this::endOrExtendReleaseWait);
    }

    /**
     * Waits for the former leader to release the in-flight requests. The wait is extended while reading is paused; the
     * client's connection limits how long that can last.
     */
    private void endOrExtendReleaseWait() {
        if (closed || canFailOverWithoutRelease() || !shouldExtendReleaseWait) {
            endWithoutRelease();
        } else {
            shouldExtendReleaseWait = !channel.config().isAutoRead();
            var _ = channel.eventLoop()
                    .schedule(this::endOrExtendReleaseWait, RELEASE_WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS);
        }
    }

    private void endWithoutRelease() {
        if (!closed) {
            notifyDownstreamAndClose(canFailOverWithoutRelease());
            downstream.resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        endWithoutRelease();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("a connection to the leader has failed", cause);
        var _ = context.close();
    }

    private void notifyDownstreamAndClose(boolean clientContinues) {
        downstream.onUpstreamEnded(clientContinues ? inFlightRequests : null);
        close();
    }

    public void close() {
        if (!closed) {
            closed = true;
            inFlightRequests.forEach(ByteBuf::release);
            inFlightRequests.clear();
            // Close from this handler's context, because the Vert.x handler would wait until the leader has read
            // everything.
            ChannelHandlerContext context = channel.pipeline().context(this);
            if (context != null) {
                var _ = context.close();
            }
        }
    }
}
