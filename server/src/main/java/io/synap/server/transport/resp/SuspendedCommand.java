package io.synap.server.transport.resp;

import io.netty.util.concurrent.EventExecutor;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.commandstats.Stopwatch;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A command that blocks its connection until it is completed with a reply. Only the first completion counts, and none
 * after the connection has closed. Confined to the connection's event loop, except where noted.
 */
public final class SuspendedCommand {
    private final RespCaller caller;
    private final EventExecutor eventLoop;

    /** Runs while the command executes, and not while it waits. */
    final Stopwatch stopwatch;

    private @Nullable LongConsumer timeRecorder;
    /** The work that continues after a disconnect; null if a disconnect ends the command. */
    private @Nullable CompletionStage<?> remainingWork;

    private @Nullable Future<?> timer;
    private @Nullable Runnable onEnd;
    private @Nullable Runnable onSuccess;
    /** The reply if the command ends without a result. It is only set for commands that CLIENT UNBLOCK can end. */
    private volatile @Nullable Consumer<RespReplyEncoder> emptyReply;

    private boolean completedByServer;

    /**
     * The encoded request, to restart it on the next leader. Set only if the command has changed nothing yet and needs
     * a leader.
     */
    byte @Nullable [] request;

    /** The time at which {@link #request} began to block, possibly on a former leader. */
    long blockedSinceNanos;

    /** The awaited resources; any thread can read it. */
    public volatile List<AwaitedResource> awaitedResources = List.of();

    /** Whether the command fails if one of the {@link #awaitedResources} is deleted; any thread can read it. */
    public volatile boolean needsResources;

    /** The command's index in the catalogue, for counting a failure; -1 if it is not counted. */
    int commandIndex = -1;

    /** A key or room of a database, or a queue. */
    public record AwaitedResource(int database, Bytes name) {}

    SuspendedCommand(RespCaller caller, EventExecutor eventLoop, Stopwatch stopwatch) {
        this.caller = caller;
        this.eventLoop = eventLoop;
        this.stopwatch = stopwatch;
    }

    /** Runs a time slice of the command, and adds it to the command's execution time. */
    public void runTimed(Runnable slice) {
        stopwatch.start();
        try {
            slice.run();
        } finally {
            stopwatch.stop();
        }
    }

    /** Sets the callback that gets the nanoseconds of execution since the suspension, once, when the command ends. */
    void setTimeRecorder(LongConsumer recorder) {
        timeRecorder = recorder;
    }

    /** Declares that a disconnect does not stop the command. The work must complete on the command's event loop. */
    public void continuesUntil(CompletionStage<?> work) {
        remainingWork = work;
    }

    /**
     * Completes the command. The reply is sent once the log position is synced, or at once for position 0. If a batch
     * is being executed, the reply is written after it.
     */
    public void complete(long awaitedPosition, Consumer<RespReplyEncoder> replyWriter) {
        if (caller.loop().isExecuting()) {
            eventLoop.execute(() -> writeReply(awaitedPosition, replyWriter));
        } else {
            writeReply(awaitedPosition, replyWriter);
        }
    }

    private void writeReply(long awaitedPosition, Consumer<RespReplyEncoder> replyWriter) {
        Runnable action = onSuccess;
        onSuccess = null;
        if (action != null && isSuccess(replyWriter)) {
            action.run();
        }
        var _ = caller.tryReply(this, awaitedPosition, (reply, last) -> {
            replyWriter.accept(reply);
            return true;
        });
    }

    private boolean isSuccess(Consumer<RespReplyEncoder> replyWriter) {
        RespReplyEncoder trial = caller.loop().newReply(/* resp3= */ false);
        try {
            replyWriter.accept(trial);
            return trial.errorCount() == 0;
        } catch (SynapException _) {
            // The client gets this error when the writer runs for its reply.
            return false;
        } finally {
            trial.discard();
        }
    }

    /**
     * Sets the callback that runs when the command is completed without an error, also after its connection has closed.
     * The writer of the reply then runs twice, so it must have no side effect.
     */
    void onSuccess(Runnable action) {
        onSuccess = action;
    }

    /** Sets the callback that runs when the command is completed or its connection closes. */
    public void onEnd(Runnable action) {
        onEnd = action;
    }

    /** Returns whether the reply depends on other clients. */
    boolean awaitsOtherClients() {
        return emptyReply != null && !completedByServer;
    }

    /** Marks a command that the server completes without other clients, although CLIENT UNBLOCK can end it earlier. */
    public void markCompletedByServer() {
        completedByServer = true;
    }

    /**
     * Ends the wait of a blocking command whose data has arrived, but whose reply takes further time slices. Neither
     * its timeout nor CLIENT UNBLOCK can end it afterwards.
     */
    public void endWait() {
        cancelWait();
        emptyReply = null;
        awaitedResources = List.of();
    }

    /** Lets CLIENT UNBLOCK end the command, with this reply or an error. */
    public void allowUnblock(Consumer<RespReplyEncoder> replyWriter) {
        emptyReply = replyWriter;
    }

    /** Ends the command without a result after a timeout; 0 means no timeout. */
    public void scheduleTimeout(long millis) {
        if (millis > 0) {
            Consumer<RespReplyEncoder> replyWriter = Objects.requireNonNull(emptyReply);
            timer = eventLoop.schedule(() -> complete(0, replyWriter), millis, TimeUnit.MILLISECONDS);
        }
    }

    /** Applies CLIENT UNBLOCK, and returns whether the command allows it. Thread-safe. */
    boolean unblock(boolean withError) {
        Consumer<RespReplyEncoder> replyWriter = emptyReply;
        if (replyWriter == null) {
            return false;
        }
        Consumer<RespReplyEncoder> unblocked =
                withError ? reply -> reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK") : replyWriter;
        eventLoop.execute(() -> {
            // A wake-up that was queued earlier can have ended the wait.
            if (emptyReply != null) {
                complete(0, unblocked);
            }
        });
        return true;
    }

    /** Schedules {@link #complete} on the event loop. Thread-safe. */
    public void completeFromAnyThread(Consumer<RespReplyEncoder> replyWriter) {
        eventLoop.execute(() -> complete(0, replyWriter));
    }

    /** Completes the command with the result or the error of work on another thread. */
    public <T> void completeAfter(CompletionStage<T> work, BiConsumer<RespReplyEncoder, T> replyWriter) {
        var _ = work.whenComplete((result, failure) -> {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (cause != null && !(cause instanceof SynapException)) {
                LoggerFactory.getLogger(SuspendedCommand.class).error("a suspended command has failed", cause);
            }
            SynapException error = cause instanceof SynapException synapException
                    ? synapException
                    : new SynapException(ErrorCode.INTERNAL);
            completeFromAnyThread(reply -> {
                if (cause != null) {
                    // The caller's transport turns this into the error reply.
                    throw error;
                }
                replyWriter.accept(reply, result);
            });
        });
    }

    /** Ends the command after its reply or a disconnect, and records its execution time. */
    void end() {
        cancelWait();
        if (remainingWork == null) {
            recordTime();
        } else {
            var _ = remainingWork.thenRun(this::recordTime);
        }
    }

    private void recordTime() {
        LongConsumer recorder = timeRecorder;
        if (recorder != null) {
            timeRecorder = null;
            recorder.accept(stopwatch.elapsedNanos());
        }
    }

    /** Cancels the timeout and runs the end callback, unless it has run. */
    private void cancelWait() {
        Future<?> running = timer;
        if (running != null) {
            running.cancel(false);
        }
        Runnable action = onEnd;
        if (action != null) {
            onEnd = null;
            action.run();
        }
    }
}
