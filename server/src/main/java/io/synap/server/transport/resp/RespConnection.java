package io.synap.server.transport.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.cluster.forwarding.TcpTunnel;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.RespRequestBuffer;
import io.synap.server.transport.resp.limit.BufferLimitException;
import io.synap.server.transport.resp.limit.ConnectionBufferAccounting;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one client: input that is not executed, output that is not sent, and whether to read more. Confined to
 * its event loop, except where noted. An idle connection holds no buffer.
 */
public final class RespConnection extends HalfCloseHandler implements RespCaller {
    private final RespEventLoop loop;
    private final ChannelHandlerContext context;
    private final RespClientState client;
    private final ConnectionBufferAccounting buffers;
    private final RespBlockReasons stops;
    private final RespConnectionInput input;
    private final RespConnectionOutput output;
    private final RespClusterRoute route;
    private boolean inBatch;
    /** Created when first needed, since most clients never subscribe. */
    private @Nullable RespPushBuffer subscriptions;

    /** @param context of the handler of Vert.x, so that output does not pass through Vert.x */
    RespConnection(RespEventLoop loop, ChannelHandlerContext context, RespClientState client) {
        this.loop = loop;
        this.context = context;
        this.client = client;
        this.stops = new RespBlockReasons(this, context.executor());
        this.output = new RespConnectionOutput(loop, context, client);
        this.route = new RespClusterRoute(this, client, loop.node());
        this.buffers = loop.shared().newAccounting(context.channel(), client.id());
        int requestBytesMax = loop.settings().limits().requestBytesMax();
        this.input = new RespConnectionInput(
                this, new RespRequestBuffer(context.alloc(), buffers::trustedBytes, requestBytesMax));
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

    public RespBlockReasons stops() {
        return stops;
    }

    @Override
    public boolean isClosing() {
        return stops.has(RespBlockReasons.CLOSING);
    }

    @Override
    public SuspendedCommand suspend() {
        return stops.suspend();
    }

    @Override
    public @Nullable SlicedCommandProgress progress() {
        return input.progress();
    }

    @Override
    public void awaitLog() {
        stops.awaitLog();
    }

    @Override
    public void awaitTurn() {
        stops.awaitTurn();
    }

    // Input

    @Override
    public void channelRead(ChannelHandlerContext ignored, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            if (!isClosing()) {
                received(in);
                stops.throttle();
            }
        } catch (Throwable fault) {
            failed(fault);
        } finally {
            in.release();
        }
    }

    private void received(ByteBuf in) {
        client.active(loop.now());
        client.received(in.readableBytes());
        loop.metrics().received(in.readableBytes());
        loop.counts().receivedBytes += in.readableBytes();
        if (input.isEmpty() && in.isDirect() && !isBlocked()) {
            input.executeOrKeep(in);
            return;
        }
        input.append(in);
        try {
            account();
        } catch (BufferLimitException limit) {
            refuseArriving(limit);
        }
        input.executePending();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ignored) {
        if (output.isUnflushed() && context.channel().isWritable()) {
            loop.queueFlush(this);
        } else {
            flushAfterRead();
        }
        updateReading();
    }

    /** Does nothing if the connection was closed while it waited for its flush. */
    void flushAfterRead() {
        try {
            if (context.channel().isActive()) {
                flush();
                releaseUnusedPermits();
            }
        } catch (BufferLimitException limit) {
            refuseArriving(limit);
        }
    }

    /**
     * Refuses an incomplete request because the requests of all connections take too much memory. A command that is partly
     * executed either completes, or the connection is closed: an error would make the client send it again.
     */
    private void refuseArriving(BufferLimitException limit) {
        if (input.isEmpty()
                || client.transaction() != null
                || route.isForwarding()
                || (input.progress() != null && !input.mustComplete())) {
            failed(limit);
        } else if (!input.mustComplete()) {
            ConnectionErrorReporter.note(this, limit);
            input.release();
            output.error(ErrorCode.OVERLOADED.respPrefix() + " the requests of all connections take too much memory ("
                    + limit.getMessage() + "); retry later");
            refuseRest();
        }
    }

    @Override
    protected void inputEnded() {
        input.end();
        closeAfterInput();
        updateReading();
    }

    /** Closes the connection of a client that sends nothing more, once it has its replies. It does not wait for other clients. */
    private void closeAfterInput() {
        boolean busy = !stops.awaitsOthers() && (isBlocked() || input.hasRequests() || route.isForwarding());
        if (input.isEnded() && (isClosing() || !busy)) {
            stops.endSuspension();
            stops.remove(RespBlockReasons.REFUSED);
            closeWhenSent();
        }
    }

    private void updateReading() {
        releaseUnusedPermits();
        boolean ahead = !isClosing() && !isOutputFull() && input.takesMore();
        boolean read = !input.isEnded() && (ahead || !isBlocked() || stops.has(RespBlockReasons.REFUSED));
        if (context.channel().config().isAutoRead() != read) {
            context.channel().config().setAutoRead(read);
        }
        route.readReplies(!isOutputFull());
    }

    // Execution

    /** Executes the requests in a range of memory; returns the address of the first byte that is not executed. */
    long execute(long start, long end) {
        beginBatch();
        try {
            return loop.execute(this, start, end);
        } finally {
            route.endBatch();
            inBatch = false;
        }
    }

    private void beginBatch() {
        if (subscriptions != null) {
            subscriptions.writeTo(output);
        }
        inBatch = true;
    }

    /** Whether a command is being executed. */
    boolean isInBatch() {
        return inBatch;
    }

    void afterBatch() {
        if (isClosing()) {
            inBatch = false;
            closeWhenSent();
        }
    }

    /** Whether requests must wait for any reason. */
    boolean isBlocked() {
        return stops.any() || isOutputFull();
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
            drain();
            flush();
            input.executePending();
            flush();
            closeAfterInput();
        } catch (Throwable fault) {
            failed(fault);
        }
        updateReading();
    }

    @Override
    public boolean answer(SuspendedCommand answered, long awaited, BlockingCommand.Attempt attempt) {
        if (isClosing() || stops.suspension() != answered) {
            return true;
        }
        boolean done;
        try {
            beginBatch();
            done = loop.answer(this, awaited, attempt);
        } catch (ShardBusyException busy) {
            // The waiter tries again.
            throw busy;
        } catch (Throwable fault) {
            failed(fault);
            return true;
        } finally {
            inBatch = false;
        }
        if (done) {
            resume();
        }
        return done;
    }

    // Another server

    /** Tunnels the connection to another server, which gets the pending requests. */
    void switchToTunnel(TcpTunnel tunnel) {
        flush();
        ByteBuf waiting = input.take();
        if (waiting != null) {
            tunnel.send(waiting);
        }
        account();
        // After TLS, if there is any.
        context.pipeline().addBefore("resp", "tunnel", tunnel);
        tunnel.begin(context.pipeline().context(tunnel), input.isEnded());
    }

    // Output

    /** Sends a reply after all earlier output, once this log position is synced. */
    void deliver(RespReplyEncoder reply, long awaited) {
        if (!output.deliver(reply, awaited)) {
            return;
        }
        if (awaited != 0) {
            loop.onceSynced(awaited, this::resume);
        }
        drain();
    }

    private long unsentBytes() {
        return output.heldBytes() + buffers.unsentBytes();
    }

    /** The subscriptions of this connection. */
    public RespPushBuffer subscriptions() {
        RespPushBuffer own = subscriptions;
        if (own == null) {
            own = loop.pushBuffers().create(this);
            subscriptions = own;
        }
        return own;
    }

    /** Appends received messages to a reply. */
    public void appendMessages(RespReplyEncoder reply) {
        if (subscriptions != null) {
            subscriptions.writeTo(reply);
        }
        client.appendInvalidations(reply);
    }

    /** Sends messages after all earlier output; called outside of a batch. */
    void push(RespPushBuffer own) {
        try {
            own.writeTo(output);
            drain();
            flush();
            own.checkUnread(unsentBytes(), loop.now());
            buffers.checkPushed();
        } catch (BufferLimitException limit) {
            failed(limit);
        }
    }

    void flush() {
        if (output.flush()
                || buffers.bytes() != 0
                || !input.isEmpty()
                || client.transaction() != null
                || route.isForwarding()) {
            account();
        }
    }

    /** Writes held output that may be sent; called when a position is synced or the socket is writable. */
    private void drain() {
        if (output.drain() && isClosing()) {
            closeWhenSent();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ignored) {
        if (context.channel().isWritable()) {
            client.active(loop.now());
            // Later, because this may be called within a write of this connection.
            EventLoopTimeSlices.next(context.executor(), this::resume);
        }
    }

    // Limits

    private void account() {
        buffers.accountHeap(input.heapBytes());
        buffers.account(output.held(), input.capacity() + client.queuedBytes() + route.unansweredBytes());
    }

    /** Checks the limits of the buffers; closes the connection if its client has read nothing for too long. */
    void checkBuffers(long nowMillis) {
        try {
            account();
            if (subscriptions != null) {
                subscriptions.checkUnread(unsentBytes(), nowMillis);
            }
            releaseUnusedPermits();
            if (buffers.isStalled(
                    nowMillis, client.bytesOut(), isBlocked() ? 0 : input.length() + client.queuedBytes())) {
                throw new BufferLimitException("resp.output_stall_seconds");
            }
        } catch (BufferLimitException limit) {
            failed(limit);
        }
    }

    @Override
    public void gathered(long bytes) {
        buffers.gathered(bytes);
        account();
    }

    @Override
    public void nextSlice(Runnable slice) {
        stops.nextSlice(slice);
    }

    void releaseUnusedPermits() {
        buffers.releaseUnusedPermits(output.heldBytes(), stops.has(RespBlockReasons.SUSPENDED));
    }

    // The end

    /** Executes nothing more, and closes the connection once all replies are sent. */
    public void closeWhenSent() {
        stops.add(RespBlockReasons.CLOSING);
        if (output.held() == null && !inBatch) {
            output.closeWhenSent(stops.has(RespBlockReasons.REFUSED));
        }
    }

    /**
     * Executes nothing more after a refused request. The rest of the input is read and dropped: if the connection were closed
     * while its client still sends, the client could not read the error.
     */
    void refuseRest() {
        stops.add(RespBlockReasons.REFUSED);
        closeWhenSent();
    }

    /** Closes the connection at once; unsent output is dropped. */
    void abort() {
        stops.add(RespBlockReasons.CLOSING);
        var _ = output.flush();
        var _ = context.close();
    }

    /** As {@link #abort}, from any thread. */
    public void abortFromAnywhere() {
        context.executor().execute(this::abort);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable cause) {
        failed(cause);
    }

    @Override
    public void failed(Throwable cause) {
        ConnectionErrorReporter.note(this, cause);
        abort();
    }

    /** As {@link #failed}; during a command, the connection closes after the reply. */
    void exceeded(BufferLimitException limit) {
        if (inBatch) {
            ConnectionErrorReporter.note(this, limit);
            closeWhenSent();
        } else {
            failed(limit);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext own) {
        stops.add(RespBlockReasons.CLOSING);
        stops.endSuspension();
        route.close();
        output.release();
        if (subscriptions != null) {
            subscriptions.end();
        }
        if (loop.isStopped() || !input.mustComplete()) {
            release();
        } else if (!stops.has(RespBlockReasons.AWAITING_LOG | RespBlockReasons.AWAITING_TURN)) {
            stops.awaitTurn();
        }
        loop.closed(this);
        own.fireChannelInactive();
    }

    private void release() {
        input.release();
        buffers.release();
    }
}
