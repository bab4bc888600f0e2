package io.synap.server.data.pubsub;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The bounded queue of a {@link PubSubShardGroupOutbox}. Thread-safe, for one consumer.
 *
 * <p>A full queue drops its oldest messages, and remembers their channels. A gap therefore always lies before the head
 * of the queue, and the consumer can report it at its exact position.
 */
final class ForwardingQueue {
    private static final int MESSAGES_MAX = 500_000;

    private final long bytesMax;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();

    // Guarded by the lock.
    private final ArrayDeque<ForwardedPubSubMessage> messages = new ArrayDeque<>();
    private final DroppedChannels gap = new DroppedChannels();
    private long bytes;
    private boolean isWakeUpPending;

    ForwardingQueue(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Appends a message of any size, and returns the older ones that were dropped for it. */
    List<ForwardedPubSubMessage> add(ForwardedPubSubMessage message) {
        List<ForwardedPubSubMessage> dropped = List.of();
        lock.lock();
        try {
            messages.add(message);
            bytes += message.message().size();
            while (messages.size() > 1 && (bytes > bytesMax || messages.size() > MESSAGES_MAX)) {
                dropped = dropped.isEmpty() ? new ArrayList<>() : dropped;
                dropped.add(removeHead());
                gap.add(dropped.getLast());
            }
            changed.signal();
        } finally {
            lock.unlock();
        }
        return dropped;
    }

    /** Ends the current or the next wait of the consumer. */
    void wakeUp() {
        lock.lock();
        try {
            isWakeUpPending = true;
            changed.signal();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Takes the first message of a batch; null after the timeout or a wake-up.
     *
     * @param droppedBefore receives the channels of the messages that were dropped before it
     */
    @Nullable
    ForwardedPubSubMessage pollFirst(long timeoutNanos, DroppedChannels droppedBefore) throws InterruptedException {
        lock.lock();
        try {
            awaitMessage(timeoutNanos);
            gap.moveTo(droppedBefore);
            return messages.isEmpty() ? null : removeHead();
        } finally {
            lock.unlock();
        }
    }

    /** Takes a further message of the batch; null at a gap, and after the timeout or a wake-up. */
    @Nullable
    ForwardedPubSubMessage pollNext(long timeoutNanos) throws InterruptedException {
        lock.lock();
        try {
            awaitMessage(timeoutNanos);
            return messages.isEmpty() || !gap.isEmpty() ? null : removeHead();
        } finally {
            lock.unlock();
        }
    }

    private void awaitMessage(long timeoutNanos) throws InterruptedException {
        long remainingNanos = timeoutNanos;
        while (messages.isEmpty() && !isWakeUpPending && remainingNanos > 0) {
            remainingNanos = changed.awaitNanos(remainingNanos);
        }
        isWakeUpPending = false;
    }

    private ForwardedPubSubMessage removeHead() {
        ForwardedPubSubMessage head = messages.remove();
        bytes -= head.message().size();
        return head;
    }
}
