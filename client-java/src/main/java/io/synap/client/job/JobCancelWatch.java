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
    private final String directRunId;
    private final Runnable onCancelled;
    private final Backoff backoff = JobCommands.newBackoff();
    private final CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    private volatile @Nullable CompletableFuture<Value> currentCall;
    private volatile long earlyUntilNanos;

    /**
     * The id under which the message's run is looked up. The job's own id can name another message: a successor, a new job
     * with the same key, or the original of a copied message. The watch then continues with {@link #directRunId}.
     */
    private volatile String id;

    JobCancelWatch(Caller caller, JobCallQueue calls, String type, LeasedMessage<?> message, Runnable onCancelled) {
        this.caller = caller;
        this.calls = calls;
        this.message = message;
        this.directRunId = JobCommands.directRunId(type, message.delivery());
        this.id = message.delivery().headers().getOrDefault("job_id", directRunId);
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
        return check(id);
    }

    private CompletionStage<Void> check(String runId) {
        return caller.call(JobCommands.GET_RUN, JobCommands.id(runId)).thenCompose(reply -> {
            if (!isRunOfMessage(reply) && !runId.equals(directRunId)) {
                return check(directRunId);
            }
            if (statusOf(reply) == JobStatus.CANCELLED) {
                onCancelled.run();
            }
            return CompletableFuture.completedStage(null);
        });
    }

    private boolean isRunOfMessage(Value run) {
        String messageId = Long.toString(message.delivery().messageId());
        return run.get("queue").text().equals(message.delivery().queue())
                && run.get("message_id").textIfAny().orElse(messageId).equals(messageId);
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
        if (!isRunOfMessage(reply)) {
            id = directRunId;
            sendAfter(backoff.next());
        } else if (status == JobStatus.CANCELLED) {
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
            onNotFound();
        } else if (JobCommands.isTransient(failure)) {
            sendAfter(backoff.next());
        } else if (!stopped.isDone()) {
            LOG.log(System.Logger.Level.DEBUG, "a cancellation of job " + id + " will not reach its handler", failure);
        }
    }

    /** A job leaves no run if it is purged or its type is deleted. Its handler is told as after a cancel. */
    private void onNotFound() {
        if (!id.equals(directRunId)) {
            id = directRunId;
            sendAfter(Duration.ZERO);
        } else if (!stopped.isDone() && message.isHeld()) {
            onCancelled.run();
        }
    }

    private void sendAfter(Duration pause) {
        JobCommands.after(pause).execute(this::send);
    }
}
