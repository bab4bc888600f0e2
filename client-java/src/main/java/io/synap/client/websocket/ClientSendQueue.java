package io.synap.client.websocket;

import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait for the sender thread, in submission order. Thread-safe.
 *
 * <p>The queue is bounded by call count and bytes; callers block when it is full. A retried call keeps its position
 * ahead of all later calls.
 *
 * <p>To avoid head-of-line blocking, two kinds of calls are parked in side queues. Long polls are parked while too many
 * are in flight. Writes that need a sequence number, by which the server deduplicates retries, are parked while the
 * window of outstanding sequence numbers is full.
 */
final class ClientSendQueue {
    /** The maximum calls batched into one frame. */
    private static final int BATCH_CALLS_MAX = 1024;

    private static final int BATCH_BYTES_MAX = 64 * 1024;

    private final ClientSessions sessions;
    private final int callsMax;
    private final long bytesMax;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition notFull = lock.newCondition();
    private final Condition workAvailable = lock.newCondition();

    // The internal calls that are sent ahead of all others. This and the following fields are guarded by the lock.
    private final ArrayDeque<OutboundClientCall> priorityCalls = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> retries = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> waiting = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> awaitingSequence = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> parkedLongPolls = new ArrayDeque<>();
    private int queuedCalls;
    private long queuedBytes;

    /** The submission index of the next call, by which requeued calls are sorted. */
    private long nextOrder;

    private boolean connected;
    /** Whether the last connection attempt failed or the connection is lost. */
    private boolean unreachable;

    /**
     * Whether a ping, pong or cancel request must be sent. Set by {@link #requestControl}, and cleared when the sender
     * thread takes a batch or finds no connection.
     */
    private boolean controlPending;
    /** Whether the in-flight limit is reached. */
    private boolean isInFlightLimitReached;

    /** Whether only priority calls are sent, until {@link #pauseEndNanos}. */
    private boolean isPaused;

    private long pauseEndNanos;
    private boolean closed;

    /** Whether no queued call can be sent until an in-flight call completes. Written under the lock. */
    private volatile boolean stalled;

    ClientSendQueue(ClientSessions sessions, int callsMax, long bytesMax) {
        this.sessions = sessions;
        this.callsMax = callsMax;
        this.bytesMax = bytesMax;
    }

    /**
     * Adds a call as soon as there is capacity; returns null, or the reason why it was not added.
     *
     * @param waitMax how long to block; if empty, until the call's deadline, or not at all if the server cannot be
     * reached
     */
    @Nullable
    SynapClientException put(OutboundClientCall clientCall, Optional<Duration> waitMax) {
        lock.lock();
        try {
            long deadlineNanos = clientCall.call.deadlineNanos();
            if (waitMax.isPresent()) {
                long blockDeadline = System.nanoTime() + waitMax.get().toNanos();
                deadlineNanos = blockDeadline - deadlineNanos < 0 ? blockDeadline : deadlineNanos;
            }
            while (!closed && !hasCapacity(clientCall)) {
                long remainingNanos = deadlineNanos - System.nanoTime();
                boolean mayWait = remainingNanos > 0 && (waitMax.isPresent() || !unreachable);
                if (!mayWait || notFull.awaitNanos(remainingNanos) <= 0) {
                    return SynapClientException.of(ClientFault.TOO_MANY_IN_FLIGHT);
                }
            }
            return enqueue(clientCall, waiting);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return SynapClientException.unsent(
                    ClientFault.INTERRUPTED, "the thread was interrupted while the call waited to be sent");
        } finally {
            lock.unlock();
        }
    }

    /** Like {@link #put}, for threads that must not block. */
    @Nullable
    SynapClientException offer(OutboundClientCall clientCall) {
        lock.lock();
        try {
            return closed || hasCapacity(clientCall)
                    ? enqueue(clientCall, waiting)
                    : SynapClientException.of(ClientFault.TOO_MANY_IN_FLIGHT);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Like {@link #offer}, but ignores the limit. Used for the transport's few internal calls.
     *
     * @param isPriority whether the call is sent ahead of all others
     */
    @Nullable
    SynapClientException add(OutboundClientCall clientCall, boolean isPriority) {
        lock.lock();
        try {
            return enqueue(clientCall, isPriority ? priorityCalls : waiting);
        } finally {
            lock.unlock();
        }
    }

    private boolean hasCapacity(OutboundClientCall clientCall) {
        return queuedCalls < callsMax && (queuedBytes + clientCall.bytes <= bytesMax || queuedCalls == 0);
    }

    /** Appends the call to the given queue. Returns null, or an error if the client is closed. */
    private @Nullable SynapClientException enqueue(
            OutboundClientCall clientCall, ArrayDeque<OutboundClientCall> queue) {
        if (closed) {
            return SynapClientException.of(ClientFault.CLIENT_CLOSED);
        }
        clientCall.order = nextOrder++;
        queue.add(clientCall);
        addToTotals(clientCall);
        if (!isInFlightLimitReached) {
            stalled = false;
        }
        if (connected && !stalled) {
            workAvailable.signal();
        }
        return null;
    }

    /**
     * Lets a call bypass the queue if nothing is waiting, and assigns its position in the order. Returns false
     * otherwise.
     */
    boolean tryBypass(OutboundClientCall clientCall) {
        lock.lock();
        try {
            if (closed || controlPending || isPaused || queuedCalls > 0) {
                return false;
            }
            clientCall.order = nextOrder++;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Blocks until a call or a control frame can be sent; returns false when the queue is closed. */
    boolean awaitWork() throws InterruptedException {
        lock.lock();
        try {
            while (!closed && !controlPending && !(connected && queuedCalls > 0 && !stalled)) {
                workAvailable.await();
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /** Wakes the sender thread to send a ping, a pong or a cancel request. */
    void requestControl() {
        lock.lock();
        try {
            controlPending = true;
            workAvailable.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Discards the pending control request, because there is no connection. */
    void clearControl() {
        lock.lock();
        try {
            controlPending = false;
        } finally {
            lock.unlock();
        }
    }

    /** Records a failed connection attempt, and wakes the callers that wait for capacity. */
    void failedToConnect() {
        lock.lock();
        try {
            unreachable = true;
            notFull.signalAll();
        } finally {
            lock.unlock();
        }
    }

    void setConnected(boolean isConnected) {
        lock.lock();
        try {
            connected = isConnected;
            unreachable = !isConnected;
            stalled = false;
            isInFlightLimitReached = false;
            workAvailable.signal();
        } finally {
            lock.unlock();
        }
    }

    /** Wakes a stalled sender after an in-flight call has completed or failed. */
    void onCallCompleted() {
        if (stalled) {
            lock.lock();
            try {
                stalled = false;
                isInFlightLimitReached = false;
                workAvailable.signal();
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Dequeues the calls for one frame.
     *
     * @param batch receives the calls that can be sent on this connection, with their sequence numbers assigned
     * @param dropped receives the calls that can no longer be sent
     */
    void take(WebSocketClientConnection connection, List<OutboundClientCall> batch, List<OutboundClientCall> dropped) {
        lock.lock();
        try {
            controlPending = false;
            // Set before the free slots are read. onCallCompleted() checks this flag without the lock, so a concurrent
            // response could otherwise fail to wake the sender.
            stalled = true;
            isPaused = isPaused && pauseEndNanos - System.nanoTime() > 0;
            InFlightClientCalls inFlight = connection.inFlight;
            int freeSlots = inFlight.freeSlots();
            int freeLongPollSlots = inFlight.freeLongPollSlots();
            int batchBytes = 0;
            ArrayDeque<OutboundClientCall> source = nextQueue(freeLongPollSlots);
            while (source != null && batch.size() < Math.min(freeSlots, BATCH_CALLS_MAX)) {
                OutboundClientCall next = source.element();
                if (!batch.isEmpty() && batchBytes + next.bytes > BATCH_BYTES_MAX) {
                    break;
                }
                // The call is dropped, parked or batched. Sequence number 0 means that none is assigned.
                source.remove();
                if (next.call.isDone() || (next.pinnedConnection != null && next.pinnedConnection != connection)) {
                    subtractFromTotals(next);
                    dropped.add(next);
                } else if (next.call.needsLongPollSlot() && freeLongPollSlots <= 0) {
                    parkedLongPolls.add(next);
                } else if (next.needsSequence() && next.sequence == 0 && !tryAssignSequence(next)) {
                    next.isParked = true;
                    awaitingSequence.add(next);
                } else {
                    subtractFromTotals(next);
                    batch.add(next);
                    batchBytes += next.bytes;
                    freeLongPollSlots -= next.call.needsLongPollSlot() ? 1 : 0;
                }
                source = nextQueue(freeLongPollSlots);
            }
            isInFlightLimitReached = batch.size() >= freeSlots;
            stalled = queuedCalls > 0 && (isInFlightLimitReached || source == null);
            if (lock.hasWaiters(notFull)) {
                notFull.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    /** The queue with the next call that can be sent; null if there is none. */
    private @Nullable ArrayDeque<OutboundClientCall> nextQueue(int freeLongPollSlots) {
        if (!priorityCalls.isEmpty()) {
            return priorityCalls;
        }
        if (isPaused) {
            return null;
        }
        if (!parkedLongPolls.isEmpty() && freeLongPollSlots > 0) {
            return parkedLongPolls;
        }
        if (!awaitingSequence.isEmpty() && !sessions.isFull()) {
            return awaitingSequence;
        }
        if (!retries.isEmpty()) {
            return retries;
        }
        return waiting.isEmpty() ? null : waiting;
    }

    /** Tries to assign a sequence number. Parked calls have precedence. */
    private boolean tryAssignSequence(OutboundClientCall clientCall) {
        if (!clientCall.isParked && !awaitingSequence.isEmpty()) {
            return false;
        }
        return sessions.assign(clientCall);
    }

    /** Holds calls back, so that they do not overtake a refused one. The timer's next tick after the pause resumes them. */
    void pause(long nanos) {
        lock.lock();
        try {
            if (!isPaused) {
                isPaused = true;
                pauseEndNanos = System.nanoTime() + nanos;
            }
        } finally {
            lock.unlock();
        }
    }

    /** Puts calls back that could not be sent or have to be repeated. Returns those that can no longer be sent. */
    List<OutboundClientCall> requeue(List<OutboundClientCall> unsent) {
        if (unsent.isEmpty()) {
            return List.of();
        }
        lock.lock();
        try {
            if (closed) {
                return List.copyOf(unsent);
            }
            List<OutboundClientCall> sorted = new ArrayList<>(unsent);
            unsent.forEach(this::addToTotals);
            awaitingSequence.forEach(each -> each.isParked = false);
            for (ArrayDeque<OutboundClientCall> queue : List.of(retries, awaitingSequence, parkedLongPolls)) {
                sorted.addAll(queue);
                queue.clear();
            }
            sorted.sort(Comparator.comparingLong(each -> each.order));
            retries.addAll(sorted);
            stalled = false;
            workAvailable.signal();
            return List.of();
        } finally {
            lock.unlock();
        }
    }

    /** Removes calls whose deadline has passed or that were cancelled. */
    List<OutboundClientCall> removeOverdue(long now) {
        return removeIf(clientCall -> clientCall.isDoneOrExpired(now));
    }

    /** Removes the calls that were never sent. */
    List<OutboundClientCall> removeUnsent() {
        return removeIf(clientCall -> !clientCall.wasSent());
    }

    /** Removes the calls that could only be sent on this connection. */
    List<OutboundClientCall> removePinnedTo(WebSocketClientConnection lostConnection) {
        return removeIf(clientCall -> clientCall.pinnedConnection == lostConnection);
    }

    private List<OutboundClientCall> removeIf(Predicate<OutboundClientCall> filter) {
        lock.lock();
        try {
            if (queuedCalls == 0) {
                return List.of();
            }
            List<OutboundClientCall> removed = new ArrayList<>();
            for (ArrayDeque<OutboundClientCall> each :
                    List.of(priorityCalls, retries, awaitingSequence, parkedLongPolls, waiting)) {
                each.removeIf(clientCall -> filter.test(clientCall) && removed.add(clientCall));
            }
            removed.forEach(this::subtractFromTotals);
            if (!removed.isEmpty()) {
                notFull.signalAll();
            }
            return removed;
        } finally {
            lock.unlock();
        }
    }

    /** Whether any call other than a parked long poll is queued. */
    boolean isBusy() {
        lock.lock();
        try {
            return queuedCalls > parkedLongPolls.size();
        } finally {
            lock.unlock();
        }
    }

    /** The submission index of the next call. */
    long nextOrder() {
        lock.lock();
        try {
            return nextOrder;
        } finally {
            lock.unlock();
        }
    }

    /** Whether a call with a lower submission index is queued, other than a long poll. */
    boolean hasCallBefore(long order) {
        lock.lock();
        try {
            return Stream.of(retries, awaitingSequence, waiting)
                    .flatMap(ArrayDeque::stream)
                    .anyMatch(each -> each.isPromptAndBefore(order));
        } finally {
            lock.unlock();
        }
    }

    /** Accepts no more calls; returns the waiting ones. */
    List<OutboundClientCall> close() {
        lock.lock();
        try {
            closed = true;
            List<OutboundClientCall> all = new ArrayList<>(queuedCalls);
            for (ArrayDeque<OutboundClientCall> each :
                    List.of(priorityCalls, retries, awaitingSequence, parkedLongPolls, waiting)) {
                all.addAll(each);
                each.clear();
            }
            queuedCalls = 0;
            queuedBytes = 0;
            notFull.signalAll();
            workAvailable.signalAll();
            return all;
        } finally {
            lock.unlock();
        }
    }

    private void addToTotals(OutboundClientCall clientCall) {
        queuedCalls++;
        queuedBytes += clientCall.bytes;
    }

    private void subtractFromTotals(OutboundClientCall clientCall) {
        queuedCalls--;
        queuedBytes -= clientCall.bytes;
    }
}
