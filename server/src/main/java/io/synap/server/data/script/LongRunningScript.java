package io.synap.server.data.script;

import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.IdempotencyLimits;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A script that has yielded. It continues on its event loop in time slices, between which its shard transaction is
 * paused. Confined to that loop; any thread may read its properties.
 */
final class LongRunningScript {

    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final RespCaller caller;
    private final LuaInterpreter interpreter;
    private final ScriptCommandExecutor commands;
    private final String function;
    private final List<byte[]> arguments;
    private final SuspendedCommand suspension;
    private final ShardTransaction transaction;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final long beganNanos = System.nanoTime();

    /** Suspends the command, and takes its shard transaction. */
    LongRunningScript(
            RespCommandContext call, LuaInterpreter interpreter, ScriptCommandExecutor commands, String function) {
        this.loop = call.loop();
        this.access = call.access();
        this.caller = call.caller();
        this.interpreter = interpreter;
        this.commands = commands;
        this.function = function;
        this.arguments = commands.request();
        this.suspension = caller.suspend();
        this.transaction = access.pause();
    }

    /** Empty for a script. */
    String function() {
        return function;
    }

    /** The command, shortened as in the slow log. */
    List<byte[]> arguments() {
        return arguments;
    }

    long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    }

    ScriptExecutionControl control() {
        return interpreter.control();
    }

    /** Completes when the shard transaction has ended, before the interpreter runs another script. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    void schedule() {
        HistoryMissException miss = commands.takeMiss();
        if (miss == null) {
            EventLoopTimeSlices.next(loop.eventLoop(), this::slice);
        } else {
            miss.whenFree(loop.eventLoop(), this::slice);
        }
    }

    private void slice() {
        long before = access.lastWrite();
        try (var _ = loop.scope().enter(caller.client())) {
            if (!resume()) {
                schedule();
                return;
            }
        } catch (RuntimeException | Error fault) {
            ended.complete(null);
            caller.failed(fault);
            return;
        }
        if (access.lastWrite() != before) {
            caller.client().wrote(access.lastWrite());
        }
        ScriptOutputBuffer result = interpreter.takeResult();
        ended.complete(null);
        suspension.complete(access.takeAwaited(), reply -> ScriptRunner.reply(reply, result));
    }

    /** Runs the script outside a batch; returns whether it has ended. */
    private boolean resume() {
        RespReplyEncoder dropped = loop.call().reply();
        access.tick();
        access.beginCommand();
        dropped.begin(false, loop.settings().outputBytesMax());
        dropped.mark();
        loop.executing(true);
        access.resume(transaction);
        boolean hasResult = false;
        try {
            hasResult = interpreter.resume(true);
            return hasResult;
        } finally {
            loop.executing(false);
            dropped.discard();
            loop.atomic().endScript();
            if (interpreter.isSuspended()) {
                var _ = access.pause();
            } else {
                commit(hasResult);
            }
            access.endBatch();
        }
    }

    private void commit(boolean hasResult) {
        boolean inSession = transaction.allowsSuspension();
        access.commit();
        if (inSession) {
            ScriptOutputBuffer result = interpreter.result();
            // The code of an error could invite another retry, although the script has written.
            boolean isKept = hasResult
                    && result.length() <= IdempotencyLimits.RESULT_BYTES_MAX
                    && RawMemory.getByte(result.address()) != '-';
            transaction.completeSuspended(isKept ? RawMemory.toArray(result.address(), result.length()) : new byte[0]);
        }
    }
}
