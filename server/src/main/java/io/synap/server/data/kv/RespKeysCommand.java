package io.synap.server.data.kv;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.Glob;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.data.kv.RespKeyspaceCommands.KeyCollector;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import io.synap.server.transport.resp.stats.SlowLog;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * KEYS. On a large database it is executed in slices, so that other commands can run in between. The client gets one reply at the
 * end. Confined to one event loop.
 */
final class RespKeysCommand {
    private static final int STEP_KEYS = 256;
    /** Steps between two checks of the time, since empty shards take little. */
    private static final int STEPS_PER_LOOK = 4;

    private final RespEventLoop loop;
    private final RespCaller connection;
    private final RespReplyEncoder gathered;
    private final KeyCollector collector;
    private @Nullable SuspendedCommand suspension;
    private final List<byte[]> arguments;
    private long nanos;
    private long cursor;
    /** The log position that must be synced before the reply. */
    private long awaited;

    private RespKeysCommand(RespCommandContext call) {
        this.loop = call.loop();
        this.connection = call.caller();
        this.gathered = loop.newReply(call.reply().isResp3());
        this.arguments = SlowLog.cut(call.arguments());
        this.collector = new KeyCollector(
                gathered, call.allowed(), Glob.forScan(call.arguments().bytes(1)), null);
    }

    static void execute(RespCommandContext call) {
        RespKeysCommand keys = new RespKeysCommand(call);
        if (call.isAtomic()) {
            keys.readAtOnce(call);
        } else if (!call.access().keys().atomicallyIfFew(() -> keys.readAtOnce(call))) {
            keys.suspension = keys.connection.suspend();
            keys.loop.eventLoop().execute(keys::slice);
        }
    }

    private void readAtOnce(RespCommandContext call) {
        try {
            do {
                cursor = call.access().keys().scan(cursor, STEP_KEYS, collector, collector::room);
            } while (cursor != 0);
            write(call.reply());
        } finally {
            gathered.discard();
        }
    }

    private void slice() {
        if (connection.isClosing()) {
            gathered.discard();
            return;
        }
        long began = System.nanoTime();
        try (var _ = loop.scope().enter(connection.client())) {
            visit(began + EventLoopTimeSlices.SLICE_NANOS);
            connection.gathered(cursor == 0 ? 0 : gathered.bytes());
        } catch (SynapException refused) {
            if (refused instanceof ShardBusyException busy && !busy.isOverdue()) {
                awaited = Math.max(awaited, loop.access().takeAwaited());
                busy.retry(loop.eventLoop(), this::slice);
                return;
            }
            gathered.discard();
            connection.gathered(0);
            Objects.requireNonNull(suspension).complete(0, reply -> reply.error(refused));
            return;
        } catch (Throwable fault) {
            gathered.discard();
            connection.failed(fault);
            return;
        }
        nanos += System.nanoTime() - began;
        if (cursor != 0) {
            connection.nextSlice(this::slice);
            return;
        }
        loop.slow().ended(connection, nanos, arguments);
        Objects.requireNonNull(suspension).complete(awaited, this::write);
    }

    private void write(RespReplyEncoder reply) {
        reply.array(collector.taken());
        reply.append(gathered);
    }

    private void visit(long untilNanos) {
        ShardAccessor access = loop.access();
        access.tick();
        gathered.guard.beginCommand();
        int steps = 0;
        do {
            cursor = access.keys().scan(cursor, STEP_KEYS, collector, collector::room);
            steps++;
        } while (cursor != 0 && (steps % STEPS_PER_LOOK != 0 || System.nanoTime() - untilNanos < 0));
        awaited = Math.max(awaited, access.takeAwaited());
    }
}
