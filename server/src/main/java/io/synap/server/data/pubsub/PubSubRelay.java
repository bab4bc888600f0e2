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
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Relays pub/sub between the Raft leader and the other cluster members. Each member registers its <em>interests</em>,
 * the channels and patterns that its clients subscribe to. The leader orders messages, counts receivers and selects the
 * receiver in each queue group. A member gets one copy of a message, and delivers it to its own subscribers. After an
 * election, the {@link PublishGate} holds publishers back until the members have registered again. Thread-safe.
 */
public final class PubSubRelay extends InterestSender<ChannelInterest> {
    /** The first of the message types that the leader sends to a member. */
    private static final byte MESSAGE = 0;

    private static final byte MEMBERS = 1;
    private static final byte HEAP_FULL = 2;
    private static final byte REFUSED = 3;

    /** The backoff after {@link #HEAP_FULL}, during which a member refuses subscriptions without asking the leader. */
    private static final long REFUSAL_MILLIS = 1_000;

    /**
     * The content of a {@link #REFUSED} message that announces a failover of another shard group. No client can have
     * this interest, so a member of version 1.2 ignores it, whereas it closes the link for an unknown message type.
     */
    private static final ChannelInterest OTHER_GROUP_FAILOVER =
            new ChannelInterest(ChannelPattern.shardChannel(new byte[0]), "failover", /* full= */ true);

    private final PubSubService pubSub;
    private final DataNode node;
    private final LeaderTracker leadership;
    private final PublishGate gate;

    /** Whether the leader has changed, or has aborted a transfer, since the last complete registration. */
    private final AtomicBoolean failoverSinceLastSync = new AtomicBoolean(true);

    private final AtomicReference<String> lastLeader = new AtomicReference<>("");

    /** The time at which the leader last reported a full heap; null if it never has. */
    private volatile @Nullable Long heapFullReportedAtMillis;

    private PubSubRelay(PubSubService pubSub, DataNode node, Executor timeoutExecutor) {
        super(node, MemberLink.Kind.PUBSUB);
        this.pubSub = pubSub;
        this.node = node;
        this.leadership = Objects.requireNonNull(node.leaderTracker());
        this.gate = new PublishGate(timeoutExecutor);
    }

    /** Must be called before the first subscription, and before the node joins its cluster. */
    public static void install(PubSubService pubSub, DataNode node) {
        install(
                pubSub,
                node,
                () -> VertxInternals.eventLoop(Objects.requireNonNull(Vertx.currentContext())),
                node.scheduler().delayedExecutor("synap-publish-gate", Duration.ofMillis(PublishGate.WAIT_MILLIS_MAX)));
    }

    static void install(
            PubSubService pubSub, DataNode node, Supplier<EventExecutor> currentLoop, Executor timeoutExecutor) {
        PubSubRelay relay = new PubSubRelay(pubSub, node, timeoutExecutor);
        pubSub.setRelay(relay);
        relay.start();
        relay.leadership.onLeader(relay::onLeader);
        node.onRoleChange(() -> {
            if (node.isNonLeaderMember()) {
                relay.gate.becomeFollower();
            }
        });
        InterestReceiver.start(node, MemberLink.Kind.PUBSUB, link -> {
            relay.announceMembers();
            return new MemberSubscriber(pubSub, relay, link, currentLoop.get());
        });
    }

    /** A member that has lost contact can find the same leader again, which is no failover. */
    private void onLeader(String name) {
        if (!name.equals(lastLeader.getAndSet(name))) {
            failoverSinceLastSync.set(true);
        }
    }

    PublishGate gate() {
        return gate;
    }

    /** Returns the future that a publisher must await, or null if it may publish at once. */
    @Nullable
    CompletableFuture<Void> publishBarrier() {
        CompletableFuture<Void> opened = gate.opened();
        return opened.isDone() || node.isNonLeaderMember() ? null : opened;
    }

    /**
     * Sends each member the list of peers whose subscriptions it must await if it is elected. The Raft configuration is
     * not enough, because it omits spare members.
     */
    synchronized void announceMembers() {
        if (node.isNonLeaderMember()) {
            return;
        }
        List<MemberLink> links = List.copyOf(leadership.links().asLeader().links());
        for (MemberLink recipient : links) {
            InterestReceiver.send(recipient, MemberLink.Kind.PUBSUB, out -> {
                out.writeByte(MEMBERS);
                for (MemberLink peerLink : links) {
                    // In the recipient's list, this leader takes the place of the recipient itself.
                    out.writeUTF(peerLink.peer().equals(recipient.peer()) ? leadership.self() : peerLink.peer());
                }
            });
        }
    }

    /**
     * Notifies a member that the leader has no heap left for the member's latest subscriptions. The member ends them.
     */
    static void sendHeapFull(MemberLink link) {
        InterestReceiver.send(link, MemberLink.Kind.PUBSUB, out -> out.writeByte(HEAP_FULL));
    }

    /**
     * Notifies a member that the leader has refused an interest. The member ends the matching subscriptions, even
     * confirmed ones.
     */
    static void sendRefused(MemberLink link, ChannelInterest interest) {
        InterestReceiver.send(link, MemberLink.Kind.PUBSUB, out -> {
            out.writeByte(REFUSED);
            interest.writeTo(out);
        });
    }

    /** Notifies the members that another shard group has a new leader, because spares do not poll other groups. */
    void announceOtherGroupFailover() {
        if (!node.isNonLeaderMember()) {
            List.copyOf(leadership.links().asLeader().links()).forEach(link -> sendRefused(link, OTHER_GROUP_FAILOVER));
        }
    }

    /** @throws SynapException LIMIT_REACHED if the leader has just reported a full heap */
    void throwIfLeaderHeapFull() {
        Long reported = heapFullReportedAtMillis;
        if (reported != null && Math.abs(pubSub.clock().millis() - reported) < REFUSAL_MILLIS) {
            throw RetainedHeapLimit.refusal();
        }
    }

    /**
     * Returns a stage that completes when the leader has processed this node's subscriptions, and fails if the leader's
     * heap is full. Null if they are already accepted.
     */
    @Nullable
    CompletionStage<Void> whenAcceptedByLeader() {
        CompletionStage<Void> registered = registered();
        if (registered != null) {
            return registered.thenRun(this::throwIfLeaderHeapFull);
        }
        try {
            throwIfLeaderHeapFull();
            return null;
        } catch (SynapException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Sends a published message from the leader to a member.
     *
     * @param sharded true for SPUBLISH
     * @param queueGroups the queue groups in which a subscriber of this member gets the message
     */
    static void sendMessage(
            MemberLink link, PubSubMessage message, boolean sharded, List<ChannelInterest> queueGroups) {
        InterestReceiver.send(link, MemberLink.Kind.PUBSUB, out -> {
            out.writeByte(MESSAGE);
            new ForwardedPubSubMessage(message, sharded).writeTo(out);
            message.writeOrigin(out);
            for (ChannelInterest group : queueGroups) {
                group.writeTo(out);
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
            case MESSAGE -> readAndDeliverMessage(in);
            case MEMBERS -> readExpectedMembers(in);
            case HEAP_FULL -> {
                heapFullReportedAtMillis = pubSub.clock().millis();
                // Fail the waiting subscribe commands at once, so that one with many channels stops sending them to the
                // leader.
                releaseWaiters();
            }
            case REFUSED -> {
                ChannelInterest interest = ChannelInterest.read(in);
                if (!interest.equals(OTHER_GROUP_FAILOVER)) {
                    endRefusedSubscriptions(interest);
                } else if (!pubSub.watchesOtherGroups()) {
                    pubSub.notifyInterrupted(/* byFailover= */ true);
                }
            }
            default -> throw new IOException("unknown pub/sub message " + type);
        }
    }

    private void endRefusedSubscriptions(ChannelInterest interest) {
        PatternSubscribers subscribers = pubSub.index().subscribersOfPattern(interest.pattern());
        // Ignore a late message from the former leader if this node is no longer a follower.
        if (subscribers != null && isFollowing()) {
            for (PubSubDispatcher dispatcher : pubSub.dispatchers()) {
                dispatcher
                        .executor()
                        .execute(() -> subscribers
                                .subscribersOnLoop(dispatcher, interest.group())
                                .forEach(state -> state.reportGap(PubSubSubscriber::onRefusedByLeader)));
            }
        }
    }

    private void readExpectedMembers(DataInputStream in) throws IOException {
        Set<String> members = new HashSet<>();
        while (in.available() > 0) {
            members.add(in.readUTF());
        }
        gate.expect(members);
    }

    private void readAndDeliverMessage(DataInputStream in) throws IOException {
        ForwardedPubSubMessage forwarded = ForwardedPubSubMessage.read(in, pubSub.nextMessageId());
        PubSubMessage message = forwarded.message().withOrigin(in);
        Set<ChannelInterest> queueGroups = new HashSet<>();
        while (in.available() > 0) {
            queueGroups.add(ChannelInterest.read(in));
        }
        CachedChannelSubscribers channelSubscribers = pubSub.findSubscribers(message.channel(), forwarded.isSharded());
        RoutedPubSubMessage delivery =
                RoutedPubSubMessage.of(message, channelSubscribers, group -> queueGroups.contains(group.interest()));
        // Subscribers outside queue groups get the keyspace notification that this node generates itself.
        pubSub.deliver(message.isWriteNotification() ? delivery.onlyQueueGroups() : delivery);
    }

    @Override
    protected void onLinkUp(MemberLink openedLink) {
        if (leadership.hasResigned(openedLink.peer())) {
            // The peer had resigned but still leads, so its leadership transfer was aborted.
            failoverSinceLastSync.set(true);
        }
    }

    /** Tells local subscribers, once their interests are registered again, that they may have missed messages. */
    @Override
    protected void onInitialSyncDone() {
        pubSub.notifyInterrupted(failoverSinceLastSync.getAndSet(false));
    }

    @Override
    protected void onElected() {
        if (leadership.links().isEnabled()) {
            pubSub.notifyInterrupted(true);
            gate.becomeLeader();
        } else {
            // Without member links no follower can register, so publishers need not wait.
            gate.opened().complete(null);
        }
    }
}
