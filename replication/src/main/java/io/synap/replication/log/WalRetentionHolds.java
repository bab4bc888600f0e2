package io.synap.replication.log;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * The parts of the log that replicas still need, by the name of the replica. Thread-safe. A hold ends when the log
 * after it exceeds a size, so that a replica that never returns cannot fill the disk.
 */
public final class WalRetentionHolds {
    private final Map<String, Long> firstSegmentByReplica = new HashMap<>();
    private volatile long bytesMax;
    private volatile Predicate<String> isAbsent = _ -> false;

    /** The time of the last {@link #hold}. Guarded by this. */
    private OptionalLong lastHoldNanos = OptionalLong.empty();

    WalRetentionHolds(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Sets the maximum size of the log that is retained for a replica. */
    public void setBytesMax(long bytes) {
        bytesMax = bytes;
    }

    /** Retains this segment and all later segments for a replica. Replaces the replica's previous hold. */
    public synchronized void hold(String replica, long segment) {
        firstSegmentByReplica.put(replica, segment);
        lastHoldNanos = OptionalLong.of(System.nanoTime());
    }

    /** Whether another server has begun a full sync or advanced its hold within this time, even if it has disconnected. */
    public synchronized boolean wasHeldWithin(Duration time) {
        return lastHoldNanos.isPresent() && System.nanoTime() - lastHoldNanos.getAsLong() < time.toNanos();
    }

    public synchronized void release(String replica) {
        firstSegmentByReplica.remove(replica);
    }

    /** Sets the check whether a replica has been disconnected for so long that a full disk may end its hold. */
    public void setAbsenceCheck(Predicate<String> check) {
        isAbsent = check;
    }

    /** Ends the holds of absent replicas on segments before this one, and returns the names of those replicas. */
    public synchronized List<String> releaseAbsent(long beforeSegment) {
        List<String> replicas = firstSegmentByReplica.entrySet().stream()
                .filter(hold -> hold.getValue() < beforeSegment && isAbsent.test(hold.getKey()))
                .map(Map.Entry::getKey)
                .toList();
        replicas.forEach(this::release);
        return replicas;
    }

    /**
     * Drops the holds that exceed the size limit, and returns the first segment to retain, or {@code Long.MAX_VALUE} if
     * there is no hold.
     *
     * @param bytesFrom returns the size of the log from a given segment to the end
     */
    synchronized long firstNeededSegment(LongUnaryOperator bytesFrom) {
        firstSegmentByReplica.values().removeIf(segment -> bytesFrom.applyAsLong(segment) > bytesMax);
        return firstSegmentByReplica.values().stream()
                .mapToLong(Long::longValue)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
