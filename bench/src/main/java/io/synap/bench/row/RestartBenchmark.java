package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.server.StartupTimeProbe;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Measures the time from process start to the first correct reply, for an empty server and for one with many keys.
 * Synap loads a snapshot and its write-ahead log, Redis its RDB file. Confined to the measuring thread.
 */
public final class RestartBenchmark implements BenchmarkScenario {
    private static final int LOAD_CONNECTIONS = 4;
    private static final double NANOS_PER_MILLI = 1e6;

    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        env.assumeStartable();
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchServerProvider serverProvider : env.providersInRoundOrder(round)) {
                startEmpty(env, serverProvider);
            }
        }
        List<Path> folders = new ArrayList<>();
        for (BenchServerProvider serverProvider : env.providersInRoundOrder(0)) {
            folders.add(env.newFolder(serverProvider));
            fill(env, env.launch(serverProvider, options(serverProvider, folders.getLast())));
        }
        for (int round = 0; round < env.rounds(); round++) {
            for (BenchServerProvider serverProvider : env.providersInRoundOrder(round)) {
                restart(env, serverProvider, folders.get(env.providers().indexOf(serverProvider)));
            }
        }
    }

    private static ServerLaunchOptions options(BenchServerProvider serverProvider, Path folder) {
        return ServerLaunchOptions.of(
                isPeer(serverProvider.name()) ? BenchPersistenceMode.NONE : BenchPersistenceMode.EVERYSEC, folder);
    }

    private static boolean isPeer(String name) {
        return !name.equals(SynapLauncher.NAME);
    }

    private static void startEmpty(BenchmarkEnvironment env, BenchServerProvider serverProvider)
            throws IOException, InterruptedException {
        Path folder = env.newFolder(serverProvider);
        try (BenchServer server = env.launch(serverProvider, options(serverProvider, folder))) {
            long firstReplyNanos =
                    StartupTimeProbe.await(server, StartupTimeProbe.PING, BenchmarkEnvironment.READY_TIMEOUT);
            env.versusRedis("restart.empty", "cold start to first reply", "ms")
                    .add(server.name(), (firstReplyNanos - server.startedNanos()) / NANOS_PER_MILLI);
        }
        env.children().delete(folder);
    }

    private static void fill(BenchmarkEnvironment env, BenchServer server) throws IOException, InterruptedException {
        long keys = env.settings().keys();
        // Synap recovers nine tenths of the keys from a snapshot, and the rest from its write-ahead log.
        long beforeSnapshot = isPeer(server.name()) ? keys : keys / 10 * 9;
        try (server) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            ClosedLoopGenerator.load(server.port(), 0, beforeSnapshot, LOAD_CONNECTIONS);
            if (isPeer(server.name())) {
                BenchRespClient.run(server.port(), "SAVE");
            } else {
                BenchmarkSnapshotTrigger.take(server);
                ClosedLoopGenerator.load(server.port(), beforeSnapshot, keys, LOAD_CONNECTIONS);
            }
            BenchmarkSanityChecks.requireLoaded(server, keys);
            server.stopCleanly();
        }
        env.printProgress("%s filled", server.name());
    }

    private static void restart(BenchmarkEnvironment env, BenchServerProvider serverProvider, Path folder)
            throws IOException, InterruptedException {
        long last = env.settings().keys() - 1;
        StartupTimeProbe.Probe probe =
                StartupTimeProbe.Probe.get(LoadRequestEncoder.keyName(last), new LoadRequestEncoder().valueOf(last));
        try (BenchServer server = env.launch(serverProvider, options(serverProvider, folder))) {
            long firstReplyNanos = StartupTimeProbe.await(server, probe, BenchmarkEnvironment.READY_TIMEOUT);
            double millis = (firstReplyNanos - server.startedNanos()) / NANOS_PER_MILLI;
            BenchmarkSanityChecks.requireLoaded(server, env.settings().keys());
            String title = String.format(Locale.ROOT, "restart to first GET, %,d keys", last + 1);
            env.versusRedis("restart.loaded", title, "ms").add(server.name(), millis);
            env.printProgress("%-5s restarted in %,.0f ms", server.name(), millis);
            server.stopCleanly();
        }
    }
}
