package io.synap.client.queue;

import io.synap.client.callback.MonitorCondition;
import io.synap.client.transport.HandlerTransactions;
import io.synap.client.transport.TransactionOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a queue worker's in-flight messages. The state survives reconnects, so that this worker does not process a
 * message twice. Thread-safe. Each delivery has a lease (a visibility timeout) and a receipt, the token that identifies
 * it in an ack.
 *
 * <p>After a reconnect the server redelivers unacked messages. A message that is still being processed keeps its
 * handler and adopts the redelivery's receipt. A message that is waiting, or whose handler hangs, is replaced by the
 * redelivery. If the handler succeeded but the ack was too late, the redelivery is only acknowledged. No handler starts
 * until the leases have been verified with the server.
 */
final class InHand<T> {
    /** The maximum number of processed messages remembered after a refused ack, to detect their redelivery. */
    private static final int PROCESSED_UNACKED_MAX = 10_000;

    private final long leaseMaxNanos;
    private final MonitorCondition stateChanged = new MonitorCondition(this);

    // The tracked messages by ID. A message goes from WAITING (for a handler) through RUNNING and DONE (ack pending) to
    // OVER (removed or replaced). All mutable state, including that of the messages, is guarded by this.
    private final Map<Long, Held<T>> inFlight = new HashMap<>();
    /** The processed messages whose ack was refused, by message ID. */
    private final Map<Long, Processed> processedUnacked = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Processed> eldest) {
            return size() > PROCESSED_UNACKED_MAX;
        }
    };

    /** Set by a disconnect, and cleared once the leases were checked with the server or are all lost. */
    private boolean hasUnverifiedLeases;

    private boolean closed;

    private record Processed(long publishedMillis, LeasedMessage.@Nullable Acknowledgement acknowledgement) {}

    /** @param leaseMax the running time after which a handler is considered hung */
    InHand(Duration leaseMax) {
        this.leaseMaxNanos = TimeUnit.NANOSECONDS.convert(leaseMax);
    }

    /**
     * The result of {@link #register}: whether a delivery needs a handler, or duplicates a message that is being
     * processed or was processed.
     */
    sealed interface Arrival<T> {
        record New<T>(Held<T> item) implements Arrival<T> {}

        /** A handler is processing the message. */
        record AtWork<T>() implements Arrival<T> {}

        /** The message was already processed, so it only needs its ack. */
        record Handled<T>() implements Arrival<T> {}

        /** As {@link Handled}, but the item has its own acknowledgement, such as the result of a job. */
        record Completed<T>(Held<T> item) implements Arrival<T> {}
    }

    /**
     * Registers a delivery, and tells whether it needs a handler.
     *
     * @param leaseEndsNanos the end of its lease, by {@link System#nanoTime}
     */
    synchronized Arrival<T> register(Delivery<T> delivery, long leaseEndsNanos) {
        long id = delivery.messageId();
        Held<T> existing = inFlight.get(id);
        if (existing != null) {
            if (isSameMessage(existing.delivery, delivery)
                    && existing.state != Held.State.WAITING
                    && !isHandlerHung(existing)) {
                adoptRedelivery(existing, delivery.receipt(), leaseEndsNanos);
                // A higher delivery count shows that the server has already counted the running attempt as failed.
                existing.isFailureCounted = delivery.deliveryCount() > existing.delivery.deliveryCount();
                return new Arrival.AtWork<>();
            }
            existing.state = Held.State.OVER;
        }
        Held<T> item = new Held<>(delivery, leaseEndsNanos);
        Processed processed = processedUnacked.remove(id);
        if (processed != null && processed.publishedMillis == delivery.received().publishedMillis) {
            item.acknowledgement = processed.acknowledgement;
            return item.acknowledgement == null ? new Arrival.Handled<>() : new Arrival.Completed<>(item);
        }
        inFlight.put(id, item);
        return new Arrival.New<>(item);
    }

    /**
     * Whether two deliveries with the same message ID are the same message. A server that has lost its data reuses IDs,
     * so the publish times are compared.
     */
    private static boolean isSameMessage(Delivery<?> one, Delivery<?> other) {
        return one.received().publishedMillis == other.received().publishedMillis;
    }

    private boolean isHandlerHung(Held<T> item) {
        return item.state == Held.State.RUNNING && System.nanoTime() - item.startedNanos > leaseMaxNanos;
    }

    private static void adoptRedelivery(Held<?> item, String receipt, long leaseEndsNanos) {
        item.receipt = receipt;
        item.leaseEndsNanos = leaseEndsNanos;
        item.leaseLost = false;
    }

    /**
     * Waits until the leases are verified, and marks the message as running. Returns false if it must not be processed.
     */
    boolean tryStart(Held<T> item) throws InterruptedException {
        while (true) {
            synchronized (this) {
                if (!awaitsVerification(item)) {
                    return markRunning(item);
                }
            }
            stateChanged.await(() -> !awaitsVerification(item), Long.MAX_VALUE);
        }
    }

    private boolean awaitsVerification(Held<T> item) {
        return hasUnverifiedLeases && !closed && item.state == Held.State.WAITING;
    }

    private boolean markRunning(Held<T> item) {
        if (hasUnverifiedLeases || item.leaseLost || item.state != Held.State.WAITING) {
            remove(item);
            return false;
        }
        item.state = Held.State.RUNNING;
        item.startedNanos = System.nanoTime();
        return true;
    }

    /** Finds the message of a running handler; empty if it has been released or replaced since the handler started. */
    synchronized Optional<Held<T>> find(Delivery<T> delivery) {
        return Optional.ofNullable(inFlight.get(delivery.messageId())).filter(item -> item.delivery.equals(delivery));
    }

    /** Finds the message whose handler has got the delivery with this receipt, {@code messageId-deliveryNumber}. */
    synchronized Optional<Held<T>> findRunning(String receipt) {
        int end = receipt.indexOf('-');
        long messageId;
        try {
            messageId = Long.parseLong(end < 0 ? receipt : receipt.substring(0, end));
        } catch (NumberFormatException malformed) {
            // The server refuses such a receipt.
            return Optional.empty();
        }
        return Optional.ofNullable(inFlight.get(messageId))
                .filter(item -> item.state == Held.State.RUNNING
                        && (end < 0 || item.delivery.receipt().equals(receipt)));
    }

    /** Notes a transaction that has a step to settle this receipt, if a handler has its message. */
    synchronized void addTransaction(String receipt, TransactionOutcome outcome) {
        findRunning(receipt).ifPresent(item -> {
            HandlerTransactions transactions =
                    Objects.requireNonNullElseGet(item.transactions, HandlerTransactions::new);
            transactions.add(outcome);
            item.transactions = transactions;
        });
    }

    /** Marks the message as processed; returns the receipt for the ack. */
    synchronized String markProcessed(Held<T> item) {
        item.state = Held.State.DONE;
        return item.receipt;
    }

    /** Removes the message from this worker. */
    synchronized void remove(Held<T> item) {
        item.state = Held.State.OVER;
        inFlight.remove(item.delivery.messageId(), item);
    }

    synchronized void removeAll(Collection<Held<T>> items) {
        items.forEach(this::remove);
    }

    /**
     * Handles a refused ack. Returns the receipt of a later delivery for a retry, if there is one. Otherwise removes
     * the message and remembers it as processed, so that its redelivery is only acknowledged.
     */
    synchronized Optional<String> onAckRefused(Held<T> item, String receipt) {
        if (!item.receipt.equals(receipt)) {
            return Optional.of(item.receipt);
        }
        processedUnacked.put(
                item.delivery.messageId(),
                new Processed(item.delivery.received().publishedMillis, item.acknowledgement));
        remove(item);
        return Optional.empty();
    }

    /** Blocks further handlers after a disconnect, because the leases may have been lost. */
    synchronized void markLeasesUnverified() {
        hasUnverifiedLeases = true;
    }

    /** Marks all leases as lost because the subscription has ended. No verification is needed. */
    synchronized void markAllLeasesLost() {
        for (Held<T> each : List.copyOf(inFlight.values())) {
            each.leaseLost = true;
            if (each.state == Held.State.WAITING) {
                remove(each);
            }
        }
        markLeasesVerified();
    }

    /**
     * The messages whose leases must be checked before handlers may start again. The check extends a lease, so it omits
     * those of hung handlers.
     */
    synchronized List<Held<T>> unverifiedLeases() {
        return inFlight.values().stream()
                .filter(each -> !each.leaseLost && each.state != Held.State.DONE && !isHandlerHung(each))
                .toList();
    }

    /** Unblocks handlers after the leases have been verified with the server. */
    synchronized void markLeasesVerified() {
        hasUnverifiedLeases = false;
        stateChanged.signalAll();
    }

    /**
     * Marks the lease of this receipt as lost. Returns true if its handler is running and the loss was not known
     * before.
     */
    synchronized boolean markLeaseLost(Held<T> item, String receipt) {
        if (!item.receipt.equals(receipt) || item.leaseLost) {
            return false;
        }
        item.leaseLost = true;
        if (item.state == Held.State.WAITING) {
            remove(item);
        }
        return item.state == Held.State.RUNNING;
    }

    synchronized void onLeaseExtended(Held<T> item, String receipt, long leaseEndsNanos) {
        if (item.receipt.equals(receipt)) {
            item.leaseEndsNanos = leaseEndsNanos;
        }
    }

    /** The waiting messages, and those in {@code running}, whose leases are valid but end before this time. */
    synchronized List<Held<T>> leasesExpiringBefore(long nanos, Collection<Held<T>> running) {
        List<Held<T>> ending = new ArrayList<>();
        for (Held<T> each : inFlight.values()) {
            if (each.state == Held.State.WAITING && leaseExpiresBefore(each, nanos)) {
                ending.add(each);
            }
        }
        for (Held<T> each : running) {
            if (each.state == Held.State.RUNNING && leaseExpiresBefore(each, nanos)) {
                ending.add(each);
            }
        }
        return ending;
    }

    private static boolean leaseExpiresBefore(Held<?> item, long nanos) {
        return !item.leaseLost && item.leaseEndsNanos - nanos < 0;
    }

    synchronized String receipt(Held<T> item) {
        return item.receipt;
    }

    /** Whether the server has already counted the running attempt as failed, so that a nack would count it twice. */
    synchronized boolean isFailureCounted(Held<T> item) {
        return item.isFailureCounted;
    }

    /** Whether the message was removed or replaced by a redelivery, so that it must not be acked or nacked. */
    synchronized boolean isFinished(Held<T> item) {
        return item.state == Held.State.OVER;
    }

    /** Wakes the handlers that wait for lease verification; they do not start. */
    synchronized void close() {
        closed = true;
        stateChanged.signalAll();
    }
}
