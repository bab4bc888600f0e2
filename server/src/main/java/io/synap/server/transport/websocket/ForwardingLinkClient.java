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
 * A WebSocket that forwards one client's requests to the leader of this or another shard group.
 * Confined to the event loop of
 * that client. Requests, answers and events are binary messages that have the client's subprotocol inside, so none of
 * them is parsed here. Text messages say what they belong to, see {@link ForwardedRequestHeader}. The other end is a {@link ForwardingLinkServer}.
 */
final class ForwardingLinkClient {

    private static final Logger LOG = LoggerFactory.getLogger(ForwardingLinkClient.class);
    private static final long DRAIN_MILLIS_MAX = 5_000;
    private static final long NO_ANSWER = -1;

    /** The shards of the requests that are in flight; bit i is shard i. */
    long busyShards;

    /** The shards for which the other end returns all requests. */
    long closedShards;

    private final WebSocketConnection connection;
    private final ShardGroupForwarder owner;
    private final LeaderRouter route;
    private final Runnable end = this::lost;
    private Ticket ticket = Ticket.NONE;
    private @Nullable WebSocket socket;

    /** The last command with which the client has logged in there. */
    private byte @Nullable [] login;

    /** The number of the request whose answer arrives next. */
    private long answering = NO_ANSWER;

    /** The large reply that arrives, or that has arrived last. */
    private @Nullable ForwardedReplyFragments fragments;

    /** The mark that counts once the next binary message has arrived. */
    private @Nullable String progress;

    /** The subscription by path whose first message is awaited. */
    private @Nullable ForwardedPathSubscription path;

    private boolean draining;
    private boolean unflushed;
    private boolean paused;
    private boolean closed;

    ForwardingLinkClient(WebSocketConnection connection, ShardGroupForwarder owner) {
        this.connection = connection;
        this.owner = owner;
        this.route = connection.loop().groupSockets().route();
    }

    /** @param subscription that which the handshake opens; null for none */
    void connect(Server leader, @Nullable ForwardedPathSubscription subscription) {
        path = subscription;
        route.ticket(leader, issued -> open(leader, issued, subscription), () -> unreachable(0));
    }

    private void open(Server leader, Ticket issued, @Nullable ForwardedPathSubscription subscription) {
        if (closed) {
            return;
        }
        ticket = issued;
        Mode mode = leader.group() == ShardGroupTopology.OWN ? Mode.MEMBER : Mode.GROUP;
        Future<WebSocket> opening = connection
                .loop()
                .groupSockets()
                .open(
                        leader,
                        ticket,
                        connection.upgrade(),
                        connection.codec().subprotocol(),
                        connection.loop().servesOwnClients() ? mode : Mode.LEGACY,
                        subscription == null ? ShardGroupConnector.Target.COMMANDS : subscription.target(),
                        subscription != null || connection.commands().login() == null);
        LeaderRouter.open(opening, opened -> opened(opened, leader), WebSocket::close, () -> {
            // The handshake can still arrive, and start the consumer of its path.
            ticket.revoke();
            unreachable(opening.cause() instanceof UpgradeRejectedException answer ? answer.getStatus() : 0);
        });
    }

    private void unreachable(int status) {
        closed = true;
        owner.unreachable(this, status);
    }

    private void opened(WebSocket opened, Server leader) {
        if (closed) {
            var _ = opened.close();
            return;
        }
        socket = opened;
        opened.frameHandler(this::received);
        opened.exceptionHandler(broken -> {
            LOG.debug("the connection to group {} has failed", leader.group(), broken);
            lost();
        });
        opened.closeHandler(ended -> lost());
        route.add(end, leader, ticket, DRAIN_MILLIS_MAX);
        connection.touch();
    }

    /** Whether it takes requests. */
    boolean isOpen() {
        return socket != null && !closed && !draining;
    }

    /** Whether the other end has stopped leading, and only answers or returns the requests in flight. */
    boolean isDraining() {
        return draining;
    }

    /** Whether the client has received only a part of a reply. */
    boolean isCut() {
        return fragments != null && fragments.isCut();
    }

    /** Repeats the client's latest login there, so that its subscriptions outlast an earlier token. */
    @SuppressWarnings("ReferenceEquality") // Each login has its own array.
    void renewLogin() {
        byte[] latest = connection.commands().login();
        if (isOpen() && latest != null && latest != login) {
            login = latest;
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

    private void received(WebSocketFrame frame) {
        if (closed) {
            return;
        }
        try {
            if (frame.isText()) {
                marked(frame.textData());
            } else if (isWholeAnswer(frame)
                    && owner.dropsAnswer(answering, frame.binaryData().length())) {
                answering = NO_ANSWER;
            } else if (frame.isBinary() || frame.isContinuation()) {
                if (frame.isContinuation() || announce()) {
                    deliver(frame);
                }
                if (frame.isFinal() && answering != NO_ANSWER && !closed) {
                    owner.answered(answering);
                    answering = NO_ANSWER;
                }
            }
        } catch (RuntimeException fault) {
            connection.failed(fault);
        }
        connection.touch();
        WebSocket open = socket;
        if (open != null && !closed && !paused && mustPause()) {
            paused = true;
            open.pause();
        }
    }

    private boolean isWholeAnswer(WebSocketFrame frame) {
        return frame.isBinary() && frame.isFinal() && answering != NO_ANSWER;
    }

    private void marked(String text) {
        long number = ReplyHeader.number(text);
        switch (ReplyHeader.of(text)) {
            case ANSWER -> answering = number;
            case RETURNED -> owner.returned(this, number, Integer.parseInt(ReplyHeader.argument(text)));
            case OVERLOADED -> owner.fail(number, ErrorCode.OVERLOADED);
            case ENDED -> owner.subscriptions().ended(number);
            case DONE -> owner.answered(number);
            case CANCELLED -> owner.cancelled(number);
            case LOST -> owner.fail(number, ErrorCode.LEADER_LOST);
            case INTERRUPTED -> owner.subscriptions().interrupt(number);
            case PROGRESS -> progress = text;
            case FIELDS -> owner.subscriptions().fields(number, ReplyHeader.argument(text));
            case HANDOVER -> draining = true;
        }
    }

    /** A binary message begins. Returns false if it confirms a subscription that the client has already. */
    private boolean announce() {
        ForwardedPathSubscription opened = path;
        path = null;
        boolean isNew = opened != null ? opened.confirm() : answering == NO_ANSWER || owner.answering(answering);
        if (progress != null) {
            owner.subscriptions()
                    .progress(
                            ReplyHeader.number(progress),
                            SubscriptionProgress.parse(ReplyHeader.argument(progress)),
                            isNew);
            progress = null;
        }
        return isNew;
    }

    private void deliver(WebSocketFrame frame) {
        byte[] content = frame.binaryData().getBytes();
        if (frame.isBinary()) {
            fragments = frame.isFinal()
                    ? null
                    : new ForwardedReplyFragments(connection.codec().isBinary()
                            || connection.commands().link() != null);
        }
        ForwardedReplyFragments large = fragments;
        if (large == null) {
            connection.output().forwarded(content);
            if (answering != NO_ANSWER && content.length > WebSocketBufferAccounting.SPARED_BYTES) {
                connection.accountLargeReply();
            }
        } else {
            large.add(content, frame.isFinal());
            if (frame.isBinary()) {
                connection.output().forwarded(large);
            }
        }
    }

    /** The output behind a large reply cannot be sent before its end, so it must not stop that reply. */
    private boolean mustPause() {
        ForwardedReplyFragments large = fragments;
        if (large != null && (large.hasFrames() || !large.isComplete())) {
            return large.hasFrames();
        }
        return connection.events().eventCapacity() == 0;
    }

    /** Reads again if the client has taken enough. */
    void resume() {
        WebSocket open = socket;
        if (paused && open != null && !closed && !mustPause()) {
            paused = false;
            // In a separate task, because frames can arrive at once.
            connection.executor().execute(() -> {
                if (!paused && !closed) {
                    open.resume();
                }
            });
        }
    }

    private void lost() {
        WebSocket open = socket;
        if (!closed && open != null) {
            Short code = open.closeStatusCode();
            close();
            owner.lost(
                    this, code == null ? CloseCode.ABNORMAL : code, Objects.requireNonNullElse(open.closeReason(), ""));
        }
    }

    void close() {
        if (!closed && owner.isUsed(this)) {
            ticket.revoke();
        }
        if (socket != null && !closed) {
            route.remove(end);
            // Without a closing handshake, because the other group may not answer.
            var _ = context().pipeline().firstContext().close();
        }
        closed = true;
        if (fragments != null) {
            fragments.cut();
        }
    }
}
