package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.server.core.dispatch.SubscriptionHandle;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.ResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions of one WebSocket that other nodes serve, including those whose subscribe request is still in
 * flight. Their events arrive over forwarding links, the internal connections to those nodes. Their progress (cursor
 * and flow control credit) is tracked here, so that they can resume after a failover. Confined to its event loop.
 */
final class RemoteSubscriptions {
    /**
     * Stands in for a remote subscription in the local session. It reserves the name, and holds what is needed to
     * resume the subscription.
     */
    final class Placeholder implements SubscriptionHandle {
        private final String name;
        private int shard;
        private final @Nullable ForwardedRequestHeader header;

        /** The subscribe request; null once the subscription is open, if it cannot be resumed. */
        private @Nullable WebSocketCommandCall subscribeCall;

        private @Nullable SubscriptionProgress progress;

        /** The JSON description of the subscription from this group's leader; null until it arrives. */
        private @Nullable String descriptionJson;

        /** The link that serves the subscription; null until it is open. */
        @Nullable
        ForwardingLinkClient link;

        private Placeholder(String name, int shard, WebSocketCommandCall subscribeCall) {
            this.name = name;
            this.shard = shard;
            this.subscribeCall = subscribeCall;
            this.header = subscribeCall.forwardingHeader();
        }

        /** Called when a command refers to this subscription. Always throws, because the subscription is remote. */
        @Override
        public void ensureLocal() {
            referencedName = name;
            // This exception makes the current command be forwarded. The forwarder reads referencedName to choose the
            // subscription's link.
            throw ShardNotServedException.moving(shard);
        }

        @Override
        public void describe(ResultEncoder out) {
            if (descriptionJson == null) {
                ShardGroupTopology topology =
                        connection.endpoint().commands().access().groups();
                out.name("served_by_group")
                        .number(shard == ShardGroupTopology.LEADER ? topology.ownGroup() : topology.owner(shard));
            } else {
                ObjectNode described =
                        (ObjectNode) BoundedJsonParser.read(descriptionJson.getBytes(StandardCharsets.UTF_8));
                described.remove("credit");
                if (progress != null && described.has("cursor")) {
                    described.put("cursor", progress.cursor());
                }
                described
                        .properties()
                        .forEach(field -> out.name(field.getKey())
                                .verbatim(field.getValue().toString().getBytes(StandardCharsets.UTF_8)));
            }
            if (progress != null && progress.credit() >= 0) {
                out.name("credit").number(progress.credit());
            }
        }

        @Override
        public void resume() {
            // The other node sends the events.
        }

        @Override
        public void close() {
            // The subscription ends on the other node when its link closes.
        }
    }

    private final WebSocketConnection connection;

    /** The subscriptions by the number of the request that opens them. */
    private final Map<Long, Placeholder> placeholders = new HashMap<>();

    /** The name of the remote subscription that the current command has referred to. */
    private @Nullable String referencedName;

    RemoteSubscriptions(WebSocketConnection connection) {
        this.connection = connection;
    }

    /**
     * Returns and clears the name of the remote subscription that the current command has referred to; null for none.
     */
    @Nullable
    String takeReferencedName() {
        String name = referencedName;
        referencedName = null;
        return name;
    }

    /** Reserves the name of the subscription that a request opens, if any. */
    void reserve(WebSocketCommandCall call, int shard) {
        String name = call.subscriptionName();
        if (name != null) {
            Placeholder placeholder = new Placeholder(name, shard, call);
            placeholders.put(call.requestNumber(), placeholder);
            connection.subscriptionRegistry().reserve(name, call.commandName(), placeholder);
        }
    }

    boolean has(long number) {
        return placeholders.containsKey(number);
    }

    boolean isAnyOn(ForwardingLinkClient link) {
        return placeholders.values().stream().anyMatch(placeholder -> placeholder.link == link);
    }

    /**
     * Binds a confirmed subscription to its link. Its request is kept only if progress was reported, which means that
     * it can be resumed.
     */
    void opened(ForwardedRequest request) {
        Placeholder opened = placeholders.get(request.call.requestNumber());
        if (opened != null) {
            opened.link = request.link;
            opened.shard = request.shard;
            request.call.routingShard = request.shard;
            opened.subscribeCall = opened.progress == null ? null : request.call;
        }
    }

    void setFields(long number, String json) {
        Placeholder subscription = placeholders.get(number);
        if (subscription != null) {
            subscription.descriptionJson = json;
        }
    }

    /**
     * Records the progress that the other node has reported for a subscription.
     *
     * @param messageFollows whether a message is relayed to the client next
     */
    void progress(long number, SubscriptionProgress progress, boolean messageFollows) {
        ConnectionFailover failover = connection.pipeline().getOrCreateFailover();
        ForwardedPathSubscription path =
                number == ForwardedPathSubscription.NUMBER ? failover.forwardedPathSubscription() : null;
        if (path != null && path.advance(progress) && !messageFollows) {
            // The subscription of the handshake's URL has resumed at another position than requested, because the next
            // leader no longer has the events after its cursor.
            failover.closeWithLeaderLost();
        }
        Placeholder subscription = placeholders.get(number);
        ForwardingLinkServer linkServer = connection.pipeline().linkServer();
        if (subscription != null) {
            subscription.progress = progress;
            if (linkServer != null && messageFollows) {
                linkServer.progress(subscription.name, progress);
            }
        }
    }

    /** Releases the name of the subscription that a request has opened, if any. */
    void ended(long number) {
        Placeholder ended = placeholders.remove(number);
        if (ended != null) {
            connection.subscriptionRegistry().release(ended.name);
        }
    }

    /** Ends a subscription that cannot be resumed. */
    void interrupt(long number) {
        Placeholder ended = placeholders.remove(number);
        if (ended != null) {
            connection.pipeline().getOrCreateFailover().endSubscriptionWithLeaderLost(ended.name, ended.header);
        }
    }

    /** Reopens the subscriptions of a lost link that can resume without loss, and interrupts the others. */
    void onLinkLost(ForwardingLinkClient link) {
        new TreeMap<>(placeholders).forEach((number, placeholder) -> {
            if (placeholder.link != link || connection.isClosing()) {
                return;
            }
            if (placeholder.subscribeCall == null || placeholder.progress == null) {
                interrupt(number);
            } else {
                connection
                        .pipeline()
                        .getOrCreateFailover()
                        .resubscribe(placeholder.subscribeCall, placeholder.progress);
            }
        });
    }

    void clear() {
        placeholders.clear();
    }
}
