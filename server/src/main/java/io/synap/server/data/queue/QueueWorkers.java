package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.protocol.oplog.BinaryNameEscaper;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.ConnectedConsumer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.UnackedDeliveryTracker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connected workers of a queue. Each subscription is a worker. Any other consumer name counts once while it waits in
 * a receive or holds a lease. Only the leases are replicated; the rest is known to the node that serves the queue.
 *
 * @param listed the first workers by their JSON names: subscriptions, then waiting receives, then the other consumers
 */
record QueueWorkers(long count, List<Map<String, @Nullable Object>> listed) {
    static final int LISTED_MAX = 100;

    /** Reads a queue whose shard the caller has locked. */
    static QueueWorkers of(Queue queue, ShardAccessor access, int listedMax) {
        List<UnackedDeliveryTracker.Holder> subscriptions = access.deliveries().subscriptions(queue.name());
        Map<Bytes, Integer> workersByName = new HashMap<>();
        subscriptions.forEach(each -> workersByName.merge(each.consumer().name(), 1, Integer::sum));
        List<Map<String, @Nullable Object>> listed = new ArrayList<>();
        for (UnackedDeliveryTracker.Holder subscription :
                subscriptions.subList(0, Math.min(listedMax, subscriptions.size()))) {
            ConnectedConsumer consumer = subscription.consumer();
            // The queue knows only names, so it cannot tell which of several subscriptions holds a lease.
            int inFlight = workersByName.getOrDefault(consumer.name(), 0) == 1
                    ? queue.inFlightOf(consumer.name().toArray())
                    : subscription.count();
            listed.add(describe(consumer, inFlight, access));
        }
        long count = subscriptions.size();
        for (ConnectedConsumer waiting : access.waiters().waitingConsumers(queue.name())) {
            if (workersByName.putIfAbsent(waiting.name(), 1) == null && count++ < listedMax) {
                listed.add(describe(waiting, queue.inFlightOf(waiting.name().toArray()), access));
            }
        }
        long countedHolders = workersByName.keySet().stream()
                .filter(name -> queue.inFlightOf(name.toArray()) > 0)
                .count();
        queue.visitConsumersInFlight(listedMax, (name, inFlight) -> {
            if (listed.size() < listedMax && !workersByName.containsKey(Bytes.of(name))) {
                listed.add(describe(name, inFlight, null));
            }
        });
        return new QueueWorkers(count + queue.consumersInFlight() - countedHolders, listed);
    }

    private static Map<String, @Nullable Object> describe(
            ConnectedConsumer consumer, int inFlight, ShardAccessor access) {
        Map<String, @Nullable Object> fields =
                describe(consumer.name().toArray(), inFlight, access.toWall(consumer.sinceMillis()));
        if (consumer.prefetch() > 0) {
            fields.put("prefetch", (long) consumer.prefetch());
        }
        return fields;
    }

    private static Map<String, @Nullable Object> describe(byte[] name, long inFlight, @Nullable Long connectedMillis) {
        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("consumer", BinaryNameEscaper.escape(name));
        fields.put("in_flight", inFlight);
        fields.put("connected_ms", connectedMillis);
        return fields;
    }
}
