package io.synap.client.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The in-flight messages of a worker. It is kept when the connection is lost, so that this worker does not process a
 * message twice. Thread-safe.
 *
 * <p>After a lost connection the server delivers the unsettled messages again. If a message is still being processed,
 * it keeps its handler and takes the new delivery's receipt. If it is waiting, or its handler hangs, it is replaced. If its handler had
 * succeeded but the ack came too late, it is acknowledged with the new receipt. After a lost connection no handler
 * starts until the server has answered which leases are still valid.
 */
final class InHand<T> {
    /** The limit of remembered processed messages whose ack was refused; they may be redelivered. */
    private static final int HANDLED_MAX = 10_000;

    private final long leaseMaxNanos;

    // Guarded by this.
    private final Map<Long, Held<T>> held = new HashMap<>();
    /** The publishing times of these messages, by message id. */
    private final Map<Long, Long> handled = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Long> eldest) {
            return size() > HANDLED_MAX;
        }
    };

    private boolean unverifiedLeases;
    private boolean closed;

    /** @param leaseMax after this time a handler hangs */
    InHand(Duration leaseMax) {
        this.leaseMaxNanos = TimeUnit.NANOSECONDS.convert(leaseMax);
    }

    /** The action for a delivery. */
    sealed interface Arrival<T> {
        record New<T>(Held<T> item) implements Arrival<T> {}

        /** A handler is processing the message. */
        record AtWork<T>() implements Arrival<T> {}

        /** The message was already processed. */
        record Handled<T>() implements Arrival<T> {}
    }

    synchronized Arrival<T> arrived(Delivery<T> delivery, long leaseEndsNanos) {
        long id = delivery.messageId();
        Held<T> known = held.get(id);
        if (known != null) {
            boolean hangs = known.state == Held.State.RUNNING && System.nanoTime() - known.startedNanos > leaseMaxNanos;
            if (isSame(known.delivery, delivery) && known.state != Held.State.WAITING && !hangs) {
                renew(known, delivery.receipt(), leaseEndsNanos);
                known.isFailureCounted = delivery.deliveryCount() > known.delivery.deliveryCount();
                return new Arrival.AtWork<>();
            }
            known.state = Held.State.OVER;
        }
        Long publishedMillis = handled.remove(id);
        if (publishedMillis != null && publishedMillis == delivery.received().publishedMillis) {
            return new Arrival.Handled<>();
        }
        Held<T> item = new Held<>(delivery, leaseEndsNanos);
        held.put(id, item);
        return new Arrival.New<>(item);
    }

    /** A server that has lost its data reuses ids and receipts, so the publishing time is compared too. */
    private static boolean isSame(Delivery<?> one, Delivery<?> other) {
        return one.received().publishedMillis == other.received().publishedMillis;
    }

    private static void renew(Held<?> item, String receipt, long leaseEndsNanos) {
        item.receipt = receipt;
        item.leaseEndsNanos = leaseEndsNanos;
        item.lost = false;
    }

    /** Allows a handler to start as soon as it is known whether the lease is valid; false if it is not. */
    synchronized boolean begin(Held<T> item) throws InterruptedException {
        while (unverifiedLeases && !closed && item.state == Held.State.WAITING) {
            wait();
        }
        if (unverifiedLeases || item.lost || item.state != Held.State.WAITING) {
            forget(item);
            return false;
        }
        item.state = Held.State.RUNNING;
        item.startedNanos = System.nanoTime();
        return true;
    }

    /** Marks the message as processed; returns the receipt for the ack. */
    synchronized String done(Held<T> item) {
        item.state = Held.State.DONE;
        return item.receipt;
    }

    /** Removes the message from this worker. */
    synchronized void forget(Held<T> item) {
        item.state = Held.State.OVER;
        var _ = held.remove(item.delivery.messageId(), item);
    }

    synchronized void forgetAll(Collection<Held<T>> items) {
        items.forEach(this::forget);
    }

    /**
     * The ack with this receipt was refused. Returns the receipt of a later delivery for another attempt, if there is
     * one.
     */
    synchronized Optional<String> refused(Held<T> item, String receipt) {
        if (!item.receipt.equals(receipt)) {
            return Optional.of(item.receipt);
        }
        handled.put(item.delivery.messageId(), item.delivery.received().publishedMillis);
        forget(item);
        return Optional.empty();
    }

    /** The connection is lost, so the leases may be lost too. */
    synchronized void markLeasesUnverified() {
        unverifiedLeases = true;
    }

    /** The subscription has ended, and with it all leases, so there is no need to check them. */
    synchronized void allLost() {
        for (Held<T> each : List.copyOf(held.values())) {
            each.lost = true;
            if (each.state == Held.State.WAITING) {
                forget(each);
            }
        }
        markLeasesVerified();
    }

    /** The messages whose leases must be checked before handlers may start again. */
    synchronized List<Held<T>> unverifiedLeases() {
        return held.values().stream()
                .filter(each -> !each.lost && each.state != Held.State.DONE)
                .toList();
    }

    /** The server has answered which leases are still valid. */
    synchronized void markLeasesVerified() {
        unverifiedLeases = false;
        notifyAll();
    }

    /**
     * The lease of this receipt has ended. Returns whether the message is being processed and this was not known yet.
     */
    synchronized boolean lost(Held<T> item, String receipt) {
        if (!item.receipt.equals(receipt) || item.lost) {
            return false;
        }
        item.lost = true;
        if (item.state == Held.State.WAITING) {
            forget(item);
        }
        return item.state == Held.State.RUNNING;
    }

    synchronized void extended(Held<T> item, String receipt, long leaseEndsNanos) {
        if (item.receipt.equals(receipt)) {
            item.leaseEndsNanos = leaseEndsNanos;
        }
    }

    /** The waiting messages, and those in {@code running}, whose leases are valid but end before this time. */
    synchronized List<Held<T>> endingBefore(long nanos, Collection<Held<T>> running) {
        List<Held<T>> ending = new ArrayList<>();
        for (Held<T> each : held.values()) {
            if (each.state == Held.State.WAITING && isEnding(each, nanos)) {
                ending.add(each);
            }
        }
        for (Held<T> each : running) {
            if (each.state == Held.State.RUNNING && isEnding(each, nanos)) {
                ending.add(each);
            }
        }
        return ending;
    }

    private static boolean isEnding(Held<?> item, long nanos) {
        return !item.lost && item.leaseEndsNanos - nanos < 0;
    }

    synchronized String receipt(Held<T> item) {
        return item.receipt;
    }

    synchronized boolean isFailureCounted(Held<T> item) {
        return item.isFailureCounted;
    }

    synchronized boolean isOver(Held<T> item) {
        return item.state == Held.State.OVER;
    }

    /** The worker closes: handlers that wait to start are released and do not start. */
    synchronized void close() {
        closed = true;
        notifyAll();
    }
}
