package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Subscribers without a connection. Clients of the hivellm/synap-compatible API can register by HTTP and never read.
 * They count as subscribers and receive no messages. Thread-safe.
 *
 * <p>Such a client does not tell when it leaves. So their number is limited, and a new one replaces the one that registered
 * least recently.
 */
public final class ConnectionlessSubscribers {
    private static final int SUBSCRIBERS_MAX = 1024;

    /** Drops all messages. */
    record NoOpSubscriber(EventExecutor loop) implements PubSubSubscriber {
        @Override
        public void receive(PubSubMessage message, PubSubSubscription through) {
            // There is no connection.
        }

        @Override
        public void flush() {
            // There is no connection.
        }

        @Override
        public EffectivePermissions rights() {
            return EffectivePermissions.ALL;
        }

        /** A queue group never selects a full subscriber. */
        @Override
        public boolean isFull() {
            return true;
        }
    }

    /** @param owner the user that registered it */
    private record Registration(String owner, Map<String, PubSubSubscription> topics) {}

    private final PubSubService hub;
    private final Map<String, Registration> byName = new LinkedHashMap<>();

    ConnectionlessSubscribers(PubSubService hub) {
        this.hub = hub;
    }

    /**
     * Adds topics to a subscriber and returns how many it has; called on an event loop.
     *
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION as {@link #unsubscribe}; as {@link PubSubService#subscribe}, then
     *     earlier topics in the list remain
     */
    public synchronized int subscribe(ClientIdentity client, String name, List<String> topics) {
        Registration own = find(client, name);
        byName.remove(name);
        if (own == null) {
            own = new Registration(client.user(), new HashMap<>());
            if (byName.size() == SUBSCRIBERS_MAX) {
                Map.Entry<String, Registration> oldest =
                        byName.entrySet().iterator().next();
                var _ = end(oldest.getKey(), oldest.getValue(), null);
            }
        }
        byName.put(name, own);
        NoOpSubscriber deaf = new NoOpSubscriber(hub.currentExecutor());
        for (String topic : topics) {
            if (!own.topics().containsKey(topic)) {
                own.topics().put(topic, hub.subscribe(deaf, ChannelPattern.levels(topic), null));
            }
        }
        return own.topics().size();
    }

    /**
     * Removes topics from a subscriber, or all if the list is null; returns how many it had.
     *
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION if another user registered the subscriber and the client is no
     *     administrator
     */
    public synchronized int unsubscribe(ClientIdentity client, String name, @Nullable List<String> topics) {
        Registration own = find(client, name);
        return own == null ? 0 : end(name, own, topics);
    }

    private @Nullable Registration find(ClientIdentity client, String name) {
        Registration found = byName.get(name);
        if (found != null && !found.owner().equals(client.user())) {
            client.rights().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
        }
        return found;
    }

    private int end(String name, Registration own, @Nullable List<String> topics) {
        int ended = 0;
        for (String topic : topics == null ? List.copyOf(own.topics().keySet()) : topics) {
            PubSubSubscription subscription = own.topics().remove(topic);
            if (subscription != null) {
                ended++;
                subscription.subscriber().loop().execute(() -> hub.unsubscribe(subscription));
            }
        }
        if (own.topics().isEmpty()) {
            byName.remove(name);
        }
        return ended;
    }
}
