package io.synap.server.cluster.forwarding;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.replication.scheduler.Deadline;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The member's side of a read fence: it asks the leader for its shard sequences, and waits until this node has applied
 * them. This is Raft's ReadIndex (Ongaro, "Consensus: Bridging Theory and Practice", section 6.4). Confined to the
 * link's event loop, except for {@link #request}.
 *
 * <p>One request is in flight at a time. Callers share the next request, never one that was already sent, because its
 * response could predate their call.
 */
final class ReadFence implements MemberLink.Handler {
    private static final Duration TIMEOUT = Duration.ofMillis(LeaderTracker.LEADER_WAIT_MILLIS_MAX);

    private static final long POLL_NANOS_MIN = TimeUnit.MICROSECONDS.toNanos(200);
    private static final long POLL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);

    private record WaiterBatch(CompletableFuture<Long> future, Deadline deadline) {
        boolean failIfOverdue() {
            return deadline.isExpired() && future.completeExceptionally(new SynapException(ErrorCode.NO_LEADER));
        }
    }

    private final DataNode node;
    private final ScheduledExecutorService loop;

    /** The callers since the last {@link #advance}. Guarded by this. */
    private @Nullable WaiterBatch openBatch;

    private final List<WaiterBatch> unsent = new ArrayList<>();
    private final List<WaiterBatch> sent = new ArrayList<>();
    private @Nullable MemberLink link;
    private boolean inFlight;

    ReadFence(DataNode node, ScheduledExecutorService loop) {
        this.node = node;
        this.loop = loop;
    }

    /** See {@code MemberLinks.fence}. */
    synchronized CompletableFuture<Long> request() {
        WaiterBatch waiters = openBatch;
        if (waiters == null) {
            waiters =
                    new WaiterBatch(new CompletableFuture<>(), node.scheduler().deadline(TIMEOUT));
            openBatch = waiters;
            loop.execute(this::advance);
        }
        return waiters.future.copy();
    }

    /** Sends the next request if it can, and checks the deadlines. */
    void advance() {
        synchronized (this) {
            if (openBatch != null) {
                unsent.add(openBatch);
                openBatch = null;
            }
        }
        unsent.removeIf(WaiterBatch::failIfOverdue);
        sent.removeIf(WaiterBatch::failIfOverdue);
        if (!node.isNonLeaderMember()) {
            unsent.forEach(batch -> batch.future.complete(node.time().now()));
            unsent.clear();
        } else if (link != null && !inFlight && !unsent.isEmpty()) {
            sent.addAll(unsent);
            unsent.clear();
            inFlight = link.send(MemberLink.Kind.FENCE, new byte[0]);
        }
    }

    @Override
    public void onOpen(MemberLink openedLink) {
        link = openedLink;
        advance();
    }

    @Override
    public void onMessage(MemberLink leaderLink, ByteBuffer response) {
        long leaderTime = response.getLong();
        ShardSequenceVector sequences = ShardSequenceVector.of(_ -> response.getLong());
        List<WaiterBatch> batches = new ArrayList<>(sent);
        sent.clear();
        inFlight = false;
        awaitApplied(batches, sequences, leaderTime, POLL_NANOS_MIN);
        advance();
    }

    /**
     * Completes the waiters once this node has applied the leader's sequences. It polls, so that the apply thread does
     * no work for readers.
     */
    private void awaitApplied(
            List<WaiterBatch> waiters, ShardSequenceVector sequences, long leaderTime, long pauseNanos) {
        waiters.removeIf(WaiterBatch::failIfOverdue);
        if (node.role() != ReplicationRole.LOADING
                && sequences.isWithin(node.resumableSequences())
                && node.records().haveListenersCaughtUp()) {
            waiters.forEach(batch -> batch.future.complete(leaderTime));
        } else if (!waiters.isEmpty()) {
            long nextPauseNanos = Math.min(POLL_NANOS_MAX, pauseNanos * 5 / 4);
            var _ = loop.schedule(
                    () -> awaitApplied(waiters, sequences, leaderTime, nextPauseNanos),
                    pauseNanos,
                    TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void onClose(MemberLink closedLink) {
        link = null;
        inFlight = false;
        unsent.addAll(sent);
        sent.clear();
    }
}
