package io.synap.server.data.pubsub;

import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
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
 */
public final class PubSubShardGroupBridge {
    static final String MESSAGES_RPC = "messages";
    static final String INTEREST_RPC = "interest";

    private static final Logger LOG = LoggerFactory.getLogger(PubSubShardGroupBridge.class);
    private static final String INTEREST_CHANGED_RPC = "interest changed";
    private static final int SENDERS_MAX = 1_024;

    private final PubSubService pubSub;
    private final ShardGroupRpcClient rpcClient;
    private final ShardGroupTopology topology;
    private final Map<Integer, PubSubShardGroupOutbox> outboxes = new ConcurrentHashMap<>();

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
        rpcClient.registerHandler(MESSAGES_RPC, bridge::receive);
        ShardGroupInterestLog interest = new ShardGroupInterestLog(pubSub.index(), bridge::invalidate);
        pubSub.index().setListener(interest);
        // A role change starts another epoch of the interest log, so that the other groups fetch a full snapshot.
        rpcClient.node().onRoleChange(interest::startEpoch);
        rpcClient.registerHandler(INTEREST_RPC, request -> {
            bridge.awaitSubscribers();
            return interest.respond(request);
        });
        rpcClient.registerHandler(INTEREST_CHANGED_RPC, request -> {
            PubSubShardGroupOutbox outbox = bridge.outboxes.get(request.readInt());
            if (outbox != null) {
                outbox.invalidateInterest();
            }
            return Body.NONE;
        });
        pubSub.setBridge(bridge);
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
                var _ = rpcClient.call(group, INTEREST_CHANGED_RPC, out -> out.writeInt(topology.ownGroup()));
            } catch (IOException | SynapException e) {
                LOG.debug("could not notify group {} of changed subscriptions", group, e);
            }
        }
    }

    /** Blocks on a newly elected leader until the {@link PublishGate} opens. */
    private void awaitSubscribers() {
        CompletableFuture<Void> barrier = pubSub.publishBarrier();
        if (barrier != null) {
            barrier.join();
        }
    }

    boolean hasOtherGroups() {
        return !topology.otherGroups().isEmpty();
    }

    /** Enqueues a locally published message for all other shard groups. Does not block. */
    void forward(RoutedPubSubMessage delivery) {
        ForwardedPubSubMessage message = new ForwardedPubSubMessage(
                delivery.message(), delivery.channelSubscribers().isSharded());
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
    private synchronized Body receive(DataInputStream in) throws IOException {
        awaitSubscribers();
        long senderId = in.readLong();
        long batchSequence = in.readLong();
        if (batchSequence <= lastBatchBySender.getOrDefault(senderId, 0L)) {
            return out -> writeBatchIndexes(out, Map.of());
        }
        boolean hasGrants = in.readBoolean();
        Map<String, BitSet> granted = readBatchIndexes(in);
        Map<String, BitSet> requested = new HashMap<>();
        List<RoutedPubSubMessage> deliveries = new ArrayList<>();
        for (int next = 0, count = in.readInt(); next < count; next++) {
            int index = next;
            ForwardedPubSubMessage forwarded = ForwardedPubSubMessage.read(in, pubSub.nextMessageId());
            CachedChannelSubscribers channelSubscribers =
                    pubSub.findSubscribers(forwarded.message().channel(), forwarded.isSharded());
            // The predicate selects the queue groups that were granted this message. On the first attempt it only
            // collects the grant requests.
            deliveries.add(RoutedPubSubMessage.of(forwarded.message(), channelSubscribers, queueGroup -> {
                if (!hasGrants) {
                    requested
                            .computeIfAbsent(queueGroup.key(), _ -> new BitSet())
                            .set(index);
                }
                BitSet indexes = granted.get(queueGroup.key());
                return indexes != null && indexes.get(index);
            }));
        }
        if (requested.isEmpty()) {
            deliveries.forEach(pubSub::deliver);
            lastBatchBySender.putLast(senderId, batchSequence);
            if (lastBatchBySender.size() > SENDERS_MAX) {
                var _ = lastBatchBySender.pollFirstEntry();
            }
        }
        return out -> writeBatchIndexes(out, requested);
    }

    /** Writes, for each queue group, a bit set of message indexes within a batch. */
    static void writeBatchIndexes(DataOutputStream out, Map<String, BitSet> indexes) throws IOException {
        out.writeInt(indexes.size());
        for (Map.Entry<String, BitSet> entry : indexes.entrySet()) {
            ShardGroupRpcCodec.write(out, entry.getKey());
            ShardGroupRpcCodec.write(out, entry.getValue().toByteArray());
        }
    }

    static Map<String, BitSet> readBatchIndexes(DataInputStream in) throws IOException {
        Map<String, BitSet> indexes = new HashMap<>();
        for (int remaining = in.readInt(); remaining > 0; remaining--) {
            indexes.put(ShardGroupRpcCodec.readString(in), BitSet.valueOf(ShardGroupRpcCodec.readBytes(in)));
        }
        return indexes;
    }
}
