package io.synap.replication.replica;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import java.util.ArrayDeque;

/**
 * The primary's record of the log batches that one replica was sent and has acknowledged, both as applied in memory and
 * as synced to disk. Thread-safe.
 *
 * <p>Each batch ends at a {@link WalPosition} (segment and file offset), which the replica acknowledges. This class
 * maps it to a log position: the increasing {@code long} of {@link OperationLog} that clients wait for.
 */
final class ReplicaProgress {
    /** Stands for "nothing acknowledged"; it is below every valid log position. */
    static final long NO_POSITION = -1;

    /** The maximum number of batches that a replica has not acknowledged as synced. */
    private static final int UNSYNCED_BATCHES_MAX = 4096;

    private static final long ALIVE_MILLIS = 2_000;
    private static final long ABSENT_MILLIS = 60_000;

    /**
     * A batch of log records that was sent.
     *
     * @param logPosition a log position (see {@link OperationLog}); everything before it lies before {@code end}
     * @param operations the total number of operations sent up to the end of this batch
     * @param millis the execution time of the batch's first operation
     */
    private record SentBatch(WalPosition end, long logPosition, long operations, long millis) {
        SentBatch withLogPosition(long newLogPosition) {
            return new SentBatch(end, newLogPosition, operations, millis);
        }
    }

    /** Tracks the last acknowledged batch and the batches in flight after it. */
    private static final class AckTracker {
        private final ArrayDeque<SentBatch> inFlight = new ArrayDeque<>();
        private SentBatch lastAcknowledged;
        /** The last time at which all batches were acknowledged. */
        private long caughtUpMillis;

        AckTracker(SentBatch start) {
            lastAcknowledged = start;
            caughtUpMillis = start.millis;
        }

        void acknowledgeUpTo(WalPosition position, long nowMillis) {
            for (SentBatch next = inFlight.peek();
                    next != null && !next.end.isAfter(position);
                    next = inFlight.peek()) {
                lastAcknowledged = inFlight.remove();
            }
            if (inFlight.isEmpty()) {
                caughtUpMillis = nowMillis;
            }
        }

        void extendLastBatch(long logPosition) {
            SentBatch sent = inFlight.pollLast();
            if (sent == null) {
                lastAcknowledged = lastAcknowledged.withLogPosition(logPosition);
            } else {
                inFlight.add(sent.withLogPosition(logPosition));
            }
        }

        /**
         * Returns the replica's lag.
         *
         * @param operations the number of operations that it would have acknowledged if it were caught up
         * @param unsentMillis the execution time of the first unsent operation; 0 if there is none
         */
        ReplicationLag lag(long operations, long unsentMillis, long nowMillis, OperationLog log) {
            long missingOperations = Math.max(0, operations - lastAcknowledged.operations);
            if (missingOperations == 0) {
                return ReplicationLag.NONE;
            }
            // The lag starts at the oldest batch in flight, else at the first unsent operation, else when the replica
            // was last caught up.
            long lagStartIfIdleMillis = unsentMillis == 0 ? caughtUpMillis : unsentMillis;
            long lagStartMillis = inFlight.isEmpty() ? lagStartIfIdleMillis : inFlight.getFirst().millis;
            return new ReplicationLag(
                    missingOperations, log.bytesAfter(lastAcknowledged.end), Math.max(0, nowMillis - lagStartMillis));
        }
    }

    final String name;
    private final String address;
    private final ClientPorts clientPorts;

    // Guarded by this.
    private ReplicaStatus.Stage stage = ReplicaStatus.Stage.COPYING;
    private AckTracker applied;
    private AckTracker synced;
    private long lastAckMillis;
    private boolean snapshotSent;
    /** The execution time of the first operation that was read but not sent; 0 if there is none. */
    private long unsentMillis;
    /** The sequences up to which the log was read for this replica. */
    private ShardSequenceVector readSequences;

    private long operationsRead;

    ReplicaProgress(
            String name,
            String address,
            ClientPorts clientPorts,
            WalPosition start,
            ShardSequenceVector commonSequences,
            long nowMillis) {
        this.name = name;
        this.address = address;
        this.clientPorts = clientPorts;
        // The replica may lack operations before the start, so it counts as having nothing until it acknowledges a
        // batch.
        SentBatch emptyBatch = new SentBatch(start, NO_POSITION, 0, nowMillis);
        this.applied = new AckTracker(emptyBatch);
        this.synced = new AckTracker(emptyBatch);
        this.lastAckMillis = nowMillis;
        this.readSequences = commonSequences;
    }

    synchronized void setStage(ReplicaStatus.Stage newStage) {
        stage = newStage;
    }

    synchronized void markSnapshotSent() {
        snapshotSent = true;
    }

    /** Whether a complete snapshot was sent over this connection. */
    synchronized boolean wasSnapshotSent() {
        return snapshotSent;
    }

    synchronized boolean isStreaming() {
        return stage == ReplicaStatus.Stage.STREAMING;
    }

    synchronized boolean isConnected() {
        return stage != ReplicaStatus.Stage.AWAY;
    }

    /** Whether a server that connects from this address, and has these ports, is this replica. */
    boolean isFrom(String peer, ClientPorts ports) {
        return clientPorts.equals(ports) && host(address).equals(host(peer));
    }

    private static String host(String address) {
        return address.substring(0, Math.max(0, address.lastIndexOf(':')));
    }

    /** Whether the replica is connected and has acknowledged recently. Replicas acknowledge at least once a second. */
    synchronized boolean isAlive(long nowMillis) {
        return isConnected() && nowMillis - lastAckMillis < ALIVE_MILLIS;
    }

    /** Whether the replica is disconnected, and has been silent for longer than a usual restart takes. */
    synchronized boolean isAbsent(long nowMillis) {
        return !isConnected() && nowMillis - lastAckMillis >= ABSENT_MILLIS;
    }

    /** Whether sending must pause until the replica has acknowledged more batches as synced. */
    synchronized boolean isSendWindowFull() {
        return synced.inFlight.size() >= UNSYNCED_BATCHES_MAX;
    }

    synchronized void recordRead(ShardSequenceVector until, long operations, long firstUnsentMillis) {
        readSequences = until;
        operationsRead = operations;
        unsentMillis = firstUnsentMillis;
    }

    synchronized void recordSent(WalPosition end, long logPosition, long operations, long millis) {
        SentBatch batch = new SentBatch(end, logPosition, operations, millis);
        applied.inFlight.add(batch);
        synced.inFlight.add(batch);
    }

    /** Records that the last sent batch covers everything before this log position. */
    synchronized void extendLastBatch(long logPosition) {
        applied.extendLastBatch(logPosition);
        synced.extendLastBatch(logPosition);
    }

    synchronized void recordAcknowledged(WalPosition appliedEnd, WalPosition syncedEnd, long nowMillis) {
        lastAckMillis = nowMillis;
        if (isStreaming()) {
            applied.acknowledgeUpTo(appliedEnd, nowMillis);
            synced.acknowledgeUpTo(syncedEnd, nowMillis);
        }
    }

    /** The position up to which the replica has the log on disk. */
    synchronized WalPosition syncedEnd() {
        return synced.lastAcknowledged.end;
    }

    /**
     * Returns the log position up to which the replica has applied operations or, with {@code onDisk}, synced them;
     * {@link #NO_POSITION} if it is not streaming.
     */
    synchronized long acknowledgedPosition(boolean onDisk) {
        return isStreaming() ? (onDisk ? synced : applied).lastAcknowledged.logPosition : NO_POSITION;
    }

    synchronized ReplicaStatus status(ShardSequenceVector primarySequences, long nowMillis, OperationLog log) {
        long operations = operationsRead + readSequences.countUntil(primarySequences);
        ReplicationLag appliedLag = applied.lag(operations, unsentMillis, nowMillis, log);
        return new ReplicaStatus(
                name,
                address,
                clientPorts,
                stage,
                Math.max(0, primarySequences.total() - appliedLag.operations()),
                appliedLag,
                synced.lag(operations, unsentMillis, nowMillis, log),
                Math.max(0, nowMillis - lastAckMillis));
    }
}
