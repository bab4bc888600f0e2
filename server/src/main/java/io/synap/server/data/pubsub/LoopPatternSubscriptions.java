package io.synap.server.data.pubsub;

import java.util.Arrays;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions to one pattern on one event loop. Confined to that loop, except {@link #isEmpty}. {@link PubSubDispatcher}
 * removes subscriptions only between deliveries.
 */
final class LoopPatternSubscriptions {
    private @Nullable PubSubSubscription[] all = new @Nullable PubSubSubscription[1];
    private volatile int count;

    /** Thread-safe. */
    boolean isEmpty() {
        return count == 0;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
    void add(PubSubSubscription subscription) {
        if (count == all.length) {
            all = Arrays.copyOf(all, 2 * count);
        }
        all[count] = subscription;
        subscription.listIndex(count);
        count++;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // One thread writes.
    void remove(PubSubSubscription subscription) {
        int last = count - 1;
        PubSubSubscription moved = all[last];
        int place = subscription.listIndex();
        if (moved != null && place >= 0) {
            all[place] = moved;
            moved.listIndex(place);
            all[last] = null;
            subscription.listIndex(-1);
            count = last;
        }
    }

    /** Delivers a message to all subscribers here and returns their number. */
    int deliver(PubSubMessage message) {
        int taken = 0;
        int present = count;
        for (int i = 0; i < present; i++) {
            PubSubSubscription each = all[i];
            if (each != null && each.accepts(message)) {
                each.member().receive(message, each);
                taken += each.isRemote() ? 0 : 1;
            }
        }
        return taken;
    }

    /** Adds the subscribers to a collection. */
    void addMembers(Collection<PubSubSubscriberState> members) {
        for (int i = 0; i < count; i++) {
            PubSubSubscription each = all[i];
            if (each != null && !each.isClosed()) {
                members.add(each.member());
            }
        }
    }
}
