package io.synap.server.data.pubsub;

import org.jspecify.annotations.Nullable;

/** A subscription to a pattern. The subscriber and the pattern never change; {@link PubSubService} manages the rest. */
public final class PubSubSubscription {
    private final PubSubSubscriberState subscriberState;
    private final PatternSubscribers subscribers;
    private final @Nullable PubSubQueueGroup group;
    /** The ID of the last message before the subscription. */
    private final long startAfterId;
    /** Written on the subscriber's event loop. */
    private volatile boolean closed;
    /**
     * The index in the list of {@link LoopPatternSubscriptions} or {@link PubSubQueueGroup}. That list's owner
     * maintains it.
     */
    private int listIndex = -1;

    /**
     * The number of subscribers represented; above 1 only for a remote subscription. Guarded by the lock of
     * {@link SubscriptionIndex}.
     */
    int subscriberCount = 1;

    /** Whether its subscriber is registered with the leader as full. Written on its event loop. */
    volatile boolean reportedFull;

    PubSubSubscription(
            PubSubSubscriberState subscriberState,
            PatternSubscribers subscribers,
            @Nullable PubSubQueueGroup group,
            long startAfterId) {
        this.subscriberState = subscriberState;
        this.subscribers = subscribers;
        this.group = group;
        this.startAfterId = startAfterId;
    }

    public PubSubSubscriber subscriber() {
        return subscriberState.subscriber();
    }

    public ChannelPattern pattern() {
        return subscribers.pattern();
    }

    /** The queue group; null for none. */
    public @Nullable String group() {
        return group == null ? null : group.name();
    }

    PubSubSubscriberState subscriberState() {
        return subscriberState;
    }

    PatternSubscribers subscribers() {
        return subscribers;
    }

    @Nullable
    PubSubQueueGroup queueGroup() {
        return group;
    }

    /** Whether this is the leader's proxy for subscribers on another member. */
    boolean isRemote() {
        return subscriber() instanceof MemberSubscriber;
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
    }

    /** Whether the subscription is open and older than the message, and the client may receive it. */
    boolean accepts(PubSubMessage message) {
        return !closed && message.id() > startAfterId && message.isVisibleTo(subscriber());
    }

    int listIndex() {
        return listIndex;
    }

    void listIndex(int index) {
        listIndex = index;
    }
}
