package io.synap.server.pubsub;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Subscriptions to one pattern that share its messages: one of them receives each message. Thread-safe.
 */
final class QueueGroup {
    private final String name;

    /** Guarded by this, as is the turn. Each member knows its place. */
    private final List<Subscription> members = new ArrayList<>(1);

    private int turn;

    private final Pattern pattern;

    QueueGroup(Pattern pattern, String name) {
        this.pattern = pattern;
        this.name = name;
    }

    String name() {
        return name;
    }

    /** The same in all shard groups. */
    String key() {
        return pattern.kind() + " " + pattern.length() + " " + pattern.latin1() + name;
    }

    synchronized int count() {
        return members.size();
    }

    synchronized void add(Subscription member) {
        member.place(members.size());
        members.add(member);
    }

    synchronized void remove(Subscription member) {
        Subscription last = members.removeLast();
        if (last != member) {
            last.place(member.place());
            members.set(member.place(), last);
        }
        member.place(-1);
    }

    /** Selects the next subscription, preferably one with room in its buffer; null if none accepts the message. */
    @Nullable
    synchronized Subscription choose(Message message) {
        int first = Math.floorMod(turn++, Math.max(1, members.size()));
        Subscription second = null;
        for (int i = 0; i < members.size(); i++) {
            Subscription each = members.get((first + i) % members.size());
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
