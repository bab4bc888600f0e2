package io.synap.server.data.pubsub;

import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;

/**
 * The cached subscribers of one channel, valid until a matching subscription changes. Immutable; callers must not
 * modify its arrays.
 */
final class CachedChannelSubscribers {
    private final byte[] channel;
    private final boolean sharded;
    private final int hash;
    private final PatternSubscribers[] patterns;
    private final long patternChanges;
    private final long channelChanges;

    /**
     * @param patterns the exact-name subscriptions first, then the matching patterns in creation order
     * @param patternChanges the {@link SubscriptionIndex}'s modification count for wildcard patterns at the time of
     *     the lookup
     * @param channelChanges its modification count for this channel's hash bucket; the entry is stale once either
     *     count has changed
     */
    CachedChannelSubscribers(
            byte[] channel,
            boolean sharded,
            int hash,
            PatternSubscribers[] patterns,
            long patternChanges,
            long channelChanges) {
        this.channel = channel;
        this.sharded = sharded;
        this.hash = hash;
        this.patterns = patterns;
        this.patternChanges = patternChanges;
        this.channelChanges = channelChanges;
    }

    byte[] channel() {
        return channel;
    }

    boolean isSharded() {
        return sharded;
    }

    int hash() {
        return hash;
    }

    PatternSubscribers[] patterns() {
        return patterns;
    }

    boolean hasSubscribers() {
        return patterns.length > 0;
    }

    long patternChanges() {
        return patternChanges;
    }

    long channelChanges() {
        return channelChanges;
    }

    boolean isFor(byte[] name, int nameHash, boolean isShardChannel) {
        return hash == nameHash && sharded == isShardChannel && Arrays.equals(channel, name);
    }

    boolean isFor(long name, int length, int nameHash, boolean isShardChannel) {
        return hash == nameHash && sharded == isShardChannel && RawMemory.contentEquals(name, length, channel);
    }
}
