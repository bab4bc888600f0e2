package io.synap.replication.log;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;

/**
 * The parts of the log that replicas still need, by the name of the replica. Thread-safe. A hold ends when the log
 * after it exceeds a size, so that a replica that never returns cannot fill the disk.
 */
public final class WalRetentionHolds {
    private final Map<String, Long> segments = new HashMap<>();
    private volatile long bytesMax;

    /** The time of the last {@link #hold}. Guarded by this. */
    private OptionalLong heldNanos = OptionalLong.empty();

    WalRetentionHolds(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Changes the size of the log up to which segments are kept for replicas. */
    public void limit(long bytes) {
        bytesMax = bytes;
    }

    /** Keeps the segments from this one on, in place of what was kept for the same replica. */
    public synchronized void hold(String copy, long segment) {
        segments.put(copy, segment);
        heldNanos = OptionalLong.of(System.nanoTime());
    }

    /** Whether another server has begun a full sync or advanced its hold within this time, even if it has disconnected. */
    public synchronized boolean wasHeldWithin(Duration time) {
        return heldNanos.isPresent() && System.nanoTime() - heldNanos.getAsLong() < time.toNanos();
    }

    public synchronized void release(String copy) {
        segments.remove(copy);
    }

    /**
     * The first segment that must stay; the maximum value if there is none.
     *
     * @param bytesFrom the size of the log from a segment on
     */
    synchronized long firstNeeded(LongUnaryOperator bytesFrom) {
        segments.values().removeIf(segment -> bytesFrom.applyAsLong(segment) > bytesMax);
        return segments.values().stream().mapToLong(Long::longValue).min().orElse(Long.MAX_VALUE);
    }
}
