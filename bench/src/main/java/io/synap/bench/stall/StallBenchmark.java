package io.synap.bench.stall;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures event loop stalls: the maximum GET latency of a second client while one command processes a large value. The
 * commands are in {@code stalls.txt}. Confined to the measuring thread.
 */
public final class StallBenchmark implements BenchmarkScenario {
    private static final int ITEMS_MAX = 1_000_000;
    private static final int WARM_UP_ITEMS = 40_000;
    private static final Duration PROBE_PAUSE = Duration.ofMillis(1);
    /** The time that probing continues after the reply, because the server frees memory afterwards. */
    private static final Duration AFTER_REPLY = Duration.ofMillis(20);

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        int items = (int) Math.min(ITEMS_MAX, env.settings().keys());
        List<BenchServer> servers = env.start(
                env.providers(),
                BenchPersistenceMode.EVERYSEC,
                options -> options.withSettings("server.event_loops=1")
                        .withRedisOptions("--auto-aof-rewrite-percentage", "0"));
        for (BenchServer server : env.inRoundOrder(0, servers)) {
            if (server.name().equals(SynapLauncher.NAME)) {
                run(env, server, WARM_UP_ITEMS, /* isRecorded= */ false);
            }
            run(env, server, items, /* isRecorded= */ true);
        }
        env.note("%,d keys, members or messages; one sample; one event loop; fsync each second", items);
    }

    private static void run(BenchmarkEnvironment env, BenchServer server, int items, boolean isRecorded)
            throws IOException {
        boolean isSynap = server.name().equals(SynapLauncher.NAME);
        try (BenchRespClient client = server.connect();
                BenchRespClient probe = server.connect()) {
            StallStep.Executor executor = new StallStep.Executor(server, client, items);
            boolean applies = true;
            for (String line : script()) {
                // Such a line starts a section of the script, which runs on an empty server.
                if (line.startsWith("==")) {
                    applies = isSynap || !line.endsWith("only Synap");
                    var _ = client.text("FLUSHALL");
                    continue;
                }
                StallStep step = StallStep.parse(line);
                if (!applies || !(isSynap || step.isResp())) {
                    continue;
                }
                if (isRecorded && !step.title().isEmpty()) {
                    double millis = longestWaitMillis(probe, executor, step);
                    String id = step.title().toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
                    env.versusRedis("stalls." + id, step.title(), "ms")
                            .unguarded()
                            .add(server.name(), millis);
                    env.printProgress("%-6s %7.1f ms  %s", server.name(), millis, step.title());
                } else {
                    executor.execute(step);
                }
            }
        }
    }

    private static List<String> script() throws IOException {
        try (InputStream in = Objects.requireNonNull(StallBenchmark.class.getResourceAsStream("stalls.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
        }
    }

    private static double longestWaitMillis(BenchRespClient probe, StallStep.Executor executor, StallStep step)
            throws IOException {
        AtomicBoolean ended = new AtomicBoolean();
        CompletableFuture<Long> longest =
                CompletableFuture.supplyAsync(() -> longestWaitNanos(probe, ended), Thread.ofPlatform()::start);
        try {
            executor.execute(step);
            LockSupport.parkNanos(AFTER_REPLY.toNanos());
        } finally {
            ended.set(true);
            var _ = longest.join();
        }
        return longest.join() / 1e6;
    }

    private static long longestWaitNanos(BenchRespClient probe, AtomicBoolean ended) {
        long longest = 0;
        try {
            while (!ended.get()) {
                long start = System.nanoTime();
                var _ = probe.text("GET", "probe");
                longest = Math.max(longest, System.nanoTime() - start);
                LockSupport.parkNanos(PROBE_PAUSE.toNanos());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return longest;
    }
}
