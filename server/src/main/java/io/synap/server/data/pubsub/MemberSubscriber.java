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

/** Stands on the leader for all subscribers of one member, and sends it one copy of each message. Confined to its link's event loop. */
final class MemberSubscriber implements PubSubSubscriber, InterestReceiver.Interests {
    private final PubSubService hub;
    private final PubSubRelay relay;
    private final MemberLink link;
    private final EventExecutor loop;

    /** One subscription for all subscribers; in a queue group one for each, so that they get equal shares. */
    private final Map<ChannelInterest, List<PubSubSubscription>> subscriptions = new HashMap<>();

    /** The number of full subscribers in each queue group that has any. */
    private final Map<ChannelInterest, Integer> full = new HashMap<>();

    /** The message that can still arrive through further subscriptions. */
    private @Nullable PubSubMessage pending;

    private boolean sharded;

    /** The queue groups that have chosen this member for it. */
    private final List<ChannelInterest> groups = new ArrayList<>();

    MemberSubscriber(PubSubService hub, PubSubRelay relay, MemberLink link, EventExecutor loop) {
        this.hub = hub;
        this.relay = relay;
        this.link = link;
        this.loop = loop;
    }

    @Override
    public void set(DataInputStream key, int subscribers) throws IOException {
        ChannelInterest reported = ChannelInterest.read(key);
        ChannelInterest interest = reported.withFull(false);
        int fullBefore = full.getOrDefault(interest, 0);
        if (reported.full()) {
            full.compute(interest, (_, _) -> subscribers == 0 ? null : subscribers);
        } else {
            resize(interest, subscribers);
        }
        int fullAfter = full.getOrDefault(interest, 0);
        List<PubSubSubscription> present = subscriptions.getOrDefault(interest, List.of());
        for (int i = 0; i < Math.min(present.size(), Math.max(fullBefore, fullAfter)); i++) {
            present.get(i).reportedFull = i < fullAfter;
        }
    }

    private void resize(ChannelInterest interest, int subscribers) {
        List<PubSubSubscription> present = subscriptions.computeIfAbsent(interest, _ -> new ArrayList<>(1));
        int wanted = interest.group().isEmpty() ? Math.min(1, subscribers) : subscribers;
        if (present.size() < wanted && RetainedHeapLimit.isReached()) {
            // It is added within the reserve, because the member may have confirmed it under a former leader.
            PubSubRelay.sendHeapFull(link);
        }
        while (present.size() < wanted && !RetainedHeapLimit.isReserveUsedUp()) {
            present.add(hub.subscribeRemote(this, interest));
        }
        while (present.size() > wanted) {
            hub.unsubscribe(present.removeLast());
        }
        if (present.isEmpty()) {
            subscriptions.remove(interest);
            if (wanted > 0) {
                PubSubRelay.sendRefused(link, interest);
            }
        } else if (interest.group().isEmpty()) {
            hub.resize(present.getFirst(), subscribers);
        }
    }

    @Override
    public void complete() {
        relay.gate().registered(link.peer());
    }

    @Override
    public void close() {
        subscriptions.values().forEach(each -> each.forEach(hub::unsubscribe));
        relay.announceMembers();
    }

    @Override
    public void receive(PubSubMessage message, PubSubSubscription through) {
        if (message.isReplayed() && through.group() == null) {
            return;
        }
        if (!message.equals(pending)) {
            flush();
            pending = message;
            sharded = through.pattern().kind() == ChannelPattern.Kind.SHARD_CHANNEL;
        }
        if (through.group() != null) {
            groups.add(ChannelInterest.of(through));
        }
    }

    @Override
    public void flush() {
        if (pending != null) {
            PubSubRelay.send(link, pending, sharded, groups);
            pending = null;
            groups.clear();
        }
    }

    /** The member reports the gap when it has registered again. */
    @Override
    public void missed() {
        link.close();
    }

    @Override
    public EventExecutor loop() {
        return loop;
    }

    /** The member checks those of each subscriber. */
    @Override
    public EffectivePermissions rights() {
        return EffectivePermissions.ALL;
    }

    @Override
    public boolean isFull() {
        return !link.isWritable();
    }
}
