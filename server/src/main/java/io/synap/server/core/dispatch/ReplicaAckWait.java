package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.durability.ReplicaAckBarrier;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A reply that waits until enough replicas acknowledge its write, or until its timeout. Confined to its event loop. */
final class ReplicaAckWait {
    private final ReplicaAckBarrier ackBarrier;
    private final PendingReply reply;
    private final DurabilityRequirement required;
    private final long writePosition;
    private final long awaitedPosition;
    private final long timeoutMillis;
    private ReplicaAckBarrier.@Nullable Waiter waiter;
    private @Nullable Future<?> timer;
    private boolean ended;

    /**
     * @param writePosition the log position that replicas must have
     * @param awaitedPosition the log position that must be synced here before the reply is sent; 0 for none
     * @param waitMillisMax limits the client's timeout
     */
    ReplicaAckWait(
            ReplicaAckBarrier ackBarrier,
            PendingReply reply,
            long writePosition,
            long awaitedPosition,
            long waitMillisMax) {
        this.ackBarrier = ackBarrier;
        this.reply = reply;
        this.required = reply.durability();
        this.writePosition = writePosition;
        this.awaitedPosition = awaitedPosition;
        this.timeoutMillis = Math.min(required.timeoutMillis(), waitMillisMax);
    }

    void begin(EventExecutor timers) {
        if (replicaAcks() >= required.replicas()) {
            finish();
            return;
        }
        reply.detachOutput();
        waiter = ackBarrier.await(writePosition, required.replicas(), required.onDisk(), this::finish);
        timer = timers.schedule(this::finish, timeoutMillis, TimeUnit.MILLISECONDS);
        reply.onDisconnect(this::onDisconnect);
    }

    private int replicaAcks() {
        return ackBarrier.ackCount(writePosition, required.onDisk());
    }

    /**
     * Sends the reply. Too few acknowledgements make it an error, so that a client that checks only for success does
     * not assume replication.
     */
    private void finish() {
        if (!tryEnd()) {
            return;
        }
        int acks = replicaAcks();
        if (acks < required.replicas()) {
            reply.fail(
                    ErrorCode.DURABILITY_UNKNOWN,
                    "written, but only " + acks + " of " + required.replicas() + " replicas have confirmed it within "
                            + timeoutMillis + " ms");
        }
        reply.addReplicaAcks(acks);
        reply.send(awaitedPosition);
    }

    private void onDisconnect() {
        if (tryEnd()) {
            reply.abandon();
        }
    }

    /** Stops waiting; returns false if the wait had already ended. */
    private boolean tryEnd() {
        if (ended) {
            return false;
        }
        ended = true;
        if (waiter != null) {
            waiter.cancel();
        }
        if (timer != null) {
            timer.cancel(false);
        }
        return true;
    }
}
