package io.synap.server.core.topology;

import io.synap.protocol.HashSlots;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;

/**
 * Lets the blocking commands on a shard finish before its cutover, because they write in several steps. Thread-safe. Its
 * methods block, so event loops must not call them.
 */
public final class CutoverGate {
    /** Must be closed by the thread that has acquired it. */
    @FunctionalInterface
    public interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    /** After this time the cutover starts anyway, so that a long upload cannot prevent it. */
    private static final long DRAIN_SECONDS_MAX = 2;

    private final List<ReentrantReadWriteLock> locks =
            Stream.generate(ReentrantReadWriteLock::new).limit(HashSlots.SHARDS).toList();

    /** Admits a command. It waits while a cutover starts, so the caller must then check that the shard is served. */
    public Permit enter(int shard) {
        Lock lock = locks.get(shard).readLock();
        lock.lock();
        return lock::unlock;
    }

    /** Waits for the running commands, and admits no further ones until the permit is closed. */
    public Permit drain(int shard) throws InterruptedException {
        Lock lock = locks.get(shard).writeLock();
        return lock.tryLock(DRAIN_SECONDS_MAX, TimeUnit.SECONDS) ? lock::unlock : () -> {};
    }
}
