package io.synap.server.data.pubsub;

import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The messages that wait for one other shard group, and the thread that sends them in order. Thread-safe.
 *
 * <p>Messages without a known subscriber linger, so that one refresh of the group's interest discards many of them.
 */
final class PubSubShardGroupOutbox {
    /** Above it, messages are dropped. */
    static final long BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);

    private static final Logger LOG = LoggerFactory.getLogger(PubSubShardGroupOutbox.class);
    private static final int MESSAGES_MAX = 500_000;
    private static final int BATCH_BYTES = 512 << 10;
    private static final int BATCH_MESSAGES_MAX = 4_096;

    /** Longer than an election takes. Older messages are dropped. */
    private static final long WAIT_MILLIS_MAX = 5_000;

    private static final long IDLE_MILLIS = 1_000;

    /** The delay of the first messages of a subscription whose invalidation was lost. */
    private static final long LINGER_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** Ends the lingering; it is never sent. */
    private static final ForwardedPubSubMessage WAKE_UP =
            new ForwardedPubSubMessage(new PubSubMessage(new byte[0], new byte[0], false, Map.of(), 0, 0, null), false);

    private final PubSubService hub;
    private final ShardGroupRpcClient rpcClient;
    private final int group;
    private final BlockingQueue<ForwardedPubSubMessage> waiting = new LinkedBlockingQueue<>(MESSAGES_MAX);
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean interestOutdated = new AtomicBoolean(true);

    /** With the number of a batch, it lets the receiver ignore one that is repeated or late. */
    private final long sender = new SecureRandom().nextLong();

    // Confined to the thread.
    private final RemoteGroupInterest interest;
    private long batches;
    private boolean answered = true;

    PubSubShardGroupOutbox(PubSubService hub, ShardGroupRpcClient rpcClient, int group) {
        this.hub = hub;
        this.rpcClient = rpcClient;
        this.group = group;
        this.interest = new RemoteGroupInterest(
                rpcClient.node().groups().self(),
                request -> rpcClient.callWithRetry(
                        () -> group, WAIT_MILLIS_MAX, PubSubShardGroupBridge.INTEREST, request));
    }

    /** The subscriptions of the group have changed. */
    void invalidateInterest() {
        if (!interestOutdated.getAndSet(true)) {
            // With a full queue nothing lingers.
            var _ = waiting.offer(WAKE_UP);
        }
    }

    void offer(ForwardedPubSubMessage message) {
        int size = message.message().size();
        long before = bytes.getAndAdd(size);
        boolean fits = before == 0 || before + size <= BYTES_MAX;
        if (!fits || !waiting.offer(message)) {
            bytes.addAndGet(-size);
            hub.dropped(MessageDropReason.OTHER_GROUP, 1);
        }
    }

    /** Sends until the group is removed from the cluster, or the server stops. */
    void run() throws InterruptedException {
        while (!rpcClient.isClosed() && rpcClient.node().groups().others().contains(group)) {
            List<ForwardedPubSubMessage> batch = take();
            try {
                if (!batch.isEmpty()) {
                    batch = interest.select(batch, interestOutdated.getAndSet(false));
                    send(batch);
                    answered = true;
                }
            } catch (IOException | RuntimeException failed) {
                hub.dropped(MessageDropReason.OTHER_GROUP, batch.size());
                if (answered) {
                    LOG.warn("published messages do not reach group {}: {}", group, failed.getMessage());
                }
                answered = false;
            }
        }
    }

    private List<ForwardedPubSubMessage> take() throws InterruptedException {
        List<ForwardedPubSubMessage> batch = new ArrayList<>();
        long taken = 0;
        boolean wanted = false;
        ForwardedPubSubMessage next = waiting.poll(IDLE_MILLIS, TimeUnit.MILLISECONDS);
        long oldestNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS_MAX);
        while (next != null) {
            if (!next.equals(WAKE_UP)) {
                int size = next.message().size();
                bytes.addAndGet(-size);
                if (next.sinceNanos() - oldestNanos < 0) {
                    hub.dropped(MessageDropReason.OTHER_GROUP, 1);
                } else {
                    batch.add(next);
                    taken += size;
                    wanted = wanted || interest.wants(next);
                }
            }
            long lingerNanos = wanted || batch.isEmpty() || interestOutdated.get()
                    ? 0
                    : batch.getFirst().sinceNanos() + LINGER_NANOS_MAX - System.nanoTime();
            boolean isFull = taken >= BATCH_BYTES || batch.size() >= BATCH_MESSAGES_MAX;
            next = isFull ? null : waiting.poll(lingerNanos, TimeUnit.NANOSECONDS);
        }
        return batch;
    }

    private void send(List<ForwardedPubSubMessage> batch) throws IOException, InterruptedException {
        if (batch.isEmpty()) {
            return;
        }
        long number = ++batches;
        Map<String, BitSet> wanted = ask(batch, number, null);
        if (!wanted.isEmpty()) {
            wanted.forEach((queueGroup, places) -> {
                for (int place = places.nextSetBit(0); place >= 0; place = places.nextSetBit(place + 1)) {
                    places.set(place, batch.get(place).claim(queueGroup));
                }
            });
            var _ = ask(batch, number, wanted);
        }
    }

    private Map<String, BitSet> ask(
            List<ForwardedPubSubMessage> batch, long number, @Nullable Map<String, BitSet> granted)
            throws IOException, InterruptedException {
        return PubSubShardGroupBridge.readPlaces(rpcClient.callWithRetry(
                () -> group, WAIT_MILLIS_MAX, PubSubShardGroupBridge.MESSAGES, out -> {
                    out.writeLong(sender);
                    out.writeLong(number);
                    out.writeBoolean(granted != null);
                    PubSubShardGroupBridge.writePlaces(out, granted == null ? Map.of() : granted);
                    out.writeInt(batch.size());
                    for (ForwardedPubSubMessage each : batch) {
                        each.writeTo(out);
                    }
                }));
    }
}
