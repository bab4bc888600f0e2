package io.synap.server.data.pubsub;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Subscriptions to one pattern that share its messages: one of them receives each message. Thread-safe.
 */
final class PubSubQueueGroup {
    private final String name;

    /** Guarded by this, as is {@link #roundRobin}. Each subscription stores its own index in this list. */
    private final List<PubSubSubscription> members = new ArrayList<>(1);

    private int roundRobin;

    private final ChannelPattern pattern;

    PubSubQueueGroup(ChannelPattern pattern, String name) {
        this.pattern = pattern;
        this.name = name;
    }

    String name() {
        return name;
    }

    ChannelInterest interest() {
        return new ChannelInterest(pattern, name, /* full= */ false);
    }

    /** Returns an identifier of this queue group that is the same in all shard groups. */
    String key() {
        return pattern.kind() + " " + pattern.length() + " " + pattern.latin1() + name;
    }

    synchronized int count() {
        return members.size();
    }

    synchronized void add(PubSubSubscription member) {
        member.listIndex(members.size());
        members.add(member);
    }

    synchronized void remove(PubSubSubscription member) {
        PubSubSubscription last = members.removeLast();
        if (last != member) {
            last.listIndex(member.listIndex());
            members.set(member.listIndex(), last);
        }
        member.listIndex(-1);
    }

    /** Adds the subscribers on an event loop to a collection. */
    synchronized void collectSubscribers(PubSubDispatcher dispatcher, Collection<PubSubSubscriberState> result) {
        members.stream()
                .map(PubSubSubscription::subscriberState)
                .filter(candidate -> candidate.dispatcher() == dispatcher)
                .forEach(result::add);
    }

    /**
     * Selects the next subscription round-robin, preferring one whose buffer is not full; null if none accepts the
     * message.
     */
    @Nullable
    synchronized PubSubSubscription choose(PubSubMessage message) {
        int first = Math.floorMod(roundRobin++, Math.max(1, members.size()));
        PubSubSubscription fallback = null;
        for (int i = 0; i < members.size(); i++) {
            PubSubSubscription candidate = members.get((first + i) % members.size());
            if (candidate.accepts(message)) {
                if (!candidate.reportedFull && !candidate.subscriber().isFull()) {
                    return candidate;
                }
                if (fallback == null) {
                    fallback = candidate;
                }
            }
        }
        return fallback;
    }
}
