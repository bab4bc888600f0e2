package io.synap.bench.row;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchHttpClient;
import io.synap.bench.load.LoadThreads;
import io.synap.bench.report.BenchSamples;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * A running Synap server, with helpers that time calls to its HTTP API and record the results. Confined to the
 * measuring thread.
 */
public final class ApiBenchmarkContext {
    static final int SENDERS = 4;

    private static final Duration ROUND_DURATION = Duration.ofMillis(150);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration STALL_MAX = Duration.ofSeconds(60);

    /** An operation whose latency is measured. */
    interface Call {
        void run() throws IOException, InterruptedException;
    }

    /** Sends the request with a given index. Called concurrently. */
    interface IndexedRequest {
        void run(int number) throws IOException;
    }

    /** Reads a counter from the server. */
    interface CounterReader {
        long read() throws IOException;
    }

    private final BenchmarkEnvironment env;
    private final BenchServer server;
    private final BenchHttpClient api;

    /** Measures a server over its public API. */
    public interface Script {
        void run(ApiBenchmarkContext run) throws IOException, InterruptedException;
    }

    private ApiBenchmarkContext(BenchmarkEnvironment env, BenchServer server) {
        this.env = env;
        this.server = server;
        api = new BenchHttpClient(server.httpPort());
    }

    /**
     * Creates a benchmark scenario (a "row" of the results) that starts only Synap, with persistence, and runs the
     * script.
     */
    public static BenchmarkScenario row(Script script) {
        return row(_ -> new String[0], script);
    }

    /**
     * Creates a row that runs the script with extra server settings.
     *
     * @param settings maps the quick flag to settings of the form {@code path=value}
     */
    public static BenchmarkScenario row(Function<Boolean, String[]> settings, Script script) {
        return env -> {
            env.assumeStartable();
            script.run(new ApiBenchmarkContext(
                    env,
                    env.startSynap(
                            BenchPersistenceMode.EVERYSEC,
                            settings.apply(env.settings().quick()))));
        };
    }

    BenchmarkEnvironment env() {
        return env;
    }

    BenchServer server() {
        return server;
    }

    BenchHttpClient api() {
        return api;
    }

    int rounds() {
        return env.rounds();
    }

    /** Returns the full work count, or a reduced one in a quick run. */
    int scaledCount(int full) {
        return (int) env.settings().count(full);
    }

    /** Creates a project, and returns its path. */
    String createProject(String id) throws IOException {
        api.post("/api/v1/projects", "{\"id\":\"" + id + "\"}");
        return "/api/v1/projects/" + id;
    }

    /** Records a sample. Latencies in ms are too noisy for the regression guard, so they are marked unguarded. */
    void recordSample(String id, String title, String unit, double value) {
        BenchSampleCollector metric = env.synapMetric(id, title, unit);
        (unit.equals("ms") ? metric.unguarded() : metric).add(value);
        env.printProgress("%s: %,.2f %s", title, value, unit);
    }

    CpuStopwatch stopwatch() throws IOException {
        return new CpuStopwatch(server::cpuMicros);
    }

    /**
     * Repeats a call for {@link #ROUND_DURATION} per round, and records its median latency. A warm-up round is
     * discarded.
     */
    void measureLatency(String id, String title, Call call) throws IOException, InterruptedException {
        for (int round = -1; round < rounds(); round++) {
            List<Double> millis = new ArrayList<>();
            long begin = System.nanoTime();
            do {
                long start = System.nanoTime();
                call.run();
                millis.add((System.nanoTime() - start) / 1e6);
            } while (System.nanoTime() - begin < ROUND_DURATION.toNanos());
            if (round >= 0) {
                recordSample(id, title, "ms", new BenchSamples(millis).median().orElseThrow());
            }
        }
    }

    /** Times a GET. The response must be neither partial nor timed out, and must have a value at the JSON pointer. */
    void timeGet(String id, String title, String path, String pointer) throws IOException, InterruptedException {
        measureLatency(id, title, () -> {
            JsonNode response = api.get(path);
            JsonNode metadata = response.path("metadata");
            require(
                    !response.at(pointer).isMissingNode()
                            && !metadata.path("partial").asBoolean()
                            && !metadata.path("timed_out").asBoolean(),
                    path + " has no whole answer with " + pointer + ": " + metadata);
        });
    }

    /** Sends the requests from 0 to {@code count} with {@link #SENDERS} threads. */
    void inParallel(int count, IndexedRequest request) throws IOException, InterruptedException {
        AtomicInteger next = new AtomicInteger();
        Callable<Long> sender = () -> {
            for (int number = next.getAndIncrement(); number < count; number = next.getAndIncrement()) {
                request.run(number);
            }
            return 0L;
        };
        var _ = LoadThreads.runAll(Collections.nCopies(SENDERS, sender));
    }

    /** Waits until a counter equals the expected value. Fails if it overshoots, or stalls for a minute. */
    void awaitCounter(String counterName, long expected, CounterReader count) throws IOException {
        long lastChangeNanos = System.nanoTime();
        for (long previous = -1, current = count.read();
                current != expected;
                previous = current, current = count.read()) {
            if (current != previous) {
                lastChangeNanos = System.nanoTime();
            }
            require(
                    current < expected && System.nanoTime() - lastChangeNanos < STALL_MAX.toNanos(),
                    "the server has %d %s, expected %d".formatted(current, counterName, expected));
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    static void require(boolean condition, String message) {
        if (!condition) {
            throw new MeasurementException(message);
        }
    }
}
