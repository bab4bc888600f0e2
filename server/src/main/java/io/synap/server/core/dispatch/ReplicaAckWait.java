package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.durability.ReplicaAckBarrier;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A reply that waits until enough replicas acknowledge its write, or until its timeout. Confined to its event loop. */
final class ReplicaAckWait {
    private final ReplicaAckBarrier gate;
    private final PendingReply reply;
    private final DurabilityRequirement wanted;
    private final long written;
    private final long position;
    private final long timeoutMillis;
    private ReplicaAckBarrier.@Nullable Waiter waiter;
    private @Nullable Future<?> timer;
    private boolean over;

    /**
     * @param written the log position that replicas must have
     * @param position the log position that must be synced here before the reply is sent; 0 for none
     * @param waitMillisMax limits the client's timeout
     */
    ReplicaAckWait(ReplicaAckBarrier gate, PendingReply reply, long written, long position, long waitMillisMax) {
        this.gate = gate;
        this.reply = reply;
        this.wanted = reply.durability();
        this.written = written;
        this.position = position;
        this.timeoutMillis = Math.min(wanted.timeoutMillis(), waitMillisMax);
    }

    void begin(EventExecutor timers) {
        if (replicaAcks() >= wanted.replicas()) {
            finish();
            return;
        }
        reply.detach();
        waiter = gate.await(written, wanted.replicas(), wanted.onDisk(), this::finish);
        timer = timers.schedule(this::finish, timeoutMillis, TimeUnit.MILLISECONDS);
        reply.onDisconnect(this::gone);
    }

    private int replicaAcks() {
        return gate.ackCount(written, wanted.onDisk());
    }

    /** Sends the reply, as an error if there are too few copies: a client that looks no closer must not count on them. */
    private void finish() {
        if (!end()) {
            return;
        }
        int copies = replicaAcks();
        if (copies < wanted.replicas()) {
            reply.fail(
                    ErrorCode.DURABILITY_UNKNOWN,
                    "written, but only " + copies + " of " + wanted.replicas() + " replicas have confirmed it within "
                            + timeoutMillis + " ms");
        }
        reply.addReplicaAcks(copies);
        reply.send(position);
    }

    private void gone() {
        if (end()) {
            reply.abandon();
        }
    }

    /** Returns false if it has ended before. */
    private boolean end() {
        if (over) {
            return false;
        }
        over = true;
        if (waiter != null) {
            waiter.cancel();
        }
        if (timer != null) {
            timer.cancel(false);
        }
        return true;
    }
}
