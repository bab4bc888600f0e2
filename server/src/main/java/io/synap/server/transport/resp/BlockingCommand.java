package io.synap.server.transport.resp;

import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.node.WaitingReceive;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.synap.server.transport.resp.relay.BlockingTimeoutRewriter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A blocking command such as BLPOP or XREAD BLOCK. It waits on queues, rooms (streams) or keys until it can reply, its
 * timeout expires, or its client disconnects. Each wake-up runs its {@link Attempt} again. Confined to the connection's
 * event loop.
 */
public final class BlockingCommand {
    /** The free space that the write-ahead log must have before an attempt, since most attempts write. */
    private static final int ATTEMPT_LOG_BYTES = 1024 * 1024;

    /** An attempt to complete the command. */
    public interface Attempt {
        /**
         * Writes the reply and returns true, or writes nothing and returns false. It must not retain the call, whose
         * arguments are invalid when the attempt runs again.
         *
         * @param timedOut whether the timeout has expired, so that an empty result must be written
         */
        boolean tryReply(RespReplyEncoder reply, boolean timedOut);
    }

    private final RespConnection connection;
    private final ShardAccessor access;
    private final EventExecutor eventLoop;
    private final Attempt attempt;
    private final BlockedClientRegistry.Waiter waiter;
    private final List<SuspendedCommand.AwaitedResource> awaitedResources;
    private final boolean needsResources;

    /** The connection's suspended command; null until {@link #suspend}. */
    private @Nullable SuspendedCommand suspension;

    /** True while the next attempt waits for the shared connection buffer budget. */
    private boolean awaitsMemory;

    /** The encoded command, for forwarding to the next leader after a failover; null if the command needs no leader. */
    private final byte @Nullable [] request;

    private BlockingCommand(
            RespCommandContext call,
            DataTypeStore.Kind kind,
            boolean isSortedSet,
            List<byte[]> names,
            Attempt attempt) {
        this.connection = call.connection();
        this.access = call.access();
        this.eventLoop = call.loop().eventLoop();
        // XREAD changes nothing, so it can keep waiting on a follower.
        boolean needsLeader =
                call.loop().node().leaderTracker() != null && !call.name().equals("xread");
        this.request = needsLeader ? RespRequestEncoder.encode(call.arguments()) : null;
        this.needsResources = call.name().equals("xreadgroup");
        this.attempt = (reply, timedOut) -> {
            try {
                return attempt.tryReply(reply, timedOut);
            } catch (ShardNotServedException e) {
                throw e.withSlotOf(names.stream());
            } catch (SynapException e) {
                if (!needsLeader || !RespCommandDispatcher.isRoleChangeError(e.code())) {
                    throw e;
                }
                // The command is about to be forwarded to the next leader.
                reply.rewind();
                if (timedOut) {
                    reply.nullArray();
                }
                return timedOut;
            }
        };
        // Queues belong to no database, which -1 denotes.
        int database = kind == DataTypeStore.Kind.QUEUE ? -1 : access.database();
        int retainedBytes = request == null ? 0 : request.length;
        this.waiter =
                access.waiters().add(kind, access.database(), isSortedSet, names, retainedBytes, eventLoop, this::wake);
        this.awaitedResources = names.stream()
                .map(name -> new SuspendedCommand.AwaitedResource(database, Bytes.of(name)))
                .toList();
    }

    /**
     * Blocks the connection on rooms, after the caller has found no events in them.
     *
     * @param timeoutMillis 0 for no timeout
     */
    public static void awaitRooms(RespCommandContext call, List<byte[]> rooms, long timeoutMillis, Attempt attempt) {
        if (canBlock(call)) {
            new BlockingCommand(call, DataTypeStore.Kind.ROOM, /* isSortedSet= */ false, rooms, attempt)
                    .suspendAndScheduleAttempt(timeoutMillis);
        } else {
            replyOnTimeout(attempt, call.reply());
        }
    }

    /** Like {@link #awaitRooms}, for a receive that has found no message, or that awaits its turn. */
    public static void awaitQueue(
            RespCommandContext call, byte[] queue, long timeoutMillis, WaitingReceive receive, Attempt attempt) {
        if (!canBlock(call)) {
            replyOnTimeout(attempt, call.reply());
            return;
        }
        BlockingCommand blocking =
                new BlockingCommand(call, DataTypeStore.Kind.QUEUE, /* isSortedSet= */ false, List.of(queue), attempt);
        boolean awaitsTurn = blocking.waiter.beginReceive(receive);
        // A message may have arrived before the waiter was added.
        try {
            if (!awaitsTurn && attempt.tryReply(call.reply(), /* timedOut= */ false)) {
                blocking.waiter.cancel();
                return;
            }
        } catch (SynapException e) {
            blocking.waiter.cancel();
            throw e;
        }
        blocking.suspend(timeoutMillis);
    }

    /** As in Redis, a command in a transaction or script does not block, and replies as if it had timed out. */
    private static boolean canBlock(RespCommandContext call) {
        return call.hasConnection() && !call.isAtomic();
    }

    /**
     * Blocks the connection on keys, after the caller has found them empty.
     *
     * @param isSortedSet whether the command waits for a sorted set instead of a list
     */
    static BlockedClientRegistry.Waiter awaitKeys(
            RespCommandContext call, boolean isSortedSet, List<byte[]> keys, long timeoutMillis, Attempt attempt) {
        BlockingCommand blocking = new BlockingCommand(call, DataTypeStore.Kind.KEY, isSortedSet, keys, attempt);
        blocking.suspendAndScheduleAttempt(timeoutMillis);
        return blocking.waiter;
    }

    private void suspendAndScheduleAttempt(long timeoutMillis) {
        suspend(timeoutMillis);
        // Data may have arrived before the waiter was added.
        waiter.scheduleAttempt();
    }

    private void suspend(long timeoutMillis) {
        SuspendedCommand suspended = connection.suspend();
        // A command that waits has consumed nothing, although an attempt may have created its consumer.
        connection.client().effects().reset();
        suspended.needsResources = needsResources;
        suspended.awaitedResources = awaitedResources;
        suspended.request = request;
        suspended.onEnd(waiter::cancel);
        suspended.allowUnblock(reply -> replyOnTimeout(attempt, reply));
        suspension = suspended;
        // Time that the command has already spent blocked on another node counts towards its timeout.
        long waitedMillis = connection.route().blockedMillis();
        suspended.blockedSinceNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(waitedMillis);
        suspended.scheduleTimeout(BlockingTimeoutRewriter.remainingMillis(timeoutMillis, waitedMillis));
    }

    private static void replyOnTimeout(Attempt attempt, RespReplyEncoder reply) {
        try {
            var _ = attempt.tryReply(reply, /* timedOut= */ true);
        } catch (ShardBusyException e) {
            reply.rewind();
            reply.nullArray();
        }
    }

    /** Called when data may be ready. Makes an attempt, and returns whether the command has replied. */
    private boolean wake() {
        SuspendedCommand suspended = suspension;
        if (suspended == null) {
            return false;
        }
        if (!access.hasLogSpace(ATTEMPT_LOG_BYTES)) {
            access.whenLogSpace(() -> eventLoop.execute(() -> {
                var _ = waiter.tryNow();
            }));
            return false;
        }
        if (awaitsMemory) {
            return false;
        }
        // There is no buffer memory for a reply, so retry when some is free.
        if (!connection.buffers().tryAdmitLargeReply()) {
            awaitsMemory = true;
            connection.blockReasons().whenMemoryAvailable(() -> {
                awaitsMemory = false;
                var _ = waiter.tryNow();
                connection.releaseOvercommitPermits();
            });
            return false;
        }
        boolean replied = connection.tryReply(suspended, 0, attempt);
        if (!replied) {
            connection.client().effects().reset();
        }
        connection.releaseOvercommitPermits();
        return replied;
    }
}
