package io.synap.server.transport.websocket;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonResultEncoder;
import io.synap.server.transport.http.ShardGroupConnector;
import io.synap.server.transport.websocket.ForwardedRequestHeader.ReplyHeader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The server side of a {@link ForwardingLinkClient}, on the node that executes the forwarded requests. Confined to its
 * event loop.
 *
 * <p>A request that this node cannot execute is forwarded further only if it came from a relay of the same shard
 * group. Otherwise it is returned to the sender, as are all later requests for the same shards, until a header reopens
 * those shards. This keeps a later request from overtaking the returned one when the shard migrates here.
 */
final class ForwardingLinkServer {

    private final WebSocketConnection connection;

    /** The received headers whose requests have not started. */
    private final ArrayDeque<ForwardedRequestHeader> headers = new ArrayDeque<>(2);

    /** The number of the request that has opened each subscription, by subscription name. */
    private final Map<String, Long> requestNumberBySubscription = new HashMap<>();

    private final ShardGroupConnector.Mode mode;
    /** The shards whose requests are all returned; bit i is shard i. */
    private long closedShards;

    private boolean draining;
    private boolean loggingIn;

    ForwardingLinkServer(WebSocketConnection connection, ShardGroupConnector.Mode mode) {
        this.connection = connection;
        this.mode = mode;
    }

    boolean isFromOwnGroup() {
        return mode.isFromOwnGroup();
    }

    boolean isFromRelay() {
        return mode == ShardGroupConnector.Mode.MEMBER;
    }

    /**
     * Returns the closed shards that handlers must not access. A member does not know the shards of every request, and
     * relies on this leader to authorize a request before it returns it. So its requests always reach their handlers.
     */
    long shardsClosedToHandlers() {
        return mode == ShardGroupConnector.Mode.ROUTER ? closedShards : 0;
    }

    /** Returns whether the sender retries requests and resumes subscriptions after a failover. */
    boolean survivesFailover() {
        return mode.survivesFailover() && connection.endpoint().servesOwnClients();
    }

    boolean isDraining() {
        return draining;
    }

    /**
     * Stops executing requests, usually because this node is no longer the leader. This is final even if the leadership
     * transfer fails, so that requests keep their order.
     */
    void startDraining() {
        if (!survivesFailover()) {
            connection.close(CloseCode.GOING_AWAY, "another member leads the cluster");
        } else if (!draining) {
            send(ReplyHeader.HANDOVER, 0);
        }
        draining = true;
    }

    /** Receives a request header, or the client's hook session (its state for authorization callbacks). */
    void onTextMessage(byte[] text) {
        HookClient hooks = connection.endpoint().commands().hookClient();
        if (text[0] != ShardGroupConnector.HOOK_SESSION_MARK) {
            headers.add(ForwardedRequestHeader.parse(text));
        } else if (hooks != null) {
            connection
                    .protocolUpgrade()
                    .resumeHookSession(hooks, new String(text, 1, text.length - 1, StandardCharsets.US_ASCII));
        }
    }

    /**
     * Returns whether a replayed login is being verified. Later requests must wait, because they run under its
     * identity.
     */
    boolean isLoggingIn() {
        return loggingIn;
    }

    /**
     * Takes the header of the next request. If one of the request's shards is closed, it sends the request back
     * unexecuted and returns null.
     */
    @Nullable
    ForwardedRequestHeader admit() {
        ForwardedRequestHeader forwardingHeader = headers.remove();
        closedShards &= ~forwardingHeader.reopenedShards();
        long closed = closedShards & forwardingHeader.shards() & ~shardsClosedToHandlers();
        if (closed != 0) {
            returnToSender(forwardingHeader, Long.numberOfTrailingZeros(closed));
            return null;
        }
        loggingIn = forwardingHeader.isLogin();
        return forwardingHeader;
    }

    /**
     * Returns a request unexecuted, and closes its shards.
     *
     * @param shard the shard that is not served here, or {@link ShardGroupTopology#LEADER} if this node is not the
     *     leader
     */
    void returnToSender(ForwardedRequestHeader forwardingHeader, int shard) {
        closedShards |= forwardingHeader.shards();
        if (shard == ShardGroupTopology.LEADER) {
            startDraining();
        } else if (isFromOwnGroup()) {
            closedShards |= 1L << shard;
        }
        if (forwardingHeader.isLogin()) {
            onLoginCompleted(null);
        } else {
            send(ReplyHeader.RETURNED.text(forwardingHeader.number(), Integer.toString(shard)));
        }
    }

    /**
     * Rejects the next request, which could not be parsed. The sender has parsed it successfully, so the cause can only
     * be a lack of memory.
     */
    void rejectUnreadable() {
        ForwardedRequestHeader forwardingHeader = headers.remove();
        if (forwardingHeader.isLogin()) {
            onLoginCompleted(ErrorCode.OVERLOADED);
        } else {
            send(ReplyHeader.OVERLOADED, forwardingHeader.number());
        }
    }

    /**
     * Ends the wait for a replayed login.
     *
     * @param refusal null if the login was not refused
     */
    void onLoginCompleted(@Nullable ErrorCode refusal) {
        loggingIn = false;
        if (refusal != null && refusal.retryIsSafe()) {
            // After a failover, all links log in at once, which can overload this node. The identity provider can
            // be unavailable too. Draining returns the requests to the sender, which retries them on another link.
            startDraining();
        } else if (refusal != null) {
            connection.close(CloseCode.UNAUTHENTICATED, "the client is not authenticated");
        }
    }

    /**
     * Sends the header of a reply, which must be written next.
     *
     * @param openedSubscription the name of the subscription that the request has opened; null for none
     */
    void announceReply(ForwardedRequestHeader forwardingHeader, @Nullable String openedSubscription) {
        if (openedSubscription != null) {
            requestNumberBySubscription.put(openedSubscription, forwardingHeader.number());
            sendSubscriptionFields(openedSubscription, forwardingHeader.number());
        } else if (!forwardingHeader.subscription().isEmpty()) {
            // The subscribe request has failed, so the sender must release the name that it reserved.
            send(ReplyHeader.ENDED, forwardingHeader.number());
        }
        send(ReplyHeader.ANSWER, forwardingHeader.number());
    }

    private void sendSubscriptionFields(String name, long number) {
        SubscriptionHandle subscription = connection.subscriptionRegistry().peek(name);
        if (subscription != null && isFromOwnGroup()) {
            JsonResultEncoder out = new JsonResultEncoder(256);
            subscription.describe(out.beginObject());
            out.endObject();
            send(ReplyHeader.FIELDS.text(number, new String(out.toArray(), StandardCharsets.UTF_8)));
        }
    }

    /** Announces the cursor and credit that a subscription will have after the next binary message. */
    void progress(String subscription, SubscriptionProgress progress) {
        Long number = requestNumberBySubscription.get(subscription);
        if (number != null && survivesFailover()) {
            send(ReplyHeader.PROGRESS.text(number, progress.text()));
        }
    }

    /** Announces that the subscription of the handshake's URL can be resumed. Its confirmation must be written next. */
    void pathOpened(SubscriptionProgress start) {
        requestNumberBySubscription.put(ForwardedPathSubscription.NAME, ForwardedPathSubscription.NUMBER);
        progress(ForwardedPathSubscription.NAME, start);
    }

    /** Stops tracking a subscription that is being reopened, without notifying the sender. */
    void onSubscriptionSuspended(String subscription) {
        requestNumberBySubscription.remove(subscription);
    }

    void onSubscriptionResumed(ForwardedRequestHeader forwardingHeader) {
        requestNumberBySubscription.put(forwardingHeader.subscription(), forwardingHeader.number());
    }

    void onSubscriptionEnded(String subscription) {
        Long number = requestNumberBySubscription.remove(subscription);
        if (number != null) {
            send(ReplyHeader.ENDED, number);
        }
    }

    void send(ReplyHeader header, long number) {
        send(header.text(number, "0"));
    }

    private void send(byte[] header) {
        if (!connection.isClosing()) {
            connection.output().writeRaw(/* isBinary= */ false, header);
            connection.flushWhenCommitted(0);
        }
    }
}
