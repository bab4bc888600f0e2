package io.synap.server.data.pubsub;

import org.jspecify.annotations.Nullable;

/** A subscription to a pattern. The subscriber and the pattern never change; {@link PubSubService} manages the rest. */
public final class PubSubSubscription {
    private final PubSubSubscriberState member;
    private final PatternSubscribers subscribers;
    private final @Nullable PubSubQueueGroup group;
    /** The ID of the last message before the subscription. */
    private final long since;
    /** Written on the subscriber's event loop. */
    private volatile boolean closed;
    /** The index in {@link LoopPatternSubscriptions} or in its {@link PubSubQueueGroup}, which owns it. */
    private int listIndex = -1;

    /** The number of subscribers that it stands for. Guarded by the lock of {@link SubscriptionIndex}. */
    int size = 1;

    /** Whether its subscriber is registered with the leader as full. Written on its event loop. */
    volatile boolean reportedFull;

    PubSubSubscription(
            PubSubSubscriberState member,
            PatternSubscribers subscribers,
            @Nullable PubSubQueueGroup group,
            long since) {
        this.member = member;
        this.subscribers = subscribers;
        this.group = group;
        this.since = since;
    }

    public PubSubSubscriber subscriber() {
        return member.subscriber();
    }

    public ChannelPattern pattern() {
        return subscribers.pattern();
    }

    /** The queue group; null for none. */
    public @Nullable String group() {
        return group == null ? null : group.name();
    }

    PubSubSubscriberState member() {
        return member;
    }

    PatternSubscribers subscribers() {
        return subscribers;
    }

    @Nullable
    PubSubQueueGroup queueGroup() {
        return group;
    }

    /** Whether it stands for subscribers on another member. */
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
        return !closed && message.id() > since && message.isFor(subscriber());
    }

    int listIndex() {
        return listIndex;
    }

    void listIndex(int index) {
        listIndex = index;
    }
}
