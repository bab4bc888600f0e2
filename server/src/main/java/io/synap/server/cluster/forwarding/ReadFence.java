package io.synap.server.cluster.forwarding;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.replication.history.ShardSequenceVector;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.MemberLink;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The member's side of a fence, which is Raft's ReadIndex with shard sequences. Confined to the event loop of the link, except for
 * {@link #pass}.
 *
 * <p>One request is in flight at a time. Callers share the next one, never one that was sent: its response can be older than their call.
 */
final class ReadFence implements MemberLink.Handler {
    private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(LeaderTracker.WAIT_MILLIS_MAX);

    private static final long POLL_NANOS_MIN = TimeUnit.MICROSECONDS.toNanos(200);
    private static final long POLL_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(10);

    private record Waiters(CompletableFuture<Long> passed, long sinceNanos) {
        boolean failIfOverdue() {
            return System.nanoTime() - sinceNanos > WAIT_NANOS_MAX
                    && passed.completeExceptionally(new SynapException(ErrorCode.NO_LEADER));
        }
    }

    private final DataNode node;
    private final ScheduledExecutorService loop;

    /** The callers since the last {@link #advance}. Guarded by this. */
    private @Nullable Waiters arrived;

    private final List<Waiters> unsent = new ArrayList<>();
    private final List<Waiters> sent = new ArrayList<>();
    private @Nullable MemberLink link;
    private boolean inFlight;

    ReadFence(DataNode node, ScheduledExecutorService loop) {
        this.node = node;
        this.loop = loop;
    }

    /** See {@link MemberLinks#fence}. */
    synchronized CompletableFuture<Long> pass() {
        Waiters waiters = arrived;
        if (waiters == null) {
            waiters = new Waiters(new CompletableFuture<>(), System.nanoTime());
            arrived = waiters;
            loop.execute(this::advance);
        }
        return waiters.passed.copy();
    }

    /** Sends the next request if it can, and checks the deadlines. */
    void advance() {
        synchronized (this) {
            if (arrived != null) {
                unsent.add(arrived);
                arrived = null;
            }
        }
        unsent.removeIf(Waiters::failIfOverdue);
        sent.removeIf(Waiters::failIfOverdue);
        if (!node.isBehindLeader()) {
            unsent.forEach(each -> each.passed.complete(node.time().now()));
            unsent.clear();
        } else if (link != null && !inFlight && !unsent.isEmpty()) {
            sent.addAll(unsent);
            unsent.clear();
            inFlight = link.send(MemberLink.Kind.FENCE, new byte[0]);
        }
    }

    @Override
    public void up(MemberLink opened) {
        link = opened;
        advance();
    }

    @Override
    public void received(MemberLink from, ByteBuffer response) {
        long time = response.getLong();
        ShardSequenceVector sequences = ShardSequenceVector.of(_ -> response.getLong());
        List<Waiters> answered = new ArrayList<>(sent);
        sent.clear();
        inFlight = false;
        awaitApplied(answered, sequences, time, POLL_NANOS_MIN);
        advance();
    }

    /** It polls, so that the thread that applies entries does no work for readers. */
    private void awaitApplied(List<Waiters> waiters, ShardSequenceVector sequences, long time, long pauseNanos) {
        waiters.removeIf(Waiters::failIfOverdue);
        if (node.role() != ReplicationRole.LOADING
                && sequences.isWithin(node.sequences())
                && node.records().areListenersCurrent()) {
            waiters.forEach(each -> each.passed.complete(time));
        } else if (!waiters.isEmpty()) {
            long next = Math.min(POLL_NANOS_MAX, pauseNanos * 5 / 4);
            var _ = loop.schedule(() -> awaitApplied(waiters, sequences, time, next), pauseNanos, TimeUnit.NANOSECONDS);
        }
    }

    @Override
    public void down(MemberLink closed) {
        link = null;
        inFlight = false;
        unsent.addAll(sent);
        sent.clear();
    }
}
