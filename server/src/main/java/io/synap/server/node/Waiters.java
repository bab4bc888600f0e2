package io.synap.server.node;

import io.synap.engine.family.Family;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.Bytes;
import io.synap.server.limit.Limit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Clients that wait for a message in a queue or for a new event in a room, in order of arrival. Thread-safe.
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
 */
public final class Waiters {
    /** The approximate memory of waiting for a name, in addition to the name. */
    private static final int NAME_OVERHEAD_BYTES = 256;

    /** The maximum memory of all waiters in bytes. A single command can name hundreds of thousands of rooms. */
    static final long BYTES_MAX = 32L * 1024 * 1024;

    /** Tells which queues have messages; called without a lock. */
    interface Stock {
        /** Whether a queue has a message that can be received. */
        boolean hasReady(int shard, byte[] queue);
    }

    private record Name(Family.Kind kind, Bytes bytes, int shard) {}

    private final Stock stock;

    private final ConcurrentHashMap<Name, ArrayDeque<Waiter>> lists = new ConcurrentHashMap<>();
    /** The number of waiters by shard, so that a change of a shard without waiters costs one read. */
    private final AtomicIntegerArray counts = new AtomicIntegerArray(Slots.SHARDS);

    private final AtomicLong bytes = new AtomicLong();

    Waiters(Stock stock) {
        this.stock = stock;
    }

    /** The number of waiters for names in this shard. */
    public int count(int shard) {
        return counts.get(shard);
    }

    /**
     * Adds a waiter for one name.
     *
     * @param loop runs the attempt
     * @param attempt returns true if it has succeeded; the waiter is then removed
     * @throws SynapException OVERLOADED if the waiters use too much memory
     */
    public Waiter add(Family.Kind kind, long name, int length, Executor loop, BooleanSupplier attempt) {
        return add(kind, List.of(Memory.toArray(name, length)), loop, attempt);
    }

    /** As {@link #add(Family.Kind, long, int, Executor, BooleanSupplier)}, for any of several names. */
    public Waiter add(Family.Kind kind, List<byte[]> names, Executor loop, BooleanSupplier attempt) {
        long more = names.stream()
                .mapToLong(name -> NAME_OVERHEAD_BYTES + name.length)
                .sum();
        if (bytes.addAndGet(more) > BYTES_MAX) {
            bytes.addAndGet(-more);
            throw Limit.WAITING_REQUESTS.refuses(new SynapException(ErrorCode.OVERLOADED));
        }
        Waiter waiter = new Waiter(loop, attempt, more);
        for (byte[] bytes : names) {
            Name name = new Name(kind, Bytes.of(bytes), Slots.shardOf(bytes));
            waiter.names.add(name);
            lists.compute(name, (same, list) -> {
                ArrayDeque<Waiter> waiting = list == null ? new ArrayDeque<>() : list;
                waiting.add(waiter);
                return waiting;
            });
            counts.incrementAndGet(name.shard);
        }
        return waiter;
    }

    /** Called by the engine under the shard's lock. */
    void ready(int shard, Family.Kind kind, byte[] name) {
        if (counts.get(shard) > 0) {
            wake(new Name(kind, Bytes.of(name), shard));
        }
    }

    /** Wakes all waiters for names in a shard. Called under its lock. */
    void wakeAll(int shard) {
        for (Name name : lists.keySet()) {
            if (name.shard == shard) {
                lists.computeIfPresent(name, (same, list) -> {
                    list.forEach(Waiter::wake);
                    return list;
                });
            }
        }
    }

    private void wake(Name name) {
        // Within compute, so that no waiter is added or removed at the same time; waking only adds a task to an event
        // loop.
        lists.computeIfPresent(name, (same, list) -> {
            for (Waiter waiter : list) {
                if (waiter.wake() && name.kind == Family.Kind.QUEUE) {
                    break;
                }
            }
            return list;
        });
    }

    /** Wakes the next waiter after one that left a message. */
    private void wakeBehind(Waiter waiter, Name name) {
        lists.computeIfPresent(name, (same, list) -> {
            boolean behind = false;
            for (Waiter each : list) {
                if (behind && each.wake()) {
                    break;
                }
                behind |= each == waiter;
            }
            return list;
        });
    }

    private void remove(Waiter waiter) {
        bytes.addAndGet(-waiter.bytes);
        for (Name name : waiter.names) {
            lists.computeIfPresent(name, (same, list) -> {
                if (list.remove(waiter)) {
                    counts.decrementAndGet(name.shard);
                }
                return list.isEmpty() ? null : list;
            });
        }
    }

    /** A waiting client. Confined to its event loop, except where noted. */
    public final class Waiter {
        private final Executor loop;
        private final BooleanSupplier attempt;
        private final List<Name> names = new ArrayList<>(1);
        private final long bytes;
        /** Whether an attempt is scheduled on the loop; guarded by this. */
        private boolean woken;

        private boolean over;

        private Waiter(Executor loop, BooleanSupplier attempt, long bytes) {
            this.loop = loop;
            this.attempt = attempt;
            this.bytes = bytes;
        }

        /** Makes an attempt at once; returns whether it has succeeded. */
        public boolean tryNow() {
            if (over) {
                return false;
            }
            if (attempt.getAsBoolean()) {
                // The attempt may have cancelled this waiter.
                cancel();
                return true;
            }
            return false;
        }

        /**
         * Moves to the end of the list, and wakes the first waiter if a message is ready. For waiters that have
         * received something and wait for more. Waiters that make no attempt at once must call this after {@link
         * Waiters#add}.
         */
        public void requeue() {
            for (Name name : names) {
                lists.computeIfPresent(name, (same, list) -> {
                    if (list.remove(this)) {
                        list.add(this);
                    }
                    return list;
                });
                if (name.kind == Family.Kind.QUEUE && stock.hasReady(name.shard, name.bytes.toArray())) {
                    Waiters.this.wake(name);
                }
            }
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
            for (Name name : names) {
                if (name.kind == Family.Kind.QUEUE && count(name.shard) > 0) {
                    Waiters.this.wake(name);
                }
            }
        }

        /** Schedules an attempt on the loop; returns false if one is scheduled already. Thread-safe. */
        private boolean wake() {
            synchronized (this) {
                if (woken) {
                    return false;
                }
                woken = true;
            }
            loop.execute(this::run);
            return true;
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
            for (Name name : names) {
                if (name.kind == Family.Kind.QUEUE && stock.hasReady(name.shard, name.bytes.toArray())) {
                    wakeBehind(this, name);
                }
            }
        }
    }
}
