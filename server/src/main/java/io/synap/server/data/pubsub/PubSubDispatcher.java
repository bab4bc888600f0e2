package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.socket.FanOutBudget;
import io.synap.server.core.socket.SlicedWorkQueue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Routes and delivers pub/sub messages on one event loop. Confined to that loop, except where stated.
 *
 * <p>A published message takes this path:
 *
 * <ol>
 *   <li>The publisher's dispatcher looks up the channel's subscribers in its route cache, or in the
 *       {@link SubscriptionIndex} if the entry is missing or stale. One member of each queue group is selected.
 *   <li>It delivers the message to the subscribers on its own loop, and appends it to the backlog of every other loop
 *       that has a receiver. A pattern with many subscribers is served later, by the {@link BroadcastQueue}.
 *   <li>After the loop has read all ready sockets, it wakes those loops and flushes its own subscribers. A batch of
 *       messages thus costs one wakeup for each loop and one write for each subscriber.
 * </ol>
 *
 * <p>A message is in the backlog of every other receiving loop before its publisher gets the reply, and a loop drains
 * its backlog before it delivers its own message. A subscriber therefore receives messages in the order in which their
 * publishers got replies.
 *
 * <p>A slow loop applies no backpressure to publishers. If its backlog is full, the message is dropped and the affected
 * subscribers are notified of the gap.
 */
public final class PubSubDispatcher {
    /** The shift that reduces a 32-bit channel hash to a 10-bit route cache slot. */
    private static final int ROUTE_SLOT_SHIFT = 22;

    /** Maximum size of an event loop's backlog; above it, messages are dropped. */
    static final long BACKLOG_BYTES_MAX = RetainedHeapLimit.scaled(64L << 20);

    /** Maximum size of the messages that the subscribers of a loop buffer before they write. */
    private static final long UNFLUSHED_BYTES_MAX = 8L << 20;

    /** The number of slots in the direct-mapped route cache. The top 10 bits of a channel's hash select the slot. */
    private static final int ROUTE_CACHE_SIZE = 1024;

    /** Maximum number of entries in {@link #gapTargets}; above it, all subscribers are notified of a gap. */
    private static final int GAP_TARGETS_MAX = 1000;

    private final PubSubService pubSub;
    private final EventExecutor executor;
    private final int index;
    private final SubscriptionIndex subscriptionIndex;
    private final ChannelCounters counters;
    private final IdentityHashMap<PubSubSubscriber, PubSubSubscriberState> subscriberStates = new IdentityHashMap<>();
    private final @Nullable CachedChannelSubscribers[] routes =
            new @Nullable CachedChannelSubscribers[ROUTE_CACHE_SIZE];
    /** The index of the metric counter for each cached route. */
    private final int[] counterIndexes = new int[ROUTE_CACHE_SIZE];

    private final SlicedWorkQueue<PubSubSubscriberState> unflushed;
    private final BroadcastQueue broadcasts;
    private final DeferredMessageQueue deferredMessages;
    /** Subscriptions that were closed during a delivery, and are removed after it. */
    private final List<PubSubSubscription> deferredRemovals = new ArrayList<>();
    /** The dispatchers whose backlog has received messages from this loop in the current batch. */
    private final Set<PubSubDispatcher> toWake = new HashSet<>();

    private final Runnable endBatchTask = this::endBatch;
    private boolean endBatchScheduled;

    /** The number of nested deliveries in progress. While it is positive, removals are deferred. */
    private int deliveryDepth;

    private long unflushedBytes;

    /** The total size of the deliveries so far, which measures the work of draining the backlog. */
    private long deliveredBytes;
    /** When the first unflushed message was delivered. */
    private long unflushedSinceNanos;

    /** Written by this loop, read by any thread. */
    private final AtomicLong published = new AtomicLong();

    private final AtomicLong deliveries = new AtomicLong();

    /** Messages from other threads, and their size. */
    private final ConcurrentLinkedQueue<RoutedPubSubMessage> backlog = new ConcurrentLinkedQueue<>();

    private final AtomicLong backlogBytes = new AtomicLong();
    private final AtomicBoolean drainScheduled = new AtomicBoolean();
    private final Runnable drainTask = this::drainBacklog;

    /** The {@link PatternSubscribers} and selected {@link PubSubSubscription}s that have missed a dropped message. */
    private final Set<Object> gapTargets = ConcurrentHashMap.newKeySet();

    private volatile boolean gapForAll;

    /**
     * A point at which messages may have been lost: a failover, a lost connection to the leader, or a drop between shard
     * groups.
     *
     * @param lastId the ID of the last message before it
     * @param affected selects the subscribers of an event loop that are told; it runs on that loop
     */
    record Interruption(
            long lastId, boolean byFailover, Function<PubSubDispatcher, Collection<PubSubSubscriberState>> affected) {}

    private final ConcurrentLinkedQueue<Interruption> interruptions = new ConcurrentLinkedQueue<>();

    PubSubDispatcher(
            PubSubService pubSub,
            EventExecutor executor,
            int index,
            SubscriptionIndex subscriptionIndex,
            ChannelCounters counters) {
        this.pubSub = pubSub;
        this.executor = executor;
        this.index = index;
        this.subscriptionIndex = subscriptionIndex;
        this.counters = counters;
        this.unflushed = new SlicedWorkQueue<>(executor, executor, this::flush);
        this.broadcasts = new BroadcastQueue(executor, counters);
        this.deferredMessages = new DeferredMessageQueue(executor);
    }

    DeferredMessageQueue deferredMessages() {
        return deferredMessages;
    }

    BroadcastQueue broadcasts() {
        return broadcasts;
    }

    void countDeliveries(int count) {
        addAsSingleWriter(deliveries, count);
    }

    PubSubService service() {
        return pubSub;
    }

    int index() {
        return index;
    }

    EventExecutor executor() {
        return executor;
    }

    /** Thread-safe. */
    long publishedCount() {
        return published.getOpaque();
    }

    /** Thread-safe. */
    long deliveryCount() {
        return deliveries.getOpaque();
    }

    /** Adds to a counter that has a single writer, and so needs no atomic update. */
    private static void addAsSingleWriter(AtomicLong counter, long delta) {
        counter.setOpaque(counter.getPlain() + delta);
    }

    // Subscriptions

    PubSubSubscriberState getOrCreateState(PubSubSubscriber subscriber) {
        return subscriberStates.computeIfAbsent(subscriber, key -> new PubSubSubscriberState(key, this));
    }

    /** Returns a copy of the subscribers of this loop. */
    List<PubSubSubscriberState> subscribers() {
        return List.copyOf(subscriberStates.values());
    }

    /** Delivers the pending broadcasts of a subscriber before its turn. */
    void catchUp(PubSubSubscriber subscriber) {
        PubSubSubscriberState state = subscriberStates.get(subscriber);
        if (state != null) {
            state.catchUp();
        }
    }

    /** Removes a subscriber that has no subscription. */
    void removeIfIdle(PubSubSubscriberState state) {
        if (state.isIdle()) {
            subscriberStates.remove(state.subscriber());
        }
    }

    /** Removes a subscription that is closed. */
    void remove(PubSubSubscription subscription) {
        subscription.subscriberState().unsubscribed();
        removeIfIdle(subscription.subscriberState());
        if (deliveryDepth > 0) {
            deferredRemovals.add(subscription);
        } else {
            removeNow(subscription);
        }
    }

    private void removeNow(PubSubSubscription subscription) {
        LoopPatternSubscriptions local = subscription.subscribers().onLoop(this);
        if (local != null && subscription.queueGroup() == null) {
            local.remove(subscription);
        }
    }

    // Publishing

    /** Whether a message to this channel would have receivers. */
    public boolean hasSubscribers(byte[] channel) {
        return !subscriptionIndex.isEmpty()
                && route(channel, /* sharded= */ false).hasSubscribers();
    }

    /** Publishes a message and returns the number of receivers; a queue group counts as one. */
    public int publish(PubSubMessage message) {
        int slot = resolveRouteSlot(message.channel(), /* sharded= */ false);
        return publishToRoute(message, slot);
    }

    /**
     * Publishes a message whose channel and payload are at native addresses, and returns the number of receivers.
     *
     * @param sharded true for SPUBLISH
     */
    public int publish(long channel, int channelLength, long payload, int payloadLength, boolean sharded) {
        pubSub.checkChannelLength(channelLength);
        pubSub.checkPayloadLength(payloadLength);
        int slot = resolveRouteSlot(channel, channelLength, sharded);
        CachedChannelSubscribers channelSubscribers = routeAt(slot);
        if (!channelSubscribers.hasSubscribers() && !pubSub.hasOtherShardGroups()) {
            countPublished(slot);
            return 0;
        }
        PubSubMessage message = pubSub.createMessage(
                channelSubscribers.channel(), RawMemory.toArray(payload, payloadLength), Collections.emptyMap());
        return publishToRoute(message, slot);
    }

    /** Publishes a client's message, and returns the number of its receivers in all shard groups. */
    CompletableFuture<Integer> publishAndCount(PubSubMessage message, PubSubShardGroupBridge bridge) {
        int slot = resolveRouteSlot(message.channel(), /* sharded= */ false);
        countPublished(slot);
        RoutedPubSubMessage delivery = RoutedPubSubMessage.of(message, routeAt(slot));
        RemoteReceiverCount remote = bridge.newReceiverCount(message);
        bridge.forward(delivery, remote);
        int local = sendInThisGroup(delivery);
        return remote == null
                ? CompletableFuture.completedFuture(local)
                : remote.total(executor).thenApply(count -> local + count);
    }

    private void countPublished(int slot) {
        addAsSingleWriter(published, 1);
        counters.recordPublished(counterIndexes[slot]);
    }

    private CachedChannelSubscribers routeAt(int slot) {
        CachedChannelSubscribers channelSubscribers = routes[slot];
        if (channelSubscribers == null) {
            throw new IllegalStateException("no route at " + slot);
        }
        return channelSubscribers;
    }

    private CachedChannelSubscribers route(byte[] channel, boolean sharded) {
        return routeAt(resolveRouteSlot(channel, sharded));
    }

    /** Ensures that the cache holds the current route of a channel, and returns its slot. */
    private int resolveRouteSlot(byte[] channel, boolean sharded) {
        int hash = ChannelHash.of(channel);
        int slot = hash >>> ROUTE_SLOT_SHIFT;
        CachedChannelSubscribers cached = routes[slot];
        if (cached == null || !cached.isFor(channel, hash, sharded) || !subscriptionIndex.isCurrent(cached)) {
            cacheRoute(slot, subscriptionIndex.find(channel, hash, sharded));
        }
        return slot;
    }

    private int resolveRouteSlot(long channel, int length, boolean sharded) {
        int hash = ChannelHash.of(channel, length);
        int slot = hash >>> ROUTE_SLOT_SHIFT;
        CachedChannelSubscribers cached = routes[slot];
        if (cached == null || !cached.isFor(channel, length, hash, sharded) || !subscriptionIndex.isCurrent(cached)) {
            cacheRoute(slot, subscriptionIndex.find(RawMemory.toArray(channel, length), hash, sharded));
        }
        return slot;
    }

    private void cacheRoute(int slot, CachedChannelSubscribers channelSubscribers) {
        routes[slot] = channelSubscribers;
        counterIndexes[slot] = counters.counterIndex(channelSubscribers.channel(), channelSubscribers.hasSubscribers());
    }

    private int publishToRoute(PubSubMessage message, int slot) {
        countPublished(slot);
        CachedChannelSubscribers channelSubscribers = routeAt(slot);
        if (!channelSubscribers.hasSubscribers() && !pubSub.hasOtherShardGroups()) {
            return 0;
        }
        if (message.isWriteNotification() && pubSub.isFollowing()) {
            // A follower generates keyspace notifications itself, but skips queue groups, because the leader selects
            // their receiver.
            return send(new RoutedPubSubMessage(message, channelSubscribers, List.of()));
        }
        return send(RoutedPubSubMessage.of(message, channelSubscribers));
    }

    /** A message whose receivers are known, and that is sent later. */
    public record Prepared(int receivers, Runnable send) {}

    /**
     * Like {@link #publish(long, int, long, int, boolean)}, but only selects the receivers; the caller sends the
     * message later.
     */
    public Prepared preparePublish(long channel, int channelLength, long payload, int payloadLength, boolean sharded) {
        pubSub.checkChannelLength(channelLength);
        pubSub.checkPayloadLength(payloadLength);
        byte[] name = routeAt(resolveRouteSlot(channel, channelLength, sharded)).channel();
        return preparePublish(
                pubSub.createMessage(name, RawMemory.toArray(payload, payloadLength), Collections.emptyMap()), sharded);
    }

    /** The message counts as published only when it is sent, because its transaction can still roll back. */
    Prepared preparePublish(PubSubMessage message, boolean sharded) {
        RoutedPubSubMessage delivery = RoutedPubSubMessage.of(message, route(message.channel(), sharded));
        return new Prepared(delivery.receivers(), () -> {
            countPublished(resolveRouteSlot(message.channel(), sharded));
            send(delivery);
        });
    }

    /**
     * Forwards a message to the other shard groups, and passes it to each event loop with a receiver. Returns the
     * number of receivers.
     */
    private int send(RoutedPubSubMessage delivery) {
        pubSub.forwardToOtherShardGroups(delivery);
        return sendInThisGroup(delivery);
    }

    private int sendInThisGroup(RoutedPubSubMessage delivery) {
        for (PubSubDispatcher dispatcher : pubSub.dispatchers()) {
            if (!delivery.hasReceiverOn(dispatcher)) {
                continue;
            }
            if (dispatcher != this) {
                dispatcher.enqueueOrDrop(delivery);
                toWake.add(dispatcher);
                scheduleEndBatch();
            } else if (backlog.isEmpty()) {
                deliver(delivery);
            } else {
                deliverAfterBacklog(delivery);
            }
        }
        flushExcess();
        return delivery.receivers();
    }

    /** Appends a message of this loop to the backlog and drains the backlog up to it, which preserves the order. */
    private void deliverAfterBacklog(RoutedPubSubMessage delivery) {
        backlogBytes.addAndGet(delivery.message().size());
        backlog.add(delivery);
        RoutedPubSubMessage next;
        do {
            next = pollBacklog();
            if (next != null) {
                deliver(next);
            }
            flushExcess();
        } while (next != null && next.message().id() != delivery.message().id());
    }

    private void deliver(RoutedPubSubMessage delivery) {
        reportInterruptions(delivery.message().id());
        for (PatternSubscribers subscribers : delivery.channelSubscribers().patterns()) {
            LoopPatternSubscriptions local = subscribers.onLoop(this);
            if (local != null && !local.isEmpty()) {
                deliverToPattern(delivery.message(), local);
            }
        }
        for (PubSubSubscription subscription : delivery.chosen()) {
            if (subscription.subscriberState().dispatcher() == this) {
                deliverToQueueGroupMember(delivery.message(), subscription);
            }
        }
    }

    private void deliverToPattern(PubSubMessage message, LoopPatternSubscriptions local) {
        deliveryDepth++;
        if (local.size() > FanOutBudget.SUBSCRIBERS_MAX) {
            deliveredBytes += broadcasts.publish(message, local);
            finishDelivery(message, 0);
        } else {
            finishDelivery(message, local.deliver(message));
        }
    }

    private void deliverToQueueGroupMember(PubSubMessage message, PubSubSubscription chosen) {
        deliveryDepth++;
        if (!chosen.isClosed()) {
            chosen.subscriberState().receive(message, chosen);
        }
        // A remote subscription is a proxy for a follower, which counts the delivery itself.
        finishDelivery(message, chosen.isRemote() ? 0 : 1);
    }

    private void finishDelivery(PubSubMessage message, int receivers) {
        deliveryDepth--;
        if (deliveryDepth == 0 && !deferredRemovals.isEmpty()) {
            deferredRemovals.forEach(this::removeNow);
            deferredRemovals.clear();
        }
        countDeliveries(receivers);
        long bytes = (long) Math.max(1, receivers) * message.size();
        unflushedBytes += bytes;
        deliveredBytes += bytes;
    }

    /** Schedules a flush for a subscriber that has received a message. */
    void scheduleFlush(PubSubSubscriberState state) {
        if (unflushed.isEmpty()) {
            unflushedSinceNanos = System.nanoTime();
        }
        // Other loops are woken before the writes, so that they work in parallel.
        scheduleEndBatch();
        unflushed.add(state);
    }

    private void scheduleEndBatch() {
        if (!endBatchScheduled) {
            endBatchScheduled = true;
            executor.execute(endBatchTask);
        }
    }

    /** Wakes the loops that received messages. Runs after the loop has read its sockets. */
    private void endBatch() {
        endBatchScheduled = false;
        if (!toWake.isEmpty()) {
            toWake.forEach(PubSubDispatcher::scheduleBacklogDrain);
            toWake.clear();
        }
    }

    private void flush(PubSubSubscriberState state) {
        // Each subscriber is assumed to hold an equal share of the bytes.
        unflushedBytes -= unflushedBytes / (unflushed.size() + 1);
        state.flush();
        if (unflushed.isEmpty()) {
            counters.recordBroadcast(System.nanoTime() - unflushedSinceNanos);
        }
    }

    /** Flushes subscribers at once, until their buffers are within the limit. */
    private void flushExcess() {
        while (unflushedBytes > UNFLUSHED_BYTES_MAX) {
            if (!unflushed.runNext()) {
                unflushedBytes = 0;
            }
        }
    }

    // Messages from other threads

    /**
     * Appends a message to the backlog; {@link #scheduleBacklogDrain} must follow. If the backlog is full, the message is dropped and
     * its receivers are notified of the gap. Thread-safe.
     */
    void enqueueOrDrop(RoutedPubSubMessage delivery) {
        long size = delivery.message().size();
        if (backlogBytes.addAndGet(size) <= BACKLOG_BYTES_MAX) {
            backlog.add(delivery);
            return;
        }
        backlogBytes.addAndGet(-size);
        pubSub.countDropped(MessageDropReason.LOOP_BACKLOG, 1);
        if (gapTargets.size() < GAP_TARGETS_MAX) {
            gapTargets.addAll(Arrays.asList(delivery.channelSubscribers().patterns()));
            gapTargets.addAll(delivery.chosen());
        } else {
            gapForAll = true;
        }
    }

    /** Schedules the delivery of the backlog. Thread-safe. */
    void scheduleBacklogDrain() {
        if (!backlog.isEmpty() && drainScheduled.compareAndSet(false, true)) {
            executor.execute(drainTask);
        }
    }

    private @Nullable RoutedPubSubMessage pollBacklog() {
        reportGaps();
        RoutedPubSubMessage next = backlog.poll();
        if (next != null) {
            backlogBytes.addAndGet(-next.message().size());
        }
        return next;
    }

    /** Delivers the backlog, with a byte limit for each event loop iteration. */
    private void drainBacklog() {
        drainScheduled.set(false);
        long end = deliveredBytes + UNFLUSHED_BYTES_MAX;
        while (deliveredBytes <= end) {
            RoutedPubSubMessage next = pollBacklog();
            if (next == null) {
                // Report all remaining interruptions, unless a message has just arrived that may precede them.
                reportInterruptions(backlog.isEmpty() ? Long.MAX_VALUE : 0);
                return;
            }
            deliver(next);
            flushExcess();
        }
        if (!backlog.isEmpty() && drainScheduled.compareAndSet(false, true)) {
            EventLoopTimeSlices.scheduleNext(executor, drainTask);
        }
    }

    /** Reports an interruption, between the messages up to its ID and later ones. Thread-safe. */
    void enqueueInterruption(Interruption interruption) {
        interruptions.add(interruption);
        executor.execute(drainTask);
    }

    /** Reports the interruptions that precede the message with this ID. */
    private void reportInterruptions(long nextId) {
        while (!interruptions.isEmpty() && interruptions.element().lastId < nextId) {
            Interruption interruption = interruptions.remove();
            for (PubSubSubscriberState state : interruption.affected.apply(this)) {
                state.reportGap(subscriber -> subscriber.onInterrupted(interruption.byFailover));
            }
        }
    }

    private void reportGaps() {
        if (gapTargets.isEmpty() && !gapForAll) {
            return;
        }
        Set<PubSubSubscriberState> affected = new HashSet<>();
        if (gapForAll) {
            gapForAll = false;
            affected.addAll(subscriberStates.values());
        }
        for (Object target : gapTargets.toArray()) {
            gapTargets.remove(target);
            switch (target) {
                case PatternSubscribers subscribers -> {
                    LoopPatternSubscriptions local = subscribers.onLoop(this);
                    if (local != null) {
                        local.collectSubscribers(affected);
                    }
                }
                case PubSubSubscription chosen -> affected.add(chosen.subscriberState());
                default -> throw new IllegalStateException("unexpected gap target " + target);
            }
        }
        // A queue group may have chosen a subscriber on another loop, which has not missed the message.
        affected.removeIf(state -> state.dispatcher() != this);
        affected.forEach(state -> state.reportGap(PubSubSubscriber::onMessagesDropped));
    }
}
