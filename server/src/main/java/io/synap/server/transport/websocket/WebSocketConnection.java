package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.cluster.forwarding.ForwardedChannel;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.dispatch.SubscriptionRegistry;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.socket.HalfCloseHandler;
import io.synap.server.transport.http.HttpServerExchange;
import io.synap.server.transport.http.ProtocolUpgrade;
import io.synap.server.transport.http.ShardGroupConnector;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Netty handler of one client's WebSocket. Confined to its event loop, except where noted. While it is idle it
 * holds no buffer.
 *
 * <p>{@link WebSocketFrameReader} assembles the input into messages, {@link WebSocketCommandPipeline} executes their
 * commands, and {@link WebSocketOutput} sends the replies and events in order once the log is synced. The URL of the
 * handshake can also open one subscription, the <em>path subscription</em>.
 *
 * <p>Work is done in iterations. An iteration starts with a socket read, or is requested with
 * {@link #scheduleIteration} when something else has changed, such as a deferred reply or a writable socket.
 * {@link #endIteration} flushes the output, checks the buffer limits, and decides whether to read on.
 *
 * <p>The connection stops reading while too many commands are pending or too much output is unread. {@link #sweep}
 * closes it if the client is idle or stalled, or has lost its authorization.
 *
 * <p>{@link #close} cancels all commands and subscriptions, and sends a close frame after the earlier output. On a
 * cluster member, a disconnected client's connection lingers briefly, so that its remaining commands can still be
 * forwarded. {@link ClosingHandshake} has the states and their transitions.
 */
final class WebSocketConnection extends HalfCloseHandler implements WebSocketFrameReader.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(WebSocketConnection.class);

    /** The bytes that forwarding can add to a message, for its idempotency session. */
    private static final int SESSION_BYTES_MAX = 32;

    private final WebSocketEndpoint endpoint;
    private final SubprotocolCodec codec;
    private final WebSocketFrameReader reader;
    private final WebSocketInputQueue input;
    private final @Nullable PerMessageDeflate compression;

    /** Whether each message is sent back instead of executed, for protocol conformance tests. */
    private final boolean echo;

    private final ProtocolUpgrade upgrade;
    private final WebSocketClientListEntry listEntry;
    private final SubscriptionRegistry subscriptionRegistry = new SubscriptionRegistry(new WebSocketSubscriber(this));
    private final ChannelHandlerContext context;
    private final WebSocketOutput output;
    private final ClosingHandshake closingHandshake;
    private final WebSocketActivityTracker activity;
    private final WebSocketBufferAccounting buffers;
    private final WebSocketCommandPipeline pipeline;
    private final WebSocketFlowControl flowControl;

    private @Nullable ConnectionSubscriptionSink pathSink;
    private ApiDialect dialect = ApiDialect.REST;

    private boolean inIteration;
    private boolean iterationScheduled;

    WebSocketConnection(
            WebSocketEndpoint endpoint,
            SubprotocolCodec codec,
            @Nullable PerMessageDeflate compression,
            HttpServerExchange exchange,
            boolean echo) {
        this.endpoint = endpoint;
        this.codec = codec;
        this.compression = compression;
        this.echo = echo;
        boolean isForwardingLink = ShardGroupConnector.isLink(exchange);
        this.reader = new WebSocketFrameReader(
                endpoint.settings().messageBytesMax() + (isForwardingLink ? SESSION_BYTES_MAX : 0), compression);
        this.input = new WebSocketInputQueue(this, reader);
        this.upgrade = exchange.createProtocolUpgrade();
        this.context = ProtocolUpgrade.prepare(exchange, this);
        this.output =
                new WebSocketOutput(endpoint, context, codec, compression, isForwardingLink, this::scheduleIteration);
        this.closingHandshake = new ClosingHandshake(context, output);
        this.pipeline = new WebSocketCommandPipeline(this, exchange);
        this.flowControl = new WebSocketFlowControl(this);
        this.buffers = new WebSocketBufferAccounting(endpoint.settings(), endpoint.budget());
        this.activity = new WebSocketActivityTracker(endpoint.settings(), System.nanoTime());
        this.listEntry = new WebSocketClientListEntry(this, upgrade, activity, buffers);
    }

    /** Answers the handshake, and opens the path's subscription if it has one. */
    void completeHandshake(
            byte[] response, @Nullable SubscriptionRoute route, FieldSchema query, HttpServerExchange exchange) {
        HookClient hookClient = endpoint.commands().hookClient();
        if (hookClient != null) {
            upgrade.startHookSession(hookClient, exchange);
        }
        // The opening call opens the path subscription, or else calls the connect hook (the backend's authorization
        // callback) if one is due.
        WebSocketCall call = route == null
                ? ConnectHookCall.ifDue(this)
                : new WebSocketUrlSubscribeCall(this, route, query, exchange);
        // Commands wait for this call.
        if (call != null) {
            pipeline.onOpeningCallStarted();
        }
        upgrade.complete(exchange, this, response, listEntry);
        if (call != null) {
            dialect = call.dialect();
            endpoint.commands().replyScheduler().run(call);
        }
        scheduleIteration();
    }

    WebSocketEndpoint endpoint() {
        return endpoint;
    }

    ProtocolUpgrade protocolUpgrade() {
        return upgrade;
    }

    SubprotocolCodec codec() {
        return codec;
    }

    WebSocketOutput output() {
        return output;
    }

    WebSocketCommandPipeline pipeline() {
        return pipeline;
    }

    WebSocketFlowControl flowControl() {
        return flowControl;
    }

    SubscriptionRegistry subscriptionRegistry() {
        return subscriptionRegistry;
    }

    EventExecutor executor() {
        return context.executor();
    }

    boolean inIteration() {
        return inIteration;
    }

    /** Returns whether the server has started the closing handshake, or the connection has ended. */
    boolean isClosing() {
        return !closingHandshake.isOpen();
    }

    /** Whether the connection has ended, or the client has sent its close frame. */
    boolean isClosedByClientOrDisconnected() {
        return closingHandshake.isReleased() || closingHandshake.isClientClosed();
    }

    /** Returns whether another node has forwarded this connection and has since abandoned its requests. Thread-safe. */
    boolean isRevoked() {
        return ForwardedChannel.isRevoked(context.channel());
    }

    ClosingHandshake closingHandshake() {
        return closingHandshake;
    }

    ApiDialect dialect() {
        return dialect;
    }

    /** The subscription of the connection's path; null on {@code /ws}. */
    @Nullable
    SubscriptionHandle pathSubscription() {
        ConnectionSubscriptionSink sink = pathSink;
        return sink == null ? null : sink.subscription();
    }

    // Reading.

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof ByteBuf in) || isClosedByClientOrDisconnected()) {
            // Discards the last part of the HTTP upgrade request, and any data after the client's close frame.
            ReferenceCountUtil.release(message);
            return;
        }
        long now = System.nanoTime();
        activity.received(now);
        pipeline.onInputArrived(now);
        // Count only bytes here; messages are counted when they are complete.
        endpoint.metrics().received(0, in.readableBytes());
        inIteration = true;
        endpoint.commands().replyScheduler().beginBatch();
        try {
            input.add(in);
        } catch (WebSocketProtocolException e) {
            closeOnProtocolError(e);
        } catch (Throwable e) {
            closeOnUnexpectedError(e);
        } finally {
            in.release();
            endpoint.commands().replyScheduler().endBatch();
            inIteration = false;
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        endpoint.onReadComplete(this);
    }

    @Override
    protected void inputEnded() {
        closingHandshake.inputEnded();
        endIteration();
    }

    @Override
    public boolean acceptsFrame() {
        return !isBlocked();
    }

    @Override
    public boolean supportsMessageType(boolean binary) {
        return echo || pipeline.linkServer() != null || binary == codec.isBinary();
    }

    @Override
    public void onPing(byte[] payload) {
        if (!isClosing()) {
            output.writeControlFrame(WebSocketFrameHeader.PONG, payload);
        }
    }

    @Override
    public void onClose(int code, String reason) {
        closingHandshake.clientClosed(code);
        replyToCloseFrameIfReady();
    }

    /** Answers the client's close frame once its earlier forwarded commands, except blocking ones, have completed. */
    private void replyToCloseFrameIfReady() {
        if (closingHandshake.isClientClosed()
                && !pipeline.hasForwardedBefore(Long.MAX_VALUE, ForwardedRequest::isSequential)) {
            close(closingHandshake.code(), "");
        }
    }

    @Override
    public void onMessage(boolean binary, byte[] content) {
        endpoint.metrics().received(1, 0);
        if (isClosing() || closingHandshake.isClientClosed()) {
            return;
        }
        if (echo) {
            output.writeRaw(binary, content);
        } else {
            pipeline.decodeAndExecute(binary, content);
        }
    }

    /**
     * Returns whether further commands must wait: the pipeline is blocked, or the unread output exceeds half its limit.
     * A much smaller limit applies while the shared buffer budget is nearly full.
     */
    boolean isBlocked() {
        long unreadBytesMax = endpoint.budget().isNearlyFull()
                ? WebSocketBufferAccounting.EXEMPT_BYTES / 2
                : endpoint.settings().outputBytesMax() / 2;
        return !isClosing() && (pipeline.isBlocked() || output.backlogBytes() > unreadBytesMax);
    }

    /** Confirms the opened path subscription to the client. */
    void onPathSubscriptionOpened(
            WebSocketUrlSubscribeCall call,
            ConnectionSubscriptionSink sink,
            SubscriptionEvent connected,
            long position) {
        pipeline.onOpeningCallDone(call);
        if (isClosing()) {
            sink.close();
            return;
        }
        pathSink = sink;
        output.writeEvent(codec.eventHead(null), connected);
        flushWhenCommitted(position);
    }

    /**
     * Closes the connection because the path subscription could not be opened, or the connect hook has refused the
     * client.
     */
    void closeAfterFailedOpeningCall(WebSocketCall call, ErrorCode code, String reason) {
        pipeline.onOpeningCallDone(call);
        close(CloseCode.of(code), reason);
    }

    /** Sends the output once the log is synced up to this position. */
    void flushWhenCommitted(long position) {
        output.requireSync(position);
        if (!inIteration) {
            scheduleIteration();
        }
    }

    // Iterations.

    /** Schedules an iteration after the current work of the event loop. */
    void scheduleIteration() {
        if (!iterationScheduled && !closingHandshake.isReleased()) {
            iterationScheduled = true;
            endpoint.scheduleIteration(this);
        }
    }

    void runIteration() {
        iterationScheduled = false;
        iterate();
    }

    /** Continues waiting commands, input and subscriptions. */
    void iterate() {
        if (closingHandshake.isReleased()) {
            return;
        }
        inIteration = true;
        endpoint.commands().replyScheduler().beginBatch();
        try {
            pipeline.processForwardedRequests();
            if (pipeline.executeQueued()) {
                input.read();
            }
            flowControl.resumePaused();
        } catch (WebSocketProtocolException e) {
            closeOnProtocolError(e);
        } catch (Throwable e) {
            closeOnUnexpectedError(e);
        } finally {
            endpoint.commands().replyScheduler().endBatch();
            inIteration = false;
        }
        endIteration();
    }

    /** Flushes the output, advances the closing handshake, checks the buffer limits, and pauses or resumes reading. */
    void endIteration() {
        replyToCloseFrameIfReady();
        endLingeringIfDone();
        if (closingHandshake.isReleased()) {
            return;
        }
        output.endIteration();
        closingHandshake.finish();
        enforceBufferLimits();
        flowControl.scheduleResumeIfCapacity();
        pipeline.resumeLinks();
        boolean read = !isBlocked() && input.isEmpty() && !closingHandshake.isLingering();
        context.channel().config().setAutoRead(read);
        if (read) {
            activity.readingResumed();
        } else {
            activity.readingPaused();
        }
    }

    /** Accounts for a large reply at once, because other commands run before the end of the iteration. */
    void accountLargeReply() {
        buffers.largeReplyWritten();
        updateMemoryAccounting();
    }

    void updateMemoryAccounting() {
        buffers.update(
                reader.bufferedBytes(),
                output.totalPendingBytes() + (compression == null ? 0 : compression.heldBytes()));
    }

    private void enforceBufferLimits() {
        updateMemoryAccounting();
        // The first argument tells whether events or echoes were written since the last check.
        String limit = buffers.exceededLimit(flowControl.takeSent() || echo, output.totalPendingBytes());
        if (limit != null && !isClosing()) {
            closeSlowConsumer(limit + " is exceeded");
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (ctx.channel().isWritable()) {
            scheduleIteration();
        }
    }

    /** Checks all timeouts. Called periodically. */
    void sweep(long now) {
        if (closingHandshake.isLingering()) {
            scheduleIteration();
        }
        if (isClosing()) {
            closingHandshake.checkTimeout(now);
            return;
        }
        if (endpoint.node().failure() != null) {
            // A failed log commits nothing more, so the output that awaits a commit cannot precede a close frame.
            closingHandshake.abort();
            return;
        }
        String refusal = activity.lostAuthorization(upgrade.authState(), now, pipeline);
        if (refusal != null) {
            close(CloseCode.UNAUTHENTICATED, refusal);
            return;
        }
        long unsent = output.socketQueueBytes();
        if (unsent > 0) {
            activity.restartIdle(now);
        } else if (activity.isPingDue(now)) {
            output.writeControlFrame(WebSocketFrameHeader.PING, new byte[0]);
            output.flush();
        }
        flowControl.scheduleResumeIfCapacity();
        pipeline.sweep(now);
        if (activity.isStalled(
                now, unsent, output.sentBytes(), endpoint.budget().isNearlyFull())) {
            closeSlowConsumer("the client read nothing for too long (websocket.stall_seconds)");
        } else if (activity.isIdle(now)) {
            close(CloseCode.IDLE, "the client sent nothing for too long (websocket.idle_timeout_seconds)");
        }
    }

    // Closing.

    /**
     * Closes the connection because the server stops. A former leader aborts it if output still waits for a commit that
     * it will not see.
     */
    void closeOnServerStop() {
        subscriptionRegistry.sendPendingBroadcasts();
        if (pathSink != null) {
            pathSink.sendPendingBroadcasts();
        }
        pipeline.getOrCreateFailover().closeOnEndpointStop();
        if (endpoint.hasSteppedDown() && output.awaitsLogSync()) {
            closingHandshake.abort();
        }
    }

    private void closeSlowConsumer(String reason) {
        endpoint.metrics().slowConsumer();
        LOG.warn("WebSocket {} from {} closed: {}", upgrade.id(), upgrade.address(), reason);
        close(CloseCode.SLOW_CONSUMER, reason);
    }

    private void closeOnProtocolError(WebSocketProtocolException protocolException) {
        LOG.debug("WebSocket {}: {}", upgrade.id(), protocolException.reason());
        close(protocolException.code(), protocolException.reason());
        // Later input cannot be parsed.
        closingHandshake.clientClosed();
        input.release();
    }

    /** Starts the closing handshake, after all earlier output. */
    void close(int code, String reason) {
        if (isClosing()) {
            return;
        }
        closingHandshake.start(code, reason);
        cancelAll();
        if (!inIteration) {
            scheduleIteration();
        }
    }

    /** Cancels all commands and subscriptions of the client. */
    private void cancelAll() {
        reader.discardMessages();
        subscriptionRegistry.close();
        closePathSubscription();
        flowControl.clear();
        pipeline.cancelAll();
    }

    void reauthorizePathSubscription() {
        if (pathSink != null) {
            pathSink.reauthorize();
        }
    }

    void closePathSubscription() {
        ConnectionSubscriptionSink sink = pathSink;
        pathSink = null;
        if (sink != null) {
            sink.close();
        }
    }

    /** Closes the connection after an unexpected error. */
    void closeOnUnexpectedError(Throwable cause) {
        if (cause instanceof IOException reset) {
            LOG.debug("WebSocket {}: {}", upgrade.id(), reset.getMessage());
            closingHandshake.abort();
            return;
        }
        LOG.error("WebSocket {} closed after an error", upgrade.id(), cause);
        output.release();
        close(CloseCode.UNEXPECTED, "an unexpected error; see the log of the server");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        closeOnUnexpectedError(cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (mustLinger()) {
            closingHandshake.linger();
        } else {
            release();
        }
    }

    /** Ends a lingering connection once its commands are forwarded, or its timeout has passed. */
    private void endLingeringIfDone() {
        if (!closingHandshake.isLingering() || (mustLinger() && !closingHandshake.isOverdue(System.nanoTime()))) {
            return;
        }
        if (context.channel().isActive()) {
            // The client has only half-closed the socket, so it still gets its replies.
            close(closingHandshake.code(), "");
        } else {
            release();
        }
    }

    /** Returns whether a disconnected client still has commands that can be forwarded to the leader. */
    private boolean mustLinger() {
        return !isClosing() && pipeline.canForwardRemaining(!input.isEmpty() && !isClosedByClientOrDisconnected());
    }

    private void release() {
        if (closingHandshake.isReleased()) {
            return;
        }
        closingHandshake.markReleased();
        cancelAll();
        input.release();
        output.release();
        buffers.update(0, 0);
        endpoint.metrics().closed(closingHandshake.code());
        endpoint.onConnectionClosed(this);
        upgrade.onClosed(listEntry);
    }

    int subscriptionCount() {
        return subscriptionRegistry.size() + (pathSink == null && !pipeline.isPathForwarded() ? 0 : 1);
    }
}
