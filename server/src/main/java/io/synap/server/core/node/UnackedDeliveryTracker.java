package io.synap.server.core.node;

import io.netty.util.collection.LongObjectHashMap;
import io.synap.engine.family.OperationOutcome;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the unacknowledged messages of subscriptions, so that a subscription learns at once when one of its messages
 * is settled by another client. Thread-safe.
 *
 * <p>This is only a hint, because leases also expire. A subscription checks the queue when a lease should have expired,
 * and finds there what it has missed here.
 */
public final class UnackedDeliveryTracker {
    /** A message that is held. */
    public record Delivery(long id, int number) {}

    /** @param serial counts the deliveries of the queue */
    private record Entry(Holder holder, Delivery delivery, long serial) {}

    /** The deliveries of a queue up to a moment. */
    public static final class Earlier {
        private final OfQueue queue;
        private final long serial;

        private Earlier(OfQueue queue) {
            this.queue = queue;
            this.serial = queue.serial;
        }

        /** Removes those that were settled: the items of the outcome without an error. */
        public void settled(OperationOutcome outcome) {
            synchronized (queue) {
                for (int i = 0; i < outcome.count(); i++) {
                    Entry entry = outcome.itemError(i) == null ? queue.entries.get(key(outcome.itemNumber(i))) : null;
                    if (entry != null && entry.serial <= serial) {
                        queue.remove(entry.delivery.id);
                    }
                }
            }
        }
    }

    private final ConcurrentHashMap<Bytes, OfQueue> queues = new ConcurrentHashMap<>();

    UnackedDeliveryTracker() {}

    /**
     * Registers a subscription to a queue.
     *
     * @param loop where {@code freed} runs
     * @param freed called when a message is settled, if {@link Holder#isFull} has returned true
     * @param ends called when the lease of a held message was changed, with its new end in the node's time
     */
    public Holder open(byte[] queue, Executor loop, Runnable freed, LongConsumer ends) {
        OfQueue[] own = new OfQueue[1];
        queues.compute(Bytes.of(queue), (name, known) -> {
            OfQueue all = known == null ? new OfQueue(name) : known;
            all.holders++;
            own[0] = all;
            return all;
        });
        return new Holder(own[0], loop, freed, ends);
    }

    /**
     * The deliveries so far; null if the queue has no subscription. It is called before an operation settles some,
     * because a returned message can be delivered again before the outcome is reported.
     */
    public @Nullable Earlier earlier(long name, int length) {
        OfQueue queue = find(name, length);
        return queue == null ? null : new Earlier(queue);
    }

    /** Reports changed leases: the items of the outcome without an error. */
    public void extended(long name, int length, OperationOutcome outcome, long deadlineMillis) {
        OfQueue queue = find(name, length);
        if (queue == null) {
            return;
        }
        Set<Holder> holders = new HashSet<>();
        synchronized (queue) {
            for (int i = 0; i < outcome.count(); i++) {
                Entry entry = outcome.itemError(i) == null ? queue.entries.get(key(outcome.itemNumber(i))) : null;
                if (entry != null) {
                    holders.add(entry.holder);
                }
            }
        }
        holders.forEach(holder -> holder.loop.execute(() -> holder.ends.accept(deadlineMillis)));
    }

    /** Removes all messages of a queue that was emptied. */
    public void emptied(long name, int length) {
        OfQueue queue = find(name, length);
        if (queue == null) {
            return;
        }
        synchronized (queue) {
            List<Entry> all = new ArrayList<>(queue.entries.values());
            queue.entries.clear();
            all.forEach(entry -> entry.holder.lost(entry.delivery.id));
        }
    }

    /**
     * The key of a message in the maps. They place a key by its lower bits, and a removal checks all neighbours up to a free
     * place, so with consecutive ids it would check all held messages.
     */
    private static long key(long id) {
        return id * 0x9E3779B97F4A7C15L;
    }

    private @Nullable OfQueue find(long name, int length) {
        return queues.isEmpty() ? null : queues.get(Bytes.of(RawMemory.toArray(name, length)));
    }

    /** The held messages of one queue. It guards its own fields and those of its holders, except where noted. */
    private static final class OfQueue {
        private final Bytes name;
        private final LongObjectHashMap<Entry> entries = new LongObjectHashMap<>();
        /** Guarded by the map's entry. */
        private int holders;
        /** That of the last entry; read without the lock. */
        private volatile long serial;

        OfQueue(Bytes name) {
            this.name = name;
        }

        void remove(long id) {
            Entry entry = entries.remove(key(id));
            if (entry != null) {
                entry.holder.lost(id);
            }
        }
    }

    /** The messages that one subscription holds. Thread-safe; opened and closed on its event loop. */
    public final class Holder {
        private final OfQueue queue;
        private final Executor loop;
        private final Runnable freed;
        private final LongConsumer ends;
        private final LongObjectHashMap<Delivery> own = new LongObjectHashMap<>();
        private boolean waiting;
        private boolean closed;

        private Holder(OfQueue queue, Executor loop, Runnable freed, LongConsumer ends) {
            this.queue = queue;
            this.loop = loop;
            this.freed = freed;
            this.ends = ends;
        }

        /** Adds a delivered message. */
        public void took(long id, int number) {
            Delivery delivery = new Delivery(id, number);
            synchronized (queue) {
                // If the message was held before, its lease has expired and it was delivered again.
                queue.remove(id);
                long serial = queue.serial + 1;
                queue.serial = serial;
                queue.entries.put(key(id), new Entry(this, delivery, serial));
                own.put(key(id), delivery);
            }
        }

        /** Removes a delivery whose lease has expired. */
        public void ended(Delivery delivery) {
            synchronized (queue) {
                if (delivery.equals(own.get(key(delivery.id)))) {
                    queue.remove(delivery.id);
                }
            }
        }

        /** The number of held messages. */
        public int count() {
            synchronized (queue) {
                return own.size();
            }
        }

        /** Whether it holds at least this number of messages. If so, it is called once it holds fewer. */
        public boolean isFull(int most) {
            synchronized (queue) {
                waiting = own.size() >= most;
                return waiting;
            }
        }

        /** The held messages, in no order. */
        public List<Delivery> all() {
            synchronized (queue) {
                return new ArrayList<>(own.values());
            }
        }

        /** Ends the subscription and returns the messages that it held, by id; nothing if it has ended before. */
        public List<Delivery> close() {
            if (closed) {
                return List.of();
            }
            closed = true;
            List<Delivery> left = all();
            // They return in slices, between which other consumers receive.
            left.sort(Comparator.comparingLong(Delivery::id));
            synchronized (queue) {
                waiting = false;
                left.forEach(delivery -> queue.entries.remove(key(delivery.id)));
                own.clear();
            }
            queues.computeIfPresent(queue.name, (name, all) -> --all.holders == 0 ? null : all);
            return left;
        }

        private void lost(long id) {
            own.remove(key(id));
            if (waiting) {
                waiting = false;
                loop.execute(freed);
            }
        }
    }
}
