package io.synap.server.core.durability;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.replica.ReplicaRegistry;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.DataNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs actions when enough replicas have acknowledged a log position. Confined to one event loop; replication threads
 * notify it through that loop's executor, and only while it has waiters.
 */
public final class ReplicaAckBarrier {
    static final int WAITERS_MAX = 65_536;

    private static final Comparator<Waiter> ORDER =
            Comparator.<Waiter>comparingLong(waiter -> waiter.position).thenComparingLong(waiter -> waiter.sequence);

    /** The replica acks that an action needs. */
    private record AckRequirement(int replicas, boolean onDisk) {}

    /** A waiting action. */
    public final class Waiter {
        private final long position;
        private final long sequence;
        private final AckRequirement requirement;
        private final Runnable action;

        private Waiter(long position, AckRequirement requirement, Runnable action) {
            this.position = position;
            this.sequence = nextSequence++;
            this.requirement = requirement;
            this.action = action;
        }

        /** Removes the waiter, so that its action does not run. */
        public void cancel() {
            TreeSet<Waiter> queue = waiters.get(requirement);
            if (queue != null && queue.remove(this)) {
                count--;
                if (queue.isEmpty()) {
                    waiters.remove(requirement);
                }
                hasWaiters = count > 0;
            }
        }
    }

    private final @Nullable ReplicaRegistry replicas;
    private final Executor eventLoop;
    private final Map<AckRequirement, TreeSet<Waiter>> waiters = new HashMap<>();
    private long nextSequence;
    private int count;
    /** Whether there are waiters; read by the threads of replicas. */
    private volatile boolean hasWaiters;
    /** Whether {@link #releaseWaiters} is scheduled. */
    private volatile boolean releaseScheduled;

    public ReplicaAckBarrier(DataNode node, Executor eventLoop) {
        this.replicas = node.replicas();
        this.eventLoop = eventLoop;
        if (replicas != null) {
            replicas.addAckListener(this::wake);
        }
    }

    private void wake() {
        if (hasWaiters && !releaseScheduled) {
            releaseScheduled = true;
            eventLoop.execute(this::releaseWaiters);
        }
    }

    /**
     * The number of connected replicas that have acknowledged a log position.
     *
     * @param onDisk whether they must have synced it to disk; otherwise applying it in memory is enough
     */
    public int ackCount(long position, boolean onDisk) {
        return replicas == null ? 0 : replicas.countAcknowledged(position, onDisk);
    }

    /** The number of waiting actions. */
    int count() {
        return count;
    }

    /** @throws SynapException OVERLOADED if too many actions wait */
    public void ensureCapacity() {
        if (count >= WAITERS_MAX) {
            throw LimitHitCounter.WAITING_REQUESTS.recordRefusal(new SynapException(
                    ErrorCode.OVERLOADED, "too many requests wait for replicas; retry later, or with fewer replicas"));
        }
    }

    /**
     * Runs the action asynchronously on this event loop, once enough replicas have acknowledged the log position. There
     * is no timeout; the caller cancels the waiter.
     */
    public Waiter await(long position, int requiredAcks, boolean onDisk, Runnable action) {
        Waiter waiter = new Waiter(position, new AckRequirement(requiredAcks, onDisk), action);
        waiters.computeIfAbsent(waiter.requirement, requirement -> new TreeSet<>(ORDER))
                .add(waiter);
        count++;
        hasWaiters = true;
        if (replicas != null) {
            replicas.requestReplication(position, onDisk);
        }
        // The replicas may have acknowledged the position just before the waiter was added.
        if (ackCount(position, onDisk) >= requiredAcks) {
            wake();
        }
        return waiter;
    }

    private void releaseWaiters() {
        releaseScheduled = false;
        List<Waiter> released = new ArrayList<>();
        waiters.forEach((requirement, queue) -> {
            for (Waiter next : queue) {
                if (ackCount(next.position, requirement.onDisk) < requirement.replicas) {
                    break;
                }
                released.add(next);
            }
        });
        for (Waiter waiter : released) {
            waiter.cancel();
        }
        released.forEach(waiter -> waiter.action.run());
    }
}
