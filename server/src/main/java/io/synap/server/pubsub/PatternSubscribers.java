package io.synap.server.pubsub;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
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

    /** Null until there is a group; guarded by this. */
    private @Nullable Map<String, QueueGroup> groupsByName;

    /** The same groups for publishers; null after a change, until the next message. */
    private volatile QueueGroup @Nullable [] groups = NO_GROUPS;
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
        QueueGroup[] known = groups;
        return known != null ? known : listGroups();
    }

    private synchronized QueueGroup[] listGroups() {
        QueueGroup[] all =
                groupsByName == null ? NO_GROUPS : groupsByName.values().toArray(NO_GROUPS);
        groups = all;
        return all;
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

    synchronized QueueGroup group(String name) {
        if (groupsByName == null) {
            groupsByName = new LinkedHashMap<>(2);
        }
        return groupsByName.computeIfAbsent(name, _ -> {
            groups = null;
            return new QueueGroup(pattern, name);
        });
    }

    private synchronized void forget(QueueGroup group) {
        Objects.requireNonNull(groupsByName).remove(group.name());
        groups = null;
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
                forget(group);
            }
        }
        count--;
        return count == 0;
    }
}
