package io.synap.bench.system;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * A child process. Its output is read continuously, because a full pipe would block it, and the last lines are kept.
 * Stopping it also stops its descendants, because a launcher script may not use {@code exec}. Thread-safe.
 */
public final class ChildProcess {
    private static final int TAIL_LINES_MAX = 200;
    private static final long POLL_NANOS = 2_000_000;
    private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);

    private final Process process;
    private final ProcessBuilder builder;
    private final long startedNanos;
    private final CompletableFuture<String> ready = new CompletableFuture<>();
    private final Thread drain;

    /** Guarded by itself. */
    private final ArrayDeque<String> tail = new ArrayDeque<>();

    ChildProcess(ProcessBuilder builder) throws IOException {
        this.builder = builder;
        startedNanos = System.nanoTime();
        process = builder.start();
        drain = Thread.ofPlatform().daemon().name("output-" + process.pid()).start(this::drain);
    }

    /** {@link System#nanoTime} just before the process was started. */
    public long startedNanos() {
        return startedNanos;
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    ProcessBuilder builder() {
        return builder;
    }

    void onExit(Runnable action) {
        var _ = process.onExit().thenRun(action);
    }

    /**
     * Waits for an output line that starts with {@code ready}; if it does not appear, the exception contains the last
     * output.
     */
    public void awaitReadyLine(Duration timeout) throws InterruptedException {
        try {
            ready.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new MeasurementException("the server ended before it was ready:\n" + output(), e);
        } catch (TimeoutException e) {
            throw new MeasurementException(
                    "the server was not ready after " + timeout.toSeconds() + " s:\n" + output(), e);
        }
    }

    /** Waits for a tool to end and returns its output lines; throws an exception after a failure or a timeout. */
    public List<String> awaitSuccess(String name, Duration timeout) throws InterruptedException {
        if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
            stop(Duration.ofSeconds(1));
            throw new MeasurementException(name + " took longer than " + timeout.toSeconds() + " s");
        }
        drain.join(KILL_TIMEOUT);
        if (process.exitValue() != 0) {
            throw new MeasurementException(name + " failed with code " + process.exitValue() + ": " + output());
        }
        return lines();
    }

    public List<String> lines() {
        synchronized (tail) {
            return List.copyOf(tail);
        }
    }

    private String output() {
        return String.join("\n", lines());
    }

    /** Sends SIGTERM, and SIGKILL after the timeout. Returns true if all processes ended without SIGKILL. */
    public boolean stop(Duration timeout) {
        List<ProcessHandle> tree = processTree();
        tree.forEach(ProcessHandle::destroy);
        if (awaitExit(tree, timeout)) {
            return true;
        }
        // The processes are listed again, with the parent first, so that it starts no more children.
        List<ProcessHandle> survivors =
                Stream.concat(processTree().stream(), tree.stream()).toList();
        survivors.forEach(ProcessHandle::destroyForcibly);
        awaitExit(survivors, KILL_TIMEOUT);
        return false;
    }

    /** Sends SIGKILL to the process tree, and waits for it to exit. */
    public void kill() {
        List<ProcessHandle> tree = processTree();
        tree.forEach(ProcessHandle::destroyForcibly);
        awaitExit(tree, KILL_TIMEOUT);
    }

    private List<ProcessHandle> processTree() {
        return Stream.concat(Stream.of(process.toHandle()), process.descendants())
                .toList();
    }

    /**
     * Polls, because {@link ProcessHandle#onExit} of a process completes only after its output was read, and that takes
     * as long as any orphan keeps the pipe open.
     */
    private static boolean awaitExit(List<ProcessHandle> tree, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (tree.stream().anyMatch(ProcessHandle::isAlive)) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    private void drain() {
        try (BufferedReader reader =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                appendToTail(line);
                if (line.startsWith("ready")) {
                    ready.complete(line);
                }
            }
        } catch (IOException e) {
            appendToTail("(output lost: " + e.getMessage() + ")");
        }
        ready.completeExceptionally(new IOException("end of output"));
    }

    private void appendToTail(String line) {
        synchronized (tail) {
            if (tail.size() == TAIL_LINES_MAX) {
                tail.removeFirst();
            }
            tail.addLast(line);
        }
    }
}
