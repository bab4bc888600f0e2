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
    private final long creationOrder;

    /** Indexed by event loop; null for a loop without subscriptions. */
    private volatile @Nullable LoopPatternSubscriptions[] byLoop = {};

    /** Null until there is a group; guarded by this. */
    private @Nullable Map<String, PubSubQueueGroup> groupsByName;

    /** A snapshot of the queue groups for publishers. A change sets it to null, and the next message rebuilds it. */
    private volatile PubSubQueueGroup @Nullable [] groups = NO_GROUPS;
    /** The number of subscriptions outside queue groups. */
    private volatile int ungroupedCount;
    /** The number of all subscriptions. */
    private volatile int count;

    PatternSubscribers(ChannelPattern pattern, long creationOrder) {
        this.pattern = pattern;
        this.creationOrder = creationOrder;
    }

    ChannelPattern pattern() {
        return pattern;
    }

    long creationOrder() {
        return creationOrder;
    }

    /** The number of subscriptions, including those in queue groups. */
    int count() {
        return count;
    }

    /** The number of subscriptions that receive every message. */
    int ungroupedCount() {
        return ungroupedCount;
    }

    PubSubQueueGroup[] groups() {
        PubSubQueueGroup[] existing = groups;
        return existing != null ? existing : rebuildGroupSnapshot();
    }

    private synchronized PubSubQueueGroup[] rebuildGroupSnapshot() {
        PubSubQueueGroup[] snapshot =
                groupsByName == null ? NO_GROUPS : groupsByName.values().toArray(NO_GROUPS);
        groups = snapshot;
        return snapshot;
    }

    @Nullable
    LoopPatternSubscriptions onLoop(PubSubDispatcher dispatcher) {
        @Nullable LoopPatternSubscriptions[] snapshot = byLoop;
        return dispatcher.index() < snapshot.length ? snapshot[dispatcher.index()] : null;
    }

    /**
     * Returns the subscribers of a queue group on an event loop; for an empty name, the subscribers outside queue
     * groups. Must be called on that loop.
     */
    synchronized Set<PubSubSubscriberState> subscribersOnLoop(PubSubDispatcher dispatcher, String groupName) {
        Set<PubSubSubscriberState> result = new HashSet<>();
        LoopPatternSubscriptions local = groupName.isEmpty() ? onLoop(dispatcher) : null;
        if (local != null) {
            local.collectSubscribers(result);
        }
        PubSubQueueGroup group = groupsByName == null ? null : groupsByName.get(groupName);
        if (group != null) {
            group.collectSubscribers(dispatcher, result);
        }
        return result;
    }

    /** Adds the subscribers on an event loop, including those in queue groups. Must be called on that loop. */
    void collectAllOnLoop(PubSubDispatcher dispatcher, Set<PubSubSubscriberState> result) {
        result.addAll(subscribersOnLoop(dispatcher, ""));
        for (PubSubQueueGroup group : groups()) {
            result.addAll(subscribersOnLoop(dispatcher, group.name()));
        }
    }

    private LoopPatternSubscriptions getOrCreateOnLoop(PubSubDispatcher dispatcher) {
        LoopPatternSubscriptions existing = onLoop(dispatcher);
        if (existing != null) {
            return existing;
        }
        LoopPatternSubscriptions created = new LoopPatternSubscriptions();
        @Nullable
        LoopPatternSubscriptions[] grown = Arrays.copyOf(byLoop, Math.max(byLoop.length, dispatcher.index() + 1));
        grown[dispatcher.index()] = created;
        byLoop = grown;
        return created;
    }

    synchronized PubSubQueueGroup getOrCreateGroup(String name) {
        if (groupsByName == null) {
            groupsByName = new LinkedHashMap<>(2);
        }
        return groupsByName.computeIfAbsent(name, _ -> {
            groups = null;
            return new PubSubQueueGroup(pattern, name);
        });
    }

    private synchronized void removeGroup(PubSubQueueGroup group) {
        Objects.requireNonNull(groupsByName).remove(group.name());
        groups = null;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    void add(PubSubSubscription subscription) {
        PubSubQueueGroup group = subscription.queueGroup();
        if (group == null) {
            getOrCreateOnLoop(subscription.subscriberState().dispatcher()).add(subscription);
            ungroupedCount++;
        } else {
            group.add(subscription);
        }
        count++;
    }

    /** Adjusts the counts when a proxy subscription outside queue groups represents more or fewer subscribers. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    void adjustCount(int delta) {
        ungroupedCount += delta;
        count += delta;
    }

    /**
     * Removes a subscription; true if it was the last one. An event loop removes its subscriptions outside queue groups
     * itself.
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the index's lock.
    boolean remove(PubSubSubscription subscription) {
        PubSubQueueGroup group = subscription.queueGroup();
        if (group == null) {
            ungroupedCount--;
        } else {
            group.remove(subscription);
            if (group.count() == 0) {
                removeGroup(group);
            }
        }
        count--;
        return count == 0;
    }
}
