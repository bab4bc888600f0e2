package io.synap.server.transport.resp;

import io.netty.util.concurrent.EventExecutor;
import io.synap.engine.family.DataTypeStore;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.core.node.BlockedClientRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.codec.RespRequestEncoder;
import io.synap.server.transport.resp.relay.BlockingTimeoutRewriter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A command that waits for queues, rooms or keys until it can be answered, its timeout expires, or its client disconnects.
 * Confined to the connection's event loop.
 */
public final class BlockingCommand {
    /** The space that the log must have before an attempt, since most attempts write. */
    private static final int ATTEMPT_BYTES = 1024 * 1024;

    /** An attempt to answer the command. */
    public interface Attempt {
        /**
         * Writes the reply and returns true, or writes nothing and returns false. It must not keep the call, because
         * its arguments are not valid when the attempt runs again.
         *
         * @param last whether the timeout has expired, so that an empty result has to be written
         */
        boolean answer(RespReplyEncoder reply, boolean last);
    }

    private final RespConnection connection;
    private final ShardAccessor access;
    private final EventExecutor eventLoop;
    private final Attempt attempt;
    private final BlockedClientRegistry.Waiter waiter;
    private final List<SuspendedCommand.Awaited> awaited;
    private @Nullable SuspendedCommand suspension;
    private boolean awaitsMemory;

    /** See {@link SuspendedCommand#request}. */
    private final byte @Nullable [] request;

    private BlockingCommand(
            RespCommandContext call, DataTypeStore.Kind kind, boolean sorted, List<byte[]> names, Attempt attempt) {
        this.connection = call.connection();
        this.access = call.access();
        this.eventLoop = call.loop().eventLoop();
        boolean needsLeader =
                call.loop().node().leadership() != null && !call.name().equals("xread");
        this.request = needsLeader ? RespRequestEncoder.encode(call.arguments()) : null;
        this.attempt = (reply, last) -> {
            try {
                return attempt.answer(reply, last);
            } catch (ShardNotServedException away) {
                throw away.withSlotOf(names.stream());
            } catch (SynapException refused) {
                if (!needsLeader || !RespCommandDispatcher.isRoleChange(refused.code())) {
                    throw refused;
                }
                // The command is about to move to the next leader.
                reply.rewind();
                if (last) {
                    reply.nullArray();
                }
                return last;
            }
        };
        int database = kind == DataTypeStore.Kind.QUEUE ? -1 : access.database();
        int keptBytes = request == null ? 0 : request.length;
        this.waiter = access.waiters().add(kind, access.database(), sorted, names, keptBytes, eventLoop, this::wake);
        this.awaited = names.stream()
                .map(name -> new SuspendedCommand.Awaited(database, Bytes.of(name)))
                .toList();
    }

    /**
     * Answers at once if possible; otherwise the connection waits.
     *
     * @param timeoutMillis 0 for no timeout
     */
    public static void await(
            RespCommandContext call, DataTypeStore.Kind kind, List<byte[]> names, long timeoutMillis, Attempt attempt) {
        if (attempt.answer(call.reply(), false)) {
            return;
        }
        if (!call.hasConnection() || call.isAtomic()) {
            answerLast(attempt, call.reply());
            return;
        }
        BlockingCommand blocking = new BlockingCommand(call, kind, false, names, attempt);
        // A message may have arrived before the waiter was added.
        try {
            if (attempt.answer(call.reply(), false)) {
                blocking.waiter.cancel();
                return;
            }
        } catch (SynapException refused) {
            blocking.waiter.cancel();
            throw refused;
        }
        blocking.suspend(timeoutMillis);
    }

    /** Lets the connection wait for keys, after the caller has found nothing. */
    static BlockedClientRegistry.Waiter awaitKeys(
            RespCommandContext call, boolean sorted, List<byte[]> keys, long timeoutMillis, Attempt attempt) {
        BlockingCommand blocking = new BlockingCommand(call, DataTypeStore.Kind.KEY, sorted, keys, attempt);
        blocking.suspend(timeoutMillis);
        // An element may have arrived before the waiter was added.
        blocking.waiter.trySoon();
        return blocking.waiter;
    }

    private void suspend(long timeoutMillis) {
        SuspendedCommand waiting = connection.suspend();
        waiting.awaited = awaited;
        waiting.request = request;
        waiting.whenOver(waiter::cancel);
        waiting.mayBeUnblocked(reply -> answerLast(attempt, reply));
        suspension = waiting;
        long waitedMillis = connection.route().blockedMillis();
        waiting.sinceNanos = System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(waitedMillis);
        waiting.timeOutIn(BlockingTimeoutRewriter.remainingMillis(timeoutMillis, waitedMillis));
    }

    private static void answerLast(Attempt attempt, RespReplyEncoder reply) {
        try {
            var _ = attempt.answer(reply, true);
        } catch (ShardBusyException busy) {
            reply.rewind();
            reply.nullArray();
        } catch (SynapException error) {
            reply.rewind();
            reply.error(error);
        }
    }

    /** Called when something is ready: makes an attempt, and returns whether the command is answered. */
    private boolean wake() {
        SuspendedCommand waiting = suspension;
        if (waiting == null) {
            return false;
        }
        if (!access.hasLogSpace(ATTEMPT_BYTES)) {
            access.whenLogSpace(() -> eventLoop.execute(() -> {
                var _ = waiter.tryNow();
            }));
            return false;
        }
        if (awaitsMemory) {
            return false;
        }
        if (!connection.buffers().mayGrow()) {
            awaitsMemory = true;
            connection.stops().whenMemory(() -> {
                awaitsMemory = false;
                var _ = waiter.tryNow();
                connection.releaseUnusedPermits();
            });
            return false;
        }
        boolean answered = connection.answer(waiting, 0, attempt);
        connection.releaseUnusedPermits();
        return answered;
    }
}
