package io.synap.server.data.pubsub;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * A published message and its receivers on all event loops. Immutable. An event loop handles a message for all its
 * subscriptions at once, so that a subscriber does not receive another message in between.
 *
 * @param chosen the member that each queue group has selected
 */
record RoutedPubSubMessage(PubSubMessage message, CachedChannelSubscribers route, List<PubSubSubscription> chosen) {
    /** Selects the receivers of a message. */
    static RoutedPubSubMessage of(PubSubMessage message, CachedChannelSubscribers route) {
        return of(message, route, _ -> true);
    }

    /** @param receives whether a queue group gets the message here */
    static RoutedPubSubMessage of(
            PubSubMessage message, CachedChannelSubscribers route, Predicate<PubSubQueueGroup> receives) {
        List<PubSubSubscription> chosen = List.of();
        for (PatternSubscribers subscribers : route.patterns()) {
            for (PubSubQueueGroup group : subscribers.groups()) {
                PubSubSubscription next = receives.test(group) ? group.choose(message) : null;
                if (next != null) {
                    chosen = chosen.isEmpty() ? new ArrayList<>(2) : chosen;
                    chosen.add(next);
                }
            }
        }
        return new RoutedPubSubMessage(message, route, chosen);
    }

    /** The same message, without the receivers outside queue groups. */
    RoutedPubSubMessage onlyQueueGroups() {
        CachedChannelSubscribers nobody = new CachedChannelSubscribers(
                route.channel(), route.isSharded(), route.hash(), new PatternSubscribers[0], 0, 0);
        return new RoutedPubSubMessage(message, nobody, chosen);
    }

    /** The number of receivers; a queue group counts as one. */
    int receivers() {
        int receivers = chosen.size();
        for (PatternSubscribers subscribers : route.patterns()) {
            receivers += subscribers.single();
        }
        return receivers;
    }

    /** Whether the event loop has a receiver. */
    boolean isFor(PubSubDispatcher loop) {
        for (PatternSubscribers subscribers : route.patterns()) {
            LoopPatternSubscriptions there = subscribers.of(loop);
            if (there != null && !there.isEmpty()) {
                return true;
            }
        }
        for (PubSubSubscription each : chosen) {
            if (each.member().loop() == loop) {
                return true;
            }
        }
        return false;
    }
}
