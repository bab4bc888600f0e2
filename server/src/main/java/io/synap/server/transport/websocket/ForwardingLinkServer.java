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
 * The server side of a {@link ForwardingLinkClient} in the group that executes its requests. Confined to its event loop.
 *
 * <p>It forwards only for a member of its own group. Otherwise it returns a request that it cannot execute.
 * It then returns all later requests for the
 * same shards too, until a header reopens them. Otherwise one of them could overtake the first when the shard arrives.
 */
final class ForwardingLinkServer {

    private final WebSocketConnection connection;

    /** Those whose requests have not started. */
    private final ArrayDeque<ForwardedRequestHeader> headers = new ArrayDeque<>(2);

    /** The numbers of the headers that have opened subscriptions, by their names. */
    private final Map<String, Long> subscriptions = new HashMap<>();

    private final ShardGroupConnector.Mode mode;
    private long closedShards;
    private boolean resigned;
    private boolean loggingIn;

    ForwardingLinkServer(WebSocketConnection connection, ShardGroupConnector.Mode mode) {
        this.connection = connection;
        this.mode = mode;
    }

    boolean isFromOwnGroup() {
        return mode == ShardGroupConnector.Mode.MEMBER;
    }

    /** Whether the other end repeats requests and resumes subscriptions. */
    boolean survivesFailover() {
        return mode.survivesFailover() && connection.loop().servesOwnClients();
    }

    boolean hasResigned() {
        return resigned;
    }

    /** This node has stopped leading. The link executes nothing more, also if the transfer fails, so that requests keep their order. */
    void resign() {
        if (!survivesFailover()) {
            connection.close(CloseCode.GOING_AWAY, "another member leads the cluster");
        } else if (!resigned) {
            send(ReplyHeader.HANDOVER, 0);
        }
        resigned = true;
    }

    void announced(byte[] text) {
        HookClient hooks = connection.loop().commands().hookClient();
        if (text[0] != ShardGroupConnector.HOOK_SESSION_MARK) {
            headers.add(ForwardedRequestHeader.parse(text));
        } else if (hooks != null) {
            connection.upgrade().hookSession(hooks, new String(text, 1, text.length - 1, StandardCharsets.US_ASCII));
        }
    }

    /** Whether the next request must wait, because it belongs to the identity that is being checked. */
    boolean isLoggingIn() {
        return loggingIn;
    }

    /** The header of the next request; null if that request was returned. */
    @Nullable
    ForwardedRequestHeader admit() {
        ForwardedRequestHeader forwardingHeader = headers.remove();
        closedShards &= ~forwardingHeader.reopened();
        if ((closedShards & forwardingHeader.shards()) != 0) {
            returnToSender(forwardingHeader, Long.numberOfTrailingZeros(closedShards & forwardingHeader.shards()));
            return null;
        }
        loggingIn = forwardingHeader.isLogin();
        return forwardingHeader;
    }

    void returnToSender(ForwardedRequestHeader forwardingHeader, int shard) {
        closedShards |= forwardingHeader.shards();
        if (shard == ShardGroupTopology.LEADER) {
            resign();
        }
        if (forwardingHeader.isLogin()) {
            loggedIn(null);
        } else {
            send(ReplyHeader.RETURNED.text(forwardingHeader.number(), Integer.toString(shard)));
        }
    }

    /** The next request could not be read. The other group has read it, so only memory can be missing. */
    void unreadable() {
        ForwardedRequestHeader forwardingHeader = headers.remove();
        if (forwardingHeader.isLogin()) {
            loggedIn(ErrorCode.OVERLOADED);
        } else {
            send(ReplyHeader.OVERLOADED, forwardingHeader.number());
        }
    }

    void loggedIn(@Nullable ErrorCode refusal) {
        loggingIn = false;
        if (refusal == ErrorCode.OVERLOADED) {
            // All links log in at once after a failover. The other end gets its requests back, and opens another link.
            resign();
        } else if (refusal != null) {
            connection.close(CloseCode.UNAUTHENTICATED, "the client is not authenticated");
        }
    }

    /**
     * Announces the answer, which must be written next.
     *
     * @param opened the name of the subscription that the request has opened; null for none
     */
    void answers(ForwardedRequestHeader forwardingHeader, @Nullable String opened) {
        if (opened != null) {
            subscriptions.put(opened, forwardingHeader.number());
            describe(opened, forwardingHeader.number());
        } else if (!forwardingHeader.subscription().isEmpty()) {
            send(ReplyHeader.ENDED, forwardingHeader.number());
        }
        send(ReplyHeader.ANSWER, forwardingHeader.number());
    }

    private void describe(String name, long number) {
        SubscriptionHandle subscription = connection.session().peek(name);
        if (subscription != null && isFromOwnGroup()) {
            JsonResultEncoder out = new JsonResultEncoder(256);
            subscription.describe(out.beginObject());
            out.endObject();
            send(ReplyHeader.FIELDS.text(number, new String(out.toArray(), StandardCharsets.UTF_8)));
        }
    }

    /** Announces where a subscription is after the next binary message. */
    void progress(String subscription, SubscriptionProgress progress) {
        Long number = subscriptions.get(subscription);
        if (number != null && survivesFailover()) {
            send(ReplyHeader.PROGRESS.text(number, progress.text()));
        }
    }

    /** Announces that the subscription of the path can be resumed. Its confirmation must be written next. */
    void pathOpened(SubscriptionProgress start) {
        subscriptions.put(ForwardedPathSubscription.NAME, ForwardedPathSubscription.NUMBER);
        progress(ForwardedPathSubscription.NAME, start);
    }

    /** A subscription is opened again, which the other end does not notice. */
    void suspended(String subscription) {
        subscriptions.remove(subscription);
    }

    void resumed(ForwardedRequestHeader forwardingHeader) {
        subscriptions.put(forwardingHeader.subscription(), forwardingHeader.number());
    }

    void ended(String subscription) {
        Long number = subscriptions.remove(subscription);
        if (number != null) {
            send(ReplyHeader.ENDED, number);
        }
    }

    void send(ReplyHeader mark, long number) {
        send(mark.text(number, "0"));
    }

    private void send(byte[] mark) {
        if (!connection.isClosing()) {
            connection.output().echo(false, mark);
            connection.flush(0);
        }
    }
}
