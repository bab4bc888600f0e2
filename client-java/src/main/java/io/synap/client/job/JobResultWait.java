package io.synap.client.job;

import io.synap.client.codec.Codec;
import io.synap.client.error.IndeterminateException;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.work.Backoff;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Waits for the end of one job with consecutive long polls, through reconnects and failovers. Thread-safe; it has one
 * call in flight at a time. The first call can also start the job.
 *
 * <p>It takes one of the client's slots before it starts the job, and keeps it until the end. If a started job had to queue
 * for its wait, its run could leave the history meanwhile.
 */
final class JobResultWait<R> {
    private static final Duration LONG_POLL_MAX = Duration.ofSeconds(30);

    /** The time after the timeout in which the reply to the last long poll can still arrive. */
    private static final Duration REPLY_GRACE = Duration.ofSeconds(2);

    /** Keeps a deadline within the range of {@link System#nanoTime}. */
    private static final Duration TIMEOUT_MAX = Duration.ofDays(36_500);

    private final Caller caller;
    private final JobCallLimits limits;
    private final Codec<R> results;
    private final String id;
    private final Arguments lookup;
    private final Duration timeout;
    private final long deadlineNanos;
    private final Backoff backoff = JobCommands.newBackoff();
    private final CompletableFuture<JobRun<R>> ended = Caller.newFuture();
    private final AtomicBoolean hasBegun = new AtomicBoolean();

    /** The arguments that start the job; null once the server has confirmed that it exists. */
    private volatile @Nullable Arguments start;

    /** Whether a second start does nothing. That is not so for a start that replaces. */
    private volatile boolean isStartIdempotent;

    private volatile @Nullable CompletableFuture<Value> currentCall;
    private volatile @Nullable Throwable lastFailure;

    /** A reply without an end that arrives before this time, as during a failover, is followed by a backoff. */
    private volatile long earlyUntilNanos;

    JobResultWait(Caller caller, JobCallLimits limits, Codec<R> results, String id, Duration timeout) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("timeout must not be negative, but is " + timeout);
        }
        this.caller = caller;
        this.limits = limits;
        this.results = results;
        this.id = id;
        this.lookup = JobCommands.id(id);
        this.timeout = timeout.compareTo(TIMEOUT_MAX) > 0 ? TIMEOUT_MAX : timeout;
        this.deadlineNanos = System.nanoTime() + this.timeout.toNanos();
    }

    /** @param arguments those of {@code jobs.run}, with the key of this id */
    CompletionStage<JobRun<R>> startAndAwait(Arguments arguments, boolean isIdempotent) {
        isStartIdempotent = isIdempotent;
        start = arguments;
        return await();
    }

    CompletionStage<JobRun<R>> await() {
        JobCommands.unlessDone(ended, timeout.plus(REPLY_GRACE), this::timeOut);
        CompletableFuture<?> slot = limits.resultWaits.submit(() -> {
            begin();
            return ended;
        });
        if (start == null && !hasBegun.get()) {
            // Without a slot, it still looks once whether the job has ended in time.
            JobCommands.unlessDone(ended, timeout, this::begin);
        }
        var unused = ended.whenComplete((run, failure) -> {
            slot.cancel(false);
            cancelCall();
        });
        return ended;
    }

    private void begin() {
        if (hasBegun.compareAndSet(false, true)) {
            send();
        }
    }

    private void send() {
        if (ended.isDone()) {
            return;
        }
        // The millisecond rounds up, so that the last reply arrives after the deadline.
        long remainingMillis = Math.max(0, remaining().toMillis()) + 1;
        Duration wait = Duration.ofMillis(Math.min(LONG_POLL_MAX.toMillis(), remainingMillis));
        earlyUntilNanos = JobCommands.immediateUntilNanos(wait);
        Arguments arguments = start;
        CompletionStage<Value> call = arguments == null
                ? JobCommands.longPoll(caller, JobCommands.GET_RUN, lookup, wait)
                : JobCommands.longPoll(caller, JobCommands.RUN, arguments, wait);
        currentCall = call.toCompletableFuture();
        if (ended.isDone()) {
            cancelCall();
        }
        var unused = call.thenAccept(this::onReply).exceptionally(failure -> {
            onFailure(Caller.cause(failure));
            return null;
        });
    }

    private void onReply(Value reply) {
        JobRun<R> run = new JobRun<>(reply, results);
        boolean isImmediate = earlyUntilNanos - System.nanoTime() > 0;
        start = null;
        lastFailure = null;
        if (run.status() == JobStatus.COMPLETED) {
            ended.complete(run);
        } else if (run.status().hasEnded()) {
            ended.completeExceptionally(new JobFailedException(run));
        } else if (isImmediate) {
            sendAgain(backoff.next());
        } else {
            backoff.reset();
            sendAgain(Duration.ZERO);
        }
    }

    private void onFailure(Throwable failure) {
        boolean mayStartTwice = start != null && !isStartIdempotent && failure instanceof IndeterminateException;
        if (JobCommands.isTransient(failure) && !mayStartTwice) {
            lastFailure = failure;
            sendAgain(backoff.next());
        } else {
            ended.completeExceptionally(failure);
        }
    }

    private void sendAgain(Duration pause) {
        Duration remaining = remaining();
        if (remaining.isNegative()) {
            timeOut();
        } else {
            JobCommands.after(pause.compareTo(remaining) < 0 ? pause : remaining)
                    .execute(this::send);
        }
    }

    private Duration remaining() {
        return Duration.ofNanos(deadlineNanos - System.nanoTime());
    }

    private void timeOut() {
        ended.completeExceptionally(new JobTimeoutException(id, timeout, lastFailure));
    }

    private void cancelCall() {
        CompletableFuture<Value> call = currentCall;
        if (call != null) {
            call.cancel(false);
        }
    }
}
