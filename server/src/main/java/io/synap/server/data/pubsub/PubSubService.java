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
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.core.value.UntypedNumbers;
import java.time.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub service of one node. Thread-safe; transports use the {@link PubSubDispatcher} of their event loop.
 *
 * <p>The service owns the {@link SubscriptionIndex} and one dispatcher for each event loop. A subscriber belongs to one
 * event loop, where it subscribes, unsubscribes and receives. Any thread may publish.
 *
 * <p>Messages are neither stored nor logged. A subscription that exists at the time of publication receives a message
 * at most once; in a queue group, only one subscription receives it. If a publisher received its reply before another
 * message was published, subscribers receive the two messages in this order. A slow subscriber loses messages or its
 * subscription, and never blocks a publisher.
 *
 * <p>In a cluster, two more components carry messages:
 *
 * <ul>
 *   <li>{@link PubSubRelay} registers a follower's subscriptions with the leader, which sends that follower one copy of
 *       each matching message. After an election, {@link PublishGate} delays publishers until the members have
 *       registered again, or until a timeout.
 *   <li>{@link PubSubShardGroupBridge} forwards the messages of clients to the other shard groups that have
 *       subscribers. Server-generated notifications stay in their own group.
 * </ul>
 */
public final class PubSubService {
    /** Caches the dispatcher that the current thread used last. */
    private static final ThreadLocal<@Nullable PubSubDispatcher> CURRENT_DISPATCHER = new ThreadLocal<>();

    private final PubSubLimits limits;
    private final Clock clock;
    private final PubSubMetrics metrics;
    private final SubscriptionIndex subscriptionIndex;
    private final AtomicLong lastMessageId = new AtomicLong();
    private final ConnectionlessSubscribers connectionlessSubscribers = new ConnectionlessSubscribers(this);
    private final ConcurrentHashMap<EventExecutor, PubSubDispatcher> byExecutor = new ConcurrentHashMap<>();
    /** Ordered by {@link PubSubDispatcher#index}. */
    private final CopyOnWriteArrayList<PubSubDispatcher> dispatchers = new CopyOnWriteArrayList<>();

    /** Counts the messages published by threads other than event loops. Guarded by its own monitor. */
    private final ChannelCounters offLoopCounters;

    private final LongAdder offLoopPublished = new LongAdder();
    private final LongAdder subscribed = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final LongAdder unsubscribed = new LongAdder();
    private final LongAdder slowConsumers = new LongAdder();
    private final Map<MessageDropReason, LongAdder> dropped = new EnumMap<>(MessageDropReason.class);

    /** Forwards messages to other shard groups; null outside a cluster. */
    private volatile @Nullable PubSubShardGroupBridge bridge;

    /** Relays messages between the leader and its followers; null outside a cluster. */
    private volatile @Nullable PubSubRelay relay;

    /**
     * Announces leader changes to Redis Sentinel clients. Set in a cluster before clients are served, otherwise empty.
     */
    volatile Map<RedisClusterAddress, SentinelEventPublisher> sentinelEvents = Map.of();

    /**
     * Creates the service.
     *
     * @param labelsMax how many channels get their own label value in the metrics
     */
    public PubSubService(PubSubLimits limits, Clock clock, int labelsMax) {
        this.limits = limits;
        this.clock = clock;
        this.metrics = new PubSubMetrics(this, new BoundedLabelValues(labelsMax));
        this.subscriptionIndex = new SubscriptionIndex(limits.subscriptionsMax());
        this.offLoopCounters = metrics.counters.add();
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

    /** Returns the dispatcher of an event loop, and creates it if necessary. */
    public PubSubDispatcher dispatcher(EventExecutor executor) {
        PubSubDispatcher existing = byExecutor.get(executor);
        return existing == null ? createDispatcher(executor) : existing;
    }

    /** Returns the dispatcher of the current thread, or null if the thread is not an event loop. */
    private @Nullable PubSubDispatcher currentDispatcher() {
        PubSubDispatcher last = CURRENT_DISPATCHER.get();
        if (last != null && last.service().equals(this) && last.executor().inEventLoop()) {
            return last;
        }
        for (PubSubDispatcher dispatcher : dispatchers) {
            if (dispatcher.executor().inEventLoop()) {
                CURRENT_DISPATCHER.set(dispatcher);
                return dispatcher;
            }
        }
        return null;
    }

    /** The current event loop. */
    EventExecutor currentExecutor() {
        PubSubDispatcher dispatcher = currentDispatcher();
        if (dispatcher == null) {
            throw new IllegalStateException("not on an event loop");
        }
        return dispatcher.executor();
    }

    private synchronized PubSubDispatcher createDispatcher(EventExecutor executor) {
        PubSubDispatcher existing = byExecutor.get(executor);
        if (existing != null) {
            return existing;
        }
        PubSubDispatcher created =
                new PubSubDispatcher(this, executor, dispatchers.size(), subscriptionIndex, metrics.counters.add());
        dispatchers.add(created);
        byExecutor.put(executor, created);
        return created;
    }

    /** Returns the dispatchers in index order. Callers must not modify the list. */
    List<PubSubDispatcher> dispatchers() {
        return dispatchers;
    }

    // Subscriptions

    public ConnectionlessSubscribers connectionlessSubscribers() {
        return connectionlessSubscribers;
    }

    /**
     * Adds a subscription; called on the subscriber's event loop. The subscription receives all messages that are published
     * after the return; on a follower, after {@link #whenAcceptedByLeader}.
     *
     * @param queueGroup the queue group, in which one member receives each message; null for none
     * @throws SynapException OVERLOADED if the limit of subscriptions is reached; LIMIT_REACHED; CHANNEL_TOO_LONG
     */
    public PubSubSubscription subscribe(
            PubSubSubscriber subscriber, ChannelPattern pattern, @Nullable String queueGroup) {
        checkChannelLength(pattern.length());
        if (!subscriber.loop().inEventLoop()) {
            throw new IllegalStateException("not on the subscriber's event loop");
        }
        RetainedHeapLimit.check();
        PubSubRelay currentRelay = relay;
        if (currentRelay != null) {
            currentRelay.throwIfLeaderHeapFull();
        }
        PubSubSubscription created = add(subscriber, pattern, queueGroup);
        subscribed.increment();
        reportInterest(created, 1);
        return created;
    }

    /** Adds a proxy subscription for subscribers on another member, which has already checked the limits. */
    PubSubSubscription subscribeRemote(MemberSubscriber subscriber, ChannelInterest interest) {
        return add(subscriber, interest.pattern(), interest.group().isEmpty() ? null : interest.group());
    }

    /** Sets the number of subscribers that a proxy subscription represents. */
    void setProxySubscriberCount(PubSubSubscription remote, int subscribers) {
        subscriptionIndex.setSubscriberCount(remote, subscribers);
    }

    private PubSubSubscription add(PubSubSubscriber subscriber, ChannelPattern pattern, @Nullable String queueGroup) {
        PubSubDispatcher dispatcher = dispatcher(subscriber.loop());
        PubSubSubscriberState state = dispatcher.getOrCreateState(subscriber);
        PubSubSubscription created = subscriptionIndex.add(
                pattern,
                subscriber instanceof MemberSubscriber,
                subscribers -> new PubSubSubscription(
                        state,
                        subscribers,
                        queueGroup == null ? null : subscribers.getOrCreateGroup(queueGroup),
                        lastMessageId.get()));
        if (created == null) {
            dispatcher.removeIfIdle(state);
            refused.increment();
            throw LimitHitCounter.PUBSUB_SUBSCRIPTIONS.recordRefusal(new SynapException(
                    ErrorCode.OVERLOADED, "there are as many subscriptions as pubsub.subscriptions_max allows"));
        }
        state.subscribed();
        return created;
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
        subscription.subscriberState().dispatcher().remove(subscription);
        if (!subscription.isRemote()) {
            unsubscribed.increment();
            reportInterest(subscription, -1);
            reportBacklogToLeader(subscription, /* full= */ false);
        }
    }

    // Other members

    void setRelay(PubSubRelay clusterRelay) {
        relay = clusterRelay;
    }

    /** Reports an added ({@code 1}) or removed ({@code -1}) subscription to the leader. */
    private void reportInterest(PubSubSubscription subscription, int delta) {
        PubSubRelay currentRelay = relay;
        // Connectionless subscribers are not reported: after a failover, their clients could not reach this node to
        // unsubscribe.
        if (currentRelay != null && !(subscription.subscriber() instanceof ConnectionlessSubscribers.NoOpSubscriber)) {
            currentRelay.add(ChannelInterest.of(subscription), delta);
        }
    }

    /**
     * Reports to the leader whether a queue group subscriber is full (has a backlog), so that the leader prefers the
     * others. Called on the subscriber's event loop.
     */
    void reportBacklogToLeader(PubSubSubscription subscription, boolean full) {
        PubSubRelay currentRelay = relay;
        if (currentRelay != null && subscription.group() != null && subscription.reportedFull != full) {
            subscription.reportedFull = full;
            currentRelay.add(ChannelInterest.of(subscription).withFull(true), full ? 1 : -1);
        }
    }

    /**
     * Completes when the leader has registered this node's subscription changes; null if there is nothing to wait for.
     */
    @Nullable
    CompletionStage<Void> whenRegisteredWithLeader() {
        PubSubRelay currentRelay = relay;
        return currentRelay == null ? null : currentRelay.registered();
    }

    /** Like {@link #whenRegisteredWithLeader}, but fails if the leader has no heap left for the subscriptions. */
    @Nullable
    CompletionStage<Void> whenAcceptedByLeader() {
        PubSubRelay currentRelay = relay;
        return currentRelay == null ? null : currentRelay.whenAcceptedByLeader();
    }

    /** Whether this node follows a leader, which then selects the receivers in queue groups. */
    boolean isFollowing() {
        PubSubRelay currentRelay = relay;
        return currentRelay != null && currentRelay.isFollowing();
    }

    /** Returns the future that publishers must await after an election, or null if they may publish at once. */
    @Nullable
    CompletableFuture<Void> publishBarrier() {
        PubSubRelay currentRelay = relay;
        return currentRelay == null ? null : currentRelay.publishBarrier();
    }

    /**
     * Checks that publishing is possible after an election.
     *
     * @throws ShardBusyException while the leader waits for the other members to register their subscriptions
     */
    void ensureSubscribersKnown() {
        CompletableFuture<Void> barrier = publishBarrier();
        if (barrier != null) {
            throw new ShardBusyException(
                    barrier, "the leader waits for the subscribers of the other members; retry later");
        }
    }

    /** Tells all subscribers that messages may have been lost in a failover, or on the way to this node. */
    void notifyInterrupted(boolean byFailover) {
        notifyInterrupted(byFailover, PubSubDispatcher::subscribers);
    }

    /** Tells the subscribers of this node and of its spares that another shard group's leader may have lost messages. */
    void notifyOtherGroupFailover() {
        notifyInterrupted(/* byFailover= */ true);
        PubSubRelay currentRelay = relay;
        if (currentRelay != null) {
            currentRelay.announceOtherGroupFailover();
        }
    }

    /** Whether this node notices the failovers of other shard groups itself, which a spare does not. */
    boolean watchesOtherGroups() {
        return bridge != null;
    }

    /**
     * Tells the subscribers of these channels that another shard group has dropped messages for them.
     *
     * @param channels empty for all channels
     */
    void notifyDroppedByOtherGroup(List<ChannelPattern> channels) {
        if (channels.isEmpty()) {
            notifyInterrupted(/* byFailover= */ false);
            return;
        }
        Set<PatternSubscribers> patterns = new HashSet<>();
        for (ChannelPattern channel : channels) {
            boolean sharded = channel.kind() == ChannelPattern.Kind.SHARD_CHANNEL;
            Collections.addAll(
                    patterns, findSubscribers(channel.bytes(), sharded).patterns());
        }
        notifyInterrupted(
                /* byFailover= */ false, dispatcher -> {
                    Set<PubSubSubscriberState> affected = new HashSet<>();
                    patterns.forEach(pattern -> pattern.collectAllOnLoop(dispatcher, affected));
                    return affected;
                });
    }

    private void notifyInterrupted(
            boolean byFailover, Function<PubSubDispatcher, Collection<PubSubSubscriberState>> affected) {
        var interruption = new PubSubDispatcher.Interruption(lastMessageId.get(), byFailover, affected);
        dispatchers.forEach(dispatcher -> dispatcher.enqueueInterruption(interruption));
    }

    // Messages

    /** Like {@link #createMessage(byte[], byte[], boolean, Map)}, for a payload without a type. */
    public PubSubMessage createMessage(byte[] channel, byte[] payload, Map<String, String> headers) {
        return createMessage(channel, payload, UntypedNumbers.needsQuotes(payload), headers);
    }

    /**
     * Creates a message, which takes ownership of the arrays and the map. The caller must publish it at once.
     *
     * @param jsonString whether the payload was published as a JSON string; see {@link PubSubMessage#isString}
     * @throws SynapException CHANNEL_TOO_LONG, MESSAGE_TOO_LARGE
     */
    public PubSubMessage createMessage(
            byte[] channel, byte[] payload, boolean jsonString, Map<String, String> headers) {
        checkChannelLength(channel.length);
        checkPayloadLength(payload.length);
        SentinelEventPublisher sentinel = sentinelEvents.get(RedisClusterAddress.ADVERTISED);
        if (sentinel != null && sentinel.isAnnouncement(channel, payload)) {
            throw new SynapException(
                    ErrorCode.NO_PERMISSION, "only the server announces its leader to Sentinel clients");
        }
        return new PubSubMessage(
                channel, payload, jsonString, headers, lastMessageId.incrementAndGet(), clock.millis(), null);
    }

    /**
     * Creates a notification about a key or a room, visible only to subscribers that may read that resource. The
     * channel length is not limited, because the channel can contain the resource's name.
     */
    public PubSubMessage createServerNotification(
            byte[] channel, byte[] payload, PermissionDomain domain, byte[] name, boolean keyMiss) {
        PubSubMessage.Subject subject = new PubSubMessage.Subject(domain, name, keyMiss);
        return new PubSubMessage(
                channel,
                payload,
                /* jsonString= */ false,
                Map.of(),
                lastMessageId.incrementAndGet(),
                clock.millis(),
                subject);
    }

    /** Publishes a message and returns the number of receivers; a queue group counts as one. Thread-safe. */
    public int publish(PubSubMessage message) {
        PubSubDispatcher dispatcher = currentDispatcher();
        return dispatcher != null ? dispatcher.publish(message) : publishOffLoop(message);
    }

    /** Whether a message that this thread publishes must queue behind deferred ones. */
    boolean hasDeferredMessages() {
        PubSubDispatcher dispatcher = currentDispatcher();
        return dispatcher != null && !dispatcher.deferredMessages().isEmpty();
    }

    private int publishOffLoop(PubSubMessage message) {
        byte[] channel = message.channel();
        CachedChannelSubscribers channelSubscribers = findSubscribers(channel, /* sharded= */ false);
        synchronized (offLoopCounters) {
            offLoopCounters.recordPublished(offLoopCounters.counterIndex(channel, channelSubscribers.hasSubscribers()));
        }
        offLoopPublished.increment();
        RoutedPubSubMessage delivery = RoutedPubSubMessage.of(message, channelSubscribers);
        forwardToOtherShardGroups(delivery);
        deliver(delivery);
        return delivery.receivers();
    }

    /**
     * Looks up a channel's subscribers without a cache.
     *
     * @param sharded true for a shard channel (SPUBLISH)
     */
    CachedChannelSubscribers findSubscribers(byte[] channel, boolean sharded) {
        return subscriptionIndex.find(channel, ChannelHash.of(channel), sharded);
    }

    /** Hands a message to the event loops of its receivers. */
    void deliver(RoutedPubSubMessage delivery) {
        for (PubSubDispatcher dispatcher : dispatchers) {
            if (delivery.hasReceiverOn(dispatcher)) {
                dispatcher.enqueueOrDrop(delivery);
                dispatcher.scheduleBacklogDrain();
            }
        }
    }

    SubscriptionIndex index() {
        return subscriptionIndex;
    }

    long nextMessageId() {
        return lastMessageId.incrementAndGet();
    }

    void setBridge(PubSubShardGroupBridge clusterBridge) {
        bridge = clusterBridge;
    }

    /** Null unless there are other shard groups. */
    @Nullable
    PubSubShardGroupBridge activeBridge() {
        return hasOtherShardGroups() ? bridge : null;
    }

    /** Whether a message can have receivers in other shard groups. */
    boolean hasOtherShardGroups() {
        PubSubShardGroupBridge currentBridge = bridge;
        return currentBridge != null && currentBridge.hasOtherGroups();
    }

    /** Sends a client's message to the other shard groups. Notifications stay in their group. */
    void forwardToOtherShardGroups(RoutedPubSubMessage delivery) {
        PubSubShardGroupBridge currentBridge = bridge;
        if (currentBridge != null
                && currentBridge.hasOtherGroups()
                && !delivery.message().isServerNotification()) {
            currentBridge.forward(delivery, null);
        }
    }

    void checkChannelLength(int length) {
        if (length > limits.channelBytesMax()) {
            throw new SynapException(ErrorCode.CHANNEL_TOO_LONG);
        }
    }

    void checkPayloadLength(int length) {
        limits.checkMessage(length);
    }

    // Introspection

    /** Whether there is no subscription. */
    public boolean isEmpty() {
        return subscriptionIndex.isEmpty();
    }

    /** The number of subscriptions of all kinds. */
    public int subscriptionCount() {
        return subscriptionIndex.subscriptionCount();
    }

    /** The number of patterns with wildcards that have subscriptions. */
    public int patternCount() {
        return subscriptionIndex.patternCount();
    }

    /**
     * Returns the number of channels with exact-name subscriptions.
     *
     * @param sharded whether to count shard channels instead
     */
    public int channelCount(boolean sharded) {
        return subscriptionIndex.channelCount(sharded);
    }

    /**
     * Lists the channels with exact-name subscriptions, in no particular order.
     *
     * @param glob null for all
     * @param sharded whether to list shard channels instead
     */
    public List<byte[]> channels(@Nullable Glob glob, boolean sharded) {
        List<byte[]> names = new ArrayList<>();
        subscriptionIndex.forEachChannel(sharded, subscribers -> {
            if (glob == null || glob.matches(subscribers.pattern().latin1())) {
                names.add(subscribers.pattern().bytes());
            }
        });
        return names;
    }

    /** Returns the number of exact-name subscriptions to a channel, including those in queue groups. */
    public int channelSubscriptionCount(byte[] channel, boolean sharded) {
        PatternSubscribers subscribers = subscriptionIndex.subscribersOfChannel(channel, sharded);
        return subscribers == null ? 0 : subscribers.count();
    }

    /** Visits each channel with exact-name subscriptions, and passes its subscription count. */
    public void forEachChannel(ObjIntConsumer<String> visitor) {
        subscriptionIndex.forEachChannel(
                /* sharded= */ false,
                subscribers -> visitor.accept(subscribers.pattern().text(), subscribers.count()));
    }

    // Metrics

    /** Counts a subscriber that was disconnected or starts to lose messages. */
    public void countSlowConsumer() {
        slowConsumers.increment();
    }

    /** Counts messages that did not reach a subscriber. */
    public void countDropped(MessageDropReason reason, long messages) {
        dropCounter(reason).add(messages);
    }

    private LongAdder dropCounter(MessageDropReason reason) {
        LongAdder adder = dropped.get(reason);
        if (adder == null) {
            throw new IllegalStateException("no counter for " + reason);
        }
        return adder;
    }

    /** Messages that were published since the start. */
    public long publishedCount() {
        return offLoopPublished.sum()
                + dispatchers.stream()
                        .mapToLong(PubSubDispatcher::publishedCount)
                        .sum();
    }

    /** Messages that were delivered since the start, counted for each subscriber. */
    public long deliveryCount() {
        return dispatchers.stream().mapToLong(PubSubDispatcher::deliveryCount).sum();
    }

    /** Subscriptions that were added since the start. */
    public long subscribedCount() {
        return subscribed.sum();
    }

    /** Subscriptions that were refused since the start because of the limit. */
    public long refusedSubscriptionCount() {
        return refused.sum();
    }

    /** Subscriptions that ended since the start. */
    public long unsubscribedCount() {
        return unsubscribed.sum();
    }

    /** Messages that were dropped since the start. */
    public long droppedCount(MessageDropReason reason) {
        return dropCounter(reason).sum();
    }

    /** Slow subscribers since the start. */
    public long slowConsumerCount() {
        return slowConsumers.sum();
    }
}
