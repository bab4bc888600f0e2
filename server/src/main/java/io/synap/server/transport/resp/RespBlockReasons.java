package io.synap.server.transport.resp;

import io.netty.util.concurrent.EventExecutor;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The reasons why a connection executes no further request. Confined to its event loop, except where noted. */
public final class RespBlockReasons {
    /** The connection closes when its replies are sent. */
    static final int CLOSING = 1;
    /** The last command is not answered yet. */
    static final int SUSPENDED = 1 << 1;
    /** The operation log has no space. */
    static final int AWAITING_LOG = 1 << 2;
    /** CLIENT PAUSE holds the next command. */
    static final int PAUSED = 1 << 3;
    /** A request was refused; the rest of the input is read and dropped. */
    static final int REFUSED = 1 << 4;
    /** Other connections of the event loop have their turn. */
    static final int AWAITING_TURN = 1 << 5;
    /** The next command is for the leader of the cluster. */
    static final int AWAITING_LEADER = 1 << 6;

    /** The shard of the next command moves to another group, or a script holds it. */
    static final int AWAITING_SHARD = 1 << 7;

    /** The suspended command is a login. */
    public static final int LOGGING_IN = 1 << 8;
    /** Blocked clients take elements of a key that the next command uses. */
    static final int AWAITING_WAITERS = 1 << 9;

    /** The buffers of all connections have no space for a large request or reply. */
    static final int AWAITING_MEMORY = 1 << 10;

    /** The leader has to answer earlier requests first, see {@link RespClusterRoute}. */
    static final int AWAITING_UPSTREAM = 1 << 11;

    /** The suspended command changes accounts, and is answered even if that ends the permissions of its client. */
    public static final int CHANGING_ACCOUNTS = 1 << 12;

    private final RespConnection connection;
    private final EventExecutor eventLoop;
    private int reasons;
    private boolean yielded;
    private volatile @Nullable SuspendedCommand suspension;

    RespBlockReasons(RespConnection connection, EventExecutor eventLoop) {
        this.connection = connection;
        this.eventLoop = eventLoop;
    }

    boolean any() {
        return reasons != 0;
    }

    /** Whether one of these reasons applies. Another thread may see an earlier state. */
    boolean has(int any) {
        return (reasons & any) != 0;
    }

    public void add(int reason) {
        reasons |= reason;
    }

    void remove(int reason) {
        reasons &= ~reason;
    }

    /** Continues after a reason has ended. Its client was waiting, so it does not count as idle. */
    void resumeAfter(int reason) {
        remove(reason);
        connection.client().active(connection.loop().now());
        connection.resume();
    }

    void awaitLog() {
        add(AWAITING_LOG);
        connection.loop().access().whenLogSpace(() -> eventLoop.execute(() -> resumeAfter(AWAITING_LOG)));
    }

    void awaitShard() {
        add(AWAITING_SHARD);
        var _ = eventLoop.schedule(() -> resumeAfter(AWAITING_SHARD), LeaderTracker.LOOK_MILLIS, TimeUnit.MILLISECONDS);
    }

    void awaitScript(ShardBusyException busy, boolean mustComplete) {
        add(AWAITING_SHARD);
        busy.retry(eventLoop, mustComplete, () -> resumeAfter(AWAITING_SHARD));
    }

    void awaitMemory() {
        add(AWAITING_MEMORY);
        whenMemory(() -> resumeAfter(AWAITING_MEMORY));
    }

    /** Applies backpressure to a connection that has large buffers while memory is short. */
    void throttle() {
        if (!any() && !connection.buffers().mayContinue()) {
            add(AWAITING_MEMORY);
            poll(
                    () -> {
                        connection.checkBuffers(connection.loop().now());
                        return connection.buffers().mayContinue();
                    },
                    () -> resumeAfter(AWAITING_MEMORY));
        }
    }

    /** Runs an action in a later turn, once the buffers may grow or the connection closes. */
    void whenMemory(Runnable action) {
        poll(connection.buffers()::mayGrow, action);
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

    /** See {@link RespCaller#nextSlice}. */
    void nextSlice(Runnable slice) {
        if (connection.buffers().mayGrow()) {
            EventLoopTimeSlices.next(eventLoop, slice);
        } else {
            whenMemory(slice);
        }
    }

    void awaitTurn() {
        add(AWAITING_TURN);
        EventLoopTimeSlices.next(eventLoop, () -> resumeAfter(AWAITING_TURN));
    }

    /** Thread-safe. */
    void resumeAfterWaiters() {
        eventLoop.execute(() -> {
            yielded = true;
            resumeAfter(AWAITING_WAITERS);
        });
    }

    /** Whether the next command has let blocked clients go first. */
    boolean takeYielded() {
        boolean before = yielded;
        yielded = false;
        return before;
    }

    /** Stops until the current command is answered. */
    SuspendedCommand suspend() {
        if (connection.loop().atomic().isExecuting()) {
            throw RespCommandEntry.notAllowedInTransaction();
        }
        SuspendedCommand started = new SuspendedCommand(connection, eventLoop);
        connection.client().who().noteSubscriptionOrWait();
        suspension = started;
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
        }
    }

    /** Whether the connection waits for other clients, not for the server. */
    boolean awaitsOthers() {
        SuspendedCommand waiting = suspension;
        return has(PAUSED)
                || connection.route().has(RelayCheckpoint.BLOCKED)
                || (waiting != null && waiting.awaitsOthers());
    }

    /** Ends the current command if CLIENT UNBLOCK can; returns whether it could. Thread-safe. */
    public boolean unblock(boolean withError) {
        SuspendedCommand waiting = suspension;
        return waiting != null && waiting.unblock(withError);
    }
}
