package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespParser;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.RespRequestBuffer;
import io.synap.server.transport.resp.limit.BufferLimitException;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The Netty handler of one RESP client connection. Confined to its event loop, except where noted.
 *
 * <p>Requests are executed by {@link RespEventLoop}, if possible directly from the buffer of the socket read. Input
 * that is incomplete or must wait is copied to {@link RespConnectionInput}. Replies and push messages pass through
 * {@link RespConnectionOutput} in order, where a reply may be held until its log position is synced. An idle connection
 * holds no buffer.
 *
 * <p>The connection is blocked while one of the {@link RespBlockReasons} applies or its output is full. A blocked
 * connection executes nothing and reads only a little ahead, which applies TCP backpressure to the client.
 * {@link #resume} continues when a reason ends. The buffers count against a memory budget that all connections share.
 *
 * <p>{@link #closeWhenSent} closes the connection after the pending replies, and {@link #abort} closes it at once. A
 * client that half-closes its socket still gets its replies. A partly executed command that must complete its change
 * keeps running after the client has disconnected.
 */
public final class RespConnection extends HalfCloseHandler implements RespCaller {
    /** The input that is dropped after a syntax error, before the connection is closed. */
    private static final int DISCARDED_BYTES_MAX = 1 << 20;

    private final RespEventLoop loop;
    private final ChannelHandlerContext context;
    private final RespClientState client;
    private final ConnectionBufferAccounting buffers;
    private final RespBlockReasons blockReasons;
    private final RespConnectionInput input;
    private final RespConnectionOutput output;

    /** Decides in a cluster whether a request runs here or is forwarded to the leader. */
    private final RespClusterRoute route;

    /**
     * True while this connection's requests are being executed. Closing, resuming and push messages wait until the
     * batch ends.
     */
    private boolean inBatch;
    /** Created when first needed, since most clients never subscribe. */
    private @Nullable RespPushBuffer pushBuffer;

    /** The input that may still be dropped after a refused request. */
    private long discardableBytes = Long.MAX_VALUE;

    /**
     * Creates a connection.
     *
     * @param context the context of the Vert.x handler; output that is written to it bypasses Vert.x
     */
    RespConnection(RespEventLoop loop, ChannelHandlerContext context, RespClientState client) {
        this.loop = loop;
        this.context = context;
        this.client = client;
        this.blockReasons = new RespBlockReasons(this, context.executor());
        this.output = new RespConnectionOutput(loop, context, client);
        this.route = new RespClusterRoute(this, client, loop.node());
        this.buffers = loop.shared().newAccounting(context.channel(), client.id());
        int requestBytesMax = loop.settings().limits().requestBytesMax();
        this.input = new RespConnectionInput(
                this, new RespRequestBuffer(context.alloc(), buffers::preallocationBytesMax, requestBytesMax));
    }

    @Override
    public RespClientState client() {
        return client;
    }

    @Override
    public RespEventLoop loop() {
        return loop;
    }

    ConnectionBufferAccounting buffers() {
        return buffers;
    }

    /** The socket of this connection. */
    public Channel channel() {
        return context.channel();
    }

    ByteBufAllocator allocator() {
        return context.alloc();
    }

    RespConnectionInput input() {
        return input;
    }

    RespConnectionOutput output() {
        return output;
    }

    public RespClusterRoute route() {
        return route;
    }

    public RespBlockReasons blockReasons() {
        return blockReasons;
    }

    @Override
    public boolean isClosing() {
        return blockReasons.has(RespBlockReasons.CLOSING);
    }

    @Override
    public SuspendedCommand suspend() {
        return blockReasons.suspend();
    }

    @Override
    public @Nullable SuspendedCommand suspension() {
        return blockReasons.suspension();
    }

    /** Returns the command that this connection has suspended. It must have one. */
    public SuspendedCommand suspendedCommand() {
        return Objects.requireNonNull(blockReasons.suspension());
    }

    @Override
    public @Nullable SlicedCommandProgress progress() {
        return input.progress();
    }

    @Override
    public void postponeUntilLogSpace() {
        blockReasons.awaitLogSpace();
    }

    @Override
    public void postponeToNextSlice() {
        blockReasons.awaitTimeSlice();
    }

    // Input

    @Override
    public void channelRead(ChannelHandlerContext ignored, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            if (!isClosing()) {
                handleInput(in);
                blockReasons.throttle();
            } else if (blockReasons.has(RespBlockReasons.REFUSED)) {
                discard(in.readableBytes());
            }
        } catch (Throwable e) {
            failed(e);
        } finally {
            in.release();
        }
    }

    private void discard(int bytes) {
        discardableBytes -= bytes;
        if (discardableBytes < 0) {
            blockReasons.remove(RespBlockReasons.REFUSED);
            closeWhenSent();
        }
    }

    private void handleInput(ByteBuf in) {
        client.markActive(loop.batchTimeMillis());
        client.addBytesIn(in.readableBytes());
        loop.metrics().recordBytesReceived(in.readableBytes());
        loop.counters().receivedBytes += in.readableBytes();
        if (input.isEmpty() && in.isDirect() && !isBlocked()) {
            input.executeOrBuffer(in);
            return;
        }
        input.append(in);
        try {
            updateMemoryAccounting();
        } catch (BufferLimitException e) {
            refuseIncompleteRequest(e);
        }
        input.executePending();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ignored) {
        // Queue the flush, so that the event loop can flush several connections together.
        if (output.isUnflushed() && context.channel().isWritable()) {
            loop.queueFlush(this);
        } else {
            flushAfterRead();
        }
        updateAutoRead();
    }

    /** Flushes the replies to one socket read, unless the connection has closed in the meantime. */
    void flushAfterRead() {
        try {
            if (context.channel().isActive()) {
                flush();
                releaseOvercommitPermits();
            }
        } catch (BufferLimitException e) {
            refuseIncompleteRequest(e);
        }
    }

    /**
     * Refuses an incomplete request because the requests of all connections take too much memory. A command that is partly
     * executed either completes, or the connection is closed: an error would make the client send it again.
     */
    private void refuseIncompleteRequest(BufferLimitException limit) {
        if (input.isEmpty()
                || client.transaction() != null
                || route.hasForwardedRequestsInFlight()
                || (input.progress() != null && !input.mustComplete())) {
            failed(limit);
        } else if (!input.mustComplete()) {
            ConnectionErrorReporter.report(this, limit);
            input.release();
            output.error(ErrorCode.OVERLOADED.respPrefix() + " the requests of all connections take too much memory ("
                    + limit.getMessage() + "); retry later");
            discardInputAndClose();
        }
    }

    @Override
    protected void inputEnded() {
        input.end();
        closeIfInputEnded();
        updateAutoRead();
    }

    /**
     * Closes a half-closed connection once the client has its replies. A command that waits for other clients is
     * abandoned.
     */
    private void closeIfInputEnded() {
        boolean busy = !blockReasons.awaitsOtherClients()
                && (isBlocked() || input.hasRequests() || route.hasForwardedRequestsInFlight());
        if (input.isEnded() && (isClosing() || !busy)) {
            blockReasons.endSuspension();
            blockReasons.remove(RespBlockReasons.REFUSED);
            closeWhenSent();
        }
    }

    /**
     * Turns socket reads on or off. A blocked connection reads a little ahead to detect a disconnect, and a refused one
     * reads only to discard its input.
     */
    private void updateAutoRead() {
        releaseOvercommitPermits();
        boolean readAhead = !isClosing() && !isOutputFull() && input.shouldReadAhead();
        boolean read = !input.isEnded() && (readAhead || !isBlocked() || blockReasons.has(RespBlockReasons.REFUSED));
        if (context.channel().config().isAutoRead() != read) {
            context.channel().config().setAutoRead(read);
        }
        route.setUpstreamReading(!isOutputFull());
    }

    // Execution

    /** Executes the requests in a range of memory; returns the address of the first byte that is not executed. */
    long executeBatch(long start, long end) {
        beginBatch();
        try {
            return loop.executeBatch(this, start, end);
        } finally {
            route.endBatch();
            inBatch = false;
        }
    }

    private void beginBatch() {
        inBatch = true;
        if (pushBuffer != null) {
            pushBuffer.collectPending();
            pushBuffer.writeTo(output);
        }
    }

    /** Whether a command is being executed. */
    boolean isInBatch() {
        return inBatch;
    }

    /** Performs a close that was requested during the batch. */
    void closeIfRequestedDuringBatch() {
        if (isClosing()) {
            inBatch = false;
            closeWhenSent();
        }
    }

    /** Whether requests must wait for any reason. */
    boolean isBlocked() {
        return blockReasons.isBlocked() || isOutputFull();
    }

    private boolean isOutputFull() {
        return buffers.isOutputFull() || output.isFull();
    }

    /** Continues after a reason to wait may have ended. */
    void resume() {
        if (!context.channel().isActive()) {
            if (loop.isStopped() || input.continueWithoutClient()) {
                release();
            }
            return;
        }
        if (inBatch) {
            return;
        }
        try {
            drainHeldOutput();
            flush();
            input.executePending();
            flush();
            closeIfInputEnded();
        } catch (Throwable e) {
            failed(e);
        }
        updateAutoRead();
    }

    /**
     * Attempts the reply of a suspended command. Returns true if the command has replied or no longer waits.
     *
     * @param awaitedPosition the log position that must be synced before the reply is sent; 0 for none
     */
    @Override
    public boolean tryReply(SuspendedCommand command, long awaitedPosition, BlockingCommand.Attempt attempt) {
        if (isClosing() || blockReasons.suspension() != command) {
            return true;
        }
        boolean done;
        try {
            beginBatch();
            done = loop.tryReplyToSuspended(this, command, awaitedPosition, attempt);
        } catch (ShardBusyException e) {
            // The shard is only temporarily busy. The caller retries the attempt, so the connection must not fail.
            throw e;
        } catch (Throwable e) {
            failed(e);
            return true;
        } finally {
            inBatch = false;
        }
        if (done) {
            resume();
        }
        return done;
    }

    // Output

    /** Sends a reply after all earlier output, once this log position is synced. */
    void sendReplyWhenCommitted(RespReplyEncoder reply, long awaitedPosition) {
        // False means that no output was held back, so there is nothing to wait for.
        if (!output.deliver(reply, awaitedPosition)) {
            return;
        }
        if (awaitedPosition != 0) {
            loop.whenCommitted(awaitedPosition, this::resume);
        }
        drainHeldOutput();
    }

    private long unsentBytes() {
        return output.heldBytes() + buffers.unsentBytes();
    }

    /** Returns the buffer with this connection's subscriptions and pending messages, and creates it on first use. */
    public RespPushBuffer pushBuffer() {
        RespPushBuffer buffer = pushBuffer;
        if (buffer == null) {
            buffer = loop.pushBufferFactory().create(this);
            pushBuffer = buffer;
        }
        return buffer;
    }

    /** Appends the pending pub/sub messages and tracking invalidations to a reply. */
    public void appendPushMessages(RespReplyEncoder reply) {
        if (pushBuffer != null) {
            pushBuffer.writeTo(reply);
        }
        client.appendInvalidations(reply);
    }

    /** Sends messages after all earlier output; called outside of a batch. */
    void sendPushMessages(RespPushBuffer buffer) {
        try {
            buffer.writeTo(output);
            drainHeldOutput();
            flush();
            buffer.checkUnread(unsentBytes(), loop.batchTimeMillis());
            buffers.checkLimitsAfterPush();
        } catch (BufferLimitException e) {
            failed(e);
        }
    }

    void flush() {
        // Skip the accounting in the common case that the connection holds no memory.
        if (output.flush()
                || buffers.accountedBytes() != 0
                || !input.isEmpty()
                || client.transaction() != null
                || route.hasForwardedRequestsInFlight()) {
            updateMemoryAccounting();
        }
    }

    /** Writes held output that may be sent; called when a position is synced or the socket is writable. */
    private void drainHeldOutput() {
        if (output.drain() && isClosing()) {
            closeWhenSent();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ignored) {
        if (context.channel().isWritable()) {
            client.markActive(loop.batchTimeMillis());
            // Resume in a separate task, because Netty may call this method during a write of this connection.
            EventLoopTimeSlices.scheduleNext(context.executor(), this::resume);
        }
    }

    // Limits

    private void updateMemoryAccounting() {
        buffers.updateHeapUsage(input.heapBytes());
        buffers.updateBufferUsage(
                output.held(), input.capacity() + client.transactionBufferBytes() + route.inFlightRequestBytes());
    }

    /** Checks the limits of the buffers; closes the connection if its client has read nothing for too long. */
    void enforceBufferLimits(long nowMillis) {
        try {
            updateMemoryAccounting();
            if (pushBuffer != null) {
                pushBuffer.checkUnread(unsentBytes(), nowMillis);
            }
            releaseOvercommitPermits();
            // Buffered input counts towards a stall only while the server is not the one blocking the connection.
            if (buffers.updateAndCheckStall(
                    nowMillis, client.bytesOut(), isBlocked() ? 0 : input.length() + client.transactionBufferBytes())) {
                throw new BufferLimitException("resp.output_stall_seconds");
            }
        } catch (BufferLimitException e) {
            failed(e);
        }
    }

    @Override
    public void setPartialReplyBytes(long bytes) {
        buffers.setPartialReplyBytes(bytes);
        updateMemoryAccounting();
    }

    @Override
    public void nextSlice(Runnable slice) {
        blockReasons.nextSlice(slice);
    }

    /**
     * Returns the overcommit permits that this connection no longer needs. They let one connection at a time grow its
     * buffers while memory is low.
     */
    void releaseOvercommitPermits() {
        buffers.releaseUnusedPermits(output.heldBytes(), blockReasons.has(RespBlockReasons.SUSPENDED));
    }

    // Closing

    /** Executes nothing more, and closes the connection once all replies are sent. */
    public void closeWhenSent() {
        blockReasons.add(RespBlockReasons.CLOSING);
        if (output.held() == null && !inBatch) {
            output.closeWhenSent(blockReasons.has(RespBlockReasons.REFUSED));
        }
    }

    /**
     * Executes nothing more after a refused request. The rest of the input is read and dropped: if the connection were closed
     * while its client still sends, the client could not read the error.
     */
    private void discardInputAndClose() {
        blockReasons.add(RespBlockReasons.REFUSED);
        closeWhenSent();
    }

    /**
     * Ends the connection after the reply to a protocol error. A client that keeps sending after a syntax error is
     * disconnected soon, whereas one with an oversized request may finish sending it.
     */
    void closeAfterProtocolError(SynapException error) {
        if (!(error instanceof RespParser.OversizedRequestException)) {
            discardableBytes = DISCARDED_BYTES_MAX;
        }
        discardInputAndClose();
    }

    /** Writes the messages that wait for their turn in a fan-out, and closes the connection at once. */
    void closeOnServerStop() {
        RespPushBuffer messages = pushBuffer;
        if (messages != null && !isClosing()) {
            messages.collectPending();
            messages.flush();
        }
        abort();
    }

    /** Closes the connection at once; unsent output is dropped. */
    void abort() {
        blockReasons.add(RespBlockReasons.CLOSING);
        var _ = output.flush();
        var _ = context.close();
    }

    /** Schedules {@link #abort} on the event loop. Thread-safe. */
    public void abortFromAnyThread() {
        context.executor().execute(this::abort);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable cause) {
        failed(cause);
    }

    @Override
    public void failed(Throwable cause) {
        ConnectionErrorReporter.report(this, cause);
        abort();
    }

    /** Closes the connection because a buffer limit was exceeded. During a command, the reply is sent first. */
    void onLimitExceeded(BufferLimitException limit) {
        if (inBatch) {
            ConnectionErrorReporter.report(this, limit);
            closeWhenSent();
        } else {
            failed(limit);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        blockReasons.add(RespBlockReasons.CLOSING);
        blockReasons.endSuspension();
        route.closeUpstream();
        output.release();
        if (pushBuffer != null) {
            pushBuffer.end();
        }
        // A partly executed write keeps its input, and continues in further time slices without the client.
        if (loop.isStopped() || !input.mustComplete()) {
            release();
        } else if (!blockReasons.has(RespBlockReasons.AWAITING_LOG | RespBlockReasons.AWAITING_TIME_SLICE)) {
            blockReasons.awaitTimeSlice();
        }
        loop.onConnectionClosed(this);
        ctx.fireChannelInactive();
    }

    private void release() {
        input.release();
        buffers.release();
    }
}
