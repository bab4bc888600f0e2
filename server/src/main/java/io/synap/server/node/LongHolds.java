package io.synap.server.node;

import io.synap.engine.Engine;
import io.synap.engine.ShardLock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The shards that scripts hold for long, and what waits for them. Thread-safe. In a set of shards, bit i is shard i. */
public final class LongHolds {
    private static final long BUSY_MILLIS_DEFAULT = 5000;

    private record Waiter(int shard, Runnable action) {}

    /** See {@link UnitLocks}. */
    final ShardLock token = new ShardLock();

    private final Engine engine;
    /** Guarded by this. At most one for each request, blocked command and subscription. */
    private final List<Waiter> waiters = new ArrayList<>();
    /** Written under the lock of this. */
    private volatile long shards;

    private volatile long busyNanos = TimeUnit.MILLISECONDS.toNanos(BUSY_MILLIS_DEFAULT);

    LongHolds(Engine engine) {
        this.engine = engine;
    }

    /** Commands are refused once their shard has been held for this time. */
    public void busyAfter(long millis) {
        busyNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    }

    public boolean isAnyHeld() {
        return shards != 0;
    }

    /** @throws ShardBusyException if one of these shards is held for long */
    public void ensureFree(long wanted) {
        long held = shards & wanted;
        if (held != 0) {
            throw busy(Long.numberOfTrailingZeros(held));
        }
    }

    ShardBusyException busy(int shard) {
        ShardLock lock = engine.shard(shard).locking();
        long held = lock.isHeldLong() ? System.nanoTime() - lock.longSinceNanos() : -1;
        return new ShardBusyException(this, shard, busyNanos - held);
    }

    void hold(long more) {
        if ((more & ~shards) != 0) {
            synchronized (this) {
                shards |= more;
            }
        }
    }

    /** @param unlock releases the locks */
    void release(long ended, Runnable unlock) {
        List<Waiter> woken;
        synchronized (this) {
            shards &= ~ended;
            unlock.run();
            woken = waiters.stream()
                    .filter(each -> (ended & 1L << each.shard) != 0)
                    .toList();
            waiters.removeIf(each -> (ended & 1L << each.shard) != 0);
        }
        woken.forEach(each -> each.action.run());
    }

    void whenFree(int shard, Runnable action) {
        synchronized (this) {
            if ((shards & 1L << shard) != 0) {
                waiters.add(new Waiter(shard, action));
                return;
            }
        }
        action.run();
    }
}
