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
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * KEYS. On a large database it is executed in slices, so that other commands can run in between. The client gets one reply at the
 * end. Confined to one event loop.
 */
final class RespKeysCommand {
    private static final int STEP_KEYS = 256;
    /** The number of steps between two reads of the clock. A step on an empty shard is very short. */
    private static final int STEPS_PER_CLOCK_CHECK = 4;

    private final RespEventLoop loop;
    private final RespCaller connection;
    private final RespReplyEncoder matchedKeys;
    private final KeyCollector collector;
    private @Nullable SuspendedCommand suspension;
    private long cursor;
    /** The log position that must be synced before the reply. */
    private long requiredPosition;

    private RespKeysCommand(RespCommandContext call) {
        this.loop = call.loop();
        this.connection = call.caller();
        this.matchedKeys = loop.newReply(call.reply().isResp3());
        this.collector = new KeyCollector(
                matchedKeys,
                call.accessFilter(),
                Glob.withComplexityLimit(call.arguments().bytes(1)),
                null);
    }

    static void execute(RespCommandContext call) {
        RespKeysCommand command = new RespKeysCommand(call);
        if (call.isAtomic()) {
            command.readAtOnce(call);
        } else if (!call.access().keys().atomicallyIfFew(() -> command.readAtOnce(call))) {
            command.suspension = command.connection.suspend();
            command.loop.eventLoop().execute(command::runSlice);
        }
    }

    private void readAtOnce(RespCommandContext call) {
        try {
            do {
                cursor = call.access().keys().scan(cursor, STEP_KEYS, collector, collector::room);
            } while (cursor != 0);
            write(call.reply());
        } finally {
            matchedKeys.discard();
        }
    }

    private void runSlice() {
        Objects.requireNonNull(suspension).runTimed(this::scanSlice);
    }

    private void scanSlice() {
        if (connection.isClosing()) {
            matchedKeys.discard();
            return;
        }
        try (var _ = loop.scope().enter(connection.client())) {
            scanUntil(System.nanoTime() + EventLoopTimeSlices.SLICE_NANOS);
            connection.setPartialReplyBytes(cursor == 0 ? 0 : matchedKeys.bytes());
        } catch (SynapException e) {
            // A long script holds a shard, so retry this slice later, unless the wait has timed out.
            if (e instanceof ShardBusyException busy && !busy.isOverdue()) {
                requiredPosition = Math.max(requiredPosition, loop.access().takeAwaitedPosition());
                busy.retry(loop.eventLoop(), this::runSlice);
                return;
            }
            matchedKeys.discard();
            connection.setPartialReplyBytes(0);
            Objects.requireNonNull(suspension).complete(0, reply -> reply.error(e));
            return;
        } catch (Throwable e) {
            matchedKeys.discard();
            connection.failed(e);
            return;
        }
        if (cursor != 0) {
            connection.nextSlice(this::runSlice);
            return;
        }
        Objects.requireNonNull(suspension).complete(requiredPosition, this::write);
    }

    private void write(RespReplyEncoder reply) {
        reply.array(collector.matchCount());
        reply.append(matchedKeys);
    }

    private void scanUntil(long deadlineNanos) {
        ShardAccessor accessor = loop.access();
        accessor.refreshClockAndBudget();
        matchedKeys.sizeLimit.beginCommand();
        int steps = 0;
        do {
            cursor = accessor.keys().scan(cursor, STEP_KEYS, collector, collector::room);
            steps++;
        } while (cursor != 0 && (steps % STEPS_PER_CLOCK_CHECK != 0 || System.nanoTime() - deadlineNanos < 0));
        requiredPosition = Math.max(requiredPosition, accessor.takeAwaitedPosition());
    }
}
