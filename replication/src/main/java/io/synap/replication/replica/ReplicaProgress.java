package io.synap.replication.replica;

import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.log.OperationLog;
import io.synap.replication.log.WalPosition;
import java.util.ArrayDeque;

/** One replica's sent and acknowledged positions. Thread-safe. */
final class ReplicaProgress {
    /** Before every log position, also the first one of the process. */
    static final long NOTHING = -1;

    /** The maximum number of messages that a replica has not acknowledged. */
    private static final int UNCONFIRMED_MAX = 4096;

    private static final long ALIVE_MILLIS = 2_000;

    /**
     * A part of the log that was sent.
     *
     * @param written everything before this log position of the process, see {@link OperationLog}, is before its end
     * @param operations the number of operations that were sent up to its end
     * @param millis when its first operation was executed
     */
    private record Part(WalPosition end, long written, long operations, long millis) {
        Part including(long more) {
            return new Part(end, more, operations, millis);
        }
    }

    /** The last part that was acknowledged, and those after it. */
    private static final class Confirmed {
        private final ArrayDeque<Part> open = new ArrayDeque<>();
        private Part last;
        /** When everything was acknowledged for the last time. */
        private long currentMillis;

        Confirmed(Part start) {
            last = start;
            currentMillis = start.millis;
        }

        void until(WalPosition position, long nowMillis) {
            for (Part next = open.peek(); next != null && !next.end.isAfter(position); next = open.peek()) {
                last = open.remove();
            }
            if (open.isEmpty()) {
                currentMillis = nowMillis;
            }
        }

        void includes(long written) {
            Part sent = open.pollLast();
            if (sent == null) {
                last = last.including(written);
            } else {
                open.add(sent.including(written));
            }
        }

        ReplicationLag lag(long operations, long unsentMillis, long nowMillis, OperationLog log) {
            long missing = Math.max(0, operations - last.operations);
            if (missing == 0) {
                return ReplicationLag.NONE;
            }
            long idle = unsentMillis == 0 ? currentMillis : unsentMillis;
            long since = open.isEmpty() ? idle : open.getFirst().millis;
            return new ReplicationLag(missing, log.bytesAfter(last.end), Math.max(0, nowMillis - since));
        }
    }

    final String name;
    private final String address;
    private final ClientPorts clientPorts;

    // Guarded by this.
    private ReplicaStatus.Stage stage = ReplicaStatus.Stage.COPYING;
    private Confirmed applied;
    private Confirmed synced;
    private long heardMillis;
    private boolean copySent;
    /** When the first operation was executed that was read but not sent; 0 if there is none. */
    private long unsentMillis;
    /** The position up to which the log was read for it, and the number of operations that were read. */
    private ShardSequenceVector readUntil;

    private long operationsRead;

    ReplicaProgress(
            String name,
            String address,
            ClientPorts clientPorts,
            WalPosition start,
            ShardSequenceVector shared,
            long nowMillis) {
        this.name = name;
        this.address = address;
        this.clientPorts = clientPorts;
        // It may lack operations before the start, so it counts as having nothing until it acknowledges a part.
        Part nothing = new Part(start, NOTHING, 0, nowMillis);
        this.applied = new Confirmed(nothing);
        this.synced = new Confirmed(nothing);
        this.heardMillis = nowMillis;
        this.readUntil = shared;
    }

    synchronized void stage(ReplicaStatus.Stage now) {
        stage = now;
    }

    synchronized void copySent() {
        copySent = true;
    }

    /** Whether it was sent a complete snapshot over this connection. */
    synchronized boolean wasSentCopy() {
        return copySent;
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

    /** Whether it was heard just now. Replicas acknowledge at least once a second. */
    synchronized boolean isAlive(long nowMillis) {
        return isConnected() && nowMillis - heardMillis < ALIVE_MILLIS;
    }

    /** Whether it should acknowledge something before it is sent more. */
    synchronized boolean isBehind() {
        return synced.open.size() >= UNCONFIRMED_MAX;
    }

    synchronized void read(ShardSequenceVector until, long operations, long firstUnsentMillis) {
        readUntil = until;
        operationsRead = operations;
        unsentMillis = firstUnsentMillis;
    }

    synchronized void sent(WalPosition end, long written, long operations, long millis) {
        Part part = new Part(end, written, operations, millis);
        applied.open.add(part);
        synced.open.add(part);
    }

    /** Everything before this log position of the process is before the end of the last part that was sent. */
    synchronized void includes(long written) {
        applied.includes(written);
        synced.includes(written);
    }

    synchronized void confirmed(WalPosition appliedEnd, WalPosition syncedEnd, long nowMillis) {
        heardMillis = nowMillis;
        if (isStreaming()) {
            applied.until(appliedEnd, nowMillis);
            synced.until(syncedEnd, nowMillis);
        }
    }

    /** The position up to which its disk has the log. */
    synchronized WalPosition syncedEnd() {
        return synced.last.end;
    }

    /** Everything before this log position of the process is in its state, or on its disk; {@link #NOTHING} if it is not connected. */
    synchronized long confirmed(boolean onDisk) {
        return isStreaming() ? (onDisk ? synced : applied).last.written : NOTHING;
    }

    synchronized ReplicaStatus status(ShardSequenceVector primary, long nowMillis, OperationLog log) {
        long operations = operationsRead + readUntil.countUntil(primary);
        ReplicationLag appliedLag = applied.lag(operations, unsentMillis, nowMillis, log);
        return new ReplicaStatus(
                name,
                address,
                clientPorts,
                stage,
                Math.max(0, primary.total() - appliedLag.operations()),
                appliedLag,
                synced.lag(operations, unsentMillis, nowMillis, log),
                Math.max(0, nowMillis - heardMillis));
    }
}
