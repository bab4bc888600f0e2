package io.synap.server.core.notify;

import io.synap.server.core.limit.RetainedHeapLimit;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The enabled classes of events and the queue of events that are not published yet. Thread-safe. Events that are added
 * under a shard's lock keep the order of that shard.
 */
public final class KeyspaceNotificationQueue {
    private static final Logger LOG = LoggerFactory.getLogger(KeyspaceNotificationQueue.class);
    /** Maximum size of the queue in bytes; above it, events are dropped and counted. */
    static final long BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);

    /** Bits of {@link KeyspaceEventFlags}; 0 if notifications are disabled. */
    private volatile int enabledFlags;

    private volatile BooleanSupplier hasSubscribers = () -> false;
    private volatile Runnable wake = () -> {};

    private final ConcurrentLinkedQueue<KeyspaceNotification> queue = new ConcurrentLinkedQueue<>();
    private final AtomicLong bytes = new AtomicLong();
    private final LongAdder dropped = new LongAdder();
    /** Whether an event was dropped since the queue was last empty. */
    private final AtomicBoolean dropping = new AtomicBoolean();

    public void enable(KeyspaceEventFlags flags) {
        enabledFlags = flags.effective();
    }

    /**
     * Connects the publisher.
     *
     * @param subscriberCheck whether there is a subscriber to any channel; called for each event
     * @param waker called on any thread after events were added
     */
    void setPublisher(BooleanSupplier subscriberCheck, Runnable waker) {
        hasSubscribers = subscriberCheck;
        wake = waker;
    }

    /** Bits of {@link KeyspaceEventFlags}; 0 if there is no subscriber. */
    int enabledFlags() {
        int bits = enabledFlags;
        return bits == 0 || !hasSubscribers.getAsBoolean() ? 0 : bits;
    }

    /** Events that were dropped since the start. */
    public long dropped() {
        return dropped.sum();
    }

    void offer(KeyspaceNotification notification) {
        int size = notification.size();
        if (bytes.addAndGet(size) > BYTES_MAX) {
            bytes.addAndGet(-size);
            drop();
            return;
        }
        queue.add(notification);
    }

    void drop() {
        dropped.increment();
        if (dropping.compareAndSet(false, true)) {
            LOG.warn("the keyspace notification queue is full ({} MiB); dropping notifications", BYTES_MAX >> 20);
        }
    }

    /** Starts the publication of events in the queue. */
    public void wake() {
        wake.run();
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** The oldest event; null if the queue is empty. Only for the publisher. */
    @Nullable
    KeyspaceNotification peek() {
        return queue.peek();
    }

    /** Removes the oldest event. Only for the publisher. */
    void remove() {
        KeyspaceNotification removed = queue.poll();
        if (removed != null) {
            bytes.addAndGet(-removed.size());
        }
        if (queue.isEmpty()) {
            dropping.set(false);
        }
    }
}
