package io.synap.server.core.node;

import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RetainedHeapLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Blocked clients that wait for a message in a queue, a new event in a room or an element of a key, in order of
 * arrival. Thread-safe.
 *
 * <p>On an event loop: make an attempt; if there is nothing, {@link #add} it and call {@link Waiter#tryNow}, because a
 * message may have arrived in between. From then on the attempt runs on that loop each time something is ready,
 * until it succeeds or the waiter is cancelled. The caller must cancel it after a timeout or when the client
 * disconnects.
 *
 * <p>A message in a queue wakes the waiter that has waited longest. If its attempt succeeds, the next one is woken,
 * until one finds nothing. An event in a room wakes all its waiters. A client that does not wait may receive a
 * message before the woken waiter, which then keeps its place. A waiter that has its maximum number of messages is
 * skipped.
 *
 * <p>Keys are served strictly in order: only the first waiter of a wait queue is woken and may take from the key, and
 * it wakes the next one when it leaves. Clients that do not wait can let the wait queue go first, see
 * {@link #afterServing}.
 */
public final class BlockedClientRegistry {
    /** The approximate memory of waiting for a name, in addition to the name. */
    private static final int NAME_OVERHEAD_BYTES = 256;

    /** The maximum memory of all waiters in bytes. A single command can name hundreds of thousands of rooms. */
    static final long BYTES_MAX = RetainedHeapLimit.scaled(32L << 20);

    /** The limit of a queue's waiters woken in a row; each of them wakes another if messages are left. */
    static final int WOKEN_MAX = 64;

    /** Tells which queues have messages; called without a lock. */
    interface ReadyCheck {
        /** Whether a queue has a message that can be received. */
        boolean hasReady(int shard, byte[] queue);
    }

    /** @param sorted whether the waiters for a key want a sorted set, not a list */
    private record Name(DataTypeStore.Kind kind, Bytes bytes, int shard, int database, boolean sorted) {
        /** Only keys have a database here. The waiters of a room are all woken anyway, and each looks into its own database. */
        Name {
            database = kind == DataTypeStore.Kind.KEY ? database : 0;
        }
    }

    /** A waiter in the wait queue of one name. Its links are guarded by the name's entry in the map. */
    private static final class WaitQueueEntry {
        final Name name;
        final Waiter waiter;

        @Nullable
        WaitQueueEntry before;

        @Nullable
        WaitQueueEntry behind;

        WaitQueueEntry(Name name, Waiter waiter) {
            this.name = name;
            this.waiter = waiter;
        }
    }

    /** The waiters for one name, linked so that each can leave without a search. Guarded by its entry in the map. */
    private static final class WaitQueue {
        @Nullable
        WaitQueueEntry first;

        @Nullable
        WaitQueueEntry last;

        /** While the waiters for a key take its new elements: what runs after that. Otherwise null. */
        @Nullable
        List<Runnable> afterServing;

        WaitQueue add(WaitQueueEntry place) {
            link(last, place);
            link(place, null);
            return this;
        }

        /** Returns null if nobody is left. */
        @Nullable
        WaitQueue remove(WaitQueueEntry place) {
            link(place.before, place.behind);
            return first == null ? null : this;
        }

        private void link(@Nullable WaitQueueEntry before, @Nullable WaitQueueEntry behind) {
            if (before == null) {
                first = behind;
            } else {
                before.behind = behind;
            }
            if (behind == null) {
                last = before;
            } else {
                behind.before = before;
            }
        }
    }

    private final ReadyCheck readyCheck;

    private final ConcurrentHashMap<Name, WaitQueue> waitQueues = new ConcurrentHashMap<>();
    /** The number of waiters by shard, so that a change of a shard without waiters costs one read. */
    private final AtomicIntegerArray counts = new AtomicIntegerArray(HashSlots.SHARDS);

    private final AtomicLong bytes = new AtomicLong();
    /** The number of lines whose waiters are taking new elements. */
    private final AtomicInteger serving = new AtomicInteger();

    BlockedClientRegistry(ReadyCheck readyCheck) {
        this.readyCheck = readyCheck;
    }

    /** The number of waiters for names in this shard. */
    public int count(int shard) {
        return counts.get(shard);
    }

    /**
     * Adds a waiter for any of several names.
     *
     * @param loop runs the attempt
     * @param attempt returns true if it has succeeded; the waiter is then removed
     * @throws SynapException OVERLOADED if the waiters use too much memory
     */
    public Waiter add(DataTypeStore.Kind kind, List<byte[]> names, Executor loop, BooleanSupplier attempt) {
        return add(kind, 0, false, names, 0, loop, attempt);
    }

    /**
     * As {@link #add(DataTypeStore.Kind, List, Executor, BooleanSupplier)}, for names in a database.
     *
     * @param sorted whether it waits for keys to be sorted sets, not lists
     * @param keptBytes the heap that the caller keeps while it waits
     */
    public Waiter add(
            DataTypeStore.Kind kind,
            int database,
            boolean sorted,
            List<byte[]> names,
            long keptBytes,
            Executor loop,
            BooleanSupplier attempt) {
        long more = keptBytes
                + names.stream()
                        .mapToLong(name -> NAME_OVERHEAD_BYTES + name.length)
                        .sum();
        if (bytes.addAndGet(more) > BYTES_MAX) {
            bytes.addAndGet(-more);
            throw LimitHitCounter.WAITING_REQUESTS.refuses(new SynapException(ErrorCode.OVERLOADED));
        }
        Waiter waiter = new Waiter(loop, attempt, more);
        for (byte[] bytes : names) {
            Name name = new Name(kind, Bytes.of(bytes), HashSlots.shardOf(bytes), database, sorted);
            WaitQueueEntry place = new WaitQueueEntry(name, waiter);
            waiter.places.add(place);
            waitQueues.compute(name, (same, waitQueue) -> (waitQueue == null ? new WaitQueue() : waitQueue).add(place));
            counts.incrementAndGet(name.shard);
        }
        return waiter;
    }

    /** Called by the engine under the shard's lock. */
    void ready(int shard, int database, DataTypeStore.Kind kind, byte[] name) {
        if (counts.get(shard) > 0) {
            wake(new Name(kind, Bytes.of(name), shard, database, false));
            if (kind == DataTypeStore.Kind.KEY) {
                wake(new Name(kind, Bytes.of(name), shard, database, true));
            }
        }
    }

    /** Whether the waiters of some key are taking new elements. */
    public boolean isServing() {
        return serving.get() > 0;
    }

    /**
     * If the waiters of a key are taking new elements, returns true and runs the action once after that, on any thread. It must only
     * add a task to an event loop.
     */
    public boolean afterServing(int database, byte[] key, Runnable action) {
        boolean[] added = {false};
        for (int i = 0; i < 2 && !added[0]; i++) {
            wake(
                    new Name(DataTypeStore.Kind.KEY, Bytes.of(key), HashSlots.shardOf(key), database, i > 0),
                    waitQueue -> added[0] = waitQueue.afterServing != null && waitQueue.afterServing.add(action));
        }
        return added[0];
    }

    private void beginServing(WaitQueue waitQueue) {
        Waiter first = Objects.requireNonNull(waitQueue.first).waiter;
        // Other clients must not wait for a script that holds none of their keys.
        if (waitQueue.afterServing == null && !first.isPostponed) {
            waitQueue.afterServing = new ArrayList<>(0);
            serving.incrementAndGet();
        }
        var _ = first.wake();
    }

    private void endServing(WaitQueue waitQueue) {
        List<Runnable> actions = waitQueue.afterServing;
        if (actions != null) {
            waitQueue.afterServing = null;
            serving.decrementAndGet();
            actions.forEach(Runnable::run);
        }
    }

    /** Wakes all waiters for names in a shard. Called under its lock. */
    void wakeAll(int shard) {
        for (Name name : waitQueues.keySet()) {
            if (name.shard == shard) {
                wake(name, waitQueue -> wakeEach(waitQueue.first));
            }
        }
    }

    /** Wakes the waiters for all keys. */
    void wakeForKeys() {
        waitQueues.keySet().stream()
                .filter(name -> name.kind == DataTypeStore.Kind.KEY)
                .forEach(this::wake);
    }

    /** Wakes the waiters for all rooms. */
    void wakeForRooms() {
        waitQueues.keySet().stream()
                .filter(name -> name.kind == DataTypeStore.Kind.ROOM)
                .forEach(this::wake);
    }

    private void wake(Name name) {
        switch (name.kind) {
            case QUEUE -> wake(name, waitQueue -> wakeOne(waitQueue.first));
            case KEY -> wake(name, this::beginServing);
            default -> wake(name, waitQueue -> wakeEach(waitQueue.first));
        }
    }

    private void wake(Name name, Consumer<WaitQueue> waking) {
        // Within compute, so that no waiter is added or removed at the same time; waking only adds a task to an event
        // loop.
        waitQueues.computeIfPresent(name, (same, waitQueue) -> {
            waking.accept(waitQueue);
            return waitQueue;
        });
    }

    private static void wakeEach(@Nullable WaitQueueEntry first) {
        for (WaitQueueEntry place = first; place != null; place = place.behind) {
            var _ = place.waiter.wake();
        }
    }

    private static void wakeOne(@Nullable WaitQueueEntry first) {
        WaitQueueEntry place = first;
        for (int woken = 0; woken < WOKEN_MAX && place != null && !place.waiter.wake(); woken++) {
            place = place.behind;
        }
    }

    private void remove(Waiter waiter) {
        bytes.addAndGet(-waiter.bytes);
        for (WaitQueueEntry place : waiter.places) {
            waitQueues.computeIfPresent(place.name, (same, waitQueue) -> leave(waitQueue, place));
            counts.decrementAndGet(place.name.shard);
        }
    }

    private @Nullable WaitQueue leave(WaitQueue waitQueue, WaitQueueEntry place) {
        WaitQueue left = waitQueue.remove(place);
        if (left == null) {
            endServing(waitQueue);
        } else if (place.name.kind == DataTypeStore.Kind.KEY && place.before == null) {
            var _ = Objects.requireNonNull(place.behind).waiter.wake();
        }
        return left;
    }

    /** A waiting client. Confined to its event loop, except where noted. */
    public final class Waiter {
        private final Executor loop;
        private final BooleanSupplier attempt;
        private final List<WaitQueueEntry> places = new ArrayList<>(1);
        private final long bytes;
        /** Whether an attempt is scheduled on the loop; guarded by this. */
        private boolean woken;

        private boolean over;
        /** Whether the last attempt has found its shard held by a script. The others in its wait queue would too. */
        private volatile boolean isPostponed;

        private Waiter(Executor loop, BooleanSupplier attempt, long bytes) {
            this.loop = loop;
            this.attempt = attempt;
            this.bytes = bytes;
        }

        /** Makes an attempt at once; returns whether it has succeeded. After a {@link ShardBusyException} it is repeated later. */
        public boolean tryNow() {
            if (over) {
                return false;
            }
            isPostponed = false;
            try {
                if (!attempt.getAsBoolean()) {
                    return false;
                }
            } catch (ShardBusyException busy) {
                isPostponed = true;
                if (markWoken()) {
                    busy.whenFree(loop, this::run);
                }
                return false;
            }
            // The attempt may have cancelled this waiter.
            cancel();
            return true;
        }

        /**
         * Moves to the end of the list, and wakes the first waiter if a message is ready. For waiters that have
         * received something and wait for more. Waiters that make no attempt at once must call this after {@link
         * BlockedClientRegistry#add}.
         */
        public void requeue() {
            for (WaitQueueEntry place : places) {
                Name name = place.name;
                if (!over) {
                    waitQueues.computeIfPresent(name, (same, waitQueue) -> {
                        var _ = waitQueue.remove(place);
                        return waitQueue.add(place);
                    });
                }
                if (name.kind == DataTypeStore.Kind.QUEUE && readyCheck.hasReady(name.shard, name.bytes.toArray())) {
                    BlockedClientRegistry.this.wake(name);
                }
            }
        }

        /** Makes an attempt in a later turn of its loop. */
        public void trySoon() {
            var _ = wake();
        }

        /** Whether no other waiter is before this one for the name with this index. */
        public boolean isFirst(int index) {
            WaitQueueEntry place = places.get(index);
            boolean[] first = {false};
            BlockedClientRegistry.this.wake(place.name, waitQueue -> first[0] = place.before == null);
            return first[0];
        }

        /** Stops waiting; has no effect the second time. */
        public void cancel() {
            if (!over) {
                end();
            }
        }

        private void end() {
            over = true;
            remove(this);
            // There may be more messages, or this waiter was woken for one that it does not take now.
            for (WaitQueueEntry place : places) {
                Name name = place.name;
                if (name.kind == DataTypeStore.Kind.QUEUE && count(name.shard) > 0) {
                    BlockedClientRegistry.this.wake(name);
                }
            }
        }

        /** Schedules an attempt on the loop; returns false if one is scheduled already. Thread-safe. */
        private boolean wake() {
            boolean first = markWoken();
            if (first) {
                loop.execute(this::run);
            }
            return first;
        }

        private synchronized boolean markWoken() {
            boolean first = !woken;
            woken = true;
            return first;
        }

        private void run() {
            synchronized (this) {
                woken = false;
            }
            if (!tryNow() && !over) {
                passOn();
            }
        }

        private void passOn() {
            for (WaitQueueEntry place : places) {
                Name name = place.name;
                if (name.kind == DataTypeStore.Kind.QUEUE
                        && !isPostponed
                        && readyCheck.hasReady(name.shard, name.bytes.toArray())) {
                    BlockedClientRegistry.this.wake(name, _ -> wakeOne(place.behind));
                } else if (name.kind == DataTypeStore.Kind.KEY) {
                    BlockedClientRegistry.this.wake(name, waitQueue -> {
                        if (place.before == null && (isPostponed || !isWoken())) {
                            endServing(waitQueue);
                        }
                    });
                }
            }
        }

        private synchronized boolean isWoken() {
            return woken;
        }
    }
}
