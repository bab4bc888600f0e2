package io.synap.server.data.pubsub;

import io.synap.protocol.error.SynapException;
import io.synap.server.data.pubsub.PubSubRpcs.InterestEntry;
import io.synap.server.data.pubsub.PubSubRpcs.InterestRequest;
import io.synap.server.data.pubsub.PubSubRpcs.InterestUpdate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A cached copy of another shard group's interest, meaning its subscribed channels and patterns. It is updated from
 * that group's {@link ShardGroupInterestLog}. Confined to the thread of that group's outbox, except where noted.
 *
 * <p>A message is discarded only if the copy was refreshed after the message was published. A subscription that was
 * confirmed before the publication is therefore never missed. This needs no lease, and holds across leader changes in
 * either group.
 */
final class RemoteGroupInterest {
    /** Sends the request to the leader of the other group. */
    @FunctionalInterface
    interface Rpc {
        Optional<InterestUpdate> call(InterestRequest request) throws InterruptedException;
    }

    /**
     * The copy is refreshed at this age even without an invalidation, so that removed subscriptions stop attracting
     * messages.
     */
    private static final long AGE_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    /**
     * The other group reports how long ago each pattern was subscribed. That age is increased by {@code age /
     * DRIFT_DIVISOR}, so that a slower remote clock cannot make a subscription look younger than it is.
     */
    private static final int DRIFT_DIVISOR = 8;

    private final int localGroup;
    private final Rpc rpc;

    /** For each pattern, a lower bound of the {@link System#nanoTime} at which it got its first subscriber. */
    private final Map<ChannelPattern, Long> subscribedSinceNanos = new ConcurrentHashMap<>();

    private final WildcardSubscriptionTrie wildcardTrie = new WildcardSubscriptionTrie();
    private final GlobSubscriptionIndex globs = new GlobSubscriptionIndex();

    /** Whether all messages must be sent, because the group has too many subscriptions to list. */
    private volatile boolean wantsEverything;

    /** The time until which publishers may rely on this copy for their receiver counts. */
    private volatile long freshUntilNanos = System.nanoTime();

    /** Identifies the remote change log to which {@link #version} refers; 0 forces a snapshot. */
    private long epoch;

    private long version;
    private long refreshedNanos = System.nanoTime();

    /**
     * Creates an empty copy.
     *
     * @param localGroup the number of this node's shard group
     */
    RemoteGroupInterest(int localGroup, Rpc rpc) {
        this.localGroup = localGroup;
        this.rpc = rpc;
    }

    /**
     * Returns the messages for which the group has subscribers, in their order. Refreshes the copy before it discards
     * any.
     *
     * @param outdated whether the group has reported a change, or may have another leader
     * @throws SynapException NO_LEADER
     */
    List<ForwardedPubSubMessage> filterSubscribed(List<ForwardedPubSubMessage> batch, boolean outdated)
            throws InterruptedException {
        if (!outdated
                && System.nanoTime() - refreshedNanos < AGE_NANOS_MAX
                && batch.stream().allMatch(this::hasSubscriber)) {
            return batch;
        }
        refresh();
        return batch.stream().filter(this::hasSubscriber).toList();
    }

    /** Like {@link #hasSubscriber}, but also true while the copy is stale. Thread-safe. */
    boolean mayHaveSubscriber(ForwardedPubSubMessage message) {
        return System.nanoTime() - freshUntilNanos >= 0 || hasSubscriber(message);
    }

    /** Marks the copy as stale until a refresh has succeeded. */
    void markStale() {
        freshUntilNanos = System.nanoTime();
    }

    /** Whether the message had a subscriber at its publication, as far as this copy knows. */
    boolean hasSubscriber(ForwardedPubSubMessage message) {
        if (wantsEverything) {
            return true;
        }
        byte[] channel = message.message().channel();
        if (message.isSharded()) {
            return wasSubscribedBefore(ChannelPattern.shardChannel(channel), message);
        }
        ChannelPattern name = ChannelPattern.channel(channel);
        if (wasSubscribedBefore(name, message)) {
            return true;
        }
        List<PatternSubscribers> matches = new ArrayList<>();
        wildcardTrie.find(name.latin1(), matches);
        globs.find(name.latin1(), matches);
        return matches.stream().anyMatch(match -> wasSubscribedBefore(match.pattern(), message));
    }

    private boolean wasSubscribedBefore(ChannelPattern pattern, ForwardedPubSubMessage message) {
        Long since = subscribedSinceNanos.get(pattern);
        return since != null && message.createdNanos() - since >= 0;
    }

    private void refresh() throws InterruptedException {
        refreshedNanos = System.nanoTime();
        rpc.call(new InterestRequest(localGroup, epoch, version)).ifPresentOrElse(this::apply, this::forwardEverything);
        freshUntilNanos = refreshedNanos + AGE_NANOS_MAX;
    }

    private void forwardEverything() {
        clear();
        wantsEverything = true;
    }

    private void apply(InterestUpdate update) {
        if (update.isSnapshot()) {
            clear();
        }
        wantsEverything = false;
        for (InterestEntry entry : update.entries()) {
            ChannelPattern pattern = entry.pattern();
            long ageNanos = entry.ageNanos();
            if (ageNanos == ShardGroupInterestLog.REMOVED) {
                remove(pattern);
            } else {
                add(pattern, refreshedNanos - ageNanos - ageNanos / DRIFT_DIVISOR);
            }
        }
        epoch = update.epoch();
        version = update.version();
    }

    private void add(ChannelPattern pattern, long since) {
        if (subscribedSinceNanos.putIfAbsent(pattern, since) != null) {
            return;
        }
        if (pattern.kind() == ChannelPattern.Kind.LEVELS) {
            wildcardTrie.put(new PatternSubscribers(pattern, 0));
        } else if (pattern.kind() == ChannelPattern.Kind.GLOB) {
            globs.put(new PatternSubscribers(pattern, 0));
        }
    }

    private void remove(ChannelPattern pattern) {
        subscribedSinceNanos.remove(pattern);
        if (pattern.kind() == ChannelPattern.Kind.LEVELS) {
            wildcardTrie.remove(pattern);
        } else if (pattern.kind() == ChannelPattern.Kind.GLOB) {
            globs.remove(pattern);
        }
    }

    private void clear() {
        markStale();
        List.copyOf(subscribedSinceNanos.keySet()).forEach(this::remove);
        epoch = 0;
    }
}
