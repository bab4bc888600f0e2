package io.synap.bench.row;

import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkRow;
import io.synap.bench.harness.BenchmarkSanityChecks;
import io.synap.bench.harness.BenchmarkSnapshotTrigger;
import io.synap.bench.harness.SampleCollector;
import io.synap.bench.load.ClosedLoopGenerator;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.load.RespClient;
import io.synap.bench.report.BenchmarkRowResult;
import io.synap.bench.report.MetricDirection;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.LaunchOptions;
import io.synap.bench.server.PersistenceMode;
import io.synap.bench.server.StartupTimeProbe;
import io.synap.bench.server.SynapLauncher;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The time from starting the process to the first correct answer, for an empty server and for one with many keys. Synap
 * loads a snapshot and a log, Redis its dump. Confined to the measuring thread.
 */
final class RestartBenchmark implements BenchmarkRow {
    private static final int LOAD_CONNECTIONS = 4;
    private static final double MILLI = 1e6;

    @Override
    public String name() {
        return "restart";
    }

    @Override
    public Optional<String> obstacle(BenchmarkEnvironment stage) {
        return stage.ours().startable() ? Optional.empty() : Optional.of("the server is already running");
    }

    @Override
    public BenchmarkRowResult.Measured measure(BenchmarkEnvironment stage) throws IOException, InterruptedException {
        SampleCollector samples = new SampleCollector();
        for (int round = 0; round < stage.settings().rounds(); round++) {
            for (BenchServerProvider source : stage.turns(round, stage.sources(), BenchServerProvider::name)) {
                startEmpty(stage, source, samples);
            }
        }
        List<Path> folders = new ArrayList<>();
        for (BenchServerProvider source : stage.turns(0, stage.sources(), BenchServerProvider::name)) {
            Path folder = stage.newFolder(source);
            folders.add(folder);
            fill(stage, stage.launch(source, options(source, folder)));
        }
        for (int round = 0; round < stage.settings().rounds(); round++) {
            for (BenchServerProvider source : stage.turns(round, stage.sources(), BenchServerProvider::name)) {
                restart(stage, source, folders.get(stage.sources().indexOf(source)), samples);
            }
        }
        folders.forEach(stage.children()::delete);
        String keys = String.format(Locale.ROOT, "%,d keys", stage.settings().keys());
        return new BenchmarkRowResult.Measured(
                name(),
                samples.forEachPeer(List.of(
                        samples.figure("restart.empty", "empty start to first answer", "ms", MetricDirection.LOWER),
                        samples.figure(
                                "restart.loaded", "restart to first GET, " + keys, "ms", MetricDirection.LOWER))),
                List.of());
    }

    private static LaunchOptions options(BenchServerProvider source, Path folder) {
        return LaunchOptions.of(isPeer(source.name()) ? PersistenceMode.NONE : PersistenceMode.EVERYSEC, folder);
    }

    private static boolean isPeer(String name) {
        return !name.equals(SynapLauncher.NAME);
    }

    private static void startEmpty(BenchmarkEnvironment stage, BenchServerProvider source, SampleCollector samples)
            throws IOException, InterruptedException {
        Path folder = stage.newFolder(source);
        try (BenchServer server = stage.launch(source, options(source, folder))) {
            long answered = StartupTimeProbe.await(server, StartupTimeProbe.PING, BenchmarkEnvironment.READY_TIMEOUT);
            samples.add(server.name(), "restart.empty", (answered - server.startedNanos()) / MILLI);
        }
        stage.children().delete(folder);
    }

    private static void fill(BenchmarkEnvironment stage, BenchServer server) throws IOException, InterruptedException {
        long keys = stage.settings().keys();
        long beforeSnapshot = isPeer(server.name()) ? keys : keys / 10 * 9;
        try (server) {
            server.awaitReady(BenchmarkEnvironment.READY_TIMEOUT);
            ClosedLoopGenerator.load(server.port(), 0, beforeSnapshot, LOAD_CONNECTIONS);
            if (isPeer(server.name())) {
                try (RespClient client = server.connect()) {
                    client.text("SAVE");
                }
            } else {
                BenchmarkSnapshotTrigger.take(server);
                ClosedLoopGenerator.load(server.port(), beforeSnapshot, keys, LOAD_CONNECTIONS);
            }
            BenchmarkSanityChecks.requireLoaded(server, keys);
            server.stopCleanly();
        }
        stage.say(server.name() + " filled");
    }

    private static void restart(
            BenchmarkEnvironment stage, BenchServerProvider source, Path folder, SampleCollector samples)
            throws IOException, InterruptedException {
        long last = stage.settings().keys() - 1;
        StartupTimeProbe.Probe question =
                StartupTimeProbe.Probe.get(LoadRequestEncoder.keyName(last), new LoadRequestEncoder().valueOf(last));
        try (BenchServer server = stage.launch(source, options(source, folder))) {
            long answered = StartupTimeProbe.await(server, question, BenchmarkEnvironment.READY_TIMEOUT);
            double millis = (answered - server.startedNanos()) / MILLI;
            BenchmarkSanityChecks.requireLoaded(server, stage.settings().keys());
            samples.add(server.name(), "restart.loaded", millis);
            stage.say(String.format(Locale.ROOT, "%-5s restarted in %,.0f ms", server.name(), millis));
            server.stopCleanly();
        }
    }
}
