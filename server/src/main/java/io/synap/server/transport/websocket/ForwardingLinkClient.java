package io.synap.server.transport.websocket;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.cluster.forwarding.LeaderRouter;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.MemberSessionClient.Ticket;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.transport.http.ShardGroupConnector;
import io.synap.server.transport.http.ShardGroupConnector.Mode;
import io.synap.server.transport.websocket.ForwardedRequestHeader.ReplyHeader;
import io.vertx.core.Future;
import io.vertx.core.http.UpgradeRejectedException;
import io.vertx.core.http.WebSocket;
import io.vertx.core.http.WebSocketFrame;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client side of a <em>forwarding link</em>: a WebSocket that forwards one client's requests to the leader of this
 * or another shard group. The other side is a {@link ForwardingLinkServer}. Confined to the event loop of that client.
 *
 * <p>Requests, replies and events are binary messages in the client's own subprotocol, so they are passed through
 * without parsing. Text messages carry the headers that say which request they belong to; see
 * {@link ForwardedRequestHeader}.
 */
final class ForwardingLinkClient {

    private static final Logger LOG = LoggerFactory.getLogger(ForwardingLinkClient.class);

    /** How long a former leader may take to answer or return the in-flight requests after a leadership transfer. */
    private static final long DRAIN_MILLIS_MAX = 5_000;

    private static final long NO_REPLY = -1;

    /** The number of the shard group at the other end, or {@link ShardGroupTopology#OWN}. */
    final int group;

    /**
     * The shards that the requests in flight may use; bit i is shard i. The forwarder adds each request as it visits it,
     * so this covers the requests before the current one.
     */
    long inFlightShardMask;

    /** The part of {@link #inFlightShardMask} that is not only used by long polls. */
    long sequentialShardMask;

    /**
     * The shards for which the other node has returned a request unexecuted. It returns all later requests for them
     * too, until a request header reopens them.
     */
    long closedShardMask;

    /** Whether a request of the client has been sent. A replayed login does not count. */
    boolean hasCarriedRequest;

    private final WebSocketConnection connection;
    private final ShardGroupForwarder forwarder;
    private final PendingRequests requests;
    private final LeaderRouter router;
    private final Runnable onLeaderLost = this::onConnectionLost;

    /** The link's fencing token. Revoking it makes the leader drop the link's pending requests and consumers. */
    private Ticket ticket = Ticket.NONE;

    private @Nullable WebSocket socket;

    /** The last login command that was replayed on this link. */
    private byte @Nullable [] replayedLogin;

    /** The number of the request whose reply arrives next. */
    private long nextReplyRequestNumber = NO_REPLY;

    /** The current or most recent fragmented reply. */
    private @Nullable ForwardedReplyFragments fragments;

    /** The PROGRESS header that takes effect when the next binary message arrives. */
    private @Nullable String pendingProgressHeader;

    /**
     * The subscription that the handshake's URL opens (the path subscription), until its confirmation arrives;
     * otherwise null.
     */
    private @Nullable ForwardedPathSubscription unconfirmedPathSubscription;

    private boolean draining;
    private boolean unflushed;
    private boolean paused;
    private boolean closed;

    ForwardingLinkClient(
            WebSocketConnection connection, ShardGroupForwarder forwarder, PendingRequests requests, int group) {
        this.group = group;
        this.connection = connection;
        this.forwarder = forwarder;
        this.requests = requests;
        this.router = connection.endpoint().groupConnector().router();
    }

    /**
     * Gets a ticket for the leader, and connects to it.
     *
     * @param subscription the path subscription that the handshake opens; null for none
     */
    void connect(Server leader, @Nullable ForwardedPathSubscription subscription) {
        unconfirmedPathSubscription = subscription;
        router.acquireTicket(
                leader,
                forwarder.isRelay(),
                issued -> openSocket(leader, issued, subscription),
                () -> onUnreachable(0));
    }

    private void openSocket(Server leader, Ticket issued, @Nullable ForwardedPathSubscription subscription) {
        if (closed) {
            return;
        }
        ticket = issued;
        Mode ownGroupMode = forwarder.isRelay() ? Mode.MEMBER : Mode.ROUTER;
        Mode mode = group == ShardGroupTopology.OWN ? ownGroupMode : Mode.GROUP;
        // The last argument forwards the credentials of the client's handshake. They are omitted if a later login
        // command replaces them, unless the URL's subscription needs them.
        Future<WebSocket> opening = connection
                .endpoint()
                .groupConnector()
                .open(
                        leader,
                        ticket,
                        connection.protocolUpgrade(),
                        connection.codec().subprotocol(),
                        connection.endpoint().servesOwnClients() ? mode : Mode.LEGACY,
                        subscription == null ? ShardGroupConnector.Target.COMMANDS : subscription.target(),
                        subscription != null || connection.pipeline().lastLoginCommand() == null);
        LeaderRouter.openWithTimeout(opening, opened -> onConnected(opened, leader), WebSocket::close, () -> {
            // Revoke the ticket, because the handshake could still arrive late and open a subscription that nobody
            // reads.
            ticket.revoke();
            onUnreachable(opening.cause() instanceof UpgradeRejectedException rejection ? rejection.getStatus() : 0);
        });
    }

    /**
     * Reports that the link could not be opened.
     *
     * @param httpStatus the status of the rejected handshake; 0 without a response
     */
    private void onUnreachable(int httpStatus) {
        closed = true;
        forwarder.onLinkUnreachable(this, httpStatus);
    }

    private void onConnected(WebSocket opened, Server leader) {
        if (closed) {
            var _ = opened.close();
            return;
        }
        socket = opened;
        opened.frameHandler(this::onFrame);
        opened.exceptionHandler(cause -> {
            LOG.debug("the connection to group {} has failed", leader.group(), cause);
            onConnectionLost();
        });
        opened.closeHandler(ended -> onConnectionLost());
        router.addInFlight(onLeaderLost, leader, ticket, DRAIN_MILLIS_MAX);
        connection.scheduleIteration();
    }

    /** Returns whether the link accepts requests. */
    boolean isOpen() {
        return socket != null && !closed && !draining;
    }

    /** Whether the other end has stopped leading, and only answers or returns the requests in flight. */
    boolean isDraining() {
        return draining;
    }

    /** Whether the client has received only a part of a reply. */
    boolean hasTruncatedReply() {
        return fragments != null && fragments.isTruncated();
    }

    /**
     * Replays the client's latest login on the link, so that its subscriptions survive the expiry of an earlier token.
     */
    @SuppressWarnings("ReferenceEquality") // Each login has its own array.
    void replayLoginIfChanged() {
        byte[] latest = connection.pipeline().lastLoginCommand();
        if (isOpen() && latest != null && latest != replayedLogin) {
            replayedLogin = latest;
            send(ForwardedRequestHeader.LOGIN, latest);
        }
    }

    /** Writes a request. {@link #flush} must follow. */
    void send(ForwardedRequestHeader forwardingHeader, byte[] request) {
        ChannelHandlerContext context = context();
        var _ = context.write(new TextWebSocketFrame(forwardingHeader.text()), context.voidPromise());
        var _ = context.write(new BinaryWebSocketFrame(Unpooled.wrappedBuffer(request)), context.voidPromise());
        unflushed = true;
    }

    private ChannelHandlerContext context() {
        if (socket == null) {
            throw new IllegalStateException("the link is not open");
        }
        return VertxInternals.handlerContext(socket);
    }

    void flush() {
        if (unflushed) {
            unflushed = false;
            context().flush();
        }
    }

    private void onFrame(WebSocketFrame frame) {
        if (closed) {
            return;
        }
        try {
            if (frame.isText()) {
                onReplyHeader(frame.textData());
            } else if (isUnfragmentedReply(frame)
                    && requests.dropReplyIfOverBudget(
                            nextReplyRequestNumber, frame.binaryData().length())) {
                nextReplyRequestNumber = NO_REPLY;
            } else if (frame.isBinary() || frame.isContinuation()) {
                if (frame.isContinuation() || beginMessage()) {
                    relayFrameToClient(frame);
                }
                if (frame.isFinal() && nextReplyRequestNumber != NO_REPLY && !closed) {
                    requests.onReplyComplete(nextReplyRequestNumber);
                    nextReplyRequestNumber = NO_REPLY;
                }
            }
        } catch (RuntimeException e) {
            connection.closeOnUnexpectedError(e);
        }
        connection.scheduleIteration();
        WebSocket webSocket = socket;
        if (webSocket != null && !closed && !paused && mustPauseReading()) {
            paused = true;
            webSocket.pause();
        }
    }

    private boolean isUnfragmentedReply(WebSocketFrame frame) {
        return frame.isBinary() && frame.isFinal() && nextReplyRequestNumber != NO_REPLY;
    }

    private void onReplyHeader(String text) {
        long number = ReplyHeader.number(text);
        switch (ReplyHeader.of(text)) {
            case ANSWER -> nextReplyRequestNumber = number;
            case RETURNED -> requests.onReturned(this, number, Integer.parseInt(ReplyHeader.argument(text)));
            case OVERLOADED -> requests.fail(number, ErrorCode.OVERLOADED);
            case ENDED -> requests.subscriptions().ended(number);
            case DONE -> requests.onReplyComplete(number);
            case CANCELLED -> requests.onCancelled(number);
            case LOST -> {
                ticket.reportLostRequest();
                requests.fail(number, ErrorCode.LEADER_LOST);
            }
            case INTERRUPTED -> requests.subscriptions().interrupt(number);
            case PROGRESS -> pendingProgressHeader = text;
            case FIELDS -> requests.subscriptions().setFields(number, ReplyHeader.argument(text));
            case HANDOVER -> draining = true;
        }
    }

    /**
     * Called at the start of a binary message. Returns false if the message must be dropped, because it confirms a
     * subscription that the client already has.
     */
    private boolean beginMessage() {
        ForwardedPathSubscription opened = unconfirmedPathSubscription;
        unconfirmedPathSubscription = null;
        // The first message confirms the path subscription, if there is one. Otherwise, a message without a reply
        // header is an event, which is always delivered.
        boolean shouldDeliver = opened != null
                ? opened.confirm()
                : nextReplyRequestNumber == NO_REPLY || requests.onReplyStart(nextReplyRequestNumber);
        if (pendingProgressHeader != null) {
            requests.subscriptions()
                    .progress(
                            ReplyHeader.number(pendingProgressHeader),
                            SubscriptionProgress.parse(ReplyHeader.argument(pendingProgressHeader)),
                            shouldDeliver);
            pendingProgressHeader = null;
        }
        return shouldDeliver;
    }

    private void relayFrameToClient(WebSocketFrame frame) {
        byte[] content = frame.binaryData().getBytes();
        if (frame.isBinary()) {
            // A message starts here. Its fragments stay binary if the client uses the binary subprotocol or is itself a
            // forwarding node.
            fragments = frame.isFinal()
                    ? null
                    : new ForwardedReplyFragments(connection.codec().isBinary()
                            || connection.pipeline().linkServer() != null);
        }
        ForwardedReplyFragments largeReply = fragments;
        if (largeReply == null) {
            connection.output().writeForwarded(content);
            if (nextReplyRequestNumber != NO_REPLY && content.length > WebSocketBufferAccounting.EXEMPT_BYTES) {
                connection.accountLargeReply();
            }
        } else {
            largeReply.add(content, frame.isFinal());
            if (frame.isBinary()) {
                connection.output().queueForwardedFragments(largeReply);
            }
        }
    }

    /**
     * Returns whether to stop reading because the client is slow. During a fragmented reply only its own frames count,
     * because the output behind it cannot drain before it ends.
     */
    private boolean mustPauseReading() {
        ForwardedReplyFragments largeReply = fragments;
        if (largeReply != null && (largeReply.hasFrames() || !largeReply.isComplete())) {
            return largeReply.hasFrames();
        }
        return connection.flowControl().eventCapacity() == 0;
    }

    /** Resumes reading if the client has consumed enough output. */
    void resumeReadingIfCapacity() {
        WebSocket webSocket = socket;
        if (paused && webSocket != null && !closed && !mustPauseReading()) {
            paused = false;
            // Resume in a separate task, because buffered frames can be delivered synchronously.
            connection.executor().execute(() -> {
                if (!paused && !closed) {
                    webSocket.resume();
                }
            });
        }
    }

    private void onConnectionLost() {
        WebSocket webSocket = socket;
        if (!closed && webSocket != null) {
            Short code = webSocket.closeStatusCode();
            close();
            forwarder.onLinkLost(
                    this,
                    code == null ? CloseCode.ABNORMAL : code,
                    Objects.requireNonNullElse(webSocket.closeReason(), ""));
        }
    }

    void close() {
        // Fence the requests, subscriptions and transactions that the other node may still have.
        if (!closed && forwarder.mayHaveClientStateOn(this)) {
            ticket.revoke();
        }
        if (socket != null && !closed) {
            router.removeInFlight(onLeaderLost);
            // Skip the closing handshake, because the other node may not respond.
            var _ = context().pipeline().firstContext().close();
        }
        closed = true;
        if (fragments != null) {
            fragments.truncateIfIncomplete();
        }
    }
}
