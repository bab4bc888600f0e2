package io.synap.server.node;

import io.synap.engine.family.Family;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.Bytes;
import io.synap.server.limit.Limit;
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
public final class Waiters {
    /** The approximate memory of waiting for a name, in addition to the name. */
    private static final int NAME_OVERHEAD_BYTES = 256;

    /** The maximum memory of all waiters in bytes. A single command can name hundreds of thousands of rooms. */
    static final long BYTES_MAX = 32L * 1024 * 1024;

    /** How many waiters of a queue are woken in a row at most; each of them wakes another if messages are left. */
    static final int WOKEN_MAX = 64;

    /** Tells which queues have messages; called without a lock. */
    interface Stock {
        /** Whether a queue has a message that can be received. */
        boolean hasReady(int shard, byte[] queue);
    }

    /** @param sorted whether the waiters for a key want a sorted set, not a list */
    private record Name(Family.Kind kind, Bytes bytes, int shard, int database, boolean sorted) {
        /** Only keys have a database here. The waiters of a room are all woken anyway, and each looks into its own database. */
        Name {
            database = kind == Family.Kind.KEY ? database : 0;
        }
    }

    /** A waiter in the wait queue of one name. Its links are guarded by the name's entry in the map. */
    private static final class Place {
        final Name name;
        final Waiter waiter;

        @Nullable
        Place before;

        @Nullable
        Place behind;

        Place(Name name, Waiter waiter) {
            this.name = name;
            this.waiter = waiter;
        }
    }

    /** The waiters for one name, linked so that each can leave without a search. Guarded by its entry in the map. */
    private static final class Line {
        @Nullable
        Place first;

        @Nullable
        Place last;

        /** While the waiters for a key take its new elements: what runs after that. Otherwise null. */
        @Nullable
        List<Runnable> afterServing;

        Line add(Place place) {
            link(last, place);
            link(place, null);
            return this;
        }

        /** Returns null if nobody is left. */
        @Nullable
        Line remove(Place place) {
            link(place.before, place.behind);
            return first == null ? null : this;
        }

        private void link(@Nullable Place before, @Nullable Place behind) {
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

    private final Stock stock;

    private final ConcurrentHashMap<Name, Line> lines = new ConcurrentHashMap<>();
    /** The number of waiters by shard, so that a change of a shard without waiters costs one read. */
    private final AtomicIntegerArray counts = new AtomicIntegerArray(Slots.SHARDS);

    private final AtomicLong bytes = new AtomicLong();
    /** The number of lines whose waiters are taking new elements. */
    private final AtomicInteger serving = new AtomicInteger();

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
        return add(kind, 0, false, names, loop, attempt);
    }

    /**
     * As {@link #add(Family.Kind, List, Executor, BooleanSupplier)}, for names in a database.
     *
     * @param sorted whether it waits for keys to be sorted sets, not lists
     */
    public Waiter add(
            Family.Kind kind,
            int database,
            boolean sorted,
            List<byte[]> names,
            Executor loop,
            BooleanSupplier attempt) {
        long more = names.stream()
                .mapToLong(name -> NAME_OVERHEAD_BYTES + name.length)
                .sum();
        if (bytes.addAndGet(more) > BYTES_MAX) {
            bytes.addAndGet(-more);
            throw Limit.WAITING_REQUESTS.refuses(new SynapException(ErrorCode.OVERLOADED));
        }
        Waiter waiter = new Waiter(loop, attempt, more);
        for (byte[] bytes : names) {
            Name name = new Name(kind, Bytes.of(bytes), Slots.shardOf(bytes), database, sorted);
            Place place = new Place(name, waiter);
            waiter.places.add(place);
            lines.compute(name, (same, line) -> (line == null ? new Line() : line).add(place));
            counts.incrementAndGet(name.shard);
        }
        return waiter;
    }

    /** Called by the engine under the shard's lock. */
    void ready(int shard, int database, Family.Kind kind, byte[] name) {
        if (counts.get(shard) > 0) {
            wake(new Name(kind, Bytes.of(name), shard, database, false));
            if (kind == Family.Kind.KEY) {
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
                    new Name(Family.Kind.KEY, Bytes.of(key), Slots.shardOf(key), database, i > 0),
                    line -> added[0] = line.afterServing != null && line.afterServing.add(action));
        }
        return added[0];
    }

    private void beginServing(Line line) {
        Waiter first = Objects.requireNonNull(line.first).waiter;
        // Other clients must not wait for a script that holds none of their keys.
        if (line.afterServing == null && !first.isPostponed) {
            line.afterServing = new ArrayList<>(0);
            serving.incrementAndGet();
        }
        var _ = first.wake();
    }

    private void endServing(Line line) {
        List<Runnable> actions = line.afterServing;
        if (actions != null) {
            line.afterServing = null;
            serving.decrementAndGet();
            actions.forEach(Runnable::run);
        }
    }

    /** Wakes all waiters for names in a shard. Called under its lock. */
    void wakeAll(int shard) {
        for (Name name : lines.keySet()) {
            if (name.shard == shard) {
                wake(name, line -> wakeEach(line.first));
            }
        }
    }

    /** Wakes the waiters for all keys. */
    void wakeForKeys() {
        lines.keySet().stream().filter(name -> name.kind == Family.Kind.KEY).forEach(this::wake);
    }

    private void wake(Name name) {
        switch (name.kind) {
            case QUEUE -> wake(name, line -> wakeOne(line.first));
            case KEY -> wake(name, this::beginServing);
            default -> wake(name, line -> wakeEach(line.first));
        }
    }

    private void wake(Name name, Consumer<Line> waking) {
        // Within compute, so that no waiter is added or removed at the same time; waking only adds a task to an event
        // loop.
        lines.computeIfPresent(name, (same, line) -> {
            waking.accept(line);
            return line;
        });
    }

    private static void wakeEach(@Nullable Place first) {
        for (Place place = first; place != null; place = place.behind) {
            var _ = place.waiter.wake();
        }
    }

    private static void wakeOne(@Nullable Place first) {
        Place place = first;
        for (int woken = 0; woken < WOKEN_MAX && place != null && !place.waiter.wake(); woken++) {
            place = place.behind;
        }
    }

    private void remove(Waiter waiter) {
        bytes.addAndGet(-waiter.bytes);
        for (Place place : waiter.places) {
            lines.computeIfPresent(place.name, (same, line) -> leave(line, place));
            counts.decrementAndGet(place.name.shard);
        }
    }

    private @Nullable Line leave(Line line, Place place) {
        Line left = line.remove(place);
        if (left == null) {
            endServing(line);
        } else if (place.name.kind == Family.Kind.KEY && place.before == null) {
            var _ = Objects.requireNonNull(place.behind).waiter.wake();
        }
        return left;
    }

    /** A waiting client. Confined to its event loop, except where noted. */
    public final class Waiter {
        private final Executor loop;
        private final BooleanSupplier attempt;
        private final List<Place> places = new ArrayList<>(1);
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
         * Waiters#add}.
         */
        public void requeue() {
            for (Place place : places) {
                Name name = place.name;
                if (!over) {
                    lines.computeIfPresent(name, (same, line) -> {
                        var _ = line.remove(place);
                        return line.add(place);
                    });
                }
                if (name.kind == Family.Kind.QUEUE && stock.hasReady(name.shard, name.bytes.toArray())) {
                    Waiters.this.wake(name);
                }
            }
        }

        /** Makes an attempt in a later turn of its loop. */
        public void trySoon() {
            var _ = wake();
        }

        /** Whether no other waiter is before this one for the name with this index. */
        public boolean isFirst(int index) {
            Place place = places.get(index);
            boolean[] first = {false};
            Waiters.this.wake(place.name, line -> first[0] = place.before == null);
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
            for (Place place : places) {
                Name name = place.name;
                if (name.kind == Family.Kind.QUEUE && count(name.shard) > 0) {
                    Waiters.this.wake(name);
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
            for (Place place : places) {
                Name name = place.name;
                if (name.kind == Family.Kind.QUEUE
                        && !isPostponed
                        && stock.hasReady(name.shard, name.bytes.toArray())) {
                    Waiters.this.wake(name, _ -> wakeOne(place.behind));
                } else if (name.kind == Family.Kind.KEY) {
                    Waiters.this.wake(name, line -> {
                        if (place.before == null && (isPostponed || !isWoken())) {
                            endServing(line);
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
