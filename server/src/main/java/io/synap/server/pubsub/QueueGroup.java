package io.synap.server.pubsub;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Subscriptions to one pattern that share its messages: one of them receives each message. Thread-safe; changed under the
 * lock of {@link SubscriptionIndex}. Each change copies the list, so groups should be small.
 */
final class QueueGroup {
    private static final Subscription[] NOBODY = {};

    private final String name;
    private final AtomicInteger turn = new AtomicInteger();
    private volatile Subscription[] members = NOBODY;

    private final Pattern pattern;

    QueueGroup(Pattern pattern, String name) {
        this.pattern = pattern;
        this.name = name;
    }

    String name() {
        return name;
    }

    /** The same in all groups of a cluster. */
    String key() {
        return pattern.kind() + " " + pattern.length() + " " + pattern.latin1() + name;
    }

    int count() {
        return members.length;
    }

    void add(Subscription member) {
        Subscription[] more = Arrays.copyOf(members, members.length + 1);
        more[more.length - 1] = member;
        members = more;
    }

    void remove(Subscription member) {
        members = Arrays.stream(members).filter(each -> each != member).toArray(Subscription[]::new);
    }

    /** Selects the next subscription, preferably one with room in its buffer; null if none accepts the message. */
    @Nullable
    Subscription choose(Message message) {
        Subscription[] present = members;
        int first = Math.floorMod(turn.getAndIncrement(), Math.max(1, present.length));
        Subscription second = null;
        for (int i = 0; i < present.length; i++) {
            Subscription each = present[(first + i) % present.length];
            if (each.takes(message)) {
                if (!each.subscriber().isFull()) {
                    return each;
                }
                if (second == null) {
                    second = each;
                }
            }
        }
        return second;
    }
}
