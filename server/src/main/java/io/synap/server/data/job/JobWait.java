package io.synap.server.data.job;

import io.synap.engine.Shard;
import io.synap.engine.queue.Queue;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A request that waits for the end of a job. Confined to its event loop, except for the methods that report events,
 * which only schedule a check there.
 *
 * <p>The engine reports the end of a job before it is logged. The check therefore takes the shard's lock, and the reply
 * waits for the shard's log position after that.
 */
final class JobWait {
    /** A larger result waits for reply memory, because one end can wake thousands of waits. */
    private static final int SMALL_RESULT_BYTES_MAX = 16 << 10;

    private final CommandExecutor executor;
    private final PendingReply request;
    private final JobQueues queues;
    private final JobWaiters waiters;
    private final JobWaiters.Share share;
    private final int shard;
    /** The state at the start of the wait. */
    private final JobRun awaited;

    private final CompletableFuture<JobRun> reply = new CompletableFuture<>();
    private @Nullable Future<?> timer;

    /** The end of the awaited message, or else of a later one with its key. Written under the shard's lock. */
    private volatile @Nullable JobRun reportedEnd;

    private volatile boolean wasQueueEmptied;

    JobWait(
            CommandExecutor executor,
            JobQueues queues,
            JobWaiters waiters,
            JobWaiters.Share share,
            int shard,
            JobRun awaited) {
        this.executor = executor;
        this.request = executor.currentReply();
        this.queues = queues;
        this.waiters = waiters;
        this.share = share;
        this.shard = shard;
        this.awaited = awaited;
    }

    static boolean hasLargeResult(JobRun run) {
        return run.result().length() > SMALL_RESULT_BYTES_MAX;
    }

    String id() {
        return awaited.id();
    }

    JobWaiters.Share share() {
        return share;
    }

    int shard() {
        return shard;
    }

    /** Defers the reply of the call, and starts the timeout. */
    void begin(CommandCall call, long waitMillis, Consumer<JobRun> respond) {
        long remainingMillis = call.remainingWaitMillis(waitMillis);
        timer = executor.timers().schedule(() -> check(/* mustEnd= */ true), remainingMillis, TimeUnit.MILLISECONDS);
        // A renewed token may grant less.
        call.onRenewal(_ -> end());
        call.await(reply, run -> {
            executor.access().holdReplyForShardWrites(shard);
            respond.accept(run);
        });
    }

    /** Reports the end of a message that has the id of the awaited job. */
    void onEnded(JobRun run) {
        JobRun earlier = reportedEnd;
        if (run.messageId() >= awaited.messageId() && (earlier == null || earlier.messageId() != awaited.messageId())) {
            reportedEnd = run;
            scheduleCheck(/* mustEnd= */ false);
        }
    }

    /** Reports a purge or the deletion of the queue, which may have removed the job without an outcome. */
    void onQueueEmptied() {
        wasQueueEmptied = true;
        scheduleCheck(/* mustEnd= */ false);
    }

    /** Responds with the current state of the job. */
    void end() {
        scheduleCheck(/* mustEnd= */ true);
    }

    private void scheduleCheck(boolean mustEnd) {
        try {
            executor.loop().execute(() -> check(mustEnd));
        } catch (RejectedExecutionException _) {
            // The loop has terminated, and the connection of the request is closed.
            waiters.remove(this);
        }
    }

    private void check(boolean mustEnd) {
        if (reply.isDone()) {
            return;
        }
        JobRun run;
        try {
            run = lockAndRead();
        } catch (ShardBusyException e) {
            e.whenFree(executor.loop(), () -> check(mustEnd));
            return;
        }
        if (mustEnd || run.status().hasEnded()) {
            waiters.remove(this);
            if (timer != null) {
                timer.cancel(false);
            }
            if (hasLargeResult(run)) {
                request.expectLargeResult();
            }
            reply.complete(run);
        }
    }

    private JobRun lockAndRead() {
        ShardAccessor access = executor.access();
        try {
            Shard locked = access.openIfServed(shard);
            JobRun reported = reportedEnd;
            if (reported != null && reported.messageId() == awaited.messageId()) {
                return reported;
            }
            if (locked == null) {
                return awaited;
            }
            access.refreshClockAndBudget();
            return read(queues.find(locked, awaited.type()), reported);
        } finally {
            access.close();
        }
    }

    /** @param successorEnd the end of a later message, which counts if that has replaced the awaited one */
    private JobRun read(@Nullable Queue queue, @Nullable JobRun successorEnd) {
        long block = queue == null ? 0 : JobQueues.findByMessageId(queue, awaited.messageId());
        if (block == 0 && successorEnd != null) {
            return successorEnd;
        }
        if (queue != null && block == 0) {
            long newest = queues.findById(queue, awaited.type(), awaited.id());
            block = newest != 0 && QueueMessageBlock.id(newest) > awaited.messageId() ? newest : 0;
        }
        ShardAccessor access = executor.access();
        if (queue != null && block != 0) {
            JobRun run = JobRunReader.readWithReason(access, awaited.type(), queue, block);
            return JobRunReader.withResult(run, block);
        }
        return wasQueueEmptied
                ? awaited.ended(
                        JobStatus.CANCELLED, queue == null ? "its type was deleted" : "it was purged", access.now())
                : awaited.ended(JobStatus.UNKNOWN, "", access.now());
    }
}
