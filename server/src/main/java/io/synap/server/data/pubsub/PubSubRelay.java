package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.forwarding.InterestReceiver;
import io.synap.server.cluster.forwarding.InterestSender;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.socket.VertxInternals;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import io.vertx.core.Vertx;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Pub/sub between the leader and the other members. The leader orders messages, counts receivers and chooses within queue groups; a
 * member gets one copy of a message, and delivers it to its own subscribers. Thread-safe.
 */
public final class PubSubRelay extends InterestSender<ChannelInterest> {
    private static final byte MESSAGE = 0;
    private static final byte MEMBERS = 1;
    private static final byte HEAP_FULL = 2;
    private static final byte REFUSED = 3;

    /** For this long after {@link #HEAP_FULL}, a member refuses subscriptions. The next one asks the leader again. */
    private static final long REFUSAL_MILLIS = 1_000;

    private final PubSubService hub;
    private final DataNode node;
    private final LeaderTracker leadership;
    private final PublishGate gate;

    /** Whether there was an election or a transfer since the last complete registration. */
    private final AtomicBoolean failover = new AtomicBoolean(true);

    /** When the leader has last reported a full heap. */
    private volatile @Nullable Long heapFullMillis;

    private PubSubRelay(PubSubService hub, DataNode node, Executor timeout) {
        super(node, MemberLink.Kind.PUBSUB);
        this.hub = hub;
        this.node = node;
        this.leadership = Objects.requireNonNull(node.leadership());
        this.gate = new PublishGate(timeout);
    }

    /** Must be called before the first subscription, and before the node joins its cluster. */
    public static void connect(PubSubService hub, DataNode node) {
        connect(
                hub,
                node,
                () -> VertxInternals.eventLoop(Objects.requireNonNull(Vertx.currentContext())),
                CompletableFuture.delayedExecutor(PublishGate.WAIT_MILLIS_MAX, TimeUnit.MILLISECONDS, Runnable::run));
    }

    static void connect(PubSubService hub, DataNode node, Supplier<EventExecutor> currentLoop, Executor timeout) {
        PubSubRelay relay = new PubSubRelay(hub, node, timeout);
        hub.relay(relay);
        relay.start();
        relay.leadership.onLeader(_ -> relay.failover.set(true));
        node.onRoleChange(() -> {
            if (node.isBehindLeader()) {
                relay.gate.follow();
            }
        });
        InterestReceiver.start(node, MemberLink.Kind.PUBSUB, link -> {
            relay.announceMembers();
            return new MemberSubscriber(hub, relay, link, currentLoop.get());
        });
    }

    PublishGate gate() {
        return gate;
    }

    /** What a publisher has to wait for; null for nothing. */
    @Nullable
    CompletableFuture<Void> publishBarrier() {
        CompletableFuture<Void> opened = gate.opened();
        return opened.isDone() || node.isBehindLeader() ? null : opened;
    }

    /** Tells the members whom they have to wait for if they are elected. Raft does not know the spares. */
    synchronized void announceMembers() {
        if (node.isBehindLeader()) {
            return;
        }
        List<MemberLink> links = List.copyOf(leadership.links().asLeader().links());
        for (MemberLink to : links) {
            InterestReceiver.send(to, MemberLink.Kind.PUBSUB, out -> {
                out.writeByte(MEMBERS);
                for (MemberLink each : links) {
                    out.writeUTF(each.peer().equals(to.peer()) ? leadership.self() : each.peer());
                }
            });
        }
    }

    /** Tells a member that the leader has no heap for its last subscriptions. The member ends them. */
    static void sendHeapFull(MemberLink link) {
        InterestReceiver.send(link, MemberLink.Kind.PUBSUB, out -> out.writeByte(HEAP_FULL));
    }

    /** Tells a member that the leader has not added an interest. The member ends its subscribers, also confirmed ones. */
    static void sendRefused(MemberLink link, ChannelInterest interest) {
        InterestReceiver.send(link, MemberLink.Kind.PUBSUB, out -> {
            out.writeByte(REFUSED);
            interest.writeTo(out);
        });
    }

    /** @throws SynapException LIMIT_REACHED if the leader has just reported a full heap */
    void checkLeaderHeap() {
        Long reported = heapFullMillis;
        if (reported != null && Math.abs(hub.clock().millis() - reported) < REFUSAL_MILLIS) {
            throw RetainedHeapLimit.refusal();
        }
    }

    /** As {@link #registered}, after subscriptions were added. It also fails as {@link #checkLeaderHeap}. */
    @Nullable
    CompletionStage<Void> accepted() {
        CompletionStage<Void> registered = registered();
        if (registered != null) {
            return registered.thenRun(this::checkLeaderHeap);
        }
        try {
            checkLeaderHeap();
            return null;
        } catch (SynapException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    /** @param groups the queue groups in which a subscriber of this member gets the message */
    static void send(MemberLink link, PubSubMessage message, boolean sharded, List<ChannelInterest> groups) {
        InterestReceiver.send(link, MemberLink.Kind.PUBSUB, out -> {
            out.writeByte(MESSAGE);
            new ForwardedPubSubMessage(message, sharded).writeTo(out);
            message.writeOrigin(out);
            for (ChannelInterest each : groups) {
                each.writeTo(out);
            }
        });
    }

    @Override
    protected void write(ChannelInterest key, DataOutputStream out) throws IOException {
        key.writeTo(out);
    }

    @Override
    protected void read(DataInputStream in) throws IOException {
        byte type = in.readByte();
        switch (type) {
            case MESSAGE -> deliver(in);
            case MEMBERS -> expectMembers(in);
            case HEAP_FULL -> {
                heapFullMillis = hub.clock().millis();
                // A large subscription must end before the leader has received all of it.
                releaseWaiters();
            }
            case REFUSED -> endSubscribers(ChannelInterest.read(in));
            default -> throw new IOException("unknown pub/sub message " + type);
        }
    }

    private void endSubscribers(ChannelInterest interest) {
        PatternSubscribers subscribers = hub.index().ofPattern(interest.pattern());
        // It can be a late message of the former leader.
        if (subscribers != null && isFollowing()) {
            for (PubSubDispatcher loop : hub.loops()) {
                loop.executor()
                        .execute(() -> subscribers
                                .members(loop, interest.group())
                                .forEach(each -> each.reportGap(PubSubSubscriber::refusedByLeader)));
            }
        }
    }

    private void expectMembers(DataInputStream in) throws IOException {
        Set<String> members = new HashSet<>();
        while (in.available() > 0) {
            members.add(in.readUTF());
        }
        gate.expect(members);
    }

    private void deliver(DataInputStream in) throws IOException {
        ForwardedPubSubMessage copy = ForwardedPubSubMessage.read(in, hub.nextId());
        PubSubMessage message = copy.message().withOrigin(in);
        Set<ChannelInterest> groups = new HashSet<>();
        while (in.available() > 0) {
            groups.add(ChannelInterest.read(in));
        }
        CachedChannelSubscribers route = hub.route(message.channel(), copy.isSharded());
        RoutedPubSubMessage delivery =
                RoutedPubSubMessage.of(message, route, group -> groups.contains(group.interest()));
        hub.deliver(message.isReplayed() ? delivery.onlyQueueGroups() : delivery);
    }

    @Override
    protected void linked(MemberLink opened) {
        if (leadership.hasResigned(opened.peer())) {
            // Its leadership transfer was aborted.
            failover.set(true);
        }
    }

    @Override
    protected void restored() {
        hub.interrupted(failover.getAndSet(false));
    }

    @Override
    protected void elected() {
        if (leadership.links().isEnabled()) {
            hub.interrupted(true);
            gate.lead();
        } else {
            gate.opened().complete(null);
        }
    }
}
