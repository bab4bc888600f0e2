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
record RoutedPubSubMessage(
        PubSubMessage message, CachedChannelSubscribers channelSubscribers, List<PubSubSubscription> chosen) {
    /** Selects the receivers of a message. */
    static RoutedPubSubMessage of(PubSubMessage message, CachedChannelSubscribers channelSubscribers) {
        return of(message, channelSubscribers, _ -> true);
    }

    /** @param receives whether a queue group gets the message here */
    static RoutedPubSubMessage of(
            PubSubMessage message, CachedChannelSubscribers channelSubscribers, Predicate<PubSubQueueGroup> receives) {
        List<PubSubSubscription> chosen = List.of();
        for (PatternSubscribers subscribers : channelSubscribers.patterns()) {
            for (PubSubQueueGroup group : subscribers.groups()) {
                PubSubSubscription next = receives.test(group) ? group.choose(message) : null;
                if (next != null) {
                    chosen = chosen.isEmpty() ? new ArrayList<>(2) : chosen;
                    chosen.add(next);
                }
            }
        }
        return new RoutedPubSubMessage(message, channelSubscribers, chosen);
    }

    /** The same message, without the receivers outside queue groups. */
    RoutedPubSubMessage onlyQueueGroups() {
        CachedChannelSubscribers emptyRoute = new CachedChannelSubscribers(
                channelSubscribers.channel(),
                channelSubscribers.isSharded(),
                channelSubscribers.hash(),
                new PatternSubscribers[0],
                0,
                0);
        return new RoutedPubSubMessage(message, emptyRoute, chosen);
    }

    /** The number of receivers; a queue group counts as one. */
    int receivers() {
        int receivers = chosen.size();
        for (PatternSubscribers subscribers : channelSubscribers.patterns()) {
            receivers += subscribers.ungroupedCount();
        }
        return receivers;
    }

    /** Whether the event loop has a receiver. */
    boolean hasReceiverOn(PubSubDispatcher dispatcher) {
        for (PatternSubscribers subscribers : channelSubscribers.patterns()) {
            LoopPatternSubscriptions subscriptions = subscribers.onLoop(dispatcher);
            if (subscriptions != null && !subscriptions.isEmpty()) {
                return true;
            }
        }
        for (PubSubSubscription subscription : chosen) {
            if (subscription.subscriberState().dispatcher() == dispatcher) {
                return true;
            }
        }
        return false;
    }
}
