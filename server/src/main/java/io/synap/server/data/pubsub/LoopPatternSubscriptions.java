package io.synap.server.data.pubsub;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions to one pattern on one event loop. Confined to that loop, except {@link #isEmpty}. {@link PubSubDispatcher}
 * removes subscriptions only between deliveries.
 */
final class LoopPatternSubscriptions {
    private @Nullable PubSubSubscription[] subscriptions = new @Nullable PubSubSubscription[1];
    private volatile int count;

    /** The latest broadcast; null unless a subscription has pending broadcasts. */
    private @Nullable BroadcastMessage lastBroadcast;

    /** The number of subscriptions with pending broadcasts. */
    private int pendingCount;

    /** The other subscriptions, so that a burst does not scan all for each message. Null if none is pending. */
    private @Nullable List<PubSubSubscription> caughtUp;

    int size() {
        return count;
    }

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
        if (caughtUp != null) {
            caughtUp.add(subscription);
        }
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

    /** Makes a message pending for all subscriptions. Other members get it at once, to fan it out in parallel. */
    void broadcast(BroadcastMessage broadcast) {
        if (lastBroadcast != null) {
            lastBroadcast.next = broadcast;
        }
        lastBroadcast = broadcast;
        List<PubSubSubscription> idle = caughtUp;
        List<PubSubSubscription> remote = new ArrayList<>();
        caughtUp = remote;
        for (int i = 0, end = idle == null ? count : idle.size(); i < end; i++) {
            PubSubSubscription subscription = idle == null ? subscriptions[i] : idle.get(i);
            if (subscription == null || subscription.isClosed()) {
                continue;
            }
            if (subscription.isRemote()) {
                remote.add(subscription);
                if (subscription.accepts(broadcast.message)) {
                    subscription.subscriberState().receive(broadcast.message, subscription);
                }
            } else {
                pendingCount++;
                subscription.subscriberState().addPending(subscription, this, broadcast);
            }
        }
        releaseIfDelivered();
    }

    /** Called when a subscription has passed the latest broadcast. */
    void onCaughtUp(PubSubSubscription subscription) {
        Objects.requireNonNull(caughtUp).add(subscription);
        pendingCount--;
        releaseIfDelivered();
    }

    private void releaseIfDelivered() {
        if (pendingCount == 0) {
            lastBroadcast = null;
            caughtUp = null;
        }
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
