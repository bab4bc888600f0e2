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
 * Runs actions when enough replicas have everything before a log position. Confined to one event loop; the threads of
 * replicas call it through that loop's executor, and only while something waits.
 */
public final class ReplicaAckBarrier {
    static final int WAITERS_MAX = 65_536;

    private static final Comparator<Waiter> ORDER =
            Comparator.<Waiter>comparingLong(each -> each.position).thenComparingLong(each -> each.number);

    /** The replica acks that an action needs. */
    private record AckRequirement(int replicas, boolean onDisk) {}

    /** A waiting action. */
    public final class Waiter {
        private final long position;
        private final long number;
        private final AckRequirement level;
        private final Runnable release;

        private Waiter(long position, AckRequirement level, Runnable release) {
            this.position = position;
            this.number = numbers++;
            this.level = level;
            this.release = release;
        }

        /** The action does not run any more. */
        public void cancel() {
            TreeSet<Waiter> same = waiters.get(level);
            if (same != null && same.remove(this)) {
                count--;
                if (same.isEmpty()) {
                    waiters.remove(level);
                }
                waiting = count > 0;
            }
        }
    }

    private final @Nullable ReplicaRegistry replicas;
    private final Executor eventLoop;
    private final Map<AckRequirement, TreeSet<Waiter>> waiters = new HashMap<>();
    private long numbers;
    private int count;
    /** Whether there are waiters; read by the threads of replicas. */
    private volatile boolean waiting;
    /** Whether {@link #release} is going to run. */
    private volatile boolean woken;

    public ReplicaAckBarrier(DataNode node, Executor eventLoop) {
        this.replicas = node.replicas();
        this.eventLoop = eventLoop;
        if (replicas != null) {
            replicas.onConfirmed(this::wake);
        }
    }

    private void wake() {
        if (waiting && !woken) {
            woken = true;
            eventLoop.execute(this::release);
        }
    }

    /**
     * The number of connected replicas that have acked a log position.
     *
     * @param onDisk whether they must have it on disk; otherwise in their state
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
            throw LimitHitCounter.WAITING_REQUESTS.refuses(new SynapException(
                    ErrorCode.OVERLOADED, "too many requests wait for replicas; retry later, or with fewer replicas"));
        }
    }

    /**
     * Runs the action on this event loop, later, once so many replicas have everything before the log position. Without
     * them it waits until it is cancelled.
     */
    public Waiter await(long position, int wanted, boolean onDisk, Runnable release) {
        Waiter waiter = new Waiter(position, new AckRequirement(wanted, onDisk), release);
        waiters.computeIfAbsent(waiter.level, level -> new TreeSet<>(ORDER)).add(waiter);
        count++;
        waiting = true;
        if (replicas != null) {
            replicas.want(position, onDisk);
        }
        // They may have confirmed it just before the waiter was added.
        if (ackCount(position, onDisk) >= wanted) {
            wake();
        }
        return waiter;
    }

    private void release() {
        woken = false;
        List<Waiter> released = new ArrayList<>();
        waiters.forEach((level, same) -> {
            for (Waiter next : same) {
                if (ackCount(next.position, level.onDisk) < level.replicas) {
                    break;
                }
                released.add(next);
            }
        });
        for (Waiter each : released) {
            each.cancel();
        }
        released.forEach(each -> each.release.run());
    }
}
