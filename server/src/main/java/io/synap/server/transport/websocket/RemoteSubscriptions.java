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

/** The subscriptions of one connection that other nodes serve, or are asked for. Confined to its event loop. */
final class RemoteSubscriptions {
    /** Keeps the name of a subscription, and what is needed to resume it. */
    final class Placeholder implements SubscriptionHandle {
        private final String name;
        private final int shard;
        private final @Nullable ForwardedRequestHeader header;

        /** Null once it is open, if it cannot be resumed. */
        private @Nullable WebSocketCommandCall opening;

        private @Nullable SubscriptionProgress progress;

        /** How the own leader has described it; null until then. */
        private @Nullable String fields;

        /** Null until it is open. */
        @Nullable
        ForwardingLinkClient link;

        private Placeholder(String name, int shard, WebSocketCommandCall opening) {
            this.name = name;
            this.shard = shard;
            this.opening = opening;
            this.header = opening.forwardingHeader();
        }

        @Override
        public void ensureHere() {
            asked = name;
            throw ShardNotServedException.moving(shard);
        }

        @Override
        public void describe(ResultEncoder out) {
            if (fields == null) {
                ShardGroupTopology groups =
                        connection.loop().commands().access().groups();
                out.name("served_by_group")
                        .number(shard == ShardGroupTopology.LEADER ? groups.self() : groups.owner(shard));
            } else {
                ObjectNode described = (ObjectNode) BoundedJsonParser.read(fields.getBytes(StandardCharsets.UTF_8));
                described.remove("credit");
                if (progress != null && described.has("cursor")) {
                    described.put("cursor", progress.cursor());
                }
                described
                        .properties()
                        .forEach(each -> out.name(each.getKey())
                                .verbatim(each.getValue().toString().getBytes(StandardCharsets.UTF_8)));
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
            // It ends there with its link.
        }
    }

    private final WebSocketConnection connection;

    /** By the numbers of the requests that open them. */
    private final Map<Long, Placeholder> all = new HashMap<>();

    /** The subscription that the present command has asked for. */
    private @Nullable String asked;

    RemoteSubscriptions(WebSocketConnection connection) {
        this.connection = connection;
    }

    /** The name of the subscription that the present command is about; null for none. */
    @Nullable
    String takeAsked() {
        String name = asked;
        asked = null;
        return name;
    }

    /** Keeps the name of the subscription that a request opens, if any. */
    void reserve(WebSocketCommandCall call, int shard) {
        String name = call.subscriptionName();
        if (name != null) {
            Placeholder placeholder = new Placeholder(name, shard, call);
            all.put(call.number(), placeholder);
            connection.session().reserve(name, call.commandName(), placeholder);
        }
    }

    boolean has(long number) {
        return all.containsKey(number);
    }

    boolean isAnyOn(ForwardingLinkClient link) {
        return all.values().stream().anyMatch(each -> each.link == link);
    }

    void opened(ForwardedRequest request) {
        Placeholder opened = all.get(request.call.number());
        if (opened != null) {
            opened.link = request.link;
            opened.opening = opened.progress == null ? null : request.call;
        }
    }

    void fields(long number, String json) {
        Placeholder subscription = all.get(number);
        if (subscription != null) {
            subscription.fields = json;
        }
    }

    /** @param relays whether a message to the client follows */
    void progress(long number, SubscriptionProgress progress, boolean relays) {
        ConnectionFailover failover = connection.commands().failover();
        ForwardedPathSubscription path = number == ForwardedPathSubscription.NUMBER ? failover.forwardedPath() : null;
        if (path != null && path.advance(progress) && !relays) {
            // The next leader does not have the events after the cursor any more.
            failover.closeWithLeaderLost();
        }
        Placeholder subscription = all.get(number);
        ForwardingLinkServer member = connection.commands().link();
        if (subscription != null) {
            subscription.progress = progress;
            if (member != null && relays) {
                member.progress(subscription.name, progress);
            }
        }
    }

    /** Releases the name of the subscription that a request has opened, if any. */
    void ended(long number) {
        Placeholder ended = all.remove(number);
        if (ended != null) {
            connection.session().release(ended.name);
        }
    }

    /** Ends a subscription that cannot be resumed. */
    void interrupt(long number) {
        Placeholder ended = all.remove(number);
        if (ended != null) {
            connection.commands().failover().interrupt(ended.name, ended.header);
        }
    }

    /** Opens the subscriptions of a lost link again, as far as that loses nothing. */
    void lost(ForwardingLinkClient link) {
        new TreeMap<>(all).forEach((number, each) -> {
            if (each.link != link || connection.isClosing()) {
                return;
            }
            if (each.opening == null || each.progress == null) {
                interrupt(number);
            } else {
                connection.commands().failover().resubscribe(each.opening, each.progress);
            }
        });
    }

    void clear() {
        all.clear();
    }
}
