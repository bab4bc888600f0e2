package io.synap.server.pubsub;

import org.jspecify.annotations.Nullable;

/** A subscription to a pattern. The subscriber and the pattern never change; {@link PubSub} manages the rest. */
public final class Subscription {
    private final LocalSubscriber member;
    private final PatternSubscribers subscribers;
    private final @Nullable QueueGroup group;
    /** The ID of the last message before the subscription. */
    private final long since;
    /** Written on the subscriber's event loop. */
    private volatile boolean closed;
    /** The index in {@link LocalSubscriptions} or in its {@link QueueGroup}, which owns it. */
    private int place = -1;

    Subscription(LocalSubscriber member, PatternSubscribers subscribers, @Nullable QueueGroup group, long since) {
        this.member = member;
        this.subscribers = subscribers;
        this.group = group;
        this.since = since;
    }

    public Subscriber subscriber() {
        return member.subscriber();
    }

    public Pattern pattern() {
        return subscribers.pattern();
    }

    /** The queue group; null for none. */
    public @Nullable String group() {
        return group == null ? null : group.name();
    }

    LocalSubscriber member() {
        return member;
    }

    PatternSubscribers subscribers() {
        return subscribers;
    }

    @Nullable
    QueueGroup queueGroup() {
        return group;
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
    }

    /** Whether the subscription is open and older than the message, and the client may receive it. */
    boolean takes(Message message) {
        return !closed && message.id() > since && message.isFor(subscriber());
    }

    int place() {
        return place;
    }

    void place(int index) {
        place = index;
    }
}
