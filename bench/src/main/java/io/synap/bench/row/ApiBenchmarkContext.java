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

/** A Synap server, and ways to measure it over its public API. Confined to the measuring thread. */
public final class ApiBenchmarkContext {
    static final int SENDERS = 4;

    private static final Duration SLICE = Duration.ofMillis(150);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration STALL_MAX = Duration.ofSeconds(60);

    /** Something to time. */
    interface Call {
        void run() throws IOException, InterruptedException;
    }

    /** One of several requests; threads call it at the same time. */
    interface Numbered {
        void run(int number) throws IOException;
    }

    /** A number that the server reports. */
    interface Count {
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

    /** A row that starts Synap alone, with persistence, and runs the script. */
    public static BenchmarkScenario row(Script script) {
        return row(_ -> new String[0], script);
    }

    /** @param settings as {@code path=value}, depending on whether the run is quick */
    public static BenchmarkScenario row(Function<Boolean, String[]> settings, Script script) {
        return env -> {
            env.assumeStartable();
            script.run(new ApiBenchmarkContext(
                    env,
                    env.startOurs(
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

    /** This much work, or less in a quick run. */
    int count(int full) {
        return (int) env.settings().count(full);
    }

    /** Creates a project, and returns its path. */
    String project(String id) throws IOException {
        api.post("/api/v1/projects", "{\"id\":\"" + id + "\"}");
        return "/api/v1/projects/" + id;
    }

    /** Adds a sample. The guard leaves out times, which vary much. */
    void add(String id, String title, String unit, double value) {
        BenchSampleCollector metric = env.own(id, title, unit);
        (unit.equals("ms") ? metric.unguarded() : metric).add(value);
        env.say("%s: %,.2f %s", title, value, unit);
    }

    CpuStopwatch stopwatch() throws IOException {
        return new CpuStopwatch(server::cpuMicros);
    }

    /** Repeats a call for a moment in each round, and takes its median time. A first round is not counted. */
    void time(String id, String title, Call call) throws IOException, InterruptedException {
        for (int round = -1; round < rounds(); round++) {
            List<Double> millis = new ArrayList<>();
            long begin = System.nanoTime();
            do {
                long start = System.nanoTime();
                call.run();
                millis.add((System.nanoTime() - start) / 1e6);
            } while (System.nanoTime() - begin < SLICE.toNanos());
            if (round >= 0) {
                add(id, title, "ms", new BenchSamples(millis).median().orElseThrow());
            }
        }
    }

    /** Times a GET whose answer must be whole, and must have something at this JSON pointer. */
    void timeGet(String id, String title, String path, String pointer) throws IOException, InterruptedException {
        time(id, title, () -> {
            JsonNode answer = api.get(path);
            JsonNode metadata = answer.path("metadata");
            require(
                    !answer.at(pointer).isMissingNode()
                            && !metadata.path("partial").asBoolean()
                            && !metadata.path("timed_out").asBoolean(),
                    path + " has no whole answer with " + pointer + ": " + metadata);
        });
    }

    /** Sends the requests from 0 to {@code count} with {@link #SENDERS} threads. */
    void inParallel(int count, Numbered request) throws IOException, InterruptedException {
        AtomicInteger next = new AtomicInteger();
        Callable<Long> sender = () -> {
            for (int number = next.getAndIncrement(); number < count; number = next.getAndIncrement()) {
                request.run(number);
            }
            return 0L;
        };
        var _ = LoadThreads.runAll(Collections.nCopies(SENDERS, sender));
    }

    /** Waits until a count is exactly this. It fails if the count goes beyond that, or stands still for a minute. */
    void await(String what, long wanted, Count count) throws IOException {
        long changed = System.nanoTime();
        for (long before = -1, now = count.read(); now != wanted; before = now, now = count.read()) {
            if (now != before) {
                changed = System.nanoTime();
            }
            require(
                    now < wanted && System.nanoTime() - changed < STALL_MAX.toNanos(),
                    "the server has %d %s, expected %d".formatted(now, what, wanted));
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new MeasurementException(otherwise);
        }
    }
}
