package io.synap.server.node;

import io.synap.engine.Engine;
import io.synap.engine.ShardLock;
import java.util.concurrent.TimeUnit;

/** What the units of a node share: the token, and how long commands wait for a shard that a script holds. Thread-safe. */
public final class LongHolds {
    private static final long BUSY_MILLIS_DEFAULT = 5000;

    /** See {@link UnitLocks}. */
    final ShardLock token = new ShardLock();

    private final Engine engine;
    private volatile long busyNanos = TimeUnit.MILLISECONDS.toNanos(BUSY_MILLIS_DEFAULT);

    LongHolds(Engine engine) {
        this.engine = engine;
    }

    /** Commands are refused once their shard has been held for this time. */
    public void busyAfter(long millis) {
        busyNanos = TimeUnit.MILLISECONDS.toNanos(millis);
    }

    ShardBusyException busy(int shard) {
        ShardLock lock = engine.shard(shard).locking();
        return new ShardBusyException(
                shard, lock.isHeldLong() && System.nanoTime() - lock.longSinceNanos() >= busyNanos);
    }
}
