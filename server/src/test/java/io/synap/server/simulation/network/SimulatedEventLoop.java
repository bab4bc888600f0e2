package io.synap.server.simulation.network;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.Ticker;
import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Netty's event loop, which parks instead of calling a selector. Confined to the simulator's carrier thread. */
final class SimulatedEventLoop extends SingleThreadIoEventLoop {
    /** Netty's ticker has one origin for the JVM, and its timers never fire on a host whose clock is before that. */
    private record HostTicker(SimulatedHost host, long initialNanoTime) implements Ticker {
        @Override
        public long nanoTime() {
            return host.nanoTime() - initialNanoTime;
        }

        @Override
        public void sleep(long delay, TimeUnit unit) throws InterruptedException {
            unit.sleep(delay);
        }
    }

    private final @Nullable Ticker ticker;

    SimulatedEventLoop(IoEventLoopGroup parent, Executor executor, IoHandlerFactory pollers) {
        super(parent, executor, pollers);
        SimulatedHost host = SimulatedProcess.current().host();
        ticker = new HostTicker(host, host.nanoTime());
    }

    Poller poller() {
        return (Poller) ioHandler();
    }

    @Override
    public Ticker ticker() {
        // The superclass's constructor also calls this method.
        return ticker == null ? super.ticker() : ticker;
    }

    /** Returns {@link Long#MAX_VALUE} for a loop without timers, which Netty would wake once a second. */
    @Override
    protected long delayNanos(long currentTimeNanos) {
        return nextScheduledTaskDeadlineNanos() < 0 && !isShuttingDown()
                ? Long.MAX_VALUE
                : super.delayNanos(currentTimeNanos);
    }

    /** Runs at most 64 tasks. Netty's time limit would never expire for a task that resubmits itself. */
    @Override
    protected boolean runAllTasks(long timeoutNanos) {
        return super.runAllTasks(0);
    }

    /** Serves the channels that are ready, between two runs of the loop's tasks. */
    static final class Poller implements IoHandler {
        /** Computation takes no virtual time, so a loop that is always busy must park to let the clock advance. */
        private static final int FREE_ITERATIONS = 4;

        /** A loop that is busy for this many iterations, which take about 100 ms, fails the simulation. */
        private static final int BUSY_ITERATIONS_MAX = 1_000;

        private static final long BUSY_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

        private final Set<SimulatedChannel> channels = new LinkedHashSet<>();
        private final SequencedSet<SimulatedChannel> ready = new LinkedHashSet<>();
        private @Nullable Thread parked;
        private int busyIterations;

        void add(SimulatedChannel channel) {
            channels.add(channel);
        }

        void remove(SimulatedChannel channel) {
            channels.remove(channel);
        }

        void markReady(SimulatedChannel channel) {
            ready.add(channel);
            wakeup();
        }

        @Override
        public int run(IoHandlerContext context) {
            if (ready.isEmpty() && context.canBlock()) {
                busyIterations = 0;
                park(context.delayNanos(System.nanoTime()));
            } else if (++busyIterations == BUSY_ITERATIONS_MAX) {
                SimulatedProcess process = SimulatedProcess.current();
                process.simulator().fail(new AssertionError("an event loop of " + process.host() + " is busy-waiting"));
            } else if (busyIterations > FREE_ITERATIONS) {
                park(BUSY_NANOS);
            }
            int count = ready.size();
            for (int i = 0; i < count; i++) {
                SimulatedChannel channel = ready.removeFirst();
                if (channel.isOpen()) {
                    channel.handleIo();
                }
            }
            return count;
        }

        @Override
        public void wakeup() {
            if (parked != null) {
                LockSupport.unpark(parked);
                parked = null;
            }
        }

        @Override
        public void prepareToDestroy() {
            List.copyOf(channels).forEach(SimulatedChannel::closeNow);
        }

        @Override
        public IoRegistration register(IoHandle handle) {
            throw new UnsupportedOperationException("a simulated event loop serves only simulated channels");
        }

        @Override
        public boolean isCompatible(Class<? extends IoHandle> handleType) {
            return false;
        }

        private void park(long nanos) {
            parked = Thread.currentThread();
            if (nanos == Long.MAX_VALUE) {
                LockSupport.park(this);
            } else {
                LockSupport.parkNanos(this, nanos);
            }
            parked = null;
        }
    }
}
