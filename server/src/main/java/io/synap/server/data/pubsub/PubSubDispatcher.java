package io.synap.server.data.pubsub;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.memory.RawMemory;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.socket.EventLoopTimeSlices;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches pub/sub messages on one event loop. Confined to that loop, except where stated.
 *
 * <p>A message is in the queue of every other receiving loop before its publisher gets the reply, and a loop delivers the
 * messages in its queue before it publishes its own. So a subscriber receives messages in the order in which their
 * publishers got replies. This loop wakes the others, and its subscribers write their messages, after it has read all
 * sockets that were ready.
 */
public final class PubSubDispatcher {
    /** Maximum size of the queue of an event loop; above it, messages are dropped. */
    static final long BACKLOG_BYTES_MAX = RetainedHeapLimit.scaled(64L << 20);

    /** Maximum size of the messages that the subscribers of a loop buffer before they write. */
    private static final long GATHERED_BYTES_MAX = 8L << 20;

    /** Size of the cache of routes. */
    private static final int ROUTES = 1024;

    /** Maximum number of patterns and subscriptions in {@link #gaps}; above it, all subscribers learn of the gap. */
    private static final int GAPS_MAX = 1000;

    private final PubSubService hub;
    private final EventExecutor executor;
    private final int index;
    private final SubscriptionIndex subscriptionIndex;
    private final ChannelCounters meter;
    private final IdentityHashMap<PubSubSubscriber, PubSubSubscriberState> members = new IdentityHashMap<>();
    private final @Nullable CachedChannelSubscribers[] routes = new @Nullable CachedChannelSubscribers[ROUTES];
    /** The counter of each route. */
    private final int[] topics = new int[ROUTES];

    private List<PubSubSubscriberState> unflushed = new ArrayList<>();
    private List<PubSubSubscriberState> spare = new ArrayList<>();
    private final List<PubSubSubscription> removals = new ArrayList<>();
    /** Loops that received messages from here and may sleep. */
    private final Set<PubSubDispatcher> toWake = new HashSet<>();

    private final Runnable end = this::endBatch;
    private boolean endScheduled;
    private int delivering;
    private long gatheredBytes;
    /** When the first unflushed message was delivered. */
    private long gatheredSinceNanos;

    /** Written by this loop, read by any thread. */
    private final AtomicLong published = new AtomicLong();

    private final AtomicLong deliveries = new AtomicLong();

    /** Messages from other threads, and their size. */
    private final ConcurrentLinkedQueue<RoutedPubSubMessage> backlog = new ConcurrentLinkedQueue<>();

    private final AtomicLong backlogBytes = new AtomicLong();
    private final AtomicBoolean woken = new AtomicBoolean();
    private final Runnable receive = this::receive;

    private final Set<Object> gaps = ConcurrentHashMap.newKeySet();
    private volatile boolean gapForAll;

    /** @param lastId the ID of the last message before it */
    private record Interruption(long lastId, boolean byFailover) {}

    private final ConcurrentLinkedQueue<Interruption> interruptions = new ConcurrentLinkedQueue<>();

    PubSubDispatcher(
            PubSubService hub,
            EventExecutor executor,
            int index,
            SubscriptionIndex subscriptionIndex,
            ChannelCounters meter) {
        this.hub = hub;
        this.executor = executor;
        this.index = index;
        this.subscriptionIndex = subscriptionIndex;
        this.meter = meter;
    }

    boolean isOf(PubSubService other) {
        return hub == other;
    }

    int index() {
        return index;
    }

    EventExecutor executor() {
        return executor;
    }

    /** Thread-safe. */
    long published() {
        return published.getOpaque();
    }

    /** Thread-safe. */
    long deliveries() {
        return deliveries.getOpaque();
    }

    private static void count(AtomicLong own, long more) {
        own.setOpaque(own.getPlain() + more);
    }

    // Subscriptions

    PubSubSubscriberState member(PubSubSubscriber subscriber) {
        return members.computeIfAbsent(subscriber, each -> new PubSubSubscriberState(each, this));
    }

    /** Removes a subscriber that has no subscription. */
    void forgetIfIdle(PubSubSubscriberState member) {
        if (member.isIdle()) {
            members.remove(member.subscriber());
        }
    }

    /** Removes a subscription that is closed. */
    void remove(PubSubSubscription subscription) {
        subscription.member().unsubscribed();
        forgetIfIdle(subscription.member());
        if (delivering > 0) {
            removals.add(subscription);
        } else {
            removeNow(subscription);
        }
    }

    private void removeNow(PubSubSubscription subscription) {
        LoopPatternSubscriptions here = subscription.subscribers().of(this);
        if (here != null && subscription.queueGroup() == null) {
            here.remove(subscription);
        }
    }

    // Publishing

    /** Whether a message to this channel would have receivers. */
    public boolean hasSubscribers(byte[] channel) {
        return !subscriptionIndex.isEmpty() && route(channel, false).hasSubscribers();
    }

    /** Publishes a message and returns the number of receivers; a queue group counts as one. */
    public int publish(PubSubMessage message) {
        int place = find(message.channel(), false);
        return publish(message, place);
    }

    /** As {@link #publish(PubSubMessage)}, for a channel and a payload in native memory. */
    public int publish(long channel, int channelLength, long payload, int payloadLength, boolean sharded) {
        hub.checkChannel(channelLength);
        hub.checkPayload(payloadLength);
        int place = find(channel, channelLength, sharded);
        CachedChannelSubscribers route = routeAt(place);
        if (!route.hasSubscribers() && !hub.hasOtherGroups()) {
            published(place);
            return 0;
        }
        PubSubMessage message =
                hub.message(route.channel(), RawMemory.toArray(payload, payloadLength), Collections.emptyMap());
        return publish(message, place);
    }

    private void published(int place) {
        count(published, 1);
        meter.published(topics[place]);
    }

    private CachedChannelSubscribers routeAt(int place) {
        CachedChannelSubscribers route = routes[place];
        if (route == null) {
            throw new IllegalStateException("no route at " + place);
        }
        return route;
    }

    private CachedChannelSubscribers route(byte[] channel, boolean sharded) {
        return routeAt(find(channel, sharded));
    }

    /** The index of the route for a channel. */
    private int find(byte[] channel, boolean sharded) {
        int hash = ChannelHash.of(channel);
        int place = hash >>> 22;
        CachedChannelSubscribers kept = routes[place];
        if (kept == null || !kept.isFor(channel, hash, sharded) || !subscriptionIndex.isCurrent(kept)) {
            cacheRoute(place, subscriptionIndex.find(channel, hash, sharded));
        }
        return place;
    }

    private int find(long channel, int length, boolean sharded) {
        int hash = ChannelHash.of(channel, length);
        int place = hash >>> 22;
        CachedChannelSubscribers kept = routes[place];
        if (kept == null || !kept.isFor(channel, length, hash, sharded) || !subscriptionIndex.isCurrent(kept)) {
            cacheRoute(place, subscriptionIndex.find(RawMemory.toArray(channel, length), hash, sharded));
        }
        return place;
    }

    private void cacheRoute(int place, CachedChannelSubscribers route) {
        routes[place] = route;
        topics[place] = meter.counterIndex(route.channel(), route.hasSubscribers());
    }

    private int publish(PubSubMessage message, int place) {
        published(place);
        CachedChannelSubscribers route = routeAt(place);
        if (!route.hasSubscribers() && !hub.hasOtherGroups()) {
            return 0;
        }
        if (message.isReplayed() && hub.isFollowing()) {
            // Each member makes this notification, and a queue group gets only that of the leader.
            return send(new RoutedPubSubMessage(message, route, List.of()));
        }
        return send(RoutedPubSubMessage.of(message, route));
    }

    /** A message whose receivers are known, and that is sent later. */
    public record Prepared(int receivers, Runnable send) {}

    /** As {@link #publish(long, int, long, int, boolean)}, in two steps. */
    public Prepared prepare(long channel, int channelLength, long payload, int payloadLength, boolean sharded) {
        hub.checkChannel(channelLength);
        hub.checkPayload(payloadLength);
        int place = find(channel, channelLength, sharded);
        published(place);
        CachedChannelSubscribers route = routeAt(place);
        PubSubMessage message =
                hub.message(route.channel(), RawMemory.toArray(payload, payloadLength), Collections.emptyMap());
        RoutedPubSubMessage delivery = RoutedPubSubMessage.of(message, route);
        return new Prepared(delivery.receivers(), () -> send(delivery));
    }

    private int send(RoutedPubSubMessage delivery) {
        hub.forward(delivery);
        for (PubSubDispatcher each : hub.loops()) {
            if (!delivery.isFor(each)) {
                continue;
            }
            if (each != this) {
                each.offer(delivery);
                toWake.add(each);
                scheduleEnd();
            } else if (backlog.isEmpty()) {
                deliver(delivery);
            } else {
                deliverBehindBacklog(delivery);
            }
        }
        if (gatheredBytes > GATHERED_BYTES_MAX) {
            flushMembers();
        }
        return delivery.receivers();
    }

    private void deliverBehindBacklog(RoutedPubSubMessage own) {
        backlogBytes.addAndGet(own.message().size());
        backlog.add(own);
        RoutedPubSubMessage next;
        do {
            next = take();
            if (next != null) {
                deliver(next);
            }
            if (gatheredBytes > GATHERED_BYTES_MAX) {
                flushMembers();
            }
        } while (next != null && next.message().id() != own.message().id());
    }

    private void deliver(RoutedPubSubMessage delivery) {
        reportInterruptions(delivery.message().id());
        for (PatternSubscribers subscribers : delivery.route().patterns()) {
            LoopPatternSubscriptions here = subscribers.of(this);
            if (here != null && !here.isEmpty()) {
                deliver(delivery.message(), here);
            }
        }
        for (PubSubSubscription each : delivery.chosen()) {
            if (each.member().loop() == this) {
                deliver(delivery.message(), each);
            }
        }
    }

    private void deliver(PubSubMessage message, LoopPatternSubscriptions here) {
        delivering++;
        int taken = here.deliver(message);
        delivered(message, taken);
    }

    private void deliver(PubSubMessage message, PubSubSubscription chosen) {
        delivering++;
        if (!chosen.isClosed()) {
            chosen.member().receive(message, chosen);
        }
        delivered(message, chosen.isRemote() ? 0 : 1);
    }

    private void delivered(PubSubMessage message, int taken) {
        delivering--;
        if (delivering == 0 && !removals.isEmpty()) {
            removals.forEach(this::removeNow);
            removals.clear();
        }
        count(deliveries, taken);
        gatheredBytes += (long) Math.max(1, taken) * message.size();
    }

    /** A subscriber has received a message and must be flushed. */
    void unflushed(PubSubSubscriberState member) {
        if (unflushed.isEmpty()) {
            gatheredSinceNanos = System.nanoTime();
        }
        unflushed.add(member);
        scheduleEnd();
    }

    private void scheduleEnd() {
        if (!endScheduled) {
            endScheduled = true;
            executor.execute(end);
        }
    }

    /** Wakes the loops that received messages, and flushes subscribers. Runs after the loop has read its sockets. */
    private void endBatch() {
        endScheduled = false;
        if (!toWake.isEmpty()) {
            toWake.forEach(PubSubDispatcher::wake);
            toWake.clear();
        }
        flushMembers();
    }

    private void flushMembers() {
        gatheredBytes = 0;
        if (unflushed.isEmpty()) {
            return;
        }
        long sinceNanos = gatheredSinceNanos;
        List<PubSubSubscriberState> toFlush = unflushed;
        unflushed = spare;
        toFlush.forEach(PubSubSubscriberState::flush);
        meter.written(System.nanoTime() - sinceNanos);
        toFlush.clear();
        spare = toFlush;
    }

    // Messages from other threads

    /**
     * Adds a message to the queue; {@link #wake} must follow. If the queue is full, the message is dropped and its
     * receivers learn of the gap. Thread-safe.
     */
    void offer(RoutedPubSubMessage delivery) {
        long size = delivery.message().size();
        if (backlogBytes.addAndGet(size) <= BACKLOG_BYTES_MAX) {
            backlog.add(delivery);
            return;
        }
        backlogBytes.addAndGet(-size);
        hub.dropped(MessageDropReason.LOOP_BACKLOG, 1);
        if (gaps.size() < GAPS_MAX) {
            gaps.addAll(Arrays.asList(delivery.route().patterns()));
            gaps.addAll(delivery.chosen());
        } else {
            gapForAll = true;
        }
    }

    /** Starts the delivery of messages in the queue. Thread-safe. */
    void wake() {
        if (!backlog.isEmpty() && woken.compareAndSet(false, true)) {
            executor.execute(receive);
        }
    }

    private @Nullable RoutedPubSubMessage take() {
        reportGaps();
        RoutedPubSubMessage next = backlog.poll();
        if (next != null) {
            backlogBytes.addAndGet(-next.message().size());
        }
        return next;
    }

    /** Delivers the messages in the queue, a limited number in a turn of the event loop. */
    private void receive() {
        woken.set(false);
        while (gatheredBytes <= GATHERED_BYTES_MAX) {
            RoutedPubSubMessage next = take();
            if (next == null) {
                reportInterruptions(backlog.isEmpty() ? Long.MAX_VALUE : 0);
                return;
            }
            deliver(next);
        }
        flushMembers();
        if (!backlog.isEmpty() && woken.compareAndSet(false, true)) {
            EventLoopTimeSlices.next(executor, receive);
        }
    }

    /** Reports an interruption to all subscribers, between the messages up to this ID and later ones. Thread-safe. */
    void interrupted(long lastId, boolean byFailover) {
        interruptions.add(new Interruption(lastId, byFailover));
        executor.execute(receive);
    }

    private void reportInterruptions(long nextId) {
        while (!interruptions.isEmpty() && interruptions.element().lastId < nextId) {
            boolean byFailover = interruptions.remove().byFailover;
            List.copyOf(members.values())
                    .forEach(each -> each.reportGap(subscriber -> subscriber.interrupted(byFailover)));
        }
    }

    private void reportGaps() {
        if (gaps.isEmpty() && !gapForAll) {
            return;
        }
        Set<PubSubSubscriberState> affected = new HashSet<>();
        if (gapForAll) {
            gapForAll = false;
            affected.addAll(members.values());
        }
        for (Object target : gaps.toArray()) {
            gaps.remove(target);
            switch (target) {
                case PatternSubscribers subscribers -> {
                    LoopPatternSubscriptions here = subscribers.of(this);
                    if (here != null) {
                        here.addMembers(affected);
                    }
                }
                case PubSubSubscription chosen -> affected.add(chosen.member());
                default -> throw new IllegalStateException("cannot miss for " + target);
            }
        }
        affected.forEach(each -> each.reportGap(PubSubSubscriber::missed));
    }
}
