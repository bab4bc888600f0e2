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
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait to be sent, in the order in which they were made. Thread-safe.
 *
 * <p>The number of calls and their size are limited; at the limit callers block. A call that has to be repeated keeps
 * its place, so it goes before all later calls. Some calls cannot be sent although there is a connection: calls without
 * a number when the session's window is full, and calls that the server may delay when too many of them are in
 * progress. These step aside, so that others can pass.
 */
final class ClientSendQueue {
    /** The maximum calls batched into one frame. */
    private static final int TAKEN_CALLS_MAX = 1024;

    private static final int TAKEN_BYTES_MAX = 64 * 1024;

    private final ClientSessions sessions;
    private final int callsMax;
    private final long bytesMax;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition room = lock.newCondition();
    private final Condition work = lock.newCondition();

    // Guarded by the lock.
    private final ArrayDeque<OutboundClientCall> first = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> again = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> waiting = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> numberless = new ArrayDeque<>();
    private final ArrayDeque<OutboundClientCall> patient = new ArrayDeque<>();
    private int calls;
    private long bytes;
    private long orders;
    private boolean connected;
    /** The last attempt to connect failed, or the connection is lost. */
    private boolean unreachable;

    private boolean urgent;
    /** The maximum number of calls is in flight. */
    private boolean full;

    private boolean closed;

    /** Written under the lock: no waiting call can be sent before a call in flight is answered. */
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
            long end = clientCall.call.deadlineNanos();
            if (waitMax.isPresent()) {
                long most = System.nanoTime() + waitMax.get().toNanos();
                end = most - end < 0 ? most : end;
            }
            while (!closed && !hasCapacity(clientCall)) {
                long left = end - System.nanoTime();
                boolean mayWait = left > 0 && (waitMax.isPresent() || !unreachable);
                if (!mayWait || room.awaitNanos(left) <= 0) {
                    return SynapClientException.of(ClientFault.TOO_MANY_IN_FLIGHT);
                }
            }
            return accept(clientCall, waiting);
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
                    ? accept(clientCall, waiting)
                    : SynapClientException.of(ClientFault.TOO_MANY_IN_FLIGHT);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Like {@link #offer}, but ignores the limit: for the transport's own calls, of which there are few.
     *
     * @param before whether it is sent before all other calls
     */
    @Nullable
    SynapClientException add(OutboundClientCall clientCall, boolean before) {
        lock.lock();
        try {
            return accept(clientCall, before ? first : waiting);
        } finally {
            lock.unlock();
        }
    }

    private boolean hasCapacity(OutboundClientCall clientCall) {
        return calls < callsMax && (bytes + clientCall.bytes <= bytesMax || calls == 0);
    }

    private @Nullable SynapClientException accept(OutboundClientCall clientCall, ArrayDeque<OutboundClientCall> place) {
        if (closed) {
            return SynapClientException.of(ClientFault.CLIENT_CLOSED);
        }
        clientCall.order = orders++;
        place.add(clientCall);
        count(clientCall);
        if (!full) {
            stalled = false;
        }
        if (connected && !stalled) {
            work.signal();
        }
        return null;
    }

    /** Whether the call can be sent directly, because no other call waits. Then it gets its place in the order. */
    boolean pass(OutboundClientCall clientCall) {
        lock.lock();
        try {
            if (closed || urgent || calls > 0) {
                return false;
            }
            clientCall.order = orders++;
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Blocks until a call or a control frame can be sent; false when the backlog is closed. */
    boolean awaitWork() throws InterruptedException {
        lock.lock();
        try {
            while (!closed && !urgent && !(connected && calls > 0 && !stalled)) {
                work.await();
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    /** A control frame must be sent: a ping, or the response to one. */
    void requestControl() {
        lock.lock();
        try {
            urgent = true;
            work.signal();
        } finally {
            lock.unlock();
        }
    }

    /** There is no connection for control frames. */
    void clearControl() {
        lock.lock();
        try {
            urgent = false;
        } finally {
            lock.unlock();
        }
    }

    /** An attempt to connect failed. This also ends the waiting of callers that wait for room. */
    void failedToConnect() {
        lock.lock();
        try {
            unreachable = true;
            room.signalAll();
        } finally {
            lock.unlock();
        }
    }

    void connected(boolean now) {
        lock.lock();
        try {
            connected = now;
            unreachable = !now;
            stalled = false;
            full = false;
            work.signal();
        } finally {
            lock.unlock();
        }
    }

    /** A call in flight was answered or has failed. */
    void moved() {
        if (stalled) {
            lock.lock();
            try {
                stalled = false;
                full = false;
                work.signal();
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Takes calls for one frame.
     *
     * @param taken receives the calls that can be sent on this connection; they get their numbers
     * @param dropped receives the calls that can no longer be sent
     */
    void take(WebSocketClientConnection on, List<OutboundClientCall> taken, List<OutboundClientCall> dropped) {
        lock.lock();
        try {
            urgent = false;
            // Set first, so that an answer that arrives from here on is not missed.
            stalled = true;
            InFlightClientCalls inFlight = on.inFlight;
            int free = inFlight.free();
            int freeWaits = inFlight.freeWaits();
            int size = 0;
            ArrayDeque<OutboundClientCall> source = source(freeWaits);
            while (source != null && taken.size() < Math.min(free, TAKEN_CALLS_MAX)) {
                OutboundClientCall next = source.element();
                if (!taken.isEmpty() && size + next.bytes > TAKEN_BYTES_MAX) {
                    break;
                }
                source.remove();
                if (next.call.isDone() || (next.only != null && next.only != on)) {
                    uncount(next);
                    dropped.add(next);
                } else if (next.call.mayWait() && freeWaits <= 0) {
                    patient.add(next);
                } else if (next.isNumbered() && next.number == 0 && !numbered(next)) {
                    next.stoodAside = true;
                    numberless.add(next);
                } else {
                    uncount(next);
                    taken.add(next);
                    size += next.bytes;
                    freeWaits -= next.call.mayWait() ? 1 : 0;
                }
                source = source(freeWaits);
            }
            full = taken.size() >= free;
            stalled = calls > 0 && (full || source == null);
            if (lock.hasWaiters(room)) {
                room.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    /** The queue with the next call that can be sent; null if there is none. */
    private @Nullable ArrayDeque<OutboundClientCall> source(int freeWaits) {
        if (!first.isEmpty()) {
            return first;
        }
        if (!patient.isEmpty() && freeWaits > 0) {
            return patient;
        }
        if (!numberless.isEmpty() && !sessions.isFull()) {
            return numberless;
        }
        if (!again.isEmpty()) {
            return again;
        }
        return waiting.isEmpty() ? null : waiting;
    }

    /** Calls that stepped aside get their numbers first. */
    private boolean numbered(OutboundClientCall clientCall) {
        if (!clientCall.stoodAside && !numberless.isEmpty()) {
            return false;
        }
        return sessions.assign(clientCall);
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
            unsent.forEach(this::count);
            numberless.forEach(each -> each.stoodAside = false);
            for (ArrayDeque<OutboundClientCall> aside : List.of(again, numberless, patient)) {
                sorted.addAll(aside);
                aside.clear();
            }
            sorted.sort(Comparator.comparingLong(each -> each.order));
            again.addAll(sorted);
            stalled = false;
            work.signal();
            return List.of();
        } finally {
            lock.unlock();
        }
    }

    /** Removes calls whose deadline has passed or that were cancelled. */
    List<OutboundClientCall> overdue(long now) {
        return removeIf(clientCall -> clientCall.isOver(now));
    }

    /** Removes the calls that were never sent. */
    List<OutboundClientCall> unsent() {
        return removeIf(clientCall -> !clientCall.wasSent());
    }

    /** Removes the calls that could only be sent on this connection. */
    List<OutboundClientCall> bound(WebSocketClientConnection gone) {
        return removeIf(clientCall -> clientCall.only == gone);
    }

    private List<OutboundClientCall> removeIf(Predicate<OutboundClientCall> leaves) {
        lock.lock();
        try {
            if (calls == 0) {
                return List.of();
            }
            List<OutboundClientCall> out = new ArrayList<>();
            for (ArrayDeque<OutboundClientCall> each : List.of(first, again, numberless, patient, waiting)) {
                var _ = each.removeIf(clientCall -> leaves.test(clientCall) && out.add(clientCall));
            }
            out.forEach(this::uncount);
            if (!out.isEmpty()) {
                room.signalAll();
            }
            return out;
        } finally {
            lock.unlock();
        }
    }

    /** Whether there are calls that could be sent and answered soon. */
    boolean isBusy() {
        lock.lock();
        try {
            return calls > patient.size();
        } finally {
            lock.unlock();
        }
    }

    /** Accepts no more calls; returns the waiting ones. */
    List<OutboundClientCall> close() {
        lock.lock();
        try {
            closed = true;
            List<OutboundClientCall> all = new ArrayList<>(calls);
            for (ArrayDeque<OutboundClientCall> each : List.of(first, again, numberless, patient, waiting)) {
                all.addAll(each);
                each.clear();
            }
            calls = 0;
            bytes = 0;
            room.signalAll();
            work.signalAll();
            return all;
        } finally {
            lock.unlock();
        }
    }

    private void count(OutboundClientCall clientCall) {
        calls++;
        bytes += clientCall.bytes;
    }

    private void uncount(OutboundClientCall clientCall) {
        calls--;
        bytes -= clientCall.bytes;
    }
}
