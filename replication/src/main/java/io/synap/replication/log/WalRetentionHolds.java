package io.synap.replication.log;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * The parts of the log that replicas still need, by the name of the replica. Thread-safe. A hold ends when the log
 * after it exceeds a size, so that a replica that never returns cannot fill the disk.
 *
 * <p>A copy of much data can take longer than that size lasts, and would then start over for ever. Its hold is therefore
 * <em>extended</em> for a limited time, in which it ends only when its log is also larger than the spare disk space. An extended
 * hold thus takes up to half of the space that would be spare without it.
 */
public final class WalRetentionHolds {
    /** The extension for a server that keeps showing that it is catching up. */
    public static final Duration RENEWED_EXTENSION = Duration.ofMinutes(1);

    private final Map<String, Long> firstSegmentByReplica = new HashMap<>();

    /** The {@link System#nanoTime} until which each extended hold is extended. Guarded by this. */
    private final Map<String, Long> extensionEndByReplica = new HashMap<>();

    private volatile long bytesMax;
    private volatile LongSupplier spareDiskBytes = () -> 0;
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

    /** Sets the source of the free disk space that nothing else needs, which limits extended holds. */
    public void setSpareDiskBytes(LongSupplier bytes) {
        spareDiskBytes = bytes;
    }

    /** Retains this segment and all later segments for a replica. Replaces the replica's previous hold. */
    public synchronized void hold(String replica, long segment) {
        firstSegmentByReplica.put(replica, segment);
        lastHoldNanos = OptionalLong.of(System.nanoTime());
    }

    /** Extends a replica's hold, if it has one, for this time from now. Replaces an earlier extension. */
    public synchronized void extend(String replica, Duration time) {
        if (firstSegmentByReplica.containsKey(replica)) {
            extensionEndByReplica.put(replica, System.nanoTime() + time.toNanos());
        }
    }

    /** Like {@link #extend}, but keeps an extension that lasts longer. */
    public synchronized void extendAtLeast(String replica, Duration time) {
        if (remainingExtensionNanos(replica) < time.toNanos()) {
            extend(replica, time);
        }
    }

    public synchronized boolean isExtended(String replica) {
        return remainingExtensionNanos(replica) > 0;
    }

    private long remainingExtensionNanos(String replica) {
        Long endNanos = extensionEndByReplica.get(replica);
        return endNanos == null ? 0 : endNanos - System.nanoTime();
    }

    /** Whether another server has begun a full sync or advanced its hold within this time, even if it has disconnected. */
    public synchronized boolean wasHeldWithin(Duration time) {
        return lastHoldNanos.isPresent() && System.nanoTime() - lastHoldNanos.getAsLong() < time.toNanos();
    }

    public synchronized void release(String replica) {
        firstSegmentByReplica.remove(replica);
        extensionEndByReplica.remove(replica);
    }

    /** Sets the check whether a replica has been disconnected for so long that a full disk may end its hold. */
    public void setAbsenceCheck(Predicate<String> check) {
        isAbsent = check;
    }

    /** Returns the names of the replicas that hold a segment before this one. */
    public synchronized List<String> holdersBefore(long segment) {
        return firstSegmentByReplica.entrySet().stream()
                .filter(hold -> hold.getValue() < segment)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Ends the holds of absent replicas on segments before this one, and returns the names of those replicas. */
    public synchronized List<String> releaseAbsent(long beforeSegment) {
        List<String> replicas =
                holdersBefore(beforeSegment).stream().filter(isAbsent).toList();
        replicas.forEach(this::release);
        return replicas;
    }

    /**
     * Drops the holds that exceed their size limit, and returns the first segment to retain, or {@code Long.MAX_VALUE} if
     * there is no hold.
     *
     * @param bytesFrom returns the size of the log from a given segment to the end
     */
    synchronized long firstNeededSegment(LongUnaryOperator bytesFrom) {
        long extendedBytesMax = Math.max(bytesMax, spareDiskBytes.getAsLong());
        firstSegmentByReplica
                .entrySet()
                .removeIf(hold -> bytesFrom.applyAsLong(hold.getValue())
                        > (isExtended(hold.getKey()) ? extendedBytesMax : bytesMax));
        extensionEndByReplica.keySet().retainAll(firstSegmentByReplica.keySet());
        return firstSegmentByReplica.values().stream()
                .mapToLong(Long::longValue)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
