package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.synap.engine.family.DataTypeStore;
import io.synap.server.core.node.BlockedClientRegistry;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A reply that waits until it has content or its time is over. Confined to its event loop. */
final class LongPoll {
    /** Tries to answer. */
    interface Attempt {
        /** Makes one attempt; true if the reply is complete, answered or failed. */
        boolean run(boolean last);
    }

    private final Attempt attempt;
    private final BlockedClientRegistry.Waiter waiter;
    private final PendingReply reply;
    private @Nullable Future<?> timer;
    private @Nullable CompletableFuture<Void> earlyEnd;
    private @Nullable Set<LongPoll> listed;
    private boolean over;

    private LongPoll(
            Executor loop,
            BlockedClientRegistry waiters,
            DataTypeStore.Kind kind,
            List<byte[]> names,
            PendingReply reply,
            Attempt attempt) {
        this.attempt = attempt;
        this.reply = reply;
        this.waiter = waiters.add(kind, 0, reply.isOnSortedSets(), names, 0, loop, this::tryNow);
    }

    /** Starts to wait. The reply may be complete immediately. */
    static LongPoll begin(
            EventExecutor timers,
            Executor loop,
            BlockedClientRegistry waiters,
            DataTypeStore.Kind kind,
            List<byte[]> names,
            long waitMillis,
            PendingReply reply,
            Attempt attempt) {
        LongPoll poll = new LongPoll(loop, waiters, kind, names, reply, attempt);
        if (poll.waiter.tryNow()) {
            return poll;
        }
        poll.timer = timers.schedule(poll::timeUp, Math.max(1, waitMillis), TimeUnit.MILLISECONDS);
        if (reply.earlyEnds != null) {
            poll.earlyEnd = reply.earlyEnds.get();
            var _ = poll.earlyEnd.thenRunAsync(poll::timeUp, loop);
        }
        reply.stopWait = poll::stop;
        reply.onDisconnect(poll::gone);
        return poll;
    }

    /** Keeps this poll in a set while it waits. */
    void listIn(Set<LongPoll> waiting) {
        if (!over) {
            listed = waiting;
            waiting.add(this);
        }
    }

    void retry() {
        var _ = waiter.tryNow();
    }

    private boolean tryNow() {
        if (!over && attempt.run(false)) {
            end();
            return true;
        }
        return over;
    }

    private void timeUp() {
        if (!over) {
            stop();
            var _ = attempt.run(true);
        }
    }

    /** The client is disconnected, so messages stay for others. */
    private void gone() {
        if (!over) {
            stop();
            reply.abandon();
        }
    }

    private void stop() {
        waiter.cancel();
        end();
    }

    private void end() {
        over = true;
        reply.stopWait = null;
        if (listed != null) {
            listed.remove(this);
        }
        Future<?> running = timer;
        if (running != null) {
            running.cancel(false);
        }
        if (earlyEnd != null) {
            earlyEnd.complete(null);
        }
    }
}
