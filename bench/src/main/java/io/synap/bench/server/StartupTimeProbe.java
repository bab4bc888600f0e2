package io.synap.bench.server;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespReply;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Measures the time until a server's first correct reply, with a request every millisecond. Thread-safe, no state. */
public final class StartupTimeProbe {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** A command and its expected reply. */
    public record Probe(List<String> words, String expected) {
        /** Reads the value of a key. Errors such as Redis' LOADING, and nil, are retried. */
        public static Probe get(String key, String value) {
            return new Probe(List.of("GET", key), value);
        }
    }

    public static final Probe PING = new Probe(List.of("PING"), "PONG");

    private StartupTimeProbe() {}

    /** Repeats a request until the reply is correct; returns false if the deadline passes. */
    private interface Attempt {
        boolean succeeds(long deadlineNanos) throws IOException, InterruptedException;
    }

    /** Polls the server, and returns the {@link System#nanoTime} of the first correct reply. */
    public static long await(BenchServer server, Probe probe, Duration timeout) throws InterruptedException {
        String description = String.join(" ", probe.words());
        return await(server, description, timeout, deadline -> pollCommand(server, probe, deadline));
    }

    static void awaitHandshake(BenchServer server, ReadinessHandshake readinessHandshake, Duration timeout)
            throws InterruptedException {
        var _ = await(
                server, "a new connection", timeout, deadline -> pollHandshake(server, readinessHandshake, deadline));
    }

    /** Waits until the server has printed a text. */
    static void awaitOutput(BenchServer server, String text, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!server.lastOutput().contains(text)) {
            if (server.hasExited() || System.nanoTime() - deadline > 0) {
                throw new MeasurementException(server.name() + " has not started:\n" + server.lastOutput());
            }
            pause();
        }
    }

    private static boolean pollCommand(BenchServer server, Probe probe, long deadline)
            throws IOException, InterruptedException {
        try (BenchRespClient client = server.connect()) {
            while (System.nanoTime() < deadline) {
                BenchRespReply reply = client.call(probe.words().toArray(String[]::new));
                if (!reply.isError() && reply.text().equals(probe.expected())) {
                    return true;
                }
                pause();
            }
            return false;
        }
    }

    private static boolean pollHandshake(BenchServer server, ReadinessHandshake readinessHandshake, long deadline)
            throws IOException, InterruptedException {
        while (System.nanoTime() < deadline) {
            if (readinessHandshake.succeeds(server.port())) {
                return true;
            }
            pause();
        }
        return false;
    }

    private static long await(BenchServer server, String description, Duration timeout, Attempt attempt)
            throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (System.nanoTime() < deadline) {
            try {
                if (attempt.succeeds(deadline)) {
                    return System.nanoTime();
                }
            } catch (IOException e) {
                if (server.hasExited()) {
                    throw new MeasurementException(
                            server.name() + " ended before it answered:\n" + server.lastOutput(), e);
                }
                pause();
            }
        }
        throw new MeasurementException(server.name() + " returned no correct answer to " + description + " within "
                + timeout.toSeconds() + " s");
    }

    private static void pause() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        LockSupport.parkNanos(RETRY_NANOS);
    }
}
