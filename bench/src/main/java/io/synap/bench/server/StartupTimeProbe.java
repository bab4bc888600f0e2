package io.synap.bench.server;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.BenchRespReply;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Measures the time until a server's first correct answer, with a request every millisecond. Thread-safe, no state. */
public final class StartupTimeProbe {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** The request, and the correct answer. */
    public record Probe(List<String> words, String expected) {
        /** Reads the value of a key. Errors such as Redis' LOADING, and nil, are retried. */
        public static Probe get(String key, String value) {
            return new Probe(List.of("GET", key), value);
        }
    }

    public static final Probe PING = new Probe(List.of("PING"), "PONG");

    private StartupTimeProbe() {}

    /** Sends requests over one connection until the answer is correct; false if the deadline passes. */
    private interface Attempt {
        boolean succeeds(long deadlineNanos) throws IOException, InterruptedException;
    }

    /** Returns the {@link System#nanoTime} of the answer. */
    public static long await(BenchServer server, Probe question, Duration timeout) throws InterruptedException {
        String what = String.join(" ", question.words());
        return await(server, what, timeout, deadline -> asked(server, question, deadline));
    }

    static void awaitGreeting(BenchServer server, ReadinessHandshake readinessHandshake, Duration timeout)
            throws InterruptedException {
        var _ = await(server, "a new connection", timeout, deadline -> greeted(server, readinessHandshake, deadline));
    }

    /** Waits until the server has printed a text. */
    static void awaitOutput(BenchServer server, String text, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!server.lastOutput().contains(text)) {
            if (server.ended() || System.nanoTime() - deadline > 0) {
                throw new MeasurementException(server.name() + " has not started:\n" + server.lastOutput());
            }
            pause();
        }
    }

    private static boolean asked(BenchServer server, Probe question, long deadline)
            throws IOException, InterruptedException {
        try (BenchRespClient client = server.connect()) {
            while (System.nanoTime() < deadline) {
                BenchRespReply reply = client.call(question.words().toArray(String[]::new));
                if (!reply.isError() && reply.text().equals(question.expected())) {
                    return true;
                }
                pause();
            }
            return false;
        }
    }

    private static boolean greeted(BenchServer server, ReadinessHandshake readinessHandshake, long deadline)
            throws IOException, InterruptedException {
        while (System.nanoTime() < deadline) {
            if (readinessHandshake.heard(server.port())) {
                return true;
            }
            pause();
        }
        return false;
    }

    private static long await(BenchServer server, String what, Duration timeout, Attempt attempt)
            throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (System.nanoTime() < deadline) {
            try {
                if (attempt.succeeds(deadline)) {
                    return System.nanoTime();
                }
            } catch (IOException e) {
                if (server.ended()) {
                    throw new MeasurementException(
                            server.name() + " ended before it answered:\n" + server.lastOutput(), e);
                }
                pause();
            }
        }
        throw new MeasurementException(
                server.name() + " returned no correct answer to " + what + " within " + timeout.toSeconds() + " s");
    }

    private static void pause() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        LockSupport.parkNanos(RETRY_NANOS);
    }
}
