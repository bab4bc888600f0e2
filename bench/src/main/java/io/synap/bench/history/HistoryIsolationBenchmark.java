package io.synap.bench.history;

import io.synap.bench.broker.BenchConsumer;
import io.synap.bench.broker.BrokerDestination;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.LoadThreads;
import io.synap.bench.load.MeasurementWindow;
import io.synap.bench.load.OpenLoopGenerator;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Measures whether reads of stream history (events that were moved to disk) slow down GET. It compares the p99 latency
 * of GET alone with three cases: rate-limited history reads ("paced"), reads at full speed ("unpaced"), and reads that
 * block on the disk ("hung"). Confined to the measuring thread.
 */
public final class HistoryIsolationBenchmark implements BenchmarkScenario {
    private static final int CLOSED_LOOP_CONNECTIONS = 4;

    /** The key-value load is read-only. */
    private static final int SET_PERCENT = 0;

    private static final String METRIC_ID_PREFIX = "history.get.";
    private static final long KEYS = 100_000;
    private static final int CONNECTIONS = 16;
    private static final int READ_BATCH = 100;
    private static final long PACED_EVENTS_PER_SECOND = 50_000;
    private static final long HUNG_EVENTS = 100_000;
    private static final int HUNG_READERS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final AtomicLong readEvents = new AtomicLong();
    private volatile boolean mayRead;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        // The read timeout must outlast the measurement window and its one-second warm-up.
        long waitMillis = env.settings().steady().plusSeconds(2).toMillis();
        BenchServer server = env.startSynap(
                BenchPersistenceMode.EVERYSEC,
                HistoryRooms.MEMORY_MAX,
                "persistence.history.read_timeout_millis=" + waitMillis);
        long firstMillis = System.currentTimeMillis();
        // A room is a stream, and sealing moves its older events to history files. This room is filled first, so all
        // files listed below belong to it.
        var _ = HistoryRooms.fill(server, HistoryRooms.sealedRoom(server, "hung"), HUNG_EVENTS);
        long lastMillis = System.currentTimeMillis();
        var _ = HistoryRooms.awaitSealed(server);
        List<Path> hungFiles;
        try (Stream<Path> files = Files.list(env.dataFolder(server).resolve("history"))) {
            hungFiles = files.filter(Files::isRegularFile).toList();
        }
        BrokerDestination room = HistoryRooms.sealedRoom(server, "orders");
        long events = HistoryRooms.events(env, 10);
        var _ = HistoryRooms.fill(server, room, events);
        var _ = HistoryRooms.awaitSealed(server);
        // Loads the keys, and warms up GET and history reads.
        ClosedLoopGenerator.load(server.port(), 0, KEYS, CLOSED_LOOP_CONNECTIONS);
        var _ = ClosedLoopGenerator.runMixed(
                server.port(), KEYS, CLOSED_LOOP_CONNECTIONS, env.warmUp(env.synap()), SET_PERCENT);
        HistoryRooms.warmReads(server, room, events, env.warmUp(env.synap()));
        var _ = new OpenLoopGenerator(plan(env, server))
                .run(MeasurementWindow.of(env.settings().steady()));

        for (int round = 0; round < env.rounds(); round++) {
            double baselineP99 = measureGetLatency(env, server, "alone", "alone");
            recordSlowdown(env, "paced", p99DuringReads(env, server, room, events, /* isPaced= */ true) / baselineP99);
            recordSlowdown(
                    env, "unpaced", p99DuringReads(env, server, room, events, /* isPaced= */ false) / baselineP99);
        }
        // Looks up the metric that was recorded above, so the title is ignored.
        double baselineP99 =
                env.synapMetric(METRIC_ID_PREFIX + "alone.p99", "", "ms").median(server.name());
        try {
            replaceByFifos(env, hungFiles);
            for (int round = 0; round < env.rounds(); round++) {
                recordSlowdown(env, "hung", p99DuringHungReads(env, server, firstMillis, lastMillis) / baselineP99);
            }
        } finally {
            for (Path fifo : hungFiles) {
                // Opening the pipe for writing unblocks the server's readers, so that the server can stop.
                try (var _ = new RandomAccessFile(fifo.toFile(), "rw")) {
                    Files.delete(fifo);
                }
            }
        }
    }

    private static OpenLoopGenerator.Plan plan(BenchmarkEnvironment env, BenchServer server) {
        return new OpenLoopGenerator.Plan(
                server.port(), env.settings().requestsPerSecond(), CONNECTIONS, KEYS, SET_PERCENT);
    }

    /** Returns the p99 in milliseconds. */
    private static double measureGetLatency(BenchmarkEnvironment env, BenchServer server, String id, String title)
            throws IOException {
        OpenLoopGenerator.Plan plan = plan(env, server);
        CpuStopwatch watch = new CpuStopwatch(server::cpuMicros);
        Histogram latency = new OpenLoopGenerator(plan)
                .run(MeasurementWindow.of(env.settings().steady()))
                .latencyNanos();
        long requests = latency.getTotalCount()
                + (long) (plan.requestsPerSecond() * plan.warmUp().toMillis() / 1000);
        double cpu = watch.costPerOperation(requests).serverMicros();
        double p99 = latency.getValueAtPercentile(99) / 1e6;
        env.synapMetric(METRIC_ID_PREFIX + id + ".p50", "GET " + title + ", p50", "ms")
                .add(latency.getValueAtPercentile(50) / 1e6);
        env.synapMetric(METRIC_ID_PREFIX + id + ".p99", "GET " + title + ", p99", "ms")
                .unguarded()
                .add(p99);
        env.synapMetric(METRIC_ID_PREFIX + id + ".cpu", "GET " + title, "µs CPU/op")
                .add(cpu);
        env.printProgress("GET %s: p99 %.2f ms, %.2f µs CPU", title, p99, cpu);
        return p99;
    }

    /**
     * Records the ratio of the GET p99 to its baseline. It is "unguarded", that is, excluded from regression checks.
     */
    private static void recordSlowdown(BenchmarkEnvironment env, String id, double factor) {
        env.synapMetric(METRIC_ID_PREFIX + id + ".stretch", "p99 with " + id + " reads / alone", "×")
                .unguarded()
                .add(factor);
    }

    private double p99DuringReads(
            BenchmarkEnvironment env, BenchServer server, BrokerDestination room, long events, boolean isPaced)
            throws IOException, InterruptedException {
        String id = isPaced ? "paced" : "unpaced";
        try (LoadThreads threads = new LoadThreads(1)) {
            readEvents.set(0);
            mayRead = true;
            long start = System.nanoTime();
            Future<?> reader = threads.start(() -> read(room, events, isPaced));
            double p99;
            try {
                p99 = measureGetLatency(env, server, id, "with " + id + " reads");
            } finally {
                mayRead = false;
            }
            env.synapMetric(METRIC_ID_PREFIX + id + ".reads", id + " reads of history", "event/s")
                    .unguarded()
                    .add(readEvents.get() * 1e9 / (System.nanoTime() - start));
            threads.join(List.of(reader), TIMEOUT);
            return p99;
        }
    }

    /** Reads the whole stream repeatedly, until {@link #mayRead} is cleared. */
    private void read(BrokerDestination room, long events, boolean isPaced) throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (mayRead) {
            try (BenchConsumer consumer = room.client().consumer(room.port(), room.name(), READ_BATCH)) {
                for (long remaining = events; remaining > 0 && mayRead; ) {
                    int taken = consumer.take();
                    remaining -= taken;
                    long due = start + readEvents.addAndGet(taken) * 1_000_000_000 / PACED_EVENTS_PER_SECOND;
                    if (isPaced) {
                        LockSupport.parkNanos(due - System.nanoTime());
                    }
                }
            }
        }
    }

    /**
     * Simulates a hung disk by replacing the files with named pipes: opening a pipe for reading blocks until it has a
     * writer.
     */
    private static void replaceByFifos(BenchmarkEnvironment env, List<Path> files)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("mkfifo"));
        for (Path file : files) {
            Files.delete(file);
            command.add(file.toString());
        }
        var _ = env.children().start(new ProcessBuilder(command)).awaitSuccess("mkfifo", TIMEOUT);
    }

    /**
     * Returns the GET p99 while history reads hang. The readers start at different timestamps in the first half of the
     * room, so they open different files.
     */
    private static double p99DuringHungReads(
            BenchmarkEnvironment env, BenchServer server, long firstMillis, long lastMillis) throws IOException {
        List<BenchRespClient> readers = new ArrayList<>();
        try {
            for (int i = 0; i < HUNG_READERS; i++) {
                long from = firstMillis + (lastMillis - firstMillis) * i / (2 * HUNG_READERS);
                readers.add(server.connect());
                readers.getLast().request().command("XRANGE", "hung", Long.toString(from), "+", "COUNT", "1");
                readers.getLast().send();
            }
            double p99 = measureGetLatency(env, server, "hung", "with hung reads");
            for (BenchRespClient reader : readers) {
                requireTimeout(reader);
            }
            return p99;
        } finally {
            for (BenchRespClient reader : readers) {
                reader.close();
            }
        }
    }

    private static void requireTimeout(BenchRespClient reader) throws IOException {
        try {
            reader.skipReply();
        } catch (MeasurementException e) {
            if (String.valueOf(e.getMessage()).contains("HISTORYUNAVAILABLE")) {
                return;
            }
            throw e;
        }
        throw new MeasurementException("a read of history did not hang");
    }
}
