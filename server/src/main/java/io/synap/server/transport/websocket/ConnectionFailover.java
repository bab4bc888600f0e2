package io.synap.server.transport.websocket;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.transport.websocket.ForwardedRequestHeader.ReplyHeader;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the state of a WebSocket that depends on the leader, and handles a leader change. Confined to its event loop.
 *
 * <p>That state consists of open transactions, named subscriptions that need the leader, and the <em>path
 * subscription</em>, which the URL of the handshake has opened. After a failover, transactions are aborted and
 * resumable subscriptions are reopened on the next leader. For other subscriptions the client gets LEADER_LOST, or its
 * connection is closed.
 *
 * <p>A <em>forwarding link</em> is the internal WebSocket over which a node forwards one client's requests to a leader.
 * If this connection is such a link, it has a {@code linkServer()}, and failures are reported to the forwarding node,
 * which handles them for its client.
 */
final class ConnectionFailover {
    /** The maximum size of a subscribe request that is retained in order to resume its subscription. */
    private static final int RETAINED_REQUEST_BYTES_MAX = 4096;

    private final WebSocketConnection connection;

    /** The subscriptions that this node serves as the leader, each with its request if it can be resumed. */
    private final Map<String, Optional<WebSocketCommandCall>> leaderSubscriptions = new HashMap<>();

    final ConnectionTransactions transactions = new ConnectionTransactions();

    private @Nullable ForwardedPathSubscription pathSubscription;
    private boolean isPathForwarded;

    /**
     * The cached read fence (Raft ReadIndex), which pipelined reads share; null if there is none. It is discarded when
     * further input arrives or a forwarded request completes, because it would then be too old.
     */
    private @Nullable CompletableFuture<Long> cachedFence;

    ConnectionFailover(WebSocketConnection connection) {
        this.connection = connection;
    }

    CompletableFuture<Long> getOrRequestReadFence(MemberLinks links) {
        if (cachedFence == null) {
            cachedFence = links.fence();
        }
        return cachedFence;
    }

    void discardReadFence() {
        cachedFence = null;
    }

    /** Returns whether a transaction is open, or any pending forwarded request belongs to one. */
    private boolean isInTransaction() {
        return transactions.isAnyOpen()
                || connection.pipeline().hasForwardedBefore(Long.MAX_VALUE, request -> request.call.isInTransaction());
    }

    /** Returns whether the connection to the leader must stay open even without requests and named subscriptions. */
    boolean dependsOnLeader() {
        return isPathForwarded || isInTransaction();
    }

    /** Registers a path subscription that needs the leader. */
    void setPathSubscription(ForwardedPathSubscription subscription) {
        pathSubscription = subscription;
    }

    /**
     * Switches the path subscription to a forwarding link. If this node is elected, the link connects to this node
     * itself.
     */
    void forwardPathSubscription() {
        if (pathSubscription != null && !isPathForwarded) {
            isPathForwarded = true;
            pathSubscription.detach();
            connection.closePathSubscription();
            // Create the forwarder, which opens the link in the connection's next event loop iteration.
            var _ = connection.pipeline().getOrCreateForwarder();
            connection.scheduleIteration();
        }
    }

    /** Returns the path subscription if it is served over a forwarding link; otherwise null. */
    @Nullable
    ForwardedPathSubscription forwardedPathSubscription() {
        return isPathForwarded ? pathSubscription : null;
    }

    /**
     * Prepares the subscription that a call has opened, if any, for a failover. Fails the call if it could not resume
     * at the saved cursor.
     *
     * @param progress the saved cursor and flow control credit; null unless the call resumes a subscription
     * @return whether another leader can resume the subscription
     */
    static boolean prepareSubscriptionForFailover(WebSocketCommandCall call, @Nullable SubscriptionProgress progress) {
        WebSocketConnection connection = call.connection;
        String name = call.subscriptionName();
        ConnectionSubscriptionSink sink =
                name == null ? null : connection.subscriptionRegistry().sink(name);
        CommandSpec command = call.command();
        if (name == null || sink == null || command == null) {
            return false;
        }
        boolean needsLeader = command.has(CommandTrait.LEADER_SUBSCRIPTION);
        if (!needsLeader && call.forwardingHeader() == null && progress == null) {
            return false;
        }
        sink.trackCursor();
        if (progress != null) {
            sink.setRemainingCredit(progress.credit());
            // The subscription did not reopen at the saved cursor, so the client would miss events.
            if (!progress.equals(SubscriptionProgress.of(sink))) {
                call.fail(ErrorCode.CURSOR_EXPIRED, ErrorCode.CURSOR_EXPIRED.message());
                return false;
            }
        }
        // Queue consumers can resume without a cursor. Other subscriptions need one, and must not use presence. The
        // request must also be small enough to retain.
        boolean resumable = (command.family() == CommandFamily.QUEUE
                        || (sink.cursor() != null && !call.payload().has("presence")))
                && call.encodeAsSingleMessage().length <= RETAINED_REQUEST_BYTES_MAX;
        if (needsLeader) {
            ConnectionFailover failover = connection.pipeline().getOrCreateFailover();
            failover.leaderSubscriptions.put(name, resumable ? Optional.of(call) : Optional.empty());
        }
        return resumable;
    }

    void onSubscriptionReleased(String name) {
        leaderSubscriptions.remove(name);
    }

    /** Returns whether a local subscription needs the leader. A null name means the path subscription. */
    boolean subscriptionNeedsLeader(@Nullable String name) {
        return name == null ? pathSubscription != null : leaderSubscriptions.containsKey(name);
    }

    /** Called when this node stops being the leader. Moves the subscriptions to the next leader, or interrupts them. */
    void onLeadershipEnded() {
        // A follower that reloads its data also gets this call. If it has a link to the unchanged leader, its
        // transactions may still be open there, so they do not count as discarded.
        if (tryContinueAfterLeaderChange(!connection.pipeline().hasActiveLeaderLink())) {
            forwardPathSubscription();
            Map.copyOf(leaderSubscriptions).forEach((name, request) -> {
                ConnectionSubscriptionSink sink =
                        connection.subscriptionRegistry().sink(name);
                if (sink != null) {
                    request.ifPresentOrElse(
                            call -> resubscribe(call, SubscriptionProgress.of(sink)),
                            () -> endSubscriptionWithLeaderLost(name, null));
                }
            });
        }
    }

    /**
     * Aborts the open transactions, and closes the connection if it cannot continue with another leader. Returns
     * whether it stays open.
     *
     * @param handedOver whether the former leader has answered or returned all requests, and discarded its
     *     transactions
     */
    boolean tryContinueAfterLeaderChange(boolean handedOver) {
        // After a clean handover, the remaining requests of a transaction can be refused, unless there were too many
        // transactions to track. Otherwise the state of any open transaction is unknown.
        if (handedOver ? transactions.hasOverflowed() : isInTransaction()) {
            connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "the leader has changed during a transaction");
        } else if (pathSubscription != null && !pathSubscription.survivesFailover()) {
            closeWithLeaderLost();
        }
        transactions.abortAll();
        return !connection.isClosing();
    }

    /** Opens a subscription on the next leader. The client gets no second confirmation. */
    void resubscribe(WebSocketCommandCall subscribeCall, SubscriptionProgress progress) {
        releaseSubscription(Objects.requireNonNull(subscribeCall.subscriptionName()));
        connection.endpoint().recordLinkEvent(MemberLinks.Event.RESUBSCRIBED);
        connection.pipeline().resubscribe(subscribeCall.newResubscription(progress));
    }

    /**
     * Notifies the client that a failover has ended a subscription.
     *
     * @param header the header of the subscribe request, if a member has forwarded it
     */
    void endSubscriptionWithLeaderLost(String name, @Nullable ForwardedRequestHeader header) {
        releaseSubscription(name);
        ForwardingLinkServer linkServer = connection.pipeline().linkServer();
        if (linkServer != null && header != null) {
            linkServer.send(ReplyHeader.INTERRUPTED, header.number());
        } else if (connection.pipeline().acceptsLeaderLost()) {
            // The client has opted for errors instead of a disconnect. This temporary sink only sends the end event.
            new ConnectionSubscriptionSink(new WebSocketSubscriber(connection), name, "", 0)
                    .end(new SynapException(ErrorCode.LEADER_LOST, "the leader has changed; subscribe again"));
        } else {
            closeWithLeaderLost();
        }
    }

    private void releaseSubscription(String name) {
        ForwardingLinkServer linkServer = connection.pipeline().linkServer();
        if (linkServer != null) {
            linkServer.onSubscriptionSuspended(name);
        }
        connection.subscriptionRegistry().release(name);
    }

    void closeWithLeaderLost() {
        connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "the leader was lost during a request or subscription");
    }

    /**
     * Closes the connection because the endpoint stops. A former leader stops only to reload its data, so its clients
     * get LEADER_LOST. A forwarding link always gets GOING_AWAY, on which its member retries the requests.
     */
    void closeOnEndpointStop() {
        WebSocketEndpoint endpoint = connection.endpoint();
        if (endpoint.hasSteppedDown()
                && endpoint.servesOwnClients()
                && connection.pipeline().linkServer() == null) {
            connection.close(CloseCode.of(ErrorCode.LEADER_LOST), "this member has stepped down, and reloads its data");
        } else {
            connection.close(CloseCode.GOING_AWAY, "the server stops");
        }
    }

    void closeWithNoLeaderError() {
        connection.close(CloseCode.of(ErrorCode.NO_LEADER), "this member reaches no leader; connect to another one");
    }

    /** Handles an error that a failover has caused. Returns false if the caller must send the error as the reply. */
    boolean handleFailoverError(WebSocketCommandCall call, ErrorCode code) {
        boolean isInterrupted = connection.endpoint().isCausedByLeaderChange(code);
        if (isInterrupted && !connection.endpoint().servesOwnClients()) {
            // This node does not keep its clients as a follower, so the connection is about to close anyway. Without a
            // reply, the client retries the command on its next connection.
            connection.close(CloseCode.GOING_AWAY, "another member leads the cluster");
            return true;
        }
        boolean isOutcomeUnknown = isInterrupted || code == ErrorCode.LEADER_LOST;
        if (!isOutcomeUnknown
                || call.isResubscription()
                || !connection.endpoint().servesOwnClients()) {
            return false;
        }
        ForwardedRequestHeader forwardingHeader = call.forwardingHeader();
        if (code != ErrorCode.LEADER_LOST) {
            call.fail(ErrorCode.LEADER_LOST, ErrorCode.LEADER_LOST.message());
        }
        ForwardingLinkServer link = connection.pipeline().linkServer();
        if (link != null && forwardingHeader != null) {
            if (link.survivesFailover()) {
                link.send(ReplyHeader.LOST, forwardingHeader.number());
            }
            return link.survivesFailover();
        }
        connection.endpoint().recordLinkEvent(MemberLinks.Event.LOST);
        // Short commands of the compatible API, and clients that opted in with leader_lost=reply, get the error. Other
        // clients are disconnected.
        if (call.dialect() == ApiDialect.SHORT || connection.pipeline().acceptsLeaderLost()) {
            return false;
        }
        closeWithLeaderLost();
        return true;
    }
}
