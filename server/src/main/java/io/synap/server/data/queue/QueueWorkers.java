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

    /**
     * The workers that the node knows. They are collected without the shard's lock, because there can be many.
     *
     * @param waiting one receive for each consumer name that has no subscription
     */
    record Connections(
            List<UnackedDeliveryTracker.Holder> subscriptions,
            List<ConnectedConsumer> waiting,
            Map<Bytes, Integer> workersByName) {
        static Connections of(ShardAccessor access, byte[] queue) {
            List<UnackedDeliveryTracker.Holder> subscriptions =
                    access.deliveries().subscriptions(queue);
            Map<Bytes, Integer> workersByName = new HashMap<>();
            subscriptions.forEach(each -> workersByName.merge(each.consumer().name(), 1, Integer::sum));
            List<ConnectedConsumer> waiting = new ArrayList<>();
            for (ConnectedConsumer consumer : access.waiters().waitingConsumers(queue)) {
                if (workersByName.putIfAbsent(consumer.name(), 1) == null) {
                    waiting.add(consumer);
                }
            }
            return new Connections(subscriptions, waiting, workersByName);
        }

        /** Counts the names that also hold leases, by walking the smaller of the two sets. */
        long countHolders(Queue queue) {
            if (workersByName.size() <= queue.consumersInFlight()) {
                return workersByName.keySet().stream()
                        .filter(name -> queue.inFlightOf(name.toArray()) > 0)
                        .count();
            }
            long[] count = {0};
            queue.visitConsumersInFlight(
                    queue.consumersInFlight(),
                    (name, _) -> count[0] += workersByName.containsKey(Bytes.of(name)) ? 1 : 0);
            return count[0];
        }
    }

    /** Reads a queue whose shard the caller has locked. */
    static QueueWorkers of(Queue queue, Connections connections, ShardAccessor access, int listedMax) {
        List<Map<String, @Nullable Object>> listed = new ArrayList<>();
        connections.subscriptions.stream().limit(listedMax).forEach(subscription -> {
            ConnectedConsumer consumer = subscription.consumer();
            // The queue knows only names, so it cannot tell which of several subscriptions holds a lease.
            int inFlight = connections.workersByName.getOrDefault(consumer.name(), 0) == 1
                    ? queue.inFlightOf(consumer.name().toArray())
                    : subscription.count();
            listed.add(describe(consumer, inFlight, access));
        });
        connections.waiting.stream()
                .limit((long) listedMax - listed.size())
                .forEach(each ->
                        listed.add(describe(each, queue.inFlightOf(each.name().toArray()), access)));
        queue.visitConsumersInFlight(listedMax, (name, inFlight) -> {
            if (listed.size() < listedMax && !connections.workersByName.containsKey(Bytes.of(name))) {
                listed.add(describe(name, inFlight, null));
            }
        });
        long onlyHolders = queue.consumersInFlight() - connections.countHolders(queue);
        return new QueueWorkers(onlyHolders + connections.subscriptions.size() + connections.waiting.size(), listed);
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
