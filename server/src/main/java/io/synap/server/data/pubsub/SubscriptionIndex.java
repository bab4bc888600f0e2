package io.synap.server.data.pubsub;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes all subscriptions by pattern. Thread-safe: changes take a lock for about a microsecond, and lookups are
 * lock-free.
 *
 * <p>Each event loop caches the lookup result for a channel, its route, as a {@link CachedChannelSubscribers}. A route
 * is valid until any wildcard pattern, or a channel in the same hash stripe, gets its first subscription or loses its
 * last one.
 */
final class SubscriptionIndex {
    /** Called under the lock when a pattern gets its first subscription or loses its last one. */
    @FunctionalInterface
    interface Listener {
        void changed(ChannelPattern pattern, boolean added);
    }

    private static final int STRIPES = 4096;

    /** A name counts as one more subscription for each block of this many bytes. */
    private static final int NAME_BYTES_PER_WEIGHT = 256;

    /** A pattern counts as one more subscription for each block of this many levels. */
    private static final int LEVELS_PER_WEIGHT = 4;

    private static final PatternSubscribers[] NO_SUBSCRIBERS = {};

    private final Object lock = new Object();
    private final ConcurrentHashMap<String, PatternSubscribers> channels = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<String, PatternSubscribers> shardChannels = new ConcurrentHashMap<>();
    private final WildcardSubscriptionTrie wildcardTrie = new WildcardSubscriptionTrie();
    private final GlobSubscriptionIndex globs = new GlobSubscriptionIndex();
    private final Set<ChannelPattern> wildcards = ConcurrentHashMap.newKeySet();
    /** A change counter for each hash stripe of channels, which invalidates cached routes. */
    private final AtomicLongArray channelChanges = new AtomicLongArray(STRIPES);

    private final int subscriptionsMax;

    /** Counts added and removed wildcard patterns. A change invalidates all cached routes. */
    private volatile long patternChanges;

    private volatile long patternBytes;
    private volatile Listener listener = (_, _) -> {};
    private volatile int subscriptionCount;
    /** The total weight of all local subscriptions, which is checked against {@link #subscriptionsMax}. */
    private long totalWeight;

    private long nextCreationOrder;

    SubscriptionIndex(int subscriptionsMax) {
        this.subscriptionsMax = subscriptionsMax;
    }

    /**
     * Adds a subscription, or returns null if the limit is reached.
     *
     * @param remote whether it is a proxy for a follower's subscribers, which count only toward that follower's
     *     limit
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    @Nullable
    PubSubSubscription add(ChannelPattern pattern, boolean remote, SubscriptionFactory factory) {
        synchronized (lock) {
            if (!remote && totalWeight + weight(pattern) > subscriptionsMax) {
                return null;
            }
            PatternSubscribers existing = get(pattern);
            PatternSubscribers subscribers =
                    existing == null ? new PatternSubscribers(pattern, nextCreationOrder++) : existing;
            PubSubSubscription subscription = factory.create(subscribers);
            subscribers.add(subscription);
            subscriptionCount++;
            totalWeight += remote ? 0 : weight(pattern);
            if (existing == null) {
                put(subscribers);
                invalidateRoutesAndNotify(pattern, 1);
            }
            return subscription;
        }
    }

    /** Creates a subscription under the lock. */
    interface SubscriptionFactory {
        PubSubSubscription create(PatternSubscribers subscribers);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    void remove(PubSubSubscription subscription) {
        synchronized (lock) {
            // A remote subscription can stand for several subscribers, so reduce it to one first.
            setSubscriberCount(subscription, 1);
            subscriptionCount--;
            totalWeight -= subscription.isRemote() ? 0 : weight(subscription.pattern());
            if (subscription.subscribers().remove(subscription)) {
                ChannelPattern pattern = subscription.pattern();
                removePattern(pattern);
                invalidateRoutesAndNotify(pattern, -1);
            }
        }
    }

    /** Sets the number of subscribers that a subscription represents. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    void setSubscriberCount(PubSubSubscription subscription, int size) {
        synchronized (lock) {
            subscriptionCount += size - subscription.subscriberCount;
            subscription.subscribers().adjustCount(size - subscription.subscriberCount);
            subscription.subscriberCount = size;
        }
    }

    /** The weight of this pattern in the subscription limit, which protects the heap. */
    private static int weight(ChannelPattern pattern) {
        return 1 + pattern.length() / NAME_BYTES_PER_WEIGHT + pattern.wildcardPatternLevels() / LEVELS_PER_WEIGHT;
    }

    private @Nullable PatternSubscribers get(ChannelPattern pattern) {
        return switch (pattern.kind()) {
            case CHANNEL -> channels.get(pattern.latin1());
            case SHARD_CHANNEL -> shardChannels.get(pattern.latin1());
            case LEVELS -> wildcardTrie.get(pattern);
            case GLOB -> globs.get(pattern);
        };
    }

    private void put(PatternSubscribers subscribers) {
        ChannelPattern pattern = subscribers.pattern();
        switch (pattern.kind()) {
            case CHANNEL -> channels.put(pattern.latin1(), subscribers);
            case SHARD_CHANNEL -> shardChannels.put(pattern.latin1(), subscribers);
            case LEVELS -> wildcardTrie.put(subscribers);
            case GLOB -> globs.put(subscribers);
        }
    }

    private void removePattern(ChannelPattern pattern) {
        switch (pattern.kind()) {
            case CHANNEL -> channels.remove(pattern.latin1());
            case SHARD_CHANNEL -> shardChannels.remove(pattern.latin1());
            case LEVELS -> wildcardTrie.remove(pattern);
            case GLOB -> globs.remove(pattern);
        }
    }

    /**
     * Invalidates the affected routes and notifies the listener.
     *
     * @param delta 1 if the pattern was added, -1 if it was removed
     */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    private void invalidateRoutesAndNotify(ChannelPattern pattern, int delta) {
        if (pattern.isExact()) {
            channelChanges.incrementAndGet(stripe(ChannelHash.of(pattern.bytes())));
        } else {
            var _ = delta > 0 ? wildcards.add(pattern) : wildcards.remove(pattern);
            patternChanges++;
        }
        patternBytes += (long) delta * pattern.heapBytes();
        listener.changed(pattern, delta > 0);
    }

    void setListener(Listener newListener) {
        listener = newListener;
    }

    /** All channels and patterns that have subscriptions; weakly consistent. */
    Stream<ChannelPattern> patterns() {
        return Stream.concat(
                Stream.concat(channels.values().stream(), shardChannels.values().stream())
                        .map(PatternSubscribers::pattern),
                wildcards.stream());
    }

    /** Whether this is one of the {@link #patterns}. */
    boolean contains(ChannelPattern pattern) {
        return pattern.isExact() ? get(pattern) != null : wildcards.contains(pattern);
    }

    /** The sum of {@link ChannelPattern#heapBytes} over the {@link #patterns}. */
    long patternBytes() {
        return patternBytes;
    }

    private static int stripe(int hash) {
        return hash & STRIPES - 1;
    }

    /**
     * Finds the subscriptions to a channel.
     *
     * @param hash as {@link ChannelHash} computes it
     */
    CachedChannelSubscribers find(byte[] channel, int hash, boolean sharded) {
        // Read the counters first, so that a concurrent change marks the result as stale.
        long patternChangesBefore = patternChanges;
        long channelChangesBefore = channelChanges.get(stripe(hash));
        String text = ChannelPattern.latin1(channel);
        List<PatternSubscribers> matches = new ArrayList<>();
        if (!sharded) {
            wildcardTrie.find(text, matches);
            globs.find(text, matches);
            matches.sort(Comparator.comparingLong(PatternSubscribers::creationOrder));
        }
        PatternSubscribers exact = (sharded ? shardChannels : channels).get(text);
        if (exact != null) {
            matches.addFirst(exact);
        }
        PatternSubscribers[] patterns = matches.isEmpty() ? NO_SUBSCRIBERS : matches.toArray(NO_SUBSCRIBERS);
        return new CachedChannelSubscribers(
                channel, sharded, hash, patterns, patternChangesBefore, channelChangesBefore);
    }

    boolean isCurrent(CachedChannelSubscribers channelSubscribers) {
        return channelSubscribers.patternChanges() == patternChanges
                && channelSubscribers.channelChanges() == channelChanges.get(stripe(channelSubscribers.hash()));
    }

    boolean isEmpty() {
        return subscriptionCount == 0;
    }

    int subscriptionCount() {
        return subscriptionCount;
    }

    /** Returns the number of distinct glob and wildcard patterns. */
    int patternCount() {
        return wildcards.size();
    }

    /** The subscriptions to a channel by its name; null if there are none. */
    @Nullable
    PatternSubscribers subscribersOfChannel(byte[] channel, boolean sharded) {
        return (sharded ? shardChannels : channels).get(ChannelPattern.latin1(channel));
    }

    /** The subscriptions to exactly this pattern; null if there are none. */
    @Nullable
    PatternSubscribers subscribersOfPattern(ChannelPattern pattern) {
        synchronized (lock) {
            return get(pattern);
        }
    }

    int channelCount(boolean sharded) {
        return (sharded ? shardChannels : channels).size();
    }

    /** Visits the channels with subscriptions, in no particular order. */
    void forEachChannel(boolean sharded, Consumer<PatternSubscribers> visitor) {
        (sharded ? shardChannels : channels).values().forEach(visitor);
    }
}
