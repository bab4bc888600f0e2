package io.synap.server.data.pubsub;

import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.data.pubsub.PubSubRpcs.BatchResponse;
import io.synap.server.data.pubsub.PubSubRpcs.ForwardedBatch;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues the pub/sub messages for one other shard group, and sends them in order, in batches, on its own thread.
 * Thread-safe.
 *
 * <p>Messages are filtered by a cached copy of that group's subscriptions, its {@link RemoteGroupInterest}. The copy
 * can be stale, so a message without a known subscriber is discarded only after a refresh. Such messages linger in the
 * batch, so that one refresh covers many of them.
 *
 * <p>Delivery is at most once. A batch with an unknown outcome is retried only at the same leader, because subscribers
 * outlive a failover, and the leader's record of delivered batches does not.
 *
 * <p>Messages are dropped if the queue is full, if they have waited too long, or if their batch fails. The group is told
 * their channels before it gets any later message, and reports a gap to the subscribers of those channels.
 */
final class PubSubShardGroupOutbox {
    /** Maximum size of the queue; above it, the oldest messages are dropped. */
    static final long BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);

    private static final Logger LOG = LoggerFactory.getLogger(PubSubShardGroupOutbox.class);
    private static final int BATCH_BYTES = 512 << 10;
    private static final int BATCH_MESSAGES_MAX = 4_096;

    /** The RPC retry timeout, and the age at which a queued message is dropped. It is longer than an election takes. */
    private static final long WAIT_MILLIS_MAX = 5_000;

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * After this time without a batch, a refresh precedes the next one. It finds the current leader, whereas a batch on
     * the connection to a former leader would be dropped.
     */
    private static final long LEADER_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The maximum linger time. It bounds the delay of a subscription's first messages if the invalidation was lost. */
    private static final long LINGER_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

    /** Further publishers do not wait for a group whose current batch is older than this. */
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Nor do they wait for this long after a failed batch. It exceeds the time in which the next one stalls. */
    private static final long FAILURE_BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final PubSubService pubSub;
    private final ShardGroupRpcClient rpcClient;
    private final int group;
    private final ForwardingQueue queue = new ForwardingQueue(BYTES_MAX);
    private final AtomicBoolean interestOutdated = new AtomicBoolean(true);

    /** Together with the batch sequence, this ID lets the receiver ignore duplicate and late batches. */
    private final long senderId = new SecureRandom().nextLong();

    // Written by the sender thread, and read by publishers.
    private final RemoteGroupInterest interest;
    private volatile boolean sending;
    private volatile long sendingSinceNanos;
    private volatile long backoffUntilNanos = System.nanoTime();

    // Confined to the sender thread.
    private final DroppedChannels unreported = new DroppedChannels();
    private long lastBatchSequence;
    private long lastBatchNanos = System.nanoTime();
    /** Whether the last batch succeeded. Only the first of consecutive failures is logged. */
    private boolean reachable = true;

    PubSubShardGroupOutbox(PubSubService pubSub, ShardGroupRpcClient rpcClient, int group) {
        this.pubSub = pubSub;
        this.rpcClient = rpcClient;
        this.group = group;
        this.interest = new RemoteGroupInterest(
                rpcClient.node().groups().ownGroup(),
                request -> rpcClient.callWithRetry(() -> group, WAIT_MILLIS_MAX, PubSubRpcs.INTEREST, () -> request));
    }

    /** Marks the copy of the group's interest as stale, and wakes the sender thread. */
    void invalidateInterest() {
        if (!interestOutdated.getAndSet(true)) {
            queue.wakeUp();
        }
    }

    /** Whether a publisher should wait for the group's receiver count: it responds, and may have a subscriber. */
    boolean shouldAwait(ForwardedPubSubMessage message) {
        long now = System.nanoTime();
        boolean isStalled = (sending && now - sendingSinceNanos > STALL_NANOS) || now - backoffUntilNanos < 0;
        return !isStalled && (interestOutdated.get() || interest.mayHaveSubscriber(message));
    }

    /** Consumes an invalidation. For publishers, the copy stays stale until it is refreshed. */
    private boolean takeInvalidation() {
        if (!interestOutdated.get()) {
            return false;
        }
        interest.markStale();
        interestOutdated.set(false);
        return true;
    }

    void offer(ForwardedPubSubMessage message) {
        for (ForwardedPubSubMessage dropped : queue.add(message)) {
            dropped.reportReceivers(group, 0);
            pubSub.countDropped(MessageDropReason.OTHER_GROUP, 1);
        }
    }

    /** Sends until the group is removed from the cluster, or the server stops. */
    void run() throws InterruptedException {
        while (!rpcClient.isClosed() && rpcClient.node().groups().otherGroups().contains(group)) {
            List<ForwardedPubSubMessage> dequeued = nextBatch();
            List<ForwardedPubSubMessage> batch = dequeued;
            try {
                if (!batch.isEmpty() || !unreported.isEmpty()) {
                    sendingSinceNanos = System.nanoTime();
                    sending = true;
                    boolean wasIdle = System.nanoTime() - lastBatchNanos > LEADER_CHECK_NANOS;
                    batch = interest.filterSubscribed(batch, takeInvalidation() || wasIdle || !reachable);
                    reportDropped();
                    send(batch);
                    lastBatchNanos = System.nanoTime();
                    reachable = true;
                }
            } catch (RuntimeException e) {
                batch.forEach(this::drop);
                if (reachable) {
                    LOG.warn("published messages do not reach group {}: {}", group, e.getMessage());
                }
                reachable = false;
                backoffUntilNanos = System.nanoTime() + FAILURE_BACKOFF_NANOS;
            }
            sending = false;
            dequeued.forEach(message -> message.reportReceivers(group, 0));
        }
    }

    private void drop(ForwardedPubSubMessage message) {
        unreported.add(message);
        pubSub.countDropped(MessageDropReason.OTHER_GROUP, 1);
    }

    /** Collects the next batch, and drops messages older than {@link #WAIT_MILLIS_MAX}. The batch can be empty. */
    private List<ForwardedPubSubMessage> nextBatch() throws InterruptedException {
        ForwardedPubSubMessage next = queue.pollFirst(IDLE_NANOS, unreported);
        long oldestNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS_MAX);
        while (next != null && next.createdNanos() - oldestNanos < 0) {
            drop(next);
            next = queue.pollFirst(0, unreported);
        }
        List<ForwardedPubSubMessage> batch = new ArrayList<>();
        long batchBytes = 0;
        boolean isUrgent = !unreported.isEmpty();
        while (next != null) {
            batch.add(next);
            batchBytes += next.message().size();
            isUrgent = isUrgent || next.isAwaited(group) || interest.hasSubscriber(next);
            // Wait for more messages only while none in the batch has a known subscriber or a waiting publisher, and no
            // refresh or gap is due.
            long lingerNanos = isUrgent || interestOutdated.get()
                    ? 0
                    : batch.getFirst().createdNanos() + LINGER_NANOS_MAX - System.nanoTime();
            boolean isFull = batchBytes >= BATCH_BYTES || batch.size() >= BATCH_MESSAGES_MAX;
            next = isFull ? null : queue.pollNext(lingerNanos);
        }
        return batch;
    }

    /** Sends the channels of the dropped messages, in a batch without messages. After a failure they are sent again. */
    private void reportDropped() throws InterruptedException {
        if (!unreported.isEmpty()) {
            var _ = call(new ForwardedBatch(
                    senderId,
                    ++lastBatchSequence,
                    /* hasGrants= */ false,
                    Map.of(),
                    List.of(),
                    Optional.of(unreported.toList())));
            unreported.clear();
        }
    }

    /**
     * Sends a batch. If the receiver has matching queue groups, which must get each message only once in the whole
     * cluster, it asks for those messages first. The batch is then sent again, granting the ones that no other shard
     * group has claimed.
     */
    private void send(List<ForwardedPubSubMessage> batch) throws InterruptedException {
        if (batch.isEmpty()) {
            return;
        }
        long batchSequence = ++lastBatchSequence;
        BatchResponse response = callWithBatch(batch, batchSequence, null);
        Map<String, BitSet> requested = response.requestedGrants();
        if (!requested.isEmpty()) {
            requested.forEach((queueGroup, indexes) -> {
                for (int index = indexes.nextSetBit(0); index >= 0; index = indexes.nextSetBit(index + 1)) {
                    indexes.set(index, batch.get(index).claim(queueGroup));
                }
            });
            response = callWithBatch(batch, batchSequence, requested);
        }
        for (int index = 0; index < response.receivers().size(); index++) {
            batch.get(index).reportReceivers(group, response.receivers().get(index));
        }
    }

    /**
     * Sends a batch until the group responds.
     *
     * @param granted the granted indexes by queue group; null on the first attempt
     */
    private BatchResponse callWithBatch(
            List<ForwardedPubSubMessage> batch, long batchSequence, @Nullable Map<String, BitSet> granted)
            throws InterruptedException {
        return call(new ForwardedBatch(
                senderId,
                batchSequence,
                granted != null,
                granted == null ? Map.of() : granted,
                batch,
                Optional.empty()));
    }

    private BatchResponse call(ForwardedBatch request) throws InterruptedException {
        return rpcClient.callWithRetry(() -> group, WAIT_MILLIS_MAX, PubSubRpcs.MESSAGES, () -> request);
    }
}
