package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.transport.websocket.ForwardedRequestHeader.ReplyHeader;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The state of a WebSocket that depends on the leader, and what happens to it when the leader changes. Confined to its event loop. */
final class ConnectionFailover {
    /** A larger request is not kept to resume its subscription. */
    private static final int KEPT_BYTES_MAX = 4096;

    private final WebSocketConnection connection;

    /** The subscriptions that this node serves as the leader, each with its request if it can be resumed. */
    private final Map<String, Optional<WebSocketCommandCall>> onLeader = new HashMap<>();

    final ConnectionTransactions transactions = new ConnectionTransactions();

    private @Nullable ForwardedPathSubscription path;
    private boolean isPathForwarded;

    /** A fence that began after all requests that are read had arrived, and after all replies so far. */
    private @Nullable CompletableFuture<Long> fence;

    ConnectionFailover(WebSocketConnection connection) {
        this.connection = connection;
    }

    CompletableFuture<Long> fence(MemberLinks links) {
        if (fence == null) {
            fence = links.fence();
        }
        return fence;
    }

    void discardFence() {
        fence = null;
    }

    private boolean isInTransaction() {
        return transactions.isAnyOpen()
                || connection.commands().hasForwardedBefore(Long.MAX_VALUE, each -> each.call.isInTransaction());
    }

    /** Whether the link to the leader matters also without requests and named subscriptions. */
    boolean dependsOnLeader() {
        return isPathForwarded || isInTransaction();
    }

    /** The subscription of the connection's path needs the leader. */
    void pathOnLeader(ForwardedPathSubscription subscription) {
        path = subscription;
    }

    /** Serves the path's subscription by a link from here on. If this node is elected, the link leads to itself. */
    void forwardPath() {
        if (path != null && !isPathForwarded) {
            isPathForwarded = true;
            path.detach();
            connection.closePathSubscription();
            var _ = connection.commands().forwarder();
            connection.touch();
        }
    }

    @Nullable
    ForwardedPathSubscription forwardedPath() {
        return isPathForwarded ? path : null;
    }

    /** Prepares the subscription that a call has opened, if any, for a failover. Returns whether another leader can resume it. */
    static boolean trackSubscription(WebSocketCommandCall call, @Nullable SubscriptionProgress progress) {
        WebSocketConnection connection = call.connection;
        String name = call.subscriptionName();
        ConnectionSubscriptionSink sink =
                name == null ? null : connection.session().sink(name);
        CommandSpec command = call.command();
        if (name == null || sink == null || command == null) {
            return false;
        }
        boolean onLeader = command.has(CommandTrait.LEADER_SUBSCRIPTION);
        if (!onLeader && call.forwardingHeader() == null && progress == null) {
            return false;
        }
        sink.trackCursor();
        if (progress != null) {
            sink.remainingCredit(progress.credit());
            if (!progress.equals(SubscriptionProgress.of(sink))) {
                call.fail(ErrorCode.CURSOR_EXPIRED, ErrorCode.CURSOR_EXPIRED.message());
                return false;
            }
        }
        boolean resumable = (command.family() == CommandFamily.QUEUE
                        || (sink.cursor() != null && !call.payload().has("presence")))
                && call.encoded().length <= KEPT_BYTES_MAX;
        if (onLeader) {
            connection.commands().failover().subscribedOnLeader(name, resumable ? Optional.of(call) : Optional.empty());
        }
        return resumable;
    }

    private void subscribedOnLeader(String name, Optional<WebSocketCommandCall> request) {
        onLeader.put(name, request);
    }

    void released(String name) {
        onLeader.remove(name);
    }

    /** Whether a subscription of this node needs the leader; null names that of the path. */
    boolean needsLeader(@Nullable String name) {
        return name == null ? path != null : onLeader.containsKey(name);
    }

    /** This node has stopped leading. */
    void leadershipEnded() {
        // A follower that reloads can have transactions on a leader that stays.
        if (survivesLeader(!connection.commands().hasLeaderLink())) {
            forwardPath();
            Map.copyOf(onLeader).forEach((name, request) -> {
                ConnectionSubscriptionSink sink = connection.session().sink(name);
                if (sink != null) {
                    request.ifPresentOrElse(
                            call -> resubscribe(call, SubscriptionProgress.of(sink)), () -> interrupt(name, null));
                }
            });
        }
    }

    /**
     * Closes the connection and returns false, unless it can continue with another leader.
     *
     * @param handedOver whether the leader has settled all requests and discarded its transactions
     */
    boolean survivesLeader(boolean handedOver) {
        if (handedOver ? transactions.hasOverflowed() : isInTransaction()) {
            connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "the leader has changed during a transaction");
        } else if (path != null && !path.survivesFailover()) {
            closeWithLeaderLost();
        }
        transactions.abortAll();
        return !connection.isClosing();
    }

    /** Opens a subscription on the next leader. The client gets no second confirmation. */
    void resubscribe(WebSocketCommandCall opening, SubscriptionProgress progress) {
        release(Objects.requireNonNull(opening.subscriptionName()));
        connection.loop().count(MemberLinks.Event.RESUBSCRIBED);
        connection.commands().resubscribe(opening.resubscription(progress));
    }

    /**
     * Tells the client that a failover has ended a subscription.
     *
     * @param header that of its request, if a member has forwarded it
     */
    void interrupt(String name, @Nullable ForwardedRequestHeader header) {
        release(name);
        ForwardingLinkServer member = connection.commands().link();
        if (member != null && header != null) {
            member.send(ReplyHeader.INTERRUPTED, header.number());
        } else if (connection.commands().acceptsLeaderLost()) {
            new ConnectionSubscriptionSink(new WebSocketSubscriber(connection), name, "", 0)
                    .end(new SynapException(ErrorCode.LEADER_LOST, "the leader has changed; subscribe again"));
        } else {
            closeWithLeaderLost();
        }
    }

    private void release(String name) {
        ForwardingLinkServer member = connection.commands().link();
        if (member != null) {
            member.suspended(name);
        }
        connection.session().release(name);
    }

    void closeWithLeaderLost() {
        connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "the leader was lost during a request or subscription");
    }

    /** A former leader stops only to reload its data. A link keeps the code on which its member repeats the requests. */
    void closeAtStop() {
        WebSocketEndpoint loop = connection.loop();
        if (loop.hasSteppedDown()
                && loop.servesOwnClients()
                && connection.commands().link() == null) {
            connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "this member has stepped down, and reloads its data");
        } else {
            connection.close(CloseCode.GOING_AWAY, "the server stops");
        }
    }

    void closeWithoutLeader() {
        connection.close(CloseCode.of(ErrorCode.NO_LEADER), "this member reaches no leader; connect to another one");
    }

    private static boolean mayHaveEffects(WebSocketCommandCall call) {
        return call.isNumbered() || call.waits() || ForwardedRequest.writes(call);
    }

    /** Handles an error that a failover has caused. Returns false if it is sent as the reply. */
    boolean takesError(WebSocketCommandCall call, ErrorCode code) {
        boolean isInterrupted = connection.loop().isForNextLeader(code);
        if (isInterrupted && !connection.loop().servesOwnClients()) {
            // The connection would end in a moment anyway. Without a reply, the client repeats the command on the next.
            connection.close(CloseCode.GOING_AWAY, "another member leads the cluster");
            return true;
        }
        // The refusal of a repeat would say that the first attempt was not executed either.
        boolean isLost = isInterrupted
                || code == ErrorCode.LEADER_LOST
                || (call.isRepeat() && mayHaveEffects(call) && PendingReply.precedesDeduplication(code));
        if (!isLost || call.isResubscription() || !connection.loop().servesOwnClients()) {
            return false;
        }
        ForwardedRequestHeader forwardingHeader = call.forwardingHeader();
        call.fail(ErrorCode.LEADER_LOST, ErrorCode.LEADER_LOST.message());
        ForwardingLinkServer link = connection.commands().link();
        if (link != null && forwardingHeader != null) {
            if (link.survivesFailover()) {
                link.send(ReplyHeader.LOST, forwardingHeader.number());
            }
            return link.survivesFailover();
        }
        connection.loop().count(MemberLinks.Event.LOST);
        if (call.dialect() == ApiDialect.SHORT || connection.commands().acceptsLeaderLost()) {
            return false;
        }
        closeWithLeaderLost();
        return true;
    }
}
