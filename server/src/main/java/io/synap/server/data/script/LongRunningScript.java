package io.synap.server.data.script;

import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.IdempotencyLimits;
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
import org.jspecify.annotations.Nullable;

/**
 * A script that has yielded. It continues on its event loop in time slices, between which its shard transaction is
 * paused. Confined to that loop; any thread may read its properties.
 */
final class LongRunningScript {

    private final RespEventLoop loop;
    private final ShardAccessor access;
    private final RespCaller caller;
    private final LuaInterpreter interpreter;
    private final ScriptCommandExecutor commandExecutor;
    private final String function;
    private final List<byte[]> arguments;
    private final SuspendedCommand suspension;
    private final ShardTransaction transaction;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final long startNanos = System.nanoTime();

    /** The error that replaces the reply after a rollback: a retryable one, or that of an undeliverable reply. */
    private @Nullable SynapException refusal;

    /** Suspends the command, and takes ownership of its shard transaction. */
    LongRunningScript(
            RespCommandContext call,
            LuaInterpreter interpreter,
            ScriptCommandExecutor commandExecutor,
            String function) {
        this.loop = call.loop();
        this.access = call.access();
        this.caller = call.caller();
        this.interpreter = interpreter;
        this.commandExecutor = commandExecutor;
        this.function = function;
        this.arguments = commandExecutor.truncatedRequestCopy();
        this.suspension = caller.suspend();
        suspension.continuesUntil(ended);
        this.transaction = access.pause();
    }

    /** Returns the function's name; empty for an EVAL script. */
    String function() {
        return function;
    }

    /** The command, shortened as in the slow log. */
    List<byte[]> arguments() {
        return arguments;
    }

    long elapsedMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    ScriptExecutionControl control() {
        return interpreter.control();
    }

    /** Completes when the shard transaction has ended, before the interpreter runs another script. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    /**
     * Schedules the next time slice. If the script waits for stream events that are only on disk, the slice runs after
     * they are loaded.
     */
    void schedule() {
        HistoryMissException miss = commandExecutor.takePendingCacheMiss();
        Runnable slice = () -> suspension.runTimed(this::runSlice);
        if (miss == null) {
            EventLoopTimeSlices.scheduleNext(loop.eventLoop(), slice);
        } else {
            miss.whenFree(loop.eventLoop(), slice);
        }
    }

    private void runSlice() {
        long lastWriteBefore = access.lastWritePosition();
        try (var _ = loop.scope().enter(caller.client())) {
            if (!resume()) {
                schedule();
                return;
            }
        } catch (RuntimeException | Error e) {
            ended.complete(null);
            caller.failed(e);
            return;
        }
        if (access.lastWritePosition() != lastWriteBefore) {
            caller.client().recordWrite(access.lastWritePosition());
        }
        ScriptOutputBuffer result = interpreter.takeResult();
        ended.complete(null);
        String commandError = commandExecutor.lastError();
        suspension.complete(access.takeAwaitedPosition(), reply -> {
            // Other transports do not trust the code of an error line, because a script can return any line.
            if (refusal != null) {
                throw refusal;
            }
            ScriptRunner.writeReply(reply, result, commandError);
        });
    }

    /** Runs one time slice outside the connection's command batch, and returns whether the script has finished. */
    private boolean resume() {
        RespReplyEncoder discardedReply = loop.commandContext().reply();
        access.refreshClockAndBudget();
        access.beginCommand();
        discardedReply.beginBatch(/* speaksResp3= */ false, loop.settings().outputBytesMax());
        discardedReply.mark();
        loop.setExecuting(true);
        access.resume(transaction);
        boolean hasResult = false;
        try {
            hasResult = interpreter.resume(true);
            return hasResult;
        } finally {
            loop.setExecuting(false);
            discardedReply.discard();
            loop.atomicExecutor().shrinkCaptureBuffer();
            if (interpreter.isSuspended()) {
                var _ = access.pause();
            } else {
                commit(hasResult);
            }
            access.endBatch();
        }
    }

    /**
     * Commits the transaction, or rolls it back if the script was stopped or its reply cannot be delivered. In an
     * idempotent session, also caches the reply, with which a retry of the command is answered.
     */
    private void commit(boolean hasResult) {
        boolean inIdempotentSession = transaction.allowsSuspension();
        boolean rollsBack = !hasResult || ScriptRunner.abortIfStopped(transaction, interpreter);
        SynapException cause = transaction.abortCause();
        if (cause != null && cause.code().retryIsSafe()) {
            refusal = new SynapException(cause.code(), String.valueOf(cause.getMessage()));
        }
        try {
            if (!rollsBack) {
                ScriptRunner.requireDeliverable(transaction, caller, interpreter.result());
            }
        } catch (SynapException e) {
            refusal = e;
            rollsBack = true;
        } finally {
            ScriptRunner.commit(access, rollsBack);
        }
        if (inIdempotentSession && refusal != null && refusal.code().retryIsSafe()) {
            // The retry must be executed.
            access.commit();
        } else if (inIdempotentSession) {
            ScriptOutputBuffer result = interpreter.result();
            // The error of a script whose writes remain is not stored, because its code could mark it as retryable.
            boolean storesReply = hasResult
                    && refusal == null
                    && result.length() <= IdempotencyLimits.RESULT_BYTES_MAX
                    && (rollsBack || RawMemory.getByte(result.address()) != '-');
            transaction.completeSuspended(
                    storesReply ? RawMemory.toArray(result.address(), result.length()) : new byte[0]);
        }
    }
}
