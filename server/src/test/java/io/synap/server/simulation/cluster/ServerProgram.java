package io.synap.server.simulation.cluster;

import io.synap.server.lifecycle.ServerInternals;
import io.synap.server.lifecycle.SynapServer;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One execution of the server program, with the in-process restarts of {@code RunServerCommand}. Confined to the
 * simulation.
 *
 * <p>All processes share the JVM, so no operating system frees the native memory of a crashed one. Its threads therefore
 * continue, cut off from network and disk, until they have closed the server. Then the process is reaped.
 */
final class ServerProgram {
    static final String UNCLEAN_SHUTDOWN = "the shutdown was not clean";

    /** Longer than the sum of the timeouts in a shutdown. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(5);

    private final SimulatedProcess process;
    private final CompletableFuture<@Nullable Void> exited = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> reaped = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> stopSignal = new CompletableFuture<>();

    /** Null while the server starts or closes. */
    private @Nullable SynapServer server;

    ServerProgram(SimulatedProcess process) {
        this.process = process;
        process.onCrash(this::onCrash);
    }

    /**
     * Starts the main thread.
     *
     * @param onStarted receives each server, also after an in-process restart
     * @param onFailure receives the cause of a failed start, a fail-stop or an unclean shutdown
     */
    void launch(Callable<SynapServer> starter, Consumer<SynapServer> onStarted, Consumer<Throwable> onFailure) {
        process.spawn("main", () -> {
            try {
                SynapServer current = starter.call();
                while (serve(current, onStarted)) {
                    current = current.startAgain();
                }
            } catch (Exception e) {
                if (!process.isCrashed()) {
                    onFailure.accept(e);
                }
            }
            process.simulator().schedule(0, this::reap);
        });
        process.spawn("shutdown-hook", () -> {
            stopSignal.join();
            SynapServer running = server;
            server = null;
            if (running != null) {
                var _ = running.close();
            }
        });
    }

    /** Runs a started server until it is closed, and returns whether it must start again. */
    private boolean serve(SynapServer started, Consumer<SynapServer> onStarted)
            throws IOException, InterruptedException {
        if (!stopSignal.isDone()) {
            server = started;
            onStarted.accept(started);
            started.awaitEnd();
            server = null;
        }
        boolean clean = started.close();
        if (process.isCrashed()) {
            return false;
        }
        if (!clean) {
            Throwable failure = ServerInternals.node(started).failure();
            throw new IOException(failure == null ? UNCLEAN_SHUTDOWN : failure.getMessage(), failure);
        }
        ensureNoTaskFailed(started);
        return started.wantsRestart() && !stopSignal.isDone();
    }

    private void ensureNoTaskFailed(SynapServer checked) {
        if (!checked.failed() && ServerInternals.node(checked).scheduler().failedTasks() > 0) {
            fail("a scheduler task has failed; the trace has its exception");
        }
    }

    private void onCrash() {
        if (server != null) {
            ensureNoTaskFailed(server);
        }
        exited.complete(null);
        stop();
    }

    /** Asks the server to shut down, as SIGTERM does. */
    void stop() {
        if (stopSignal.complete(null)) {
            var timeout = process.simulator()
                    .schedule(
                            SHUTDOWN_TIMEOUT.toNanos(),
                            () -> fail("the shutdown hangs\n" + String.join("\n", process.describeThreads())));
            var _ = reaped.thenRun(timeout::cancel);
        }
    }

    private void reap() {
        if (!process.isCrashed()) {
            process.simulator().trace(process.host().name(), "the process has exited");
            // To the network and the disk, an exit is the same as a crash.
            process.crash(/* powerCut= */ false);
        }
        process.terminate();
        reaped.complete(null);
    }

    private void fail(String violation) {
        process.simulator().fail(new AssertionError(process.host().name() + ": " + violation));
    }

    SimulatedProcess process() {
        return process;
    }

    @Nullable
    SynapServer server() {
        return process.isCrashed() ? null : server;
    }

    void awaitExit() {
        exited.join();
    }

    /** Completes when the process has freed its memory and has no threads. */
    CompletableFuture<@Nullable Void> reaped() {
        return reaped;
    }
}
