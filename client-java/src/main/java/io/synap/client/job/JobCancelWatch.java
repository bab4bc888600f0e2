package io.synap.client.job;

import io.synap.client.error.SynapClientException;
import io.synap.client.queue.LeasedMessage;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Value;
import io.synap.client.work.Backoff;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Learns with long polls whether a job is cancelled while its handler runs. Thread-safe. */
final class JobCancelWatch {
    /** Quicker handlers cost no call. */
    private static final Duration START_DELAY = Duration.ofMillis(250);

    private static final System.Logger LOG = System.getLogger(JobCancelWatch.class.getName());

    private final Caller caller;
    private final JobCallQueue calls;
    private final LeasedMessage<?> message;
    /** Names the message. The job's own id can name a successor, a new job with its key, or the original of a copy. */
    private final String id;

    private final Runnable onCancelled;
    private final Backoff backoff = JobCommands.newBackoff();
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private volatile @Nullable CompletableFuture<Value> currentCall;
    private volatile long earlyUntilNanos;

    JobCancelWatch(Caller caller, JobCallQueue calls, String type, LeasedMessage<?> message, Runnable onCancelled) {
        this.caller = caller;
        this.calls = calls;
        this.message = message;
        this.id = JobCommands.directRunId(type, message.delivery());
        this.onCancelled = onCancelled;
    }

    void start() {
        JobCommands.unlessDone(stopped, START_DELAY, this::send);
    }

    void stop() {
        stopped.complete(true);
        CompletableFuture<Value> call = currentCall;
        if (call != null) {
            call.cancel(false);
        }
    }

    /** Asks the server at once, without a wait. */
    CompletionStage<Void> check() {
        return caller.call(JobCommands.GET_RUN, JobCommands.id(id)).thenAccept(reply -> {
            if (statusOf(reply) == JobStatus.CANCELLED) {
                onCancelled.run();
            }
        });
    }

    private static JobStatus statusOf(Value reply) {
        return JobStatus.of(JobFields.textOrEmpty(reply, "status"));
    }

    private void send() {
        if (stopped.isDone() || !message.isHeld()) {
            return;
        }
        CompletableFuture<Value> call = calls.submit(this::longPoll);
        currentCall = call;
        if (stopped.isDone()) {
            call.cancel(false);
        }
        var unused = call.thenAccept(this::onReply).exceptionally(failure -> {
            onFailure(Caller.cause(failure));
            return null;
        });
    }

    private CompletionStage<Value> longPoll() {
        Duration wait = calls.longPollMax();
        earlyUntilNanos = JobCommands.immediateUntilNanos(wait);
        return JobCommands.longPoll(caller, JobCommands.GET_RUN, JobCommands.id(id), wait);
    }

    private void onReply(Value reply) {
        JobStatus status = statusOf(reply);
        if (status == JobStatus.CANCELLED) {
            onCancelled.run();
        } else if (status.hasEnded()) {
            // The handler's transaction or another worker has ended it, so it can no longer be cancelled.
            stop();
        } else if (earlyUntilNanos - System.nanoTime() <= 0) {
            backoff.reset();
            sendAfter(Duration.ZERO);
        } else {
            sendAfter(backoff.next());
        }
    }

    private void onFailure(Throwable failure) {
        if (failure instanceof SynapClientException error && error.is(ErrorCode.JOB_NOT_FOUND)) {
            // A job leaves no run if it is purged or replaced, or if its type is deleted.
            if (!stopped.isDone() && message.isHeld()) {
                onCancelled.run();
            }
        } else if (JobCommands.isTransient(failure)) {
            sendAfter(backoff.next());
        } else if (!stopped.isDone()) {
            LOG.log(System.Logger.Level.DEBUG, "a cancellation of job " + id + " will not reach its handler", failure);
        }
    }

    private void sendAfter(Duration pause) {
        JobCommands.after(pause).execute(this::send);
    }
}
