package io.synap.server.pubsub;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions to one pattern: those outside queue groups by event loop, and the queue groups. Changed under the lock
 * of {@link SubscriptionIndex}, except that an event loop changes its own part. Read by any thread.
 */
final class PatternSubscribers {
    private static final QueueGroup[] NO_GROUPS = {};

    private final Pattern pattern;
    /** The order of creation. */
    private final long number;

    private volatile @Nullable LocalSubscriptions[] loops = {};
    private volatile QueueGroup[] groups = NO_GROUPS;
    /** Subscriptions outside groups. */
    private volatile int single;
    /** All subscriptions. */
    private volatile int count;

    PatternSubscribers(Pattern pattern, long number) {
        this.pattern = pattern;
        this.number = number;
    }

    Pattern pattern() {
        return pattern;
    }

    long number() {
        return number;
    }

    /** The number of subscriptions, including those in queue groups. */
    int count() {
        return count;
    }

    /** The number of subscriptions that receive every message. */
    int single() {
        return single;
    }

    QueueGroup[] groups() {
        return groups;
    }

    /** By the loop's index; null for a loop without subscriptions. */
    @Nullable
    LocalSubscriptions[] loops() {
        return loops;
    }

    @Nullable
    LocalSubscriptions of(PubSubLoop loop) {
        @Nullable LocalSubscriptions[] all = loops;
        return loop.index() < all.length ? all[loop.index()] : null;
    }

    private LocalSubscriptions makeFor(PubSubLoop loop) {
        LocalSubscriptions known = of(loop);
        if (known != null) {
            return known;
        }
        LocalSubscriptions made = new LocalSubscriptions(loop);
        @Nullable LocalSubscriptions[] more = Arrays.copyOf(loops, Math.max(loops.length, loop.index() + 1));
        more[loop.index()] = made;
        loops = more;
        return made;
    }

    QueueGroup group(String name) {
        for (QueueGroup each : groups) {
            if (each.name().equals(name)) {
                return each;
            }
        }
        QueueGroup made = new QueueGroup(pattern, name);
        QueueGroup[] more = Arrays.copyOf(groups, groups.length + 1);
        more[more.length - 1] = made;
        groups = more;
        return made;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    void add(Subscription subscription) {
        QueueGroup group = subscription.queueGroup();
        if (group == null) {
            makeFor(subscription.member().loop()).add(subscription);
            single++;
        } else {
            group.add(subscription);
        }
        count++;
    }

    /**
     * Removes a subscription; true if it was the last one. An event loop removes its subscriptions outside queue groups
     * itself.
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    boolean remove(Subscription subscription) {
        QueueGroup group = subscription.queueGroup();
        if (group == null) {
            single--;
        } else {
            group.remove(subscription);
            if (group.count() == 0) {
                groups = Arrays.stream(groups).filter(each -> each != group).toArray(QueueGroup[]::new);
            }
        }
        count--;
        return count == 0;
    }
}
