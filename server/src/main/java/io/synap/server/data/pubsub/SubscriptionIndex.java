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
 * All subscriptions by their patterns. Thread-safe: changes take a lock for about a microsecond, searches take none.
 *
 * <p>Each event loop caches the result for a channel as a {@link CachedChannelSubscribers}. A route is valid until a pattern, or a channel
 * with the same stripe, gets its first subscription or loses its last one.
 */
final class SubscriptionIndex {
    /** Called under the lock when a pattern gets its first subscription or loses its last one. */
    @FunctionalInterface
    interface Listener {
        void changed(ChannelPattern pattern, boolean added);
    }

    private static final int STRIPES = 4096;
    /** A name counts as one more subscription for each block of this many bytes. */
    private static final int LONG_NAME_BYTES = 256;
    /** A pattern counts as one more subscription for each block of this many levels. */
    private static final int MANY_LEVELS = 4;

    private static final PatternSubscribers[] NOBODY = {};

    private final Object lock = new Object();
    private final ConcurrentHashMap<String, PatternSubscribers> channels = new ConcurrentHashMap<>();
    private final ConcurrentHashMap<String, PatternSubscribers> shardChannels = new ConcurrentHashMap<>();
    private final WildcardSubscriptionTrie levels = new WildcardSubscriptionTrie();
    private final GlobSubscriptionIndex globs = new GlobSubscriptionIndex();
    private final Set<ChannelPattern> wildcards = ConcurrentHashMap.newKeySet();
    private final AtomicLongArray channelChanges = new AtomicLongArray(STRIPES);
    private final int subscriptionsMax;
    private volatile long patternChanges;
    private volatile long patternBytes;
    private volatile Listener listener = (_, _) -> {};
    private volatile int subscriptions;
    /** The sum over all subscriptions. */
    private long weight;

    private long created;

    SubscriptionIndex(int subscriptionsMax) {
        this.subscriptionsMax = subscriptionsMax;
    }

    /** Adds a subscription; null if the limit is reached. A remote one counts in the limit of its own member. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    @Nullable
    PubSubSubscription add(ChannelPattern pattern, boolean remote, Making making) {
        synchronized (lock) {
            if (!remote && weight + weight(pattern) > subscriptionsMax) {
                return null;
            }
            PatternSubscribers known = get(pattern);
            PatternSubscribers subscribers = known == null ? new PatternSubscribers(pattern, created++) : known;
            PubSubSubscription made = making.of(subscribers);
            subscribers.add(made);
            subscriptions++;
            weight += remote ? 0 : weight(pattern);
            if (known == null) {
                put(subscribers);
                changed(pattern, 1);
            }
            return made;
        }
    }

    /** Creates a subscription under the lock. */
    interface Making {
        PubSubSubscription of(PatternSubscribers subscribers);
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    void remove(PubSubSubscription subscription) {
        synchronized (lock) {
            resize(subscription, 1);
            subscriptions--;
            weight -= subscription.isRemote() ? 0 : weight(subscription.pattern());
            if (subscription.subscribers().remove(subscription)) {
                ChannelPattern pattern = subscription.pattern();
                forget(pattern);
                changed(pattern, -1);
            }
        }
    }

    /** Sets the number of subscribers for which a subscription stands. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    void resize(PubSubSubscription subscription, int size) {
        synchronized (lock) {
            subscriptions += size - subscription.size;
            subscription.subscribers().resize(size - subscription.size);
            subscription.size = size;
        }
    }

    /** The weight of this pattern in the subscription limit, which protects the heap. */
    private static int weight(ChannelPattern pattern) {
        return 1 + pattern.length() / LONG_NAME_BYTES + pattern.openLevels() / MANY_LEVELS;
    }

    private @Nullable PatternSubscribers get(ChannelPattern pattern) {
        return switch (pattern.kind()) {
            case CHANNEL -> channels.get(pattern.latin1());
            case SHARD_CHANNEL -> shardChannels.get(pattern.latin1());
            case LEVELS -> levels.get(pattern);
            case GLOB -> globs.get(pattern);
        };
    }

    private void put(PatternSubscribers subscribers) {
        ChannelPattern pattern = subscribers.pattern();
        switch (pattern.kind()) {
            case CHANNEL -> channels.put(pattern.latin1(), subscribers);
            case SHARD_CHANNEL -> shardChannels.put(pattern.latin1(), subscribers);
            case LEVELS -> levels.put(subscribers);
            case GLOB -> globs.put(subscribers);
        }
    }

    private void forget(ChannelPattern pattern) {
        switch (pattern.kind()) {
            case CHANNEL -> channels.remove(pattern.latin1());
            case SHARD_CHANNEL -> shardChannels.remove(pattern.latin1());
            case LEVELS -> levels.remove(pattern);
            case GLOB -> globs.remove(pattern);
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Under the lock.
    private void changed(ChannelPattern pattern, int patterns) {
        if (pattern.isExact()) {
            channelChanges.incrementAndGet(stripe(ChannelHash.of(pattern.bytes())));
        } else {
            var _ = patterns > 0 ? wildcards.add(pattern) : wildcards.remove(pattern);
            patternChanges++;
        }
        patternBytes += (long) patterns * pattern.heapBytes();
        listener.changed(pattern, patterns > 0);
    }

    void listen(Listener only) {
        listener = only;
    }

    /** All channels and patterns that have subscriptions; weakly consistent. */
    Stream<ChannelPattern> patterns() {
        return Stream.concat(
                Stream.concat(channels.values().stream(), shardChannels.values().stream())
                        .map(PatternSubscribers::pattern),
                wildcards.stream());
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
        long patternsBefore = patternChanges;
        long channelsBefore = channelChanges.get(stripe(hash));
        String text = ChannelPattern.latin1(channel);
        List<PatternSubscribers> found = new ArrayList<>();
        if (!sharded) {
            levels.find(text, found);
            globs.find(text, found);
            found.sort(Comparator.comparingLong(PatternSubscribers::number));
        }
        PatternSubscribers own = (sharded ? shardChannels : channels).get(text);
        if (own != null) {
            found.addFirst(own);
        }
        PatternSubscribers[] patterns = found.isEmpty() ? NOBODY : found.toArray(NOBODY);
        return new CachedChannelSubscribers(channel, sharded, hash, patterns, patternsBefore, channelsBefore);
    }

    boolean isCurrent(CachedChannelSubscribers route) {
        return route.patternChanges() == patternChanges
                && route.channelChanges() == channelChanges.get(stripe(route.hash()));
    }

    boolean isEmpty() {
        return subscriptions == 0;
    }

    int subscriptions() {
        return subscriptions;
    }

    /** The number of patterns of any kind. */
    int patternCount() {
        return wildcards.size();
    }

    /** The subscriptions to a channel by its name; null if there are none. */
    @Nullable
    PatternSubscribers ofChannel(byte[] channel, boolean sharded) {
        return (sharded ? shardChannels : channels).get(ChannelPattern.latin1(channel));
    }

    /** The subscriptions to exactly this pattern; null if there are none. */
    @Nullable
    PatternSubscribers ofPattern(ChannelPattern pattern) {
        synchronized (lock) {
            return get(pattern);
        }
    }

    int channelCount(boolean sharded) {
        return (sharded ? shardChannels : channels).size();
    }

    /** Visits the channels with subscriptions, in no particular order. */
    void channels(boolean sharded, Consumer<PatternSubscribers> visitor) {
        (sharded ? shardChannels : channels).values().forEach(visitor);
    }
}
