package io.synap.server.node;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** A command needs a shard that a script holds. If the command has changed nothing, it can be executed again a moment later. */
public final class ShardBusyException extends SynapException {
    /** The time until the next attempt. */
    public static final long RETRY_MILLIS = 5;

    private final int shard;
    private final boolean overdue;

    ShardBusyException(int shard, boolean overdue) {
        super(
                ErrorCode.OVERLOADED,
                "Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.");
        this.shard = shard;
        this.overdue = overdue;
    }

    public int shard() {
        return shard;
    }

    /** Whether the script has run for so long that the client gets this error instead of waiting. */
    public boolean isOverdue() {
        return overdue;
    }

    /** Schedules the next attempt. */
    public static void retry(ScheduledExecutorService loop, Runnable attempt) {
        var _ = loop.schedule(attempt, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
}
