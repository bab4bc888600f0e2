package io.synap.server.node;

import io.synap.engine.Engine;
import io.synap.engine.ShardLock;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** What the units of a node share: the token, and how long commands wait for a shard that a script holds. Thread-safe. */
public final class LongHolds {
    private static final long BUSY_MILLIS_DEFAULT = 5000;

    /** See {@link UnitLocks}. */
    final ShardLock token = new ShardLock();

    /** The shards that are held for long; bit i is shard i. */
    final AtomicLong shards = new AtomicLong();

    private final Engine engine;
    private volatile long busyNanos = TimeUnit.MILLISECONDS.toNanos(BUSY_MILLIS_DEFAULT);

    LongHolds(Engine engine) {
        this.engine = engine;
    }

    /** Commands are refused once their shard has been held for this time. */
    public void busyAfter(long millis) {
        busyNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    }

    public boolean isAnyHeld() {
        return shards.get() != 0;
    }

    /** @throws ShardBusyException if one of these shards is held for long; bit i is shard i */
    public void ensureFree(long wanted) {
        long held = shards.get() & wanted;
        if (held != 0) {
            throw busy(Long.numberOfTrailingZeros(held));
        }
    }

    ShardBusyException busy(int shard) {
        ShardLock lock = engine.shard(shard).locking();
        return new ShardBusyException(
                shard, lock.isHeldLong() && System.nanoTime() - lock.longSinceNanos() >= busyNanos);
    }
}
