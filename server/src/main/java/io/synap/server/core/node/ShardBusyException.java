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
 * Signals that a command must wait, usually for a shard that a script holds. If the command has changed nothing, it can
 * be retried later.
 */
public sealed class ShardBusyException extends SynapException permits HistoryMissException {
    private static final Logger LOG = LoggerFactory.getLogger(ShardBusyException.class);

    private final transient Consumer<Runnable> onFree;

    private final long remainingNanos;

    ShardBusyException(LongScriptLocks scriptLocks, long remainingNanos) {
        super(
                ErrorCode.OVERLOADED,
                "Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.");
        this.onFree = scriptLocks::whenFree;
        this.remainingNanos = remainingNanos;
    }

    /** Creates an exception that never becomes overdue, for a subclass that implements its own wait. */
    ShardBusyException(ErrorCode code) {
        super(code);
        this.onFree = Runnable::run;
        this.remainingNanos = Long.MAX_VALUE;
    }

    /** Makes a command wait for a stage instead of a script. The stage must always complete soon. */
    public ShardBusyException(CompletionStage<?> awaited, String reason) {
        super(ErrorCode.OVERLOADED, reason);
        this.onFree = awaited::thenRun;
        this.remainingNanos = TimeUnit.SECONDS.toNanos(1);
    }

    /** Whether the script has run for so long that the client gets this error instead of waiting. */
    public boolean isOverdue() {
        return remainingNanos <= 0;
    }

    /** Runs the next attempt once on an event loop: when the shard is free, or when the script is overdue. */
    public void retry(ScheduledExecutorService loop, Runnable attempt) {
        // The callback stays registered until the script ends, so it must not retain a completed request.
        AtomicReference<@Nullable Runnable> pending = new AtomicReference<>(attempt);
        Runnable once = () -> Objects.requireNonNull(pending.getAndSet(null)).run();
        Future<?> timer = loop.schedule(once, remainingNanos, TimeUnit.NANOSECONDS);
        whenFree(loop, () -> {
            if (timer.cancel(false)) {
                once.run();
            }
        });
    }

    /**
     * @param mustComplete whether the command is partly executed, so that it must wait for the script without a timeout
     */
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
            } catch (RejectedExecutionException e) {
                LOG.debug("an event loop has stopped while it waited for a script");
            }
        });
    }
}
