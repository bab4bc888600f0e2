package io.synap.server.core.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A command needs a shard that a script holds, or something else that it can wait for. If the command has changed nothing, it can be
 * executed again later.
 */
public sealed class ShardBusyException extends SynapException permits HistoryMissException {
    private static final Logger LOG = LoggerFactory.getLogger(ShardBusyException.class);

    private final transient Consumer<Runnable> onFree;

    private final long leftNanos;

    ShardBusyException(LongScriptLocks holds, long leftNanos) {
        super(
                ErrorCode.OVERLOADED,
                "Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.");
        this.onFree = holds::whenFree;
        this.leftNanos = leftNanos;
    }

    /** For a subclass that waits in its own way, and is never overdue. */
    ShardBusyException(ErrorCode code) {
        super(code);
        this.onFree = Runnable::run;
        this.leftNanos = Long.MAX_VALUE;
    }

    /** Lets a command wait in the same way for something else, which always completes soon. */
    public ShardBusyException(CompletionStage<?> awaited, String reason) {
        super(ErrorCode.OVERLOADED, reason);
        this.onFree = awaited::thenRun;
        this.leftNanos = TimeUnit.SECONDS.toNanos(1);
    }

    /** Whether the script has run for so long that the client gets this error instead of waiting. */
    public boolean isOverdue() {
        return leftNanos <= 0;
    }

    /** Runs the next attempt once on an event loop: when the shard is free, or when the script is overdue. */
    public void retry(ScheduledExecutorService loop, Runnable attempt) {
        // The waiter stays until the script ends. It must not retain a request that was answered.
        AtomicReference<@Nullable Runnable> pending = new AtomicReference<>(attempt);
        Runnable once = () -> Objects.requireNonNull(pending.getAndSet(null)).run();
        Future<?> timer = loop.schedule(once, leftNanos, TimeUnit.NANOSECONDS);
        whenFree(loop, () -> {
            if (timer.cancel(false)) {
                once.run();
            }
        });
    }

    /** @param mustComplete whether a part of the command is executed, so that it waits for the end of the script */
    public void retry(ScheduledExecutorService loop, boolean mustComplete, Runnable attempt) {
        if (mustComplete) {
            whenFree(loop, attempt);
        } else {
            retry(loop, attempt);
        }
    }

    /** Runs an action on an event loop when the shard is free, however long that takes. */
    public void whenFree(Executor loop, Runnable action) {
        onFree.accept(() -> {
            try {
                loop.execute(action);
            } catch (RejectedExecutionException stopped) {
                LOG.debug("an event loop has stopped while it waited for a script");
            }
        });
    }
}
