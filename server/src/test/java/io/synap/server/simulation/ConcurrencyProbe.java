package io.synap.server.simulation;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.synap.server.simulation.runtime.SimulatedHost;
import io.synap.server.simulation.runtime.SimulatedProcess;
import io.synap.server.simulation.runtime.Simulator;
import io.synap.server.simulation.runtime.Task;
import io.synap.server.simulation.runtime.Trace;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Checks that each way to block takes the right virtual time, so that a JDK whose internals have changed fails here and
 * not in a cluster. Confined to the simulation.
 */
final class ConcurrencyProbe {
    private static final long TIMEOUT_SECONDS = 1_000;

    private final Simulator simulator = new Simulator(1, new Trace());
    private boolean notified;

    static void main() {
        ConcurrencyProbe probe = new ConcurrencyProbe();
        probe.simulator.run(probe.simulator.addHost("probe", "10.0.0.1"), () -> {
            probe.checkTimeouts();
            probe.checkThreads();
            probe.checkFaults();
        });
    }

    private void checkTimeouts() throws Exception {
        expectTimeouts(1, "sleep", ConcurrencyProbe::sleep);
        expectTimeouts(1, "latch", () -> {
            var _ = new CountDownLatch(1).await(TIMEOUT_SECONDS, SECONDS);
        });
        expectTimeouts(1, "queue", () -> new SynchronousQueue<>().poll(TIMEOUT_SECONDS, SECONDS));
        expectTimeouts(
                1,
                "future",
                () -> new CompletableFuture<>()
                        .completeOnTimeout("", TIMEOUT_SECONDS, SECONDS)
                        .thenRunAsync(() -> {})
                        .join());
        expectTimeouts(1, "scheduled executor", () -> {
            try (ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor(
                    Thread.ofVirtual().factory())) {
                executor.schedule(() -> {}, TIMEOUT_SECONDS, SECONDS).get();
            }
        });
    }

    private void checkThreads() throws Exception {
        expectTimeouts(2, "mutual exclusion", () -> {
            Thread other = SimulatedProcess.current().spawn("other", this::sleepWithMonitorAndNotify);
            sleepWithMonitorAndNotify();
            other.join();
        });
        expectTimeouts(1, "wait and notify", () -> {
            synchronized (this) {
                notified = false;
                SimulatedProcess.current().spawn("notifier", this::sleepWithMonitorAndNotify);
                while (!notified) {
                    wait();
                }
            }
        });
        expectTimeouts(1, "interrupt", () -> {
            Thread parked = Thread.ofPlatform().start(LockSupport::park);
            parked.join(Duration.ofSeconds(TIMEOUT_SECONDS));
            parked.interrupt();
            parked.join();
        });
    }

    private void checkFaults() throws Exception {
        SimulatedHost host = simulator.addHost("faulty", "10.0.0.2");
        SimulatedProcess process = host.startProcess();
        expectTimeouts(2, "pause", () -> {
            process.pause();
            simulator.schedule(SECONDS.toNanos(TIMEOUT_SECONDS), process::resume);
            process.spawn("paused", ConcurrencyProbe::sleep).join();
        });
        host.setClockRate(0.5);
        expectTimeouts(
                2,
                "slow clock",
                () -> process.spawn("slow", ConcurrencyProbe::sleep).join());
    }

    private synchronized void sleepWithMonitorAndNotify() throws InterruptedException {
        sleep();
        notified = true;
        notifyAll();
    }

    private static void sleep() throws InterruptedException {
        SECONDS.sleep(TIMEOUT_SECONDS);
    }

    private static void expectTimeouts(int count, String name, Task task) throws Exception {
        LongSupplier monotonicClock = System::nanoTime;
        long startNanos = monotonicClock.getAsLong();
        Instant start = Instant.now();
        task.run();
        Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
        if (elapsed.toSeconds() != count * TIMEOUT_SECONDS
                || !start.plus(elapsed).equals(Instant.now())) {
            throw new AssertionError("the simulation of '" + name + "' took " + elapsed + " on this JDK");
        }
    }
}
