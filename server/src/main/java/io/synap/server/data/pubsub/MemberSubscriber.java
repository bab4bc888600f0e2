package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.core.topology.MemberLink;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The Raft leader's proxy for all pub/sub subscribers of one follower ("member"). The member reports its
 * <em>interests</em>, each a channel or pattern with a subscriber count, and gets one copy of each matching message. A
 * subscriber with a backlog is called <em>full</em>. In a queue group only one subscriber receives each message,
 * preferably one that is not full. Confined to the event loop of the member's connection.
 */
final class MemberSubscriber implements PubSubSubscriber, InterestReceiver.Interests {
    private final PubSubService pubSub;
    private final PubSubRelay relay;
    private final MemberLink link;
    private final EventExecutor loop;

    /**
     * The proxy subscriptions for each interest. A single one represents all subscribers, except in a queue group,
     * where each subscriber has its own so that all get equal shares.
     */
    private final Map<ChannelInterest, List<PubSubSubscription>> subscriptions = new HashMap<>();

    /** The number of full subscribers in each queue group that has any. */
    private final Map<ChannelInterest, Integer> fullCounts = new HashMap<>();

    /** The message to send at the next flush. It is held back because further subscriptions may match it. */
    private @Nullable PubSubMessage pending;

    /** Whether the pending message was published with SPUBLISH. */
    private boolean sharded;

    /** The queue groups that have selected a subscriber of this member for the pending message. */
    private final List<ChannelInterest> pendingQueueGroups = new ArrayList<>();

    MemberSubscriber(PubSubService pubSub, PubSubRelay relay, MemberLink link, EventExecutor loop) {
        this.pubSub = pubSub;
        this.relay = relay;
        this.link = link;
        this.loop = loop;
    }

    /**
     * Applies a count that the member has reported. If the interest has the full flag, only its full subscribers are
     * counted.
     *
     * @param key the encoded {@link ChannelInterest}
     */
    @Override
    public void set(DataInputStream key, int subscribers) throws IOException {
        ChannelInterest reported = ChannelInterest.read(key);
        ChannelInterest interest = reported.withFull(false);
        int fullBefore = fullCounts.getOrDefault(interest, 0);
        if (reported.full()) {
            fullCounts.compute(interest, (_, _) -> subscribers == 0 ? null : subscribers);
        } else {
            resize(interest, subscribers);
        }
        int fullAfter = fullCounts.getOrDefault(interest, 0);
        List<PubSubSubscription> existing = subscriptions.getOrDefault(interest, List.of());
        // Only the number of full subscribers is known, so mark that many proxies as full and clear the rest.
        for (int i = 0; i < Math.min(existing.size(), Math.max(fullBefore, fullAfter)); i++) {
            existing.get(i).reportedFull = i < fullAfter;
        }
    }

    /** Adds or removes proxy subscriptions to match the subscriber count that the member has reported. */
    private void resize(ChannelInterest interest, int subscribers) {
        List<PubSubSubscription> existing = subscriptions.computeIfAbsent(interest, _ -> new ArrayList<>(1));
        int targetCount = interest.group().isEmpty() ? Math.min(1, subscribers) : subscribers;
        if (existing.size() < targetCount && RetainedHeapLimit.isReached()) {
            // Tell the member to refuse further subscriptions. This one is still added while the heap reserve lasts,
            // because the member may already have confirmed it to its client under a former leader.
            PubSubRelay.sendHeapFull(link);
        }
        while (existing.size() < targetCount && !RetainedHeapLimit.isReserveUsedUp()) {
            existing.add(pubSub.subscribeRemote(this, interest));
        }
        while (existing.size() > targetCount) {
            pubSub.unsubscribe(existing.removeLast());
        }
        if (existing.isEmpty()) {
            subscriptions.remove(interest);
            if (targetCount > 0) {
                PubSubRelay.sendRefused(link, interest);
            }
        } else if (interest.group().isEmpty()) {
            pubSub.setProxySubscriberCount(existing.getFirst(), subscribers);
        }
    }

    /** Called when the member has sent all its interests, so that publishers need not wait for it any longer. */
    @Override
    public void complete() {
        relay.gate().markRegistered(link.peer());
    }

    @Override
    public void close() {
        subscriptions.values().forEach(ofInterest -> ofInterest.forEach(pubSub::unsubscribe));
        relay.announceMembers();
    }

    @Override
    public void receive(PubSubMessage message, PubSubSubscription subscription) {
        // The member generates keyspace notifications itself when it applies a write. Only queue groups need the
        // leader's copy.
        if (message.isWriteNotification() && subscription.group() == null) {
            return;
        }
        if (!message.equals(pending)) {
            flush();
            pending = message;
            sharded = subscription.pattern().kind() == ChannelPattern.Kind.SHARD_CHANNEL;
        }
        if (subscription.group() != null) {
            pendingQueueGroups.add(ChannelInterest.of(subscription));
        }
    }

    @Override
    public void flush() {
        if (pending != null) {
            PubSubRelay.sendMessage(link, pending, sharded, pendingQueueGroups);
            pending = null;
            pendingQueueGroups.clear();
        }
    }

    /** Closes the connection. The member reports the gap to its subscribers after it has registered again. */
    @Override
    public void onMessagesDropped() {
        link.close();
    }

    /** Like {@link #onMessagesDropped}, except after a failover, which the member notices itself. */
    @Override
    public void onInterrupted(boolean byFailover) {
        if (!byFailover) {
            link.close();
        }
    }

    @Override
    public EventExecutor loop() {
        return loop;
    }

    /** Returns all permissions, because the member checks the permissions of each of its subscribers. */
    @Override
    public EffectivePermissions permissions() {
        return EffectivePermissions.ALL;
    }

    @Override
    public boolean isFull() {
        return !link.isWritable();
    }
}
