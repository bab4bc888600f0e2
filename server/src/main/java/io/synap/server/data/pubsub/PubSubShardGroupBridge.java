package io.synap.server.data.pubsub;

import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.core.dispatch.PartialGather;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.data.pubsub.PubSubRpcs.BatchResponse;
import io.synap.server.data.pubsub.PubSubRpcs.ForwardedBatch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards published messages between shard groups (the Raft groups of a sharded cluster). Thread-safe.
 *
 * <p>The publisher's node sends each message to the leaders of the groups that have subscribers. For that it caches
 * each group's <em>interest</em>, its subscribed channels and patterns; see {@link RemoteGroupInterest}.
 *
 * <p>A queue group, in which only one subscriber receives each message, can span shard groups. A leader with matching
 * queue groups therefore does not deliver a batch at once, but asks the sender for permission. The sender
 * <em>grants</em> each message at most once for each queue group, and resends the batch with the grants.
 *
 * <p>Subscribers get a gap for the messages that a sender has dropped. A sender that fails cannot report the messages in
 * its outbox, so each member also reports a gap when it sees that another group's leader was replaced or restarted.
 */
public final class PubSubShardGroupBridge {

    private static final Logger LOG = LoggerFactory.getLogger(PubSubShardGroupBridge.class);
    private static final int SENDERS_MAX = 1_024;

    private final PubSubService pubSub;
    private final ShardGroupRpcClient rpcClient;
    private final ShardGroupTopology topology;
    private final Map<Integer, PubSubShardGroupOutbox> outboxes = new ConcurrentHashMap<>();

    /** The token of each other group's last known leader. Every process has its own token. */
    private final Map<Integer, String> leaderTokens = new ConcurrentHashMap<>();

    /** The number of unsent invalidations for each shard group. */
    private final Map<Integer, AtomicInteger> invalidations = new ConcurrentHashMap<>();

    /**
     * The sequence of each sender's last delivered batch, for deduplication. The most recent sender is last. Guarded by
     * this.
     */
    private final SequencedMap<Long, Long> lastBatchBySender = new LinkedHashMap<>();

    private PubSubShardGroupBridge(PubSubService pubSub, ShardGroupRpcClient rpcClient) {
        this.pubSub = pubSub;
        this.rpcClient = rpcClient;
        this.topology = rpcClient.node().groups();
    }

    public static void connect(PubSubService pubSub, ShardGroupRpcClient rpcClient) {
        PubSubShardGroupBridge bridge = new PubSubShardGroupBridge(pubSub, rpcClient);
        rpcClient.registerHandler(PubSubRpcs.MESSAGES, bridge::receive);
        ShardGroupInterestLog interest = new ShardGroupInterestLog(pubSub.index(), bridge::invalidate);
        pubSub.index().setListener(interest);
        // A role change starts another epoch of the interest log, so that the other groups fetch a full snapshot.
        rpcClient.node().onRoleChange(interest::startEpoch);
        rpcClient.registerHandler(PubSubRpcs.INTEREST, request -> {
            bridge.awaitSubscribers();
            return interest.respond(request);
        });
        rpcClient.registerHandler(PubSubRpcs.INTEREST_CHANGED, group -> {
            PubSubShardGroupOutbox outbox = bridge.outboxes.get(group);
            if (outbox != null) {
                outbox.invalidateInterest();
            }
            return NoBody.INSTANCE;
        });
        rpcClient.registerHandler(PubSubRpcs.REPORT, request -> {
            bridge.awaitSubscribers();
            return SubscriptionReport.of(pubSub, request);
        });
        bridge.topology.addLeaderListener(bridge::onLeaderOfOtherGroup);
        pubSub.setBridge(bridge);
    }

    private void onLeaderOfOtherGroup(LeaderTracker.Server leader) {
        String previous = leaderTokens.put(leader.group(), leader.token());
        if (previous != null && !previous.equals(leader.token())) {
            pubSub.notifyOtherGroupFailover();
        }
    }

    /**
     * Notifies a shard group that its copy of this group's interest is stale, with at most one RPC in flight. A lost
     * RPC only delays messages.
     */
    private void invalidate(int group) {
        AtomicInteger unsent = invalidations.computeIfAbsent(group, _ -> new AtomicInteger());
        if (unsent.getAndIncrement() == 0 && !rpcClient.tryRunInBackground(() -> sendInvalidations(group, unsent))) {
            unsent.set(0);
        }
    }

    private void sendInvalidations(int group, AtomicInteger unsent) {
        // One RPC covers all invalidations so far. Repeat if more have arrived meanwhile.
        for (int count = unsent.get(); count > 0; count = unsent.addAndGet(-count)) {
            try {
                var _ = rpcClient.call(group, PubSubRpcs.INTEREST_CHANGED, topology.ownGroup());
            } catch (IOException | SynapException e) {
                LOG.debug("could not notify group {} of changed subscriptions", group, e);
            }
        }
    }

    /** Blocks on a newly elected leader until the {@link PublishGate} opens. A shutdown interrupts the wait. */
    private void awaitSubscribers() throws InterruptedException {
        CompletableFuture<Void> barrier = pubSub.publishBarrier();
        if (barrier != null) {
            try {
                barrier.get();
            } catch (ExecutionException e) {
                throw new IllegalStateException("the publish gate has failed", e);
            }
        }
    }

    boolean hasOtherGroups() {
        return !topology.otherGroups().isEmpty();
    }

    /** Returns a count that awaits the available groups that may have a subscriber; null if there is none. */
    @Nullable
    RemoteReceiverCount newReceiverCount(PubSubMessage message) {
        ForwardedPubSubMessage forwarded = new ForwardedPubSubMessage(message, /* sharded= */ false);
        List<Integer> groups = topology.otherGroups().stream()
                .filter(group -> PartialGather.isAvailable(topology, group)
                        && outboxes.computeIfAbsent(group, this::openOutbox).shouldAwait(forwarded))
                .toList();
        return groups.isEmpty() ? null : new RemoteReceiverCount(groups);
    }

    /** Merges the reports of the other groups that are available. Does not block. */
    CompletionStage<SubscriptionReport.Merged> gatherReports(Optional<ChannelPattern> filter) {
        List<Integer> groups = topology.otherGroups();
        return PartialGather.start(
                        topology,
                        groups,
                        PubSubRpcs.REPORT,
                        _ -> new PubSubRpcs.ReportRequest(filter, SubscriptionReport.BYTES_MAX / groups.size()),
                        _ -> false)
                .thenApply(reports ->
                        SubscriptionReport.merge(reports, pubSub.index().patterns()));
    }

    /** Enqueues a locally published message for all other shard groups. Does not block. */
    void forward(RoutedPubSubMessage delivery, @Nullable RemoteReceiverCount receivers) {
        ForwardedPubSubMessage message = new ForwardedPubSubMessage(
                delivery.message(), delivery.channelSubscribers().isSharded(), receivers);
        // A queue group that has a local receiver must not be granted the message in another shard group.
        for (PubSubSubscription subscription : delivery.chosen()) {
            var _ = message.claim(
                    Objects.requireNonNull(subscription.queueGroup()).key());
        }
        for (Integer group : topology.otherGroups()) {
            outboxes.computeIfAbsent(group, this::openOutbox).offer(message);
        }
    }

    private PubSubShardGroupOutbox openOutbox(int group) {
        PubSubShardGroupOutbox outbox = new PubSubShardGroupOutbox(pubSub, rpcClient, group);
        var _ = rpcClient.tryRunInBackground(() -> {
            outbox.run();
            outboxes.remove(group);
        });
        return outbox;
    }

    /**
     * Handles a batch from another shard group. Delivers it, unless it is a duplicate or local queue groups need grants
     * first.
     */
    private synchronized BatchResponse receive(ForwardedBatch batch) throws InterruptedException {
        awaitSubscribers();
        if (batch.sequence() <= lastBatchBySender.getOrDefault(batch.senderId(), 0L)) {
            return new BatchResponse(Map.of(), List.of());
        }
        batch.dropped().ifPresent(pubSub::notifyDroppedByOtherGroup);
        Map<String, BitSet> requested = new HashMap<>();
        List<RoutedPubSubMessage> deliveries = new ArrayList<>();
        for (int next = 0; next < batch.messages().size(); next++) {
            int index = next;
            ForwardedPubSubMessage forwarded = batch.messages().get(index);
            PubSubMessage message = forwarded.message().withId(pubSub.nextMessageId());
            CachedChannelSubscribers channelSubscribers =
                    pubSub.findSubscribers(message.channel(), forwarded.isSharded());
            // The predicate selects the queue groups that were granted this message. On the first attempt it only
            // collects the grant requests.
            deliveries.add(RoutedPubSubMessage.of(message, channelSubscribers, queueGroup -> {
                if (!batch.hasGrants()) {
                    requested
                            .computeIfAbsent(queueGroup.key(), _ -> new BitSet())
                            .set(index);
                }
                BitSet indexes = batch.grants().get(queueGroup.key());
                return indexes != null && indexes.get(index);
            }));
        }
        List<Integer> receivers = List.of();
        if (requested.isEmpty()) {
            // Count first, because a subscriber may unsubscribe as soon as it has the message.
            receivers = deliveries.stream().map(RoutedPubSubMessage::receivers).toList();
            deliveries.forEach(pubSub::deliver);
            lastBatchBySender.putLast(batch.senderId(), batch.sequence());
            if (lastBatchBySender.size() > SENDERS_MAX) {
                var _ = lastBatchBySender.pollFirstEntry();
            }
        }
        return new BatchResponse(requested, receivers);
    }
}
