package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.metrics.BoundedLabelValues;
import io.synap.server.core.metrics.MetricSource;
import io.synap.server.core.node.ShardBusyException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub service of one node. Thread-safe; transports use the {@link PubSubDispatcher} of their event loop.
 *
 * <p>Messages are not stored. A subscription that exists at the time of publication receives a message at most once. If a
 * publisher received its reply before another message was published, subscribers receive the two messages in this order.
 */
public final class PubSubService {
    /** The loop that the current thread used last. */
    private static final ThreadLocal<@Nullable PubSubDispatcher> CURRENT = new ThreadLocal<>();

    private final PubSubLimits limits;
    private final Clock clock;
    private final PubSubMetrics metrics;
    private final SubscriptionIndex subscriptionIndex;
    private final AtomicLong ids = new AtomicLong();
    private final ConnectionlessSubscribers registered = new ConnectionlessSubscribers(this);
    private final ConcurrentHashMap<EventExecutor, PubSubDispatcher> byExecutor = new ConcurrentHashMap<>();
    /** By index. */
    private final CopyOnWriteArrayList<PubSubDispatcher> loops = new CopyOnWriteArrayList<>();

    /** Counts messages of threads that are no event loops; guarded by itself. */
    private final ChannelCounters outside;

    private final LongAdder outsidePublished = new LongAdder();
    private final LongAdder subscribed = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder unsubscribed = new LongAdder();
    private final LongAdder slowConsumers = new LongAdder();
    private final Map<MessageDropReason, LongAdder> dropped = new EnumMap<>(MessageDropReason.class);

    /** Null outside a cluster. */
    private volatile @Nullable PubSubShardGroupBridge bridge;

    /** Null outside a cluster. */
    private volatile @Nullable PubSubRelay relay;

    /** Set in a cluster, before clients are served. */
    volatile @Nullable SwitchMasterPublisher switchMaster;

    /** @param labelsMax how many channels get their own label value in the metrics */
    public PubSubService(PubSubLimits limits, Clock clock, int labelsMax) {
        this.limits = limits;
        this.clock = clock;
        this.metrics = new PubSubMetrics(this, new BoundedLabelValues(labelsMax));
        this.subscriptionIndex = new SubscriptionIndex(limits.subscriptionsMax());
        this.outside = metrics.counters.add();
        for (MessageDropReason reason : MessageDropReason.values()) {
            dropped.put(reason, new LongAdder());
        }
    }

    public MetricSource metrics() {
        return metrics;
    }

    Clock clock() {
        return clock;
    }

    public PubSubLimits limits() {
        return limits;
    }

    /** Returns the part of an event loop and creates it if necessary. */
    public PubSubDispatcher loop(EventExecutor executor) {
        PubSubDispatcher known = byExecutor.get(executor);
        return known == null ? newLoop(executor) : known;
    }

    /** The part of the current thread; null if it is no event loop. */
    private @Nullable PubSubDispatcher current() {
        PubSubDispatcher last = CURRENT.get();
        if (last != null && last.isOf(this) && last.executor().inEventLoop()) {
            return last;
        }
        for (PubSubDispatcher each : loops) {
            if (each.executor().inEventLoop()) {
                CURRENT.set(each);
                return each;
            }
        }
        return null;
    }

    /** The current event loop. */
    EventExecutor currentExecutor() {
        PubSubDispatcher loop = current();
        if (loop == null) {
            throw new IllegalStateException("not on an event loop");
        }
        return loop.executor();
    }

    private synchronized PubSubDispatcher newLoop(EventExecutor executor) {
        PubSubDispatcher known = byExecutor.get(executor);
        if (known != null) {
            return known;
        }
        PubSubDispatcher made =
                new PubSubDispatcher(this, executor, loops.size(), subscriptionIndex, metrics.counters.add());
        loops.add(made);
        byExecutor.put(executor, made);
        return made;
    }

    /** By index; callers do not change the list. */
    List<PubSubDispatcher> loops() {
        return loops;
    }

    // Subscriptions

    /** Subscribers without a connection. */
    public ConnectionlessSubscribers registered() {
        return registered;
    }

    /**
     * Adds a subscription; called on the subscriber's event loop. The subscription receives all messages that are published
     * after the return; on a follower, after {@link #acceptedByLeader}.
     *
     * @param group the queue group, in which one member receives each message; null for none
     * @throws SynapException OVERLOADED if the limit of subscriptions is reached; LIMIT_REACHED; CHANNEL_TOO_LONG
     */
    public PubSubSubscription subscribe(PubSubSubscriber who, ChannelPattern pattern, @Nullable String group) {
        checkChannel(pattern.length());
        if (!who.loop().inEventLoop()) {
            throw new IllegalStateException("not on the subscriber's event loop");
        }
        RetainedHeapLimit.check();
        PubSubRelay present = relay;
        if (present != null) {
            present.checkLeaderHeap();
        }
        PubSubSubscription made = add(who, pattern, group);
        subscribed.increment();
        register(made, 1);
        return made;
    }

    /** Adds a subscription for another member, which has checked the limits. */
    PubSubSubscription subscribeRemote(MemberSubscriber who, ChannelInterest interest) {
        return add(who, interest.pattern(), interest.group().isEmpty() ? null : interest.group());
    }

    void resize(PubSubSubscription remote, int subscribers) {
        subscriptionIndex.resize(remote, subscribers);
    }

    private PubSubSubscription add(PubSubSubscriber who, ChannelPattern pattern, @Nullable String group) {
        PubSubDispatcher loop = loop(who.loop());
        PubSubSubscriberState member = loop.member(who);
        PubSubSubscription made = subscriptionIndex.add(
                pattern,
                who instanceof MemberSubscriber,
                subscribers -> new PubSubSubscription(
                        member, subscribers, group == null ? null : subscribers.group(group), ids.get()));
        if (made == null) {
            loop.forgetIfIdle(member);
            refused.increment();
            throw LimitHitCounter.PUBSUB_SUBSCRIPTIONS.refuses(new SynapException(
                    ErrorCode.OVERLOADED, "there are as many subscriptions as pubsub.subscriptions_max allows"));
        }
        member.subscribed();
        return made;
    }

    /**
     * Ends a subscription; called on the subscriber's event loop. The subscriber receives no messages for it after the
     * return.
     */
    public void unsubscribe(PubSubSubscription subscription) {
        if (subscription.isClosed()) {
            return;
        }
        subscription.close();
        subscriptionIndex.remove(subscription);
        subscription.member().loop().remove(subscription);
        if (!subscription.isRemote()) {
            unsubscribed.increment();
            register(subscription, -1);
            reportFull(subscription, false);
        }
    }

    // Other members

    void relay(PubSubRelay ofCluster) {
        relay = ofCluster;
    }

    private void register(PubSubSubscription subscription, int change) {
        PubSubRelay present = relay;
        // After a failover, the client of a connectionless subscriber could not reach this node to end it.
        if (present != null && !(subscription.subscriber() instanceof ConnectionlessSubscribers.NoOpSubscriber)) {
            present.add(ChannelInterest.of(subscription), change);
        }
    }

    /** Lets the leader prefer other subscribers of a queue group while this one is full. Called on its event loop. */
    void reportFull(PubSubSubscription subscription, boolean full) {
        PubSubRelay present = relay;
        if (present != null && subscription.group() != null && subscription.reportedFull != full) {
            subscription.reportedFull = full;
            present.add(ChannelInterest.of(subscription).withFull(true), full ? 1 : -1);
        }
    }

    /** See {@link PubSubRelay#registered}. */
    @Nullable
    CompletionStage<Void> registeredWithLeader() {
        PubSubRelay present = relay;
        return present == null ? null : present.registered();
    }

    /** See {@link PubSubRelay#accepted}. */
    @Nullable
    CompletionStage<Void> acceptedByLeader() {
        PubSubRelay present = relay;
        return present == null ? null : present.accepted();
    }

    /** Whether another node chooses the receivers in queue groups. */
    boolean isFollowing() {
        PubSubRelay present = relay;
        return present != null && present.isFollowing();
    }

    /** See {@link PubSubRelay#publishBarrier}. */
    @Nullable
    CompletableFuture<Void> publishBarrier() {
        PubSubRelay present = relay;
        return present == null ? null : present.publishBarrier();
    }

    /** @throws ShardBusyException while a new leader waits for the subscribers of the other members */
    void ensureSubscribersKnown() {
        CompletableFuture<Void> barrier = publishBarrier();
        if (barrier != null) {
            throw new ShardBusyException(
                    barrier, "the leader waits for the subscribers of the other members; retry later");
        }
    }

    /** See {@link PubSubSubscriber#interrupted}. */
    void interrupted(boolean byFailover) {
        long lastId = ids.get();
        loops.forEach(each -> each.interrupted(lastId, byFailover));
    }

    // Messages

    /** As {@link #message(byte[], byte[], boolean, Map)}, for bytes. */
    public PubSubMessage message(byte[] channel, byte[] payload, Map<String, String> headers) {
        return message(channel, payload, false, headers);
    }

    /**
     * Creates a message, which is to be published at once and owns the arrays and the map.
     *
     * @param string see {@link PubSubMessage#isString}
     * @throws SynapException CHANNEL_TOO_LONG, MESSAGE_TOO_LARGE
     */
    public PubSubMessage message(byte[] channel, byte[] payload, boolean string, Map<String, String> headers) {
        checkChannel(channel.length);
        checkPayload(payload.length);
        if (switchMaster != null && switchMaster.isAnnouncement(channel, payload)) {
            throw new SynapException(
                    ErrorCode.NO_PERMISSION, "only the server announces its leader to Sentinel clients");
        }
        return new PubSubMessage(channel, payload, string, headers, ids.incrementAndGet(), clock.millis(), null);
    }

    /**
     * Creates a message of the server itself about a key or a room, only for subscribers that may read it. Its channel can contain
     * the name and has no maximum length.
     */
    public PubSubMessage ownMessage(
            byte[] channel, byte[] payload, PermissionDomain domain, byte[] name, boolean miss) {
        PubSubMessage.Subject subject = new PubSubMessage.Subject(domain, name, miss);
        return new PubSubMessage(channel, payload, false, Map.of(), ids.incrementAndGet(), clock.millis(), subject);
    }

    /** Publishes a message and returns the number of receivers; a queue group counts as one. Thread-safe. */
    public int publish(PubSubMessage message) {
        PubSubDispatcher own = current();
        return own != null ? own.publish(message) : publishFromOutside(message);
    }

    private int publishFromOutside(PubSubMessage message) {
        byte[] channel = message.channel();
        CachedChannelSubscribers route = route(channel, false);
        synchronized (outside) {
            outside.published(outside.counterIndex(channel, route.hasSubscribers()));
        }
        outsidePublished.increment();
        RoutedPubSubMessage delivery = RoutedPubSubMessage.of(message, route);
        forward(delivery);
        deliver(delivery);
        return delivery.receivers();
    }

    CachedChannelSubscribers route(byte[] channel, boolean sharded) {
        return subscriptionIndex.find(channel, ChannelHash.of(channel), sharded);
    }

    /** Hands a message to the event loops of its receivers. */
    void deliver(RoutedPubSubMessage delivery) {
        for (PubSubDispatcher each : loops) {
            if (delivery.isFor(each)) {
                each.offer(delivery);
                each.wake();
            }
        }
    }

    SubscriptionIndex index() {
        return subscriptionIndex;
    }

    long nextId() {
        return ids.incrementAndGet();
    }

    void bridge(PubSubShardGroupBridge ofCluster) {
        bridge = ofCluster;
    }

    /** Whether a message can have receivers in other shard groups. */
    boolean hasOtherGroups() {
        PubSubShardGroupBridge others = bridge;
        return others != null && others.hasOthers();
    }

    /** Sends a client's message to the other shard groups. Notifications stay in their group. */
    void forward(RoutedPubSubMessage delivery) {
        PubSubShardGroupBridge others = bridge;
        if (others != null && others.hasOthers() && !delivery.message().isOfServer()) {
            others.forward(delivery);
        }
    }

    void checkChannel(int length) {
        if (length > limits.channelBytesMax()) {
            throw new SynapException(ErrorCode.CHANNEL_TOO_LONG);
        }
    }

    void checkPayload(int length) {
        limits.checkMessage(length);
    }

    // Reports

    /** Whether there is no subscription. */
    public boolean isEmpty() {
        return subscriptionIndex.isEmpty();
    }

    /** The number of subscriptions of all kinds. */
    public int subscriptions() {
        return subscriptionIndex.subscriptions();
    }

    /** The number of patterns with wildcards that have subscriptions. */
    public int patternCount() {
        return subscriptionIndex.patternCount();
    }

    /**
     * The number of channels that have subscriptions by their names.
     *
     * @param sharded whether to count shard channels instead
     */
    public int channelCount(boolean sharded) {
        return subscriptionIndex.channelCount(sharded);
    }

    /**
     * Lists the channels that have subscriptions by their names, in no particular order.
     *
     * @param glob null for all
     * @param sharded whether to list shard channels instead
     */
    public List<byte[]> channels(@Nullable Glob glob, boolean sharded) {
        List<byte[]> found = new ArrayList<>();
        subscriptionIndex.channels(sharded, subscribers -> {
            if (glob == null || glob.matches(subscribers.pattern().latin1())) {
                found.add(subscribers.pattern().bytes());
            }
        });
        return found;
    }

    /** The number of subscriptions to a channel by its name, including those in queue groups. */
    public int subscriptions(byte[] channel, boolean sharded) {
        PatternSubscribers subscribers = subscriptionIndex.ofChannel(channel, sharded);
        return subscribers == null ? 0 : subscribers.count();
    }

    /** Visits the channels that have subscriptions by their names, with the number of subscriptions. */
    public void forEachChannel(ObjIntConsumer<String> visitor) {
        subscriptionIndex.channels(
                false, subscribers -> visitor.accept(subscribers.pattern().text(), subscribers.count()));
    }

    // Metrics

    /** Counts a subscriber that was disconnected or starts to lose messages. */
    public void slowConsumer() {
        slowConsumers.increment();
    }

    /** Counts messages that did not reach a subscriber. */
    public void dropped(MessageDropReason reason, long messages) {
        adder(reason).add(messages);
    }

    private LongAdder adder(MessageDropReason reason) {
        LongAdder adder = dropped.get(reason);
        if (adder == null) {
            throw new IllegalStateException("no counter for " + reason);
        }
        return adder;
    }

    /** Messages that were published since the start. */
    public long published() {
        return outsidePublished.sum()
                + loops.stream().mapToLong(PubSubDispatcher::published).sum();
    }

    /** Messages that were delivered since the start, counted for each subscriber. */
    public long deliveries() {
        return loops.stream().mapToLong(PubSubDispatcher::deliveries).sum();
    }

    /** Subscriptions that were added since the start. */
    public long subscribed() {
        return subscribed.sum();
    }

    /** Subscriptions that were refused since the start because of the limit. */
    public long refused() {
        return refused.sum();
    }

    /** Subscriptions that ended since the start. */
    public long unsubscribed() {
        return unsubscribed.sum();
    }

    /** Messages that were dropped since the start. */
    public long dropped(MessageDropReason reason) {
        return adder(reason).sum();
    }

    /** Slow subscribers since the start. */
    public long slowConsumers() {
        return slowConsumers.sum();
    }
}
