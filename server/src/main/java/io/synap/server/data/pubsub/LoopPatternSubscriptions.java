package io.synap.server.data.pubsub;

import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions to one pattern on one event loop. Confined to that loop, except {@link #isEmpty}. {@link PubSubDispatcher}
 * removes subscriptions only between deliveries.
 */
final class LoopPatternSubscriptions {
    private @Nullable PubSubSubscription[] subscriptions = new @Nullable PubSubSubscription[1];
    private volatile int count;

    /** Thread-safe. */
    boolean isEmpty() {
        return count == 0;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
    void add(PubSubSubscription subscription) {
        if (count == subscriptions.length) {
            subscriptions = Arrays.copyOf(subscriptions, 2 * count);
        }
        subscriptions[count] = subscription;
        subscription.listIndex(count);
        count++;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
    void remove(PubSubSubscription subscription) {
        int last = count - 1;
        PubSubSubscription moved = subscriptions[last];
        int index = subscription.listIndex();
        if (moved != null && index >= 0) {
            subscriptions[index] = moved;
            moved.listIndex(index);
            subscriptions[last] = null;
            subscription.listIndex(-1);
            count = last;
        }
    }

    /**
     * Delivers a message to each subscription that accepts it. Returns the number of receivers, without remote ones.
     */
    int deliver(PubSubMessage message) {
        int delivered = 0;
        int initialCount = count;
        for (int i = 0; i < initialCount; i++) {
            PubSubSubscription subscription = subscriptions[i];
            if (subscription != null && subscription.accepts(message)) {
                subscription.subscriberState().receive(message, subscription);
                delivered += subscription.isRemote() ? 0 : 1;
            }
        }
        return delivered;
    }

    /** Adds the subscriber of each open subscription to {@code result}. */
    void collectSubscribers(Collection<PubSubSubscriberState> result) {
        for (int i = 0; i < count; i++) {
            PubSubSubscription subscription = subscriptions[i];
            if (subscription != null && !subscription.isClosed()) {
                result.add(subscription.subscriberState());
            }
        }
    }
}
