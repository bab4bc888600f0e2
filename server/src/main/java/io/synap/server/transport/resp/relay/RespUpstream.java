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
 * The member's end of a relayed connection, see {@link RelayCheckpoint}. Confined to the event loop that both connections have. It
 * sends the requests of a batch as one buffer, and keeps them until they are answered. Replies are not copied.
 */
public final class RespUpstream extends ChannelInboundHandlerAdapter {
    /** The connection of the client. */
    public interface Downstream {
        /** Takes a piece of the leader's output. */
        void write(ByteBuf output);

        void reached(RelayCheckpoint checkpoint);

        /** The upstream ends. These requests are safe to execute elsewhere; null if the client cannot continue. */
        void ended(@Nullable Collection<ByteBuf> unanswered);

        /** Follows a series of the other calls. */
        void resume();

        void failed(Throwable fault);
    }

    private static final Logger LOG = LoggerFactory.getLogger(RespUpstream.class);

    /** Further requests wait above this size of unanswered ones. */
    private static final int UNANSWERED_BYTES_MAX = 1 << 20;

    /** The time that a former leader has to report which requests it has executed. */
    private static final long RELEASE_MILLIS_MAX = 1_000;

    private final Downstream connection;
    private final Channel channel;
    private final ArrayDeque<ByteBuf> unanswered = new ArrayDeque<>(2);

    /** The requests of the present batch that are not copied yet, as a range of the input. */
    private long rangeStart;

    private long rangeEnd;

    private long sentBytes;
    private long answeredBytes;

    /** The offset after the last request that must not be executed twice. */
    private long unrepeatableBytes;

    private int flags;

    /** Whether the client has got output since the last checkpoint. */
    private boolean inReply;

    /** Whether it has got output for requests after {@link #answeredBytes}. */
    private boolean partlyAnswered;

    /** Whether the former leader gets more time, because its release can be behind output that this node has not read. */
    private boolean extendsWait;

    /** See {@link #blockedSinceNanos}. */
    private OptionalLong blockedSinceNanos = OptionalLong.empty();

    private boolean ending;
    private boolean closed;

    /** The incomplete length of a frame, or an incomplete checkpoint with its length. */
    private final ByteBuf head = Unpooled.buffer(16);

    private int outputLeft;

    public RespUpstream(Downstream connection, Channel channel, boolean pinned) {
        this.connection = connection;
        this.channel = channel;
        this.flags = pinned ? RelayCheckpoint.PINNED : 0;
    }

    /** Whether the last checkpoint had one of these flags. */
    public boolean has(int any) {
        return (flags & any) != 0;
    }

    public long unansweredBytes() {
        return sentBytes - answeredBytes;
    }

    /** Whether the client has all replies, so that the last checkpoint describes the connection. */
    public boolean isSettled() {
        return sentBytes == answeredBytes && !inReply;
    }

    /** Since when the request that the leader has released first was blocked there; empty if it was not blocked. */
    public OptionalLong blockedSinceNanos() {
        return has(RelayCheckpoint.RELEASED) ? blockedSinceNanos : OptionalLong.empty();
    }

    public boolean isInReply() {
        return inReply;
    }

    public boolean hasCapacity() {
        return !ending && unansweredBytes() < UNANSWERED_BYTES_MAX;
    }

    /** Adds a request, whose memory must stay valid until {@link #endBatch}. */
    public void send(RespParser request, long start, long end, boolean repeatable) {
        if (request.isInline()) {
            send(RespRequestEncoder.encode(request.arguments()));
        } else {
            if (start != rangeEnd) {
                writeRange();
                rangeStart = start;
            }
            rangeEnd = end;
            sentBytes += end - start;
        }
        if (!repeatable) {
            unrepeatableBytes = sentBytes;
        }
    }

    /** Adds an encoded request that is safe to repeat. */
    public void send(byte[] encoded) {
        writeRange();
        write(Unpooled.wrappedBuffer(encoded));
        sentBytes += encoded.length;
    }

    /** Adds an encoded request that must not be executed twice. */
    public void sendOnce(byte[] encoded) {
        send(encoded);
        unrepeatableBytes = sentBytes;
    }

    public void endBatch() {
        writeRange();
        channel.flush();
    }

    private void writeRange() {
        int length = (int) (rangeEnd - rangeStart);
        if (length > 0) {
            ByteBuf copy = MallocBuffer.allocate(channel.alloc(), length, 0);
            RawMemory.copy(rangeStart, DirectBufferAddresses.of(copy), length);
            write(copy.writerIndex(length));
        }
        rangeStart = 0;
        rangeEnd = 0;
    }

    private void write(ByteBuf requests) {
        unanswered.add(requests);
        var _ = channel.write(requests.retainedDuplicate(), channel.voidPromise());
    }

    /** A client that reads slowly slows down the leader. */
    public void read(boolean more) {
        if (channel.config().isAutoRead() != more) {
            extendsWait = true;
            channel.config().setAutoRead(more);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            while (in.isReadable() && !closed) {
                if (outputLeft > 0) {
                    readOutput(in);
                } else {
                    readHead(in);
                }
            }
        } catch (Throwable fault) {
            connection.failed(fault);
        } finally {
            in.release();
        }
    }

    private void readOutput(ByteBuf in) {
        int length = Math.min(outputLeft, in.readableBytes());
        inReply = true;
        partlyAnswered = true;
        outputLeft -= length;
        // A slice would hide how much memory it retains.
        connection.write(in.retainedDuplicate().writerIndex(in.readerIndex() + length));
        in.skipBytes(length);
    }

    private void readHead(ByteBuf in) {
        if (!fillHead(in, Integer.BYTES)) {
            return;
        }
        int length = head.getInt(0);
        if (length > 0) {
            outputLeft = length;
            head.clear();
        } else if (length == RelayCheckpoint.CLOSE) {
            end(false);
        } else if (fillHead(in, Integer.BYTES - length)) {
            RelayCheckpoint checkpoint = RelayCheckpoint.read(head.skipBytes(Integer.BYTES));
            head.clear();
            reached(checkpoint);
        }
    }

    private boolean fillHead(ByteBuf in, int bytes) {
        head.writeBytes(in, Math.clamp((long) bytes - head.writerIndex(), 0, in.readableBytes()));
        return head.writerIndex() >= bytes;
    }

    private void reached(RelayCheckpoint checkpoint) {
        flags = checkpoint.flags();
        if (has(RelayCheckpoint.BLOCKED) && !has(RelayCheckpoint.PINNED)) {
            blockedSinceNanos = OptionalLong.of(System.nanoTime());
        } else if (inReply || !has(RelayCheckpoint.RELEASED)) {
            blockedSinceNanos = OptionalLong.empty();
        }
        inReply = false;
        partlyAnswered &= has(RelayCheckpoint.BLOCKED);
        while (answeredBytes < checkpoint.answeredBytes()) {
            ByteBuf first = unanswered.element();
            int length = (int) Math.min(first.readableBytes(), checkpoint.answeredBytes() - answeredBytes);
            answeredBytes += length;
            if (!first.skipBytes(length).isReadable()) {
                unanswered.remove().release();
            }
        }
        connection.reached(checkpoint);
        if (has(RelayCheckpoint.RELEASED) || (ending && canContinue())) {
            end(!has(RelayCheckpoint.PINNED));
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        context.fireChannelReadComplete();
        connection.resume();
    }

    /** Whether the client can continue at another leader without a release by this one. */
    private boolean canContinue() {
        return unrepeatableBytes <= answeredBytes && !partlyAnswered && !has(RelayCheckpoint.PINNED);
    }

    /** Another member leads, or none does. */
    public void leaderLost() {
        ending = true;
        extendsWait = true;
        channel.eventLoop().execute(this::awaitRelease);
    }

    /** The client's connection limits for how long it can stop the reading. */
    private void awaitRelease() {
        if (closed || canContinue() || !extendsWait) {
            lost();
        } else {
            extendsWait = !channel.config().isAutoRead();
            var _ = channel.eventLoop().schedule(this::awaitRelease, RELEASE_MILLIS_MAX, TimeUnit.MILLISECONDS);
        }
    }

    private void lost() {
        if (!closed) {
            end(canContinue());
            connection.resume();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        lost();
        context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        LOG.debug("a connection to the leader has failed", cause);
        var _ = context.close();
    }

    private void end(boolean clientContinues) {
        connection.ended(clientContinues ? unanswered : null);
        close();
    }

    public void close() {
        if (!closed) {
            closed = true;
            unanswered.forEach(ByteBuf::release);
            unanswered.clear();
            // Vert.x would wait until the leader has read everything.
            ChannelHandlerContext own = channel.pipeline().context(this);
            if (own != null) {
                var _ = own.close();
            }
        }
    }
}
