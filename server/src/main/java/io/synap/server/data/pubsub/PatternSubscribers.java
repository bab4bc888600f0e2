package io.synap.server.data.pubsub;

import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions to one pattern: those outside queue groups by event loop, and the queue groups. Changed under the lock
 * of {@link SubscriptionIndex}, except that an event loop changes its own part. Read by any thread.
 */
final class PatternSubscribers {
    private static final PubSubQueueGroup[] NO_GROUPS = {};

    private final ChannelPattern pattern;
    /** The order of creation. */
    private final long number;

    /** By the loop's index; null for a loop without subscriptions. */
    private volatile @Nullable LoopPatternSubscriptions[] loops = {};

    /** Null until there is a group; guarded by this. */
    private @Nullable Map<String, PubSubQueueGroup> groupsByName;

    /** The same groups for publishers; null after a change, until the next message. */
    private volatile PubSubQueueGroup @Nullable [] groups = NO_GROUPS;
    /** Subscriptions outside groups. */
    private volatile int single;
    /** All subscriptions. */
    private volatile int count;

    PatternSubscribers(ChannelPattern pattern, long number) {
        this.pattern = pattern;
        this.number = number;
    }

    ChannelPattern pattern() {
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

    PubSubQueueGroup[] groups() {
        PubSubQueueGroup[] known = groups;
        return known != null ? known : listGroups();
    }

    private synchronized PubSubQueueGroup[] listGroups() {
        PubSubQueueGroup[] all =
                groupsByName == null ? NO_GROUPS : groupsByName.values().toArray(NO_GROUPS);
        groups = all;
        return all;
    }

    @Nullable
    LoopPatternSubscriptions of(PubSubDispatcher loop) {
        @Nullable LoopPatternSubscriptions[] all = loops;
        return loop.index() < all.length ? all[loop.index()] : null;
    }

    /** The subscribers on an event loop in one queue group, or in none if its name is empty. Called on that loop. */
    synchronized Set<PubSubSubscriberState> members(PubSubDispatcher loop, String groupName) {
        Set<PubSubSubscriberState> found = new HashSet<>();
        LoopPatternSubscriptions here = groupName.isEmpty() ? of(loop) : null;
        if (here != null) {
            here.addMembers(found);
        }
        PubSubQueueGroup group = groupsByName == null ? null : groupsByName.get(groupName);
        if (group != null) {
            group.addMembers(loop, found);
        }
        return found;
    }

    private LoopPatternSubscriptions makeFor(PubSubDispatcher loop) {
        LoopPatternSubscriptions known = of(loop);
        if (known != null) {
            return known;
        }
        LoopPatternSubscriptions made = new LoopPatternSubscriptions();
        @Nullable LoopPatternSubscriptions[] more = Arrays.copyOf(loops, Math.max(loops.length, loop.index() + 1));
        more[loop.index()] = made;
        loops = more;
        return made;
    }

    synchronized PubSubQueueGroup group(String name) {
        if (groupsByName == null) {
            groupsByName = new LinkedHashMap<>(2);
        }
        return groupsByName.computeIfAbsent(name, _ -> {
            groups = null;
            return new PubSubQueueGroup(pattern, name);
        });
    }

    private synchronized void forget(PubSubQueueGroup group) {
        Objects.requireNonNull(groupsByName).remove(group.name());
        groups = null;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    void add(PubSubSubscription subscription) {
        PubSubQueueGroup group = subscription.queueGroup();
        if (group == null) {
            makeFor(subscription.member().loop()).add(subscription);
            single++;
        } else {
            group.add(subscription);
        }
        count++;
    }

    /** Counts more or fewer subscribers of a subscription outside queue groups. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    void resize(int more) {
        single += more;
        count += more;
    }

    /**
     * Removes a subscription; true if it was the last one. An event loop removes its subscriptions outside queue groups
     * itself.
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    boolean remove(PubSubSubscription subscription) {
        PubSubQueueGroup group = subscription.queueGroup();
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
