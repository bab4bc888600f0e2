package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.synap.engine.family.DataTypeStore;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.WaitingReceive;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A request that waits until data is available or its timeout expires. Confined to its event loop. */
final class LongPoll {
    /** An attempt to complete the reply. */
    interface Attempt {
        /** Returns true if the reply is complete, with a result or an error. */
        boolean run(boolean isLastAttempt);
    }

    private final Attempt attempt;
    private final BlockedClientRegistry.Waiter waiter;
    private final PendingReply reply;
    private @Nullable Future<?> timer;

    /** Completed by another request to end this poll as if it had timed out; null if no request can do so. */
    private @Nullable CompletableFuture<Void> earlyEnd;

    private @Nullable Set<LongPoll> registeredIn;
    private boolean ended;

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
            @Nullable WaitingReceive receive,
            PendingReply reply,
            Attempt attempt) {
        LongPoll poll = new LongPoll(loop, waiters, kind, names, reply, attempt);
        boolean awaitsTurn = receive != null && poll.waiter.beginReceive(receive);
        if (!awaitsTurn && poll.waiter.tryNow()) {
            return poll;
        }
        reply.blockedTime().start();
        poll.timer = timers.schedule(poll::onTimeout, Math.max(1, waitMillis), TimeUnit.MILLISECONDS);
        if (reply.earlyEndSignals != null) {
            poll.earlyEnd = reply.earlyEndSignals.get();
            var _ = poll.earlyEnd.thenRunAsync(poll::onTimeout, loop);
        }
        reply.stopWait = poll::stop;
        reply.onDisconnect(poll::onDisconnect);
        return poll;
    }

    /** Keeps this poll in a set while it waits. */
    void registerIn(Set<LongPoll> activePolls) {
        if (!ended) {
            registeredIn = activePolls;
            activePolls.add(this);
        }
    }

    void retry() {
        var _ = waiter.tryNow();
    }

    private boolean tryNow() {
        if (ended) {
            return true;
        }
        reply.blockedTime().stop();
        try {
            if (attempt.run(false)) {
                end();
            }
        } finally {
            if (!ended) {
                reply.blockedTime().start();
            }
        }
        return ended;
    }

    private void onTimeout() {
        if (!ended) {
            stop();
            var _ = attempt.run(true);
        }
    }

    /** Abandons the poll of a disconnected client, so that messages remain for other consumers. */
    private void onDisconnect() {
        if (!ended) {
            stop();
            reply.abandon();
        }
    }

    private void stop() {
        reply.blockedTime().stop();
        waiter.cancel();
        end();
    }

    private void end() {
        ended = true;
        reply.stopWait = null;
        if (registeredIn != null) {
            registeredIn.remove(this);
        }
        Future<?> pendingTimer = timer;
        if (pendingTimer != null) {
            pendingTimer.cancel(false);
        }
        if (earlyEnd != null) {
            earlyEnd.complete(null);
        }
    }
}
