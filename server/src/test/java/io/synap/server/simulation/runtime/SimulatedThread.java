package io.synap.server.simulation.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Thread} whose body runs as a continuation. It runs until it blocks, and continues when its event is due.
 * Confined to the simulation.
 */
final class SimulatedThread {
    /** The timeout of a wait that has none. */
    static final long FOREVER = Long.MAX_VALUE;

    final SimulatedProcess process;
    final Thread thread;

    /** Identifies the thread within its run, unlike the JVM's thread id, which depends on earlier runs. */
    final int number;

    private final Simulator simulator;
    private final Object continuation;
    private final Runnable resume = this::resume;
    private final List<SimulatedThread> joiners = new ArrayList<>();
    private @Nullable Event nextResume;
    private boolean blocked;
    private boolean hasPermit;
    private boolean exited;

    SimulatedThread(SimulatedProcess process, Thread thread, int number, Task body) {
        this.simulator = process.simulator();
        this.process = process;
        this.thread = thread;
        this.number = number;
        this.continuation = JdkInternals.newContinuation(() -> run(body));
        JdkInternals.markStarted(thread);
    }

    private void run(Task body) {
        try {
            body.run();
        } catch (Throwable e) {
            if (!process.isCrashed()) {
                simulator.fail(
                        e instanceof AssertionError
                                ? e
                                : new AssertionError(
                                        "the thread " + this + " of " + process.host() + " has died of " + e, e));
            }
        } finally {
            exit();
        }
    }

    /** Makes the thread run after a random scheduling delay. */
    void schedule() {
        nextResume = simulator.schedule(simulator.nextSchedulingDelay(), resume);
    }

    private void resume() {
        nextResume = null;
        blocked = false;
        if (process.isPaused()) {
            process.deferUntilResumed(this);
        } else if (!exited) {
            simulator.switchTo(this, continuation);
        }
    }

    /** Blocks until {@link #wake} or the timeout, which is measured on the host's clock. */
    void block(long timeoutNanos) {
        long trueNanos = process.host().toTrueNanos(timeoutNanos);
        if (trueNanos < Simulator.HORIZON_NANOS) {
            nextResume = simulator.schedule(trueNanos + simulator.nextSchedulingDelay(), resume);
        }
        blocked = true;
        JdkInternals.yieldContinuation();
    }

    void wake() {
        if (blocked) {
            blocked = false;
            if (nextResume != null) {
                nextResume.cancel();
            }
            schedule();
        }
    }

    /** Blocks until the condition holds or the timeout has elapsed. Whoever fulfils the condition calls {@link #wake}. */
    void await(BooleanSupplier condition, long timeoutNanos) throws InterruptedException {
        long start = process.host().nanoTime();
        while (!condition.getAsBoolean()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            long remaining = timeoutNanos - (process.host().nanoTime() - start);
            if (remaining <= 0) {
                return;
            }
            block(remaining);
        }
    }

    void park(long timeoutNanos) {
        if (thread.isInterrupted()) {
            // Let time pass, because a caller that ignores the interrupt would otherwise spin for ever.
            block(0);
        } else if (!hasPermit) {
            block(timeoutNanos);
        }
        hasPermit = false;
    }

    void unpark() {
        hasPermit = true;
        wake();
    }

    void join(SimulatedThread other, long timeoutNanos) throws InterruptedException {
        other.joiners.add(this);
        await(() -> other.exited, timeoutNanos);
    }

    void exit() {
        if (!exited) {
            exited = true;
            JdkInternals.markTerminated(thread);
            simulator.onExit(this);
            joiners.forEach(SimulatedThread::wake);
        }
    }

    String describe() {
        StackWalker stack =
                Thread.currentThread().equals(thread) ? StackWalker.getInstance() : JdkInternals.stackOf(continuation);
        return this
                + stack.walk(frames -> frames.filter(frame -> !frame.getClassName()
                                        .startsWith(getClass().getPackageName()))
                                .map(frame -> "\n\tat " + frame)
                                .collect(Collectors.joining()))
                        .toString();
    }

    @Override
    public String toString() {
        return "#" + number + " " + thread.getName();
    }
}
