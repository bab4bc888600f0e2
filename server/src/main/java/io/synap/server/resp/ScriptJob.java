package io.synap.server.resp;

import io.synap.server.node.Access;
import io.synap.server.node.Unit;
import io.synap.server.script.Control;
import io.synap.server.script.Interpreter;
import io.synap.server.script.Output;
import io.synap.server.security.Rights;
import io.synap.server.socket.TimeSlices;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A script that has yielded. It continues on its event loop in time slices, between which its shard transaction is
 * paused. Confined to that loop; any thread may read its properties.
 */
final class ScriptJob {

    private final RespLoop loop;
    private final Access access;
    private final Caller caller;
    private final Interpreter interpreter;
    private final String function;
    private final List<byte[]> arguments;
    private final Suspension suspension;
    private final Unit unit;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final long beganNanos = System.nanoTime();

    /** Suspends the command, and takes its shard transaction. */
    ScriptJob(Call call, Interpreter interpreter, String function) {
        this.loop = call.loop();
        this.access = call.access();
        this.caller = call.caller();
        this.interpreter = interpreter;
        this.function = function;
        this.arguments = SlowLog.cut(call.arguments());
        this.suspension = caller.suspend();
        this.unit = access.pause();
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

    Control control() {
        return interpreter.control();
    }

    /** Completes when the shard transaction has ended, before the interpreter runs another script. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    void schedule() {
        TimeSlices.next(loop.eventLoop(), this::slice);
    }

    private void slice() {
        long before = access.lastWrite();
        try {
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
        Output result = interpreter.takeResult();
        ended.complete(null);
        suspension.complete(access.takeAwaited(), reply -> ScriptRunner.reply(reply, result));
    }

    /** Runs the script outside a batch; returns whether it has ended. */
    private boolean resume() {
        Reply dropped = loop.call().reply();
        access.tick();
        access.beginCommand();
        dropped.begin(false, loop.settings().outputBytesMax());
        dropped.mark();
        loop.executing(true);
        access.resume(unit);
        try {
            return interpreter.resume(true);
        } finally {
            loop.executing(false);
            dropped.discard();
            loop.atomic().endScript();
            if (interpreter.isSuspended()) {
                var _ = access.pause();
            } else {
                access.commit();
            }
            // Named commands can share the accessor.
            access.select(0);
            access.rooms().actFor(Rights.NONE);
            access.endBatch();
        }
    }
}
