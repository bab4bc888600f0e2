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
 * <p>The server cannot detect that such a client has left. The number of subscribers is therefore limited, and the
 * least recently registered one is evicted.
 */
public final class ConnectionlessSubscribers {
    private static final int SUBSCRIBERS_MAX = 1024;

    /** Drops all messages. */
    record NoOpSubscriber(EventExecutor loop) implements PubSubSubscriber {
        @Override
        public void receive(PubSubMessage message, PubSubSubscription subscription) {
            // There is no connection.
        }

        @Override
        public void flush() {
            // There is no connection.
        }

        @Override
        public EffectivePermissions permissions() {
            return EffectivePermissions.ALL;
        }

        /** Always true, because a queue group prefers subscribers that are not full. */
        @Override
        public boolean isFull() {
            return true;
        }
    }

    /** @param owner the user that registered it */
    private record Registration(String owner, Map<String, PubSubSubscription> topics) {}

    private final PubSubService pubSub;
    private final Map<String, Registration> byName = new LinkedHashMap<>();

    ConnectionlessSubscribers(PubSubService pubSub) {
        this.pubSub = pubSub;
    }

    /**
     * Adds topics to a subscriber and returns its topic count. Must be called on an event loop.
     *
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION as in {@link #unsubscribe}; or an error of
     *     {@link PubSubService#subscribe}, in which case the earlier topics of the list stay subscribed
     */
    public synchronized int subscribe(ClientIdentity client, String name, List<String> topics) {
        Registration registration = find(client, name);
        byName.remove(name);
        if (registration == null) {
            registration = new Registration(client.user(), new HashMap<>());
            if (byName.size() == SUBSCRIBERS_MAX) {
                Map.Entry<String, Registration> oldest =
                        byName.entrySet().iterator().next();
                var _ = removeTopics(oldest.getKey(), oldest.getValue(), null);
            }
        }
        byName.put(name, registration);
        NoOpSubscriber subscriber = new NoOpSubscriber(pubSub.currentExecutor());
        for (String topic : topics) {
            if (!registration.topics().containsKey(topic)) {
                registration.topics().put(topic, pubSub.subscribe(subscriber, ChannelPattern.levels(topic), null));
            }
        }
        return registration.topics().size();
    }

    /**
     * Removes topics from a subscriber, or all topics if the list is null. Returns the number removed.
     *
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION if another user registered the subscriber and the
     *     client is not an administrator
     */
    public synchronized int unsubscribe(ClientIdentity client, String name, @Nullable List<String> topics) {
        Registration registration = find(client, name);
        return registration == null ? 0 : removeTopics(name, registration, topics);
    }

    private @Nullable Registration find(ClientIdentity client, String name) {
        Registration registration = byName.get(name);
        if (registration != null && !registration.owner().equals(client.user())) {
            client.permissions().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
        }
        return registration;
    }

    private int removeTopics(String name, Registration registration, @Nullable List<String> topics) {
        int removed = 0;
        for (String topic : topics == null ? List.copyOf(registration.topics().keySet()) : topics) {
            PubSubSubscription subscription = registration.topics().remove(topic);
            if (subscription != null) {
                removed++;
                subscription.subscriber().loop().execute(() -> pubSub.unsubscribe(subscription));
            }
        }
        if (registration.topics().isEmpty()) {
            byName.remove(name);
        }
        return removed;
    }
}
