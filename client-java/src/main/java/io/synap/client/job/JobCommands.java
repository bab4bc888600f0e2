package io.synap.client.job;

import io.synap.client.callback.OwnThreads;
import io.synap.client.codec.Codec;
import io.synap.client.error.ClientFault;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.SynapClientException;
import io.synap.client.error.UnavailableException;
import io.synap.client.queue.Delivery;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Command;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.client.work.Backoff;
import java.time.Duration;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The job commands, and the retries of those that only their arguments make idempotent. Stateless. */
final class JobCommands {
    static final Command CREATE_TYPE = Command.once("jobs.create_type");
    static final Command GET_TYPE = Command.repeatable("jobs.get_type");
    static final Command UPDATE_TYPE = Command.once("jobs.update_type");
    static final Command DELETE_TYPE = Command.once("jobs.delete_type");
    static final Command LIST_TYPES = Command.repeatable("jobs.list");
    static final Command RUN = Command.inSession("jobs.run").withOwnWaitLimit();
    static final Command GET_RUN = Command.repeatable("jobs.get_run").withOwnWaitLimit();
    static final Command LIST_RUNS = Command.repeatable("jobs.list_runs");
    static final Command SCAN_RUNS = Command.repeatable("jobs.scan_runs");
    static final Command CANCEL = Command.inSession("jobs.cancel");
    static final Command REPORT = Command.inSession("jobs.report");
    static final Command CREATE_SCHEDULE = Command.once("jobs.create_schedule");
    static final Command GET_SCHEDULE = Command.repeatable("jobs.get_schedule");
    static final Command UPDATE_SCHEDULE = Command.once("jobs.update_schedule");
    static final Command DELETE_SCHEDULE = Command.once("jobs.delete_schedule");
    static final Command LIST_SCHEDULES = Command.repeatable("jobs.list_schedules");
    static final Command PAUSE_SCHEDULE = Command.once("jobs.pause_schedule");
    static final Command RESUME_SCHEDULE = Command.once("jobs.resume_schedule");
    static final Command RUN_SCHEDULE = Command.once("jobs.run_schedule");
    static final Command GET_TIMES = Command.repeatable("jobs.get_times");

    private static final Duration IMMEDIATE_REPLY = Duration.ofMillis(250);
    private static final Duration PAUSE_MIN = Duration.ofMillis(50);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(1);

    private JobCommands() {}

    static Arguments id(String id) {
        return Arguments.none().text("id", id);
    }

    /** Returns the id that names a job by its message. A message that was published directly has no other. */
    static String directRunId(String type, Delivery<?> delivery) {
        return type + ":message:" + delivery.messageId();
    }

    static Arguments type(String type) {
        return Arguments.none().text("type", type);
    }

    static <P> Arguments newRun(String type, Codec<P> payloads, P payload, RunOptions options) {
        String json = JobJson.encode(payloads, Objects.requireNonNull(payload, "payload"));
        return options.fields.writeTo(type(type).json("payload", json));
    }

    /** Sends a command that the server answers when the job has ended, or else after the wait. */
    static CompletionStage<Value> longPoll(Caller caller, Command command, Arguments arguments, Duration wait) {
        return caller.call(command, arguments.copy().integer("wait_ms", wait.toMillis()), wait, WireValue::tree);
    }

    /**
     * Returns the time before which the reply to a long poll that is sent now counts as immediate. A later reply shows that
     * the server has waited, even if a failover or a token renewal has ended the wait early.
     */
    static long immediateUntilNanos(Duration wait) {
        return System.nanoTime() + Math.min(wait.toNanos() / 2, IMMEDIATE_REPLY.toNanos());
    }

    /** Sends an idempotent call, and repeats it within the caller's deadline while its outcome is unknown. */
    static CompletionStage<Value> repeating(Caller caller, Command command, Arguments arguments) {
        long deadlineNanos = System.nanoTime() + caller.deadline().toNanos();
        return caller.call(command, arguments).exceptionallyCompose(failure -> {
            Throwable reason = Caller.cause(failure);
            Duration remaining =
                    Duration.ofNanos(deadlineNanos - System.nanoTime()).minus(PAUSE_MIN);
            if (!(reason instanceof IndeterminateException) || !isTransient(reason) || remaining.toMillis() < 1) {
                return CompletableFuture.failedStage(reason);
            }
            return CompletableFuture.supplyAsync(() -> caller.within(remaining), after(PAUSE_MIN))
                    .thenCompose(later -> repeating(later, command, arguments))
                    // The first attempt may have been executed, so the call must not end as "not executed".
                    .exceptionallyCompose(again -> CompletableFuture.failedStage(
                            Caller.cause(again) instanceof UnavailableException ? reason : again));
        });
    }

    /** Whether a call can succeed if it is repeated, for example after a reconnect or a failover. */
    static boolean isTransient(Throwable failure) {
        return failure instanceof SynapClientException error
                && (error instanceof UnavailableException || error instanceof IndeterminateException)
                && !error.is(ClientFault.CLIENT_CLOSED)
                && !error.is(ClientFault.INTERRUPTED);
    }

    static Backoff newBackoff() {
        return new Backoff(PAUSE_MIN, PAUSE_MAX, new SplittableRandom(System.nanoTime()));
    }

    static Executor after(Duration pause) {
        return CompletableFuture.delayedExecutor(pause.toNanos(), TimeUnit.NANOSECONDS, OwnThreads.BACKGROUND);
    }

    /** Runs a task after a delay, unless the future is complete by then. Its completion also removes the timer. */
    static void unlessDone(CompletableFuture<?> future, Duration delay, Runnable task) {
        CompletableFuture<Boolean> isDue =
                new CompletableFuture<Boolean>().completeOnTimeout(true, delay.toNanos(), TimeUnit.NANOSECONDS);
        var unusedRemoval = future.whenComplete((result, failure) -> isDue.complete(false));
        var unusedTask = isDue.thenAccept(due -> {
            if (due) {
                OwnThreads.BACKGROUND.execute(task);
            }
        });
    }
}
