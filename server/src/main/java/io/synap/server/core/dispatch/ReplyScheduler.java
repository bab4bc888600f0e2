package io.synap.server.core.dispatch;

import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.family.DataTypeStore;
import io.synap.extension.command.RetryAfterException;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.durability.ReplicaAckBarrier;
import io.synap.server.core.durability.WalSyncBarrier;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.limit.RequestHeapBudget;
import io.synap.server.core.logging.RequestLoggingContext;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.IdempotencySequencer;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.tracing.RequestSpan;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls each reply from its handler until it is sent: it waits for log capacity (see {@link WalBackpressureQueue}), writes
 * slices, waits for messages and events, and waits for the disk. Every exception becomes an error reply. Confined to
 * one event loop.
 */
public final class ReplyScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(ReplyScheduler.class);
    private static final String NO_ROOM = "the operation log had no space in time; retry later";

    /** A reply of this size fits into the heap that is reserved for its connection. */
    private static final int UNCOUNTED_BYTES = 2048;

    private final EventExecutor timers;
    private final Executor loop;
    private final DataNode node;
    private final ShardAccessor access;
    private final CommandLimits limits;
    private final WalSyncBarrier gate;
    private final ReplicaAckBarrier replicas;
    private final WalBackpressureQueue waiting;
    final RequestRouter router;
    private boolean inBatch;
    private @Nullable PendingReply running;

    ReplyScheduler(
            EventExecutor timers,
            Executor loop,
            DataNode node,
            ShardAccessor access,
            CommandLimits limits,
            WalSyncBarrier gate,
            ReplicaAckBarrier replicas) {
        this.timers = timers;
        this.loop = loop;
        this.node = node;
        this.access = access;
        this.limits = limits;
        this.gate = gate;
        this.replicas = replicas;
        this.router = new RequestRouter(node, access, this);
        this.waiting = new WalBackpressureQueue(access, loop, limits);
    }

    /** Starts several replies that share one time. {@link #endBatch} must follow in the same turn. */
    public void beginBatch() {
        access.tick();
        inBatch = true;
    }

    public void endBatch() {
        inBatch = false;
        access.endBatch();
    }

    /** The writes of a reply belong to this request of a session. */
    public void within(PendingReply reply, IdempotencySequencer request) {
        reply.session = request;
        access.within(request);
    }

    /** Calls the handler; again when the log has capacity, if it had none. */
    public void run(PendingReply reply) {
        if (reply.isFromMember() && reply.isGone()) {
            // The member may have repeated the request and answered its client, so not even a write outlasts it.
            reply.abandon();
            return;
        }
        reply.reset();
        tick();
        access.beginCommand();
        try (var _ = RequestLoggingContext.of(reply)) {
            running = reply;
            reply.handle();
            if (reply.isMemoryShort()
                    && !reply.isDeferred()
                    && reply.isLongRead(reply.out().size())
                    && reply.isRepeatable()) {
                throw new ReplyBackpressureException();
            }
        } catch (ReplyBackpressureException full) {
            reply.reset();
            awaitMemory(reply, this::runAgain);
            return;
        } catch (HandlerSuspendedException asked) {
            await(reply, asked);
            return;
        } catch (WalFullException full) {
            if (waits(reply, this::runAgain)) {
                return;
            }
        } catch (ShardBusyException busy) {
            if (waits(reply, busy, false, this::runAgain)) {
                return;
            }
        } catch (RuntimeException wrong) {
            if (router.reroute(reply, wrong)) {
                return;
            }
        } finally {
            running = null;
            access.lateAttempts().fence(null);
            if (reply.runsOnMember()) {
                access.tick();
            }
            access.within(null);
        }
        if (!reply.isDeferred()) {
            complete(reply);
        }
    }

    void await(PendingReply reply, HandlerSuspendedException asked) {
        noteSlice(reply);
        reply.awaitsHook(true);
        var _ = asked.answer.whenComplete((_, _) -> loop.execute(() -> {
            reply.awaitsHook(false);
            if (asked.outlastsClient) {
                run(reply);
            } else {
                runAgain(reply);
            }
        }));
    }

    /** Continues a reply when other clients have read theirs. It fails if that takes as long as a write may wait for the log. */
    private void awaitMemory(PendingReply reply, Consumer<PendingReply> resume) {
        noteSlice(reply);

        reply.awaitsLogCapacity(true);
        pollMemory(reply, () -> {
            reply.awaitsLogCapacity(false);
            if (reply.isMemoryShort() && !reply.isGone() && isOverdue(reply)) {
                refuseForMemory(reply);
                complete(reply);
            } else {
                resume.accept(reply);
            }
        });
    }

    private void pollMemory(PendingReply reply, Runnable action) {
        reply.startCapacityTimeout(System.nanoTime(), TimeUnit.MILLISECONDS.toNanos(limits.logCapacityTimeoutMillis()));
        Runnable check = () -> {
            if (reply.isMemoryShort() && !reply.isGone() && !isOverdue(reply)) {
                pollMemory(reply, action);
            } else {
                action.run();
            }
        };
        var _ = timers.schedule(() -> loop.execute(check), ConnectionBufferBudget.POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static boolean isOverdue(PendingReply reply) {
        return System.nanoTime() - reply.capacityDeadlineNanos > 0;
    }

    static void refuseForMemory(PendingReply reply) {
        LimitHitCounter.UNREAD_REPLIES.reached();
        reply.fail(
                ErrorCode.OVERLOADED,
                "other clients have not read their long replies (websocket.buffers_bytes_max, or over HTTP a third of"
                        + " -XX:MaxDirectMemorySize); retry later");
    }

    PendingReply running() {
        return Objects.requireNonNull(running);
    }

    /** Forwards the long polls that only a leader can answer, after a leadership transfer. */
    public void leadershipEnded() {
        List.copyOf(router.polls).forEach(LongPoll::retry);
    }

    private void runAgain(PendingReply reply) {
        if (reply.isGone()) {
            reply.abandon();
        } else {
            run(reply);
        }
    }

    /**
     * Answers in parts, one in each turn of the event loop. What the earlier parts have read may not be synced yet.
     * Between two parts the reply counts as memory of requests, and fails if there is not enough.
     */
    public void defer(PendingReply reply, SlicedReplyWriter slice) {
        defer(reply, slice, null);
    }

    /** @param miss what the next slice waits for */
    private void defer(PendingReply reply, SlicedReplyWriter slice, @Nullable HistoryMissException miss) {
        noteSlice(reply);
        int size = reply.out().size();
        // The array of an output is up to twice as large as its content.
        long held = size <= UNCOUNTED_BYTES || reply.writes() ? 0 : 2L * size;
        RequestHeapBudget memory = RequestHeapBudget.OF_PROCESS;
        if (held > 0 && !memory.takeToRead(held, 0)) {
            fail(reply, held > memory.bytesMax() ? new SynapException(ErrorCode.REPLY_TOO_LARGE) : memory.exhausted());
            nextTurn(() -> complete(reply));
            return;
        }
        Runnable next = () -> {
            memory.release(held);
            runSlice(reply, slice);
        };
        if (held > 0 && reply.isMemoryShort()) {
            pollMemory(reply, miss == null ? next : () -> miss.whenFree(loop, next));
        } else if (miss != null) {
            miss.whenFree(loop, next);
        } else {
            nextTurn(next);
        }
    }

    private void nextTurn(Runnable task) {
        EventLoopTimeSlices.next(timers, () -> loop.execute(task));
    }

    private void runSlice(PendingReply reply, SlicedReplyWriter slice) {
        if (reply.isGone()) {
            slice.abandon();
            reply.holdsLaterCommands(false);
            reply.abandon();
            return;
        }
        tick();
        access.beginCommand();
        access.within(reply.session);
        try (var _ = RequestLoggingContext.of(reply)) {
            boolean done = slice.write(reply.out());
            if (reply.out().size() > limits.replyBytesMax() && !reply.writes()) {
                throw new SynapException(ErrorCode.REPLY_TOO_LARGE);
            }
            if (!done) {
                defer(reply, slice);
                return;
            }
        } catch (WalFullException full) {
            noteSlice(reply);
            if (waits(reply, waited -> runSlice(waited, slice))) {
                return;
            }
        } catch (HistoryMissException miss) {
            defer(reply, slice, miss);
            return;
        } catch (ShardBusyException busy) {
            if (waits(
                    reply, busy, reply.writes(), reply.writes() ? waited -> runSlice(waited, slice) : this::runAgain)) {
                return;
            }
        } catch (RuntimeException wrong) {
            if (router.rerouteSlices(reply, slice, wrong)) {
                reply.holdsLaterCommands(false);
                return;
            }
        } finally {
            access.within(null);
        }
        complete(reply);
    }

    /** Answers when one of these queues or rooms has something, or when the time is over. */
    public void poll(
            PendingReply reply, DataTypeStore.Kind kind, List<byte[]> names, long waitMillis, LongPollReply poll) {
        try {
            LongPoll.begin(
                            timers,
                            loop,
                            node.waiters(),
                            kind,
                            names,
                            Math.min(waitMillis, limits.waitMillisMax()),
                            reply,
                            last -> tryPoll(reply, poll, last))
                    .listIn(router.polls);
        } catch (SynapException refused) {
            fail(reply, refused);
            complete(reply);
        }
    }

    /** Makes one attempt; true if the reply is complete. */
    private boolean tryPoll(PendingReply reply, LongPollReply poll, boolean last) {
        if (reply.isGone()) {
            reply.abandon();
            return true;
        }
        if (reply.isMemoryShort() && reply.writes()) {
            awaitMemory(reply, waited -> resumePoll(waited, poll));
            return true;
        }
        tick();
        access.beginCommand();
        try (var _ = RequestLoggingContext.of(reply)) {
            if (router.hasLostLeadership(reply)) {
                throw new LeaderRequiredException();
            }
            boolean written = poll.write(reply.out(), last);
            noteSlice(reply);
            if (!written) {
                return false;
            }
        } catch (WalFullException full) {
            noteSlice(reply);
            if (waits(reply, waited -> resumePoll(waited, poll))) {
                return true;
            }
        } catch (ShardBusyException busy) {
            if (!last) {
                // The waiter tries again.
                throw busy;
            }
            if (waits(reply, busy, false, waited -> resumePoll(waited, poll))) {
                return true;
            }
        } catch (RuntimeException wrong) {
            if (router.reroute(reply, wrong)) {
                return true;
            }
        }
        complete(reply);
        return true;
    }

    /** The log has capacity. What was found before may be gone; then the answer is empty. */
    private void resumePoll(PendingReply reply, LongPollReply poll) {
        var _ = tryPoll(reply, poll, true);
    }

    /** Answers when something outside the event loops has completed. */
    public <T> void await(PendingReply reply, CompletionStage<T> stage, Consumer<T> answer) {
        stage.whenComplete((value, failure) -> loop.execute(() -> {
            reply.stopWait = null;
            reply.holdsLaterCommands(false);
            if (reply.isCancelled()) {
                return;
            }
            if (reply.isGone()) {
                reply.abandon();
                return;
            }
            try (var _ = RequestLoggingContext.of(reply)) {
                if (failure == null) {
                    answer.accept(value);
                } else if (router.rerouteAwaited(reply, failure)) {
                    return;
                }
            } catch (RuntimeException wrong) {
                fail(reply, wrong);
            }
            complete(reply);
        }));
    }

    /** Answers a wait that its client has cancelled. */
    void cancelled(PendingReply reply) {
        reply.fail(ErrorCode.CANCELLED, ErrorCode.CANCELLED.message());
        if (reply.session != null && access.lateAttempts().remembersNoOps(reply.session)) {
            complete(reply);
        } else {
            reply.send(0);
        }
    }

    /** A rejection is a definite reply, so no other attempt of the request may be executed afterwards. */
    private void rememberRejection(PendingReply reply) {
        if (reply.session != null && reply.errorCode != null) {
            try {
                access.lateAttempts().rememberRejection(reply.session, reply.errorCode);
            } catch (SynapException undecided) {
                fail(reply, undecided);
            }
        }
    }

    /** Sends the reply when everything that it shows is as durable as required. */
    private void complete(PendingReply reply) {
        rememberRejection(reply);
        reply.holdsLaterCommands(false);
        if (reply.unread() != null && reply.exceedsBudget(reply.out().size())) {
            refuseForMemory(reply);
        }
        if (reply.durability().onDisk()) {
            access.awaitLastWrite();
        }
        noteSlice(reply);
        long position = reply.awaited != 0 && reply.isProbe() ? 0 : reply.awaited;
        RequestSpan span = reply.span();
        if (span != null && position > node.synced()) {
            span.awaitsSync();
            gate.await(position, span::synced);
        }
        if (reply.awaitsReplicas()) {
            new ReplicaAckWait(replicas, reply, access.lastWrite(), position, limits.waitMillisMax()).begin(timers);
        } else {
            reply.send(position);
        }
    }

    /** Lets a reply wait for log capacity; false if that is impossible or takes too long. The reply is an error then. */
    private boolean waits(PendingReply reply, Consumer<PendingReply> resume) {
        // A failed log never has capacity again.
        if (node.failure() != null) {
            reply.fail(ErrorCode.STORAGE_FAILED, ErrorCode.STORAGE_FAILED.message());
            return false;
        }
        if (waiting.add(reply, resume)) {
            return true;
        }
        LimitHitCounter.LOG_BUFFER.reached();
        reply.fail(ErrorCode.OVERLOADED, NO_ROOM);
        return false;
    }

    /** Lets a reply wait for a script that holds its shard, or for history; false if it may not. The reply is an error then. */
    private boolean waits(
            PendingReply reply, ShardBusyException busy, boolean mustComplete, Consumer<PendingReply> resume) {
        if (!mustComplete && (busy.isOverdue() || access.hasChanged())) {
            fail(reply, busy);
            return false;
        }
        noteSlice(reply);
        if (busy instanceof HistoryMissException) {
            reply.awaitsHistory(true);
            busy.whenFree(loop, () -> {
                reply.awaitsHistory(false);
                resume.accept(reply);
            });
            return true;
        }
        reply.awaitsLogCapacity(true);
        busy.retry(
                timers,
                mustComplete,
                () -> loop.execute(() -> {
                    reply.awaitsLogCapacity(false);
                    resume.accept(reply);
                }));
        return true;
    }

    /** Keeps the log position on which the reply depends, because other replies run before its next slice. */
    private void noteSlice(PendingReply reply) {
        endSlice();
        reply.awaited = Math.max(reply.awaited, access.takeAwaited());
    }

    private void tick() {
        if (!inBatch) {
            access.tick();
        }
    }

    void endSlice() {
        if (!inBatch) {
            access.endBatch();
        }
    }

    /** Fails the replies that have waited too long for the log. */
    public void sweep(long now) {
        for (PendingReply late = waiting.overdue(now); late != null; late = waiting.overdue(now)) {
            LimitHitCounter.LOG_BUFFER.reached();
            late.holdsLaterCommands(false);
            late.fail(ErrorCode.OVERLOADED, NO_ROOM);
            late.send(late.awaited);
        }
    }

    /** Turns a reply into the error that was thrown. Unexpected exceptions are logged. */
    public static void fail(PendingReply reply, Throwable wrong) {
        Throwable reason = wrong.getCause() instanceof SynapException cause ? cause : wrong;
        if (reason instanceof ShardNotServedException away && away.code() == ErrorCode.MOVED) {
            reply.fail(ErrorCode.MOVED, "another group of the cluster serves shard " + away.shard());
        } else if (reason instanceof SynapException known) {
            if (known.code() == ErrorCode.NO_PERMISSION) {
                reply.identity().refused(reply.commandName(), reply.who().host(), known);
            }
            reply.fail(known.code(), String.valueOf(known.getMessage()));
            if (known instanceof RetryAfterException later) {
                reply.retrySeconds = later.seconds();
            }
        } else {
            try (var _ = RequestLoggingContext.of(reply)) {
                LOG.atError().addKeyValue("path", reply.label()).setCause(wrong).log("a request failed");
            }
            reply.fail(ErrorCode.INTERNAL, "an unexpected error; see the server's log for this request id");
        }
    }
}
