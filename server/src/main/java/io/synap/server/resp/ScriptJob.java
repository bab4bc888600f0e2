package io.synap.server.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.node.Access;
import io.synap.server.node.ShardBusyException;
import io.synap.server.node.Unit;
import io.synap.server.script.Control;
import io.synap.server.script.Host;
import io.synap.server.script.Interpreter;
import io.synap.server.script.Invocation;
import io.synap.server.script.Output;
import io.synap.server.script.ScriptLimits;
import io.synap.server.script.Stop;
import io.synap.server.security.Rights;
import io.synap.server.socket.TimeSlices;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A long script. Lua runs on a worker. Its commands are executed on the event loop of its client, in slices, and between those its
 * unit is paused. Thread-safe where noted.
 */
final class ScriptJob implements Runnable, Host {
    private static final Logger LOG = LoggerFactory.getLogger(ScriptJob.class);

    /** Each thread waits this long for the other before it sleeps, because most scripts call again at once. */
    private static final long SPIN_NANOS = 50_000;

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final RespLoop loop;
    private final Access access;
    private final ScriptCalls calls;
    private final long shards;
    private final ScriptLimits limits;
    private final Output arguments = new Output();
    private final Invocation invocation;
    private final Suspension suspension;
    private final Interpreter interpreter = new Interpreter();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final long beganNanos = System.nanoTime();

    /** Whether the event loop will look at {@link #step}. */
    private final AtomicBoolean isServed = new AtomicBoolean();

    /** What the worker waits for. The event loop removes it when it is done; that publishes the next three fields. */
    private volatile @Nullable Runnable step;

    private final Output reply = new Output();
    private @Nullable Thread worker;
    private @Nullable RuntimeException failure;

    /** Used on the event loop; null until the shards are taken. */
    private @Nullable Unit unit;

    private @Nullable Stop stopped;

    /** Suspends the current command. If the access is in a unit, the job takes that. */
    ScriptJob(RespLoop loop, Invocation invocation, ScriptCalls calls, long shards, ScriptLimits limits) {
        this.loop = loop;
        this.access = loop.access();
        this.invocation = invocation.copyTo(arguments);
        this.calls = calls;
        this.shards = shards;
        this.limits = limits;
        this.unit = access.isInUnit() ? access.pause() : null;
        this.suspension = calls.caller().suspend();
    }

    Invocation invocation() {
        return invocation;
    }

    long millis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    }

    /** Completes when the unit has ended. */
    CompletableFuture<Void> ended() {
        return ended;
    }

    /** Returns false, and lets the script continue, if it has written. Thread-safe. */
    synchronized boolean stopUnlessWritten(Stop why) {
        if (calls.hasWritten()) {
            return false;
        }
        stop(why);
        return true;
    }

    /** Thread-safe. */
    synchronized void stop(Stop why) {
        stopped = why;
        interpreter.control().demand(why);
    }

    @Override
    public void run() {
        worker = Thread.currentThread();
        Consumer<Reply> answer;
        try {
            onLoop(() -> {});
            var _ = interpreter.run(invocation, this, Control.NEVER, limits.millisMax(), limits);
            if (calls.isReplaying() && interpreter.control().reason() == null) {
                throw ScriptCalls.diverged();
            }
            answer = out -> ScriptRunner.reply(out, interpreter.result());
        } catch (SynapException refused) {
            answer = out -> out.error(refused);
        } catch (RuntimeException | Error fault) {
            LOG.error("a script failed", fault);
            answer = out -> out.error(ErrorCode.INTERNAL);
        }
        interpreter.close();
        Consumer<Reply> result = answer;
        loop.eventLoop().execute(() -> finish(result));
    }

    @Override
    public long call(RespArguments command, boolean resp3) {
        if (calls.isReplaying()) {
            return calls.call(command, resp3);
        }
        onLoop(() -> execute(command, resp3));
        return reply.address();
    }

    @Override
    public long check(RespArguments command) {
        onLoop(() -> reply.clear().put(calls.check(command), calls.replyLength()));
        return reply.address();
    }

    private synchronized void execute(RespArguments command, boolean resp3) {
        if (stopped == null) {
            reply.clear().put(calls.call(command, resp3), calls.replyLength());
        } else {
            interpreter.control().stop(stopped);
            reply.clear().put("_\r\n");
        }
    }

    /** Lets the event loop run a step in the unit, and repeats it while another script holds its shards. */
    private void onLoop(Runnable next) {
        while (true) {
            failure = null;
            step = next;
            if (!isServed.getAndSet(true)) {
                loop.eventLoop().execute(this::serve);
            }
            for (long began = System.nanoTime(); step != null; ) {
                if (System.nanoTime() - began < SPIN_NANOS) {
                    spin();
                } else {
                    LockSupport.park(this);
                }
            }
            RuntimeException failed = failure;
            if (failed == null) {
                return;
            }
            if (!(failed instanceof ShardBusyException busy) || busy.isOverdue()) {
                throw failed;
            }
            LockSupport.parkNanos(this, RETRY_NANOS);
        }
    }

    private void serve() {
        executeApart(this::slice);
        isServed.set(false);
        if (step != null && !isServed.getAndSet(true)) {
            TimeSlices.next(loop.eventLoop(), this::serve);
        }
    }

    /** Executes commands outside a batch. */
    private void executeApart(Runnable work) {
        Reply dropped = loop.call().reply();
        access.tick();
        access.beginCommand();
        dropped.begin(false, loop.settings().outputBytesMax());
        dropped.mark();
        loop.executing(true);
        try {
            work.run();
        } finally {
            loop.executing(false);
            dropped.discard();
            // Named commands can share the access.
            access.select(0);
            access.rooms().actFor(Rights.NONE);
            access.endBatch();
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // The other thread may need this core.
    private static void spin() {
        Thread.yield();
    }

    private void slice() {
        long began = System.nanoTime();
        for (long now = began, last = began;
                now - began < TimeSlices.SLICE_NANOS && now - last < SPIN_NANOS;
                now = System.nanoTime()) {
            Runnable next = step;
            if (next == null) {
                spin();
                continue;
            }
            try {
                enter();
                next.run();
            } catch (RuntimeException | Error failed) { // the worker throws it
                failure = failed instanceof RuntimeException known ? known : new IllegalStateException(failed);
            }
            step = null;
            LockSupport.unpark(worker);
            last = System.nanoTime();
        }
        if (access.isInUnit()) {
            unit = access.pause();
        }
    }

    private void enter() {
        if (access.isInUnit()) {
            return;
        }
        if (unit == null) {
            access.begin(shards, true);
        } else {
            access.resume(unit);
        }
    }

    private void finish(Consumer<Reply> answer) {
        try {
            long before = access.lastWrite();
            if (unit != null) {
                executeApart(() -> {
                    enter();
                    access.commit();
                });
            }
            if (access.lastWrite() != before) {
                calls.caller().client().wrote(access.lastWrite());
            }
        } catch (RuntimeException failed) {
            calls.caller().failed(failed);
            return;
        } finally {
            ended.complete(null);
        }
        suspension.complete(access.takeAwaited(), answer);
    }
}
