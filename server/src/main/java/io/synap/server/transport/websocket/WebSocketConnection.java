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
 * One client's WebSocket: reads messages, executes their commands, and stops reading when too much is pending. Confined
 * to its event loop, except where noted. While it is idle it holds no buffer.
 */
final class WebSocketConnection extends HalfCloseHandler implements WebSocketFrameReader.Receiver {
    private static final Logger LOG = LoggerFactory.getLogger(WebSocketConnection.class);

    /** The overhead of a message that another group forwards. */
    private static final int SESSION_BYTES_MAX = 32;

    private final WebSocketEndpoint loop;
    private final SubprotocolCodec codec;
    private final WebSocketFrameReader reader;
    private final WebSocketInputQueue input;
    private final @Nullable PerMessageDeflate deflation;
    private final boolean echo;
    private final ProtocolUpgrade upgrade;
    private final WebSocketClientListEntry listed;
    private final SubscriptionRegistry session = new SubscriptionRegistry(new WebSocketSubscriber(this));
    private final ChannelHandlerContext context;
    private final WebSocketOutput output;
    private final ClosingHandshake closing;
    private final WebSocketActivityTracker activity;
    private final WebSocketBufferAccounting buffers;
    private final WebSocketCommandPipeline commands;
    private final WebSocketFlowControl events;

    private @Nullable ConnectionSubscriptionSink pathSink;
    private ApiDialect dialect = ApiDialect.REST;

    private boolean inTurn;
    private boolean touched;
    private boolean disconnected;

    WebSocketConnection(
            WebSocketEndpoint loop,
            SubprotocolCodec codec,
            @Nullable PerMessageDeflate deflation,
            HttpServerExchange exchange,
            boolean echo) {
        this.loop = loop;
        this.codec = codec;
        this.deflation = deflation;
        this.echo = echo;
        boolean forGroup = ShardGroupConnector.isLink(exchange);
        this.reader = new WebSocketFrameReader(
                loop.settings().messageBytesMax() + (forGroup ? SESSION_BYTES_MAX : 0), deflation);
        this.input = new WebSocketInputQueue(this, reader);
        this.upgrade = exchange.upgrade();
        this.context = ProtocolUpgrade.prepare(exchange, this);
        this.output = new WebSocketOutput(loop, context, codec, deflation, forGroup, this::touch);
        this.closing = new ClosingHandshake(context, output);
        this.commands = new WebSocketCommandPipeline(this, exchange);
        this.events = new WebSocketFlowControl(this);
        this.buffers = new WebSocketBufferAccounting(loop.settings(), loop.budget());
        this.activity = new WebSocketActivityTracker(loop.settings(), System.nanoTime());
        this.listed = new WebSocketClientListEntry(this, upgrade, activity, buffers);
    }

    /** Answers the handshake, and opens the path's subscription if it has one. */
    void open(byte[] response, @Nullable SubscriptionRoute path, FieldSchema query, HttpServerExchange exchange) {
        HookClient hookClient = loop.commands().hookClient();
        if (hookClient != null) {
            upgrade.hookSession(hookClient, exchange);
        }
        WebSocketCall call =
                path == null ? ConnectHookCall.ifDue(this) : new WebSocketUrlSubscribeCall(this, path, query, exchange);
        // Commands wait for this call.
        if (call != null) {
            commands.subscriptionOpening();
        }
        upgrade.complete(exchange, this, response, listed);
        if (call != null) {
            dialect = call.dialect();
            loop.commands().runner().run(call);
        }
        touch();
    }

    WebSocketEndpoint loop() {
        return loop;
    }

    ProtocolUpgrade upgrade() {
        return upgrade;
    }

    SubprotocolCodec codec() {
        return codec;
    }

    WebSocketOutput output() {
        return output;
    }

    WebSocketCommandPipeline commands() {
        return commands;
    }

    WebSocketFlowControl events() {
        return events;
    }

    SubscriptionRegistry session() {
        return session;
    }

    EventExecutor executor() {
        return context.executor();
    }

    boolean inTurn() {
        return inTurn;
    }

    boolean isClosing() {
        return closing.isStarted() || disconnected;
    }

    /** Whether the connection has ended, or the client has sent its close frame. */
    boolean isClosed() {
        return disconnected || closing.isClientClosed();
    }

    /** From any thread. */
    boolean isRevoked() {
        return ForwardedChannel.isRevoked(context.channel());
    }

    ClosingHandshake closing() {
        return closing;
    }

    ApiDialect dialect() {
        return dialect;
    }

    /** The subscription of the connection's path; null on {@code /ws}. */
    @Nullable
    SubscriptionHandle pathSubscription() {
        ConnectionSubscriptionSink own = pathSink;
        return own == null ? null : own.subscription();
    }

    // Reading.

    @Override
    public void channelRead(ChannelHandlerContext own, Object message) {
        if (!(message instanceof ByteBuf in) || isClosed()) {
            // The end of the HTTP request, or what a client sends after its close frame.
            ReferenceCountUtil.release(message);
            return;
        }
        long now = System.nanoTime();
        activity.received(now);
        commands.inputArrived(now);
        loop.metrics().received(0, in.readableBytes());
        inTurn = true;
        loop.commands().runner().beginBatch();
        try {
            input.add(in);
        } catch (WebSocketProtocolException violation) {
            violated(violation);
        } catch (Throwable fault) {
            failed(fault);
        } finally {
            in.release();
            loop.commands().runner().endBatch();
            inTurn = false;
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext own) {
        loop.readComplete(this);
    }

    @Override
    protected void inputEnded() {
        closing.inputEnded();
        endTurn();
    }

    @Override
    public boolean accepts() {
        return !isBlocked();
    }

    @Override
    public boolean understands(boolean binary) {
        return echo || commands.link() != null || binary == codec.isBinary();
    }

    @Override
    public void ping(byte[] payload) {
        if (!closing.isStarted()) {
            output.control(WebSocketFrameHeader.PONG, payload);
        }
    }

    @Override
    public void closed(int code, String reason) {
        closing.clientClosed(code);
        answerCloseFrame();
    }

    private void answerCloseFrame() {
        if (closing.isClientClosed() && !commands.hasForwardedBefore(Long.MAX_VALUE, ForwardedRequest::isSequential)) {
            close(closing.code(), "");
        }
    }

    @Override
    public void message(boolean binary, byte[] content) {
        loop.metrics().received(1, 0);
        if (closing.isStarted() || closing.isClientClosed()) {
            return;
        }
        if (echo) {
            output.echo(binary, content);
        } else {
            commands.read(binary, content);
        }
    }

    /** Whether further commands must wait. */
    boolean isBlocked() {
        long unreadMax = loop.budget().isNearlyFull()
                ? WebSocketBufferAccounting.SPARED_BYTES / 2
                : loop.settings().outputBytesMax() / 2;
        return !closing.isStarted() && (commands.isBlocked() || output.bytes() > unreadMax);
    }

    /** The path's subscription is open. */
    void opened(
            WebSocketUrlSubscribeCall call,
            ConnectionSubscriptionSink outlet,
            SubscriptionEvent connected,
            long position) {
        commands.opened(call);
        if (isClosing()) {
            outlet.close();
            return;
        }
        pathSink = outlet;
        output.event(codec.eventHead(null), connected);
        flush(position);
    }

    /** The path's subscription could not be opened, or the connect hook has not allowed the client. */
    void refuse(WebSocketCall call, ErrorCode code, String reason) {
        commands.opened(call);
        close(CloseCode.of(code), reason);
    }

    /** Sends the output once the log is synced up to this position. */
    void flush(long position) {
        output.await(position);
        if (!inTurn) {
            touch();
        }
    }

    // Turns.

    /** Schedules a turn after the current work of the event loop. */
    void touch() {
        if (!touched && !disconnected) {
            touched = true;
            loop.touch(this);
        }
    }

    /** Continues waiting commands, input and subscriptions. */
    void turn() {
        touched = false;
        if (disconnected) {
            return;
        }
        inTurn = true;
        loop.commands().runner().beginBatch();
        try {
            commands.forward();
            if (commands.executeWaiting()) {
                input.read();
            }
            events.resumeStarved();
        } catch (WebSocketProtocolException violation) {
            violated(violation);
        } catch (Throwable fault) {
            failed(fault);
        } finally {
            loop.commands().runner().endBatch();
            inTurn = false;
        }
        endTurn();
    }

    void endTurn() {
        answerCloseFrame();
        if (closing.isLingering() && (!mustLinger() || closing.isOverdue(System.nanoTime()))) {
            if (context.channel().isActive()) {
                close(closing.code(), "");
            } else {
                release();
            }
        }
        if (disconnected) {
            return;
        }
        output.endTurn();
        closing.finish();
        checkBuffers();
        events.retry();
        commands.resumeLinks();
        boolean read = !isBlocked() && input.isEmpty() && !closing.isLingering();
        context.channel().config().setAutoRead(read);
        if (read) {
            activity.readingResumed();
        } else {
            activity.readingPaused();
        }
    }

    /** Counts a large reply at once, because other commands run before the end of the turn. */
    void accountLargeReply() {
        buffers.largeReplyWritten();
        account();
    }

    private void account() {
        buffers.update(reader.heldBytes(), output.bytes() + (deflation == null ? 0 : deflation.heldBytes()));
    }

    private void checkBuffers() {
        account();
        String limit = buffers.exceededLimit(events.takeSent() || echo, output.bytes());
        if (limit != null && !closing.isStarted()) {
            slow(limit + " is exceeded");
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext own) {
        if (own.channel().isWritable()) {
            touch();
        }
    }

    /** Checks all timeouts. Called periodically. */
    void sweep(long now) {
        if (closing.isLingering()) {
            touch();
        }
        if (closing.isStarted()) {
            closing.checkTimeout(now);
            return;
        }
        String refusal = activity.lostAuthorization(upgrade.client(), now, commands);
        if (refusal != null) {
            close(CloseCode.UNAUTHENTICATED, refusal);
            return;
        }
        long unsent = output.unsentBytes();
        if (unsent > 0) {
            activity.restartIdle(now);
        } else if (activity.isPingDue(now)) {
            output.control(WebSocketFrameHeader.PING, new byte[0]);
            output.flush();
        }
        events.retry();
        commands.sweep(now);
        if (activity.isStalled(now, unsent, output.sentBytes(), loop.budget().isNearlyFull())) {
            slow("the client read nothing for too long (websocket.stall_seconds)");
        } else if (activity.isIdle(now)) {
            close(CloseCode.IDLE, "the client sent nothing for too long (websocket.idle_timeout_seconds)");
        }
    }

    // Closing.

    /** Closes the connection because the server stops. A former leader cannot send what waits for a majority. */
    void stop() {
        commands.failover().closeAtStop();
        if (loop.hasSteppedDown() && output.awaitsLog()) {
            closing.abort();
        }
    }

    private void slow(String reason) {
        loop.metrics().slowConsumer();
        LOG.warn("WebSocket {} from {} closed: {}", upgrade.id(), upgrade.address(), reason);
        close(CloseCode.SLOW_CONSUMER, reason);
    }

    private void violated(WebSocketProtocolException violation) {
        LOG.debug("WebSocket {}: {}", upgrade.id(), violation.reason());
        close(violation.code(), violation.reason());
        // Later input cannot be parsed.
        closing.clientClosed();
        input.release();
    }

    /** Starts the closing handshake, after all earlier output. */
    void close(int code, String reason) {
        if (isClosing()) {
            return;
        }
        closing.start(code, reason);
        cancelAll();
        if (!inTurn) {
            touch();
        }
    }

    /** Cancels everything that is done for the client. */
    private void cancelAll() {
        reader.discardMessages();
        session.close();
        closePathSubscription();
        events.clear();
        commands.cancelAll();
    }

    void closePathSubscription() {
        ConnectionSubscriptionSink own = pathSink;
        pathSink = null;
        if (own != null) {
            own.close();
        }
    }

    /** Closes the connection after an unexpected error. */
    void failed(Throwable cause) {
        if (cause instanceof IOException reset) {
            LOG.debug("WebSocket {}: {}", upgrade.id(), reset.getMessage());
            closing.abort();
            return;
        }
        LOG.error("WebSocket {} closed after an error", upgrade.id(), cause);
        output.release();
        close(CloseCode.UNEXPECTED, "an unexpected error; see the log of the server");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext own, Throwable cause) {
        failed(cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext own) {
        if (mustLinger()) {
            closing.linger();
        } else {
            release();
        }
    }

    private boolean mustLinger() {
        return !isClosing() && commands.canForwardRest(!input.isEmpty() && !isClosed());
    }

    private void release() {
        if (disconnected) {
            return;
        }
        disconnected = true;
        cancelAll();
        input.release();
        output.release();
        buffers.update(0, 0);
        loop.metrics().closed(closing.code());
        loop.closed(this);
        upgrade.closed(listed);
    }

    int subscriptions() {
        return session.size() + (pathSink == null && !commands.isPathForwarded() ? 0 : 1);
    }
}
