package io.synap.server.transport.resp;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.commandstats.Stopwatch;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bit set of reasons why a connection is blocked. While any bit is set, the connection executes no further request.
 * Each {@code await…} method sets a bit and schedules the resumption. Confined to the connection's event loop, except
 * where noted.
 */
public final class RespBlockReasons {
    /** The connection closes when its replies are sent. */
    static final int CLOSING = 1;
    /** The last command is suspended and has no reply yet. */
    static final int SUSPENDED = 1 << 1;
    /** The operation log has no space. */
    static final int AWAITING_LOG = 1 << 2;
    /** CLIENT PAUSE delays the next command. */
    static final int PAUSED = 1 << 3;
    /** A request was refused; the rest of the input is read and dropped. */
    static final int REFUSED = 1 << 4;
    /** The connection has used up its time slice and yields to the other connections of the event loop. */
    static final int AWAITING_TIME_SLICE = 1 << 5;
    /** The next command waits for the cluster leader. */
    static final int AWAITING_LEADER = 1 << 6;

    /** The shard of the next command is migrating to another shard group, or is locked by a script. */
    static final int AWAITING_SHARD = 1 << 7;

    /** The suspended command is a login. */
    public static final int LOGGING_IN = 1 << 8;
    /** Clients that are blocked on a key of the next command are being served first. */
    static final int AWAITING_WAITERS = 1 << 9;

    /** The shared connection buffer budget has no capacity for a large request or reply. */
    static final int AWAITING_MEMORY = 1 << 10;

    /** The leader must reply to earlier requests first; see {@link RespClusterRoute}. */
    static final int AWAITING_UPSTREAM = 1 << 11;

    /**
     * The suspended command changes accounts. It gets its reply even if the change revokes the client's own
     * permissions.
     */
    public static final int CHANGING_ACCOUNTS = 1 << 12;

    private final RespConnection connection;
    private final EventExecutor eventLoop;
    private int reasons;
    private boolean yieldedToWaiters;
    private volatile @Nullable SuspendedCommand suspension;
    /** The log position of the last system record before the suspended command began. */
    private long systemRecordPosition;

    RespBlockReasons(RespConnection connection, EventExecutor eventLoop) {
        this.connection = connection;
        this.eventLoop = eventLoop;
    }

    boolean isBlocked() {
        return reasons != 0;
    }

    /** Whether one of these reasons applies. Another thread may see an earlier state. */
    boolean has(int mask) {
        return (reasons & mask) != 0;
    }

    public void add(int reason) {
        reasons |= reason;
    }

    void remove(int reason) {
        reasons &= ~reason;
    }

    /** Clears a reason and resumes the connection. The time spent blocked does not count as idle time. */
    void resumeAfter(int reason) {
        remove(reason);
        connection.client().markActive(connection.loop().batchTimeMillis());
        connection.resume();
    }

    void awaitLogSpace() {
        add(AWAITING_LOG);
        connection.loop().access().whenLogSpace(() -> eventLoop.execute(() -> resumeAfter(AWAITING_LOG)));
    }

    /** Blocks the connection for one poll interval, after which the command is tried again. */
    void awaitShard() {
        add(AWAITING_SHARD);
        var _ = eventLoop.schedule(
                () -> resumeAfter(AWAITING_SHARD), LeaderTracker.LEADER_POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Blocks the connection until a busy shard can be tried again.
     *
     * @param mustComplete whether the command has already changed data, and so must not give up
     */
    void awaitScript(ShardBusyException busy, boolean mustComplete) {
        add(AWAITING_SHARD);
        busy.retry(eventLoop, mustComplete, () -> resumeAfter(AWAITING_SHARD));
    }

    void awaitMemory() {
        add(AWAITING_MEMORY);
        whenMemoryAvailable(() -> resumeAfter(AWAITING_MEMORY));
    }

    /** Applies backpressure to a connection that has large buffers while memory is short. */
    void throttle() {
        if (!isBlocked() && !connection.buffers().tryAdmitMoreInput()) {
            add(AWAITING_MEMORY);
            poll(
                    () -> {
                        connection.enforceBufferLimits(connection.loop().batchTimeMillis());
                        return connection.buffers().tryAdmitMoreInput();
                    },
                    () -> resumeAfter(AWAITING_MEMORY));
        }
    }

    /** Runs an action in a later event loop iteration, once the buffers may grow or the connection is closing. */
    void whenMemoryAvailable(Runnable action) {
        poll(connection.buffers()::tryAdmitLargeReply, action);
    }

    private void poll(BooleanSupplier condition, Runnable action) {
        Runnable check = () -> {
            if (has(CLOSING) || condition.getAsBoolean()) {
                action.run();
            } else {
                poll(condition, action);
            }
        };
        var _ = eventLoop.schedule(check, ConnectionBufferBudget.POLL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Schedules the next time slice of a long command, as soon as the connection's buffers may grow. */
    void nextSlice(Runnable slice) {
        if (connection.buffers().tryAdmitLargeReply()) {
            EventLoopTimeSlices.scheduleNext(eventLoop, slice);
        } else {
            whenMemoryAvailable(slice);
        }
    }

    void awaitTimeSlice() {
        add(AWAITING_TIME_SLICE);
        EventLoopTimeSlices.scheduleNext(eventLoop, () -> resumeAfter(AWAITING_TIME_SLICE));
    }

    /** Resumes the connection after the blocked clients have been served. Thread-safe. */
    void resumeAfterWaiters() {
        eventLoop.execute(() -> {
            yieldedToWaiters = true;
            resumeAfter(AWAITING_WAITERS);
        });
    }

    /** Returns whether the next command has already yielded to blocked clients, and clears the flag. */
    boolean takeYieldedToWaiters() {
        boolean before = yieldedToWaiters;
        yieldedToWaiters = false;
        return before;
    }

    /** Blocks the connection until the current command has its reply. */
    SuspendedCommand suspend() {
        if (connection.loop().atomicExecutor().isExecuting()) {
            throw RespCommandEntry.notAllowedInTransaction();
        }
        SuspendedCommand started = new SuspendedCommand(connection, eventLoop, new Stopwatch());
        connection.client().authState().noteSubscriptionOrWait();
        suspension = started;
        // The command has already handed its change to another thread, which may have written it.
        systemRecordPosition = connection.loop().systemRecordPositionBeforeBatch();
        add(SUSPENDED);
        return started;
    }

    @Nullable
    public SuspendedCommand suspension() {
        return suspension;
    }

    void endSuspension() {
        SuspendedCommand ended = suspension;
        if (ended != null) {
            suspension = null;
            remove(SUSPENDED | LOGGING_IN | CHANGING_ACCOUNTS);
            ended.end();
            adoptSystemRecordWrites();
        }
    }

    /** Makes WAIT and WAITAOF cover the system records, such as accounts, that the suspended command may have written. */
    private void adoptSystemRecordWrites() {
        long position = connection.loop().node().records().lastWritePosition();
        if (position != systemRecordPosition && position > connection.client().lastWritePosition()) {
            connection.client().recordWrite(position);
            // WAITAOF requests its fsync through the accessor.
            connection.loop().access().holdReplyForSystemRecordWrites();
        }
    }

    /**
     * Returns whether the connection waits for an action of other clients: during CLIENT PAUSE, or in a blocking
     * command here or on the leader.
     */
    boolean awaitsOtherClients() {
        SuspendedCommand waiting = suspension;
        return has(PAUSED)
                || connection.route().hasUpstreamFlag(RelayCheckpoint.BLOCKED)
                || (waiting != null && waiting.awaitsOtherClients());
    }

    /** Applies CLIENT UNBLOCK to the current command, and returns whether it was unblocked. Thread-safe. */
    public boolean unblock(boolean withError) {
        SuspendedCommand waiting = suspension;
        return waiting != null && waiting.unblock(withError);
    }
}
