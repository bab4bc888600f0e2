package io.synap.server.core.node;

import io.netty.util.collection.LongObjectHashMap;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the unacknowledged messages of queue subscriptions, so that a subscription is notified immediately when
 * another client settles (acknowledges, returns or rejects) one of its messages. Thread-safe.
 *
 * <p>This is only a hint, because leases also expire. When a lease should have expired, a subscription checks the queue
 * itself, and so finds any change that it missed.
 */
public final class UnackedDeliveryTracker {
    /** An unacknowledged message: its ID and its delivery number. */
    public record Delivery(long id, int number) {}

    /**
     * A tracked delivery.
     *
     * @param holder the subscription that received the message
     * @param serial the position of this delivery in the queue's delivery order
     */
    private record Entry(Holder holder, Delivery delivery, long serial) {}

    /** A point in a queue's delivery order. It covers only the deliveries made before it. */
    public static final class Checkpoint {
        private final QueueDeliveries queue;
        private final long serial;

        private Checkpoint(QueueDeliveries queue) {
            this.queue = queue;
            this.serial = queue.serial;
        }

        /**
         * Stops tracking the messages that an operation has settled, unless they were redelivered after this
         * checkpoint.
         */
        public void removeSettled(long[] messageIds) {
            synchronized (queue) {
                for (long id : messageIds) {
                    Entry entry = queue.entries.get(scrambledKey(id));
                    if (entry != null && entry.serial <= serial) {
                        queue.remove(entry.delivery.id);
                    }
                }
            }
        }

        /** Notifies the subscriptions that hold these messages of their new lease deadline. */
        public void onLeasesExtended(long[] messageIds, long deadlineMillis) {
            Set<Holder> holders = new HashSet<>();
            synchronized (queue) {
                for (long id : messageIds) {
                    Entry entry = queue.entries.get(scrambledKey(id));
                    if (entry != null) {
                        holders.add(entry.holder);
                    }
                }
            }
            holders.forEach(holder -> holder.loop.execute(() -> holder.onLeaseChanged.accept(deadlineMillis)));
        }
    }

    private final ConcurrentHashMap<Bytes, QueueDeliveries> queues = new ConcurrentHashMap<>();

    UnackedDeliveryTracker() {}

    /**
     * Registers a subscription to a queue.
     *
     * @param loop runs the callbacks
     * @param onCapacity called when a message is settled, if {@link Holder#isFull} has returned true
     * @param onLeaseChanged called with the deadline, in engine time, when the lease of a held message changes
     */
    public Holder open(
            byte[] queue, ConnectedConsumer consumer, Executor loop, Runnable onCapacity, LongConsumer onLeaseChanged) {
        Holder[] result = new Holder[1];
        queues.compute(Bytes.of(queue), (name, existing) -> {
            QueueDeliveries deliveries = existing == null ? new QueueDeliveries(name) : existing;
            result[0] = new Holder(deliveries, consumer, loop, onCapacity, onLeaseChanged);
            deliveries.holders.add(result[0]);
            return deliveries;
        });
        return result[0];
    }

    /** Whether a queue has a subscription. */
    public boolean hasSubscription(byte[] queue) {
        return queues.containsKey(Bytes.of(queue));
    }

    /** The subscriptions to a queue, the oldest first. */
    public List<Holder> subscriptions(byte[] queue) {
        List<Holder> holders = new ArrayList<>();
        queues.computeIfPresent(Bytes.of(queue), (name, deliveries) -> {
            holders.addAll(deliveries.holders);
            return deliveries;
        });
        return holders;
    }

    /**
     * Returns a checkpoint of the deliveries so far; null if the queue has no subscription. Take it before an operation
     * settles messages, because a returned message can be redelivered before the outcome is reported.
     */
    public @Nullable Checkpoint checkpoint(long name, int length) {
        QueueDeliveries queue = queues.isEmpty() ? null : queues.get(Bytes.of(RawMemory.toArray(name, length)));
        return queue == null ? null : new Checkpoint(queue);
    }

    /** Removes all messages of a queue that was emptied. */
    public void onQueueEmptied(Bytes name) {
        QueueDeliveries queue = queues.get(name);
        if (queue == null) {
            return;
        }
        synchronized (queue) {
            List<Entry> removed = new ArrayList<>(queue.entries.values());
            queue.entries.clear();
            removed.forEach(entry -> entry.holder.onRemoved(entry.delivery.id));
        }
    }

    /**
     * Scrambles a message ID by Fibonacci hashing. The maps use linear probing on the low bits, so with consecutive IDs
     * each removal would scan all held messages.
     */
    private static long scrambledKey(long id) {
        return id * 0x9E3779B97F4A7C15L;
    }

    /** The held messages of one queue. It guards its own fields and those of its holders, except where noted. */
    private static final class QueueDeliveries {
        private final Bytes name;
        private final LongObjectHashMap<Entry> entries = new LongObjectHashMap<>();
        /** The subscriptions. Guarded by this queue's entry in the concurrent map. */
        private final Set<Holder> holders = new LinkedHashSet<>();
        /** The serial of the last entry; read without the lock. */
        private volatile long serial;

        QueueDeliveries(Bytes name) {
            this.name = name;
        }

        void remove(long id) {
            Entry entry = entries.remove(scrambledKey(id));
            if (entry != null) {
                entry.holder.onRemoved(id);
            }
        }
    }

    /** The messages that one subscription holds. Thread-safe; opened and closed on its event loop. */
    public final class Holder {
        private final QueueDeliveries queue;
        private final ConnectedConsumer consumer;
        private final Executor loop;
        private final Runnable onCapacity;
        private final LongConsumer onLeaseChanged;
        private final LongObjectHashMap<Delivery> held = new LongObjectHashMap<>();
        private boolean awaitsCapacity;
        private boolean closed;

        private Holder(
                QueueDeliveries queue,
                ConnectedConsumer consumer,
                Executor loop,
                Runnable onCapacity,
                LongConsumer onLeaseChanged) {
            this.queue = queue;
            this.consumer = consumer;
            this.loop = loop;
            this.onCapacity = onCapacity;
            this.onLeaseChanged = onLeaseChanged;
        }

        public ConnectedConsumer consumer() {
            return consumer;
        }

        /** Adds a delivered message. */
        public void add(long id, int number) {
            Delivery delivery = new Delivery(id, number);
            synchronized (queue) {
                // If the message was held before, its lease has expired and it was delivered again.
                queue.remove(id);
                long serial = queue.serial + 1;
                queue.serial = serial;
                queue.entries.put(scrambledKey(id), new Entry(this, delivery, serial));
                held.put(scrambledKey(id), delivery);
            }
        }

        /** Removes a delivery whose lease has expired. */
        public void removeExpired(Delivery delivery) {
            synchronized (queue) {
                if (delivery.equals(held.get(scrambledKey(delivery.id)))) {
                    queue.remove(delivery.id);
                }
            }
        }

        /** The number of held messages. */
        public int count() {
            synchronized (queue) {
                return held.size();
            }
        }

        /**
         * Whether the subscription holds at least this many messages. If so, its capacity callback runs when one is
         * removed.
         */
        public boolean isFull(int countMax) {
            synchronized (queue) {
                awaitsCapacity = held.size() >= countMax;
                return awaitsCapacity;
            }
        }

        /** The held messages, in no order. */
        public List<Delivery> all() {
            synchronized (queue) {
                return new ArrayList<>(held.values());
            }
        }

        /**
         * Unregisters the subscription, and returns its unacknowledged messages sorted by ID. Later calls return an
         * empty list.
         */
        public List<Delivery> close() {
            if (closed) {
                return List.of();
            }
            closed = true;
            List<Delivery> unacked;
            synchronized (queue) {
                // List and remove atomically: a redelivery in between would replace an entry with another holder's.
                unacked = all();
                awaitsCapacity = false;
                unacked.forEach(delivery -> queue.entries.remove(scrambledKey(delivery.id)));
                held.clear();
            }
            // Oldest first, because the messages are requeued in slices, between which other consumers receive.
            unacked.sort(Comparator.comparingLong(Delivery::id));
            queues.computeIfPresent(queue.name, (name, deliveries) -> {
                deliveries.holders.remove(this);
                return deliveries.holders.isEmpty() ? null : deliveries;
            });
            return unacked;
        }

        private void onRemoved(long id) {
            held.remove(scrambledKey(id));
            if (awaitsCapacity) {
                awaitsCapacity = false;
                loop.execute(onCapacity);
            }
        }
    }
}
