package io.synap.bench.row;

import io.synap.bench.harness.BenchSampleCollector;
import io.synap.bench.harness.BenchmarkEnvironment;
import io.synap.bench.harness.BenchmarkScenario;
import io.synap.bench.load.LogLineGenerator;
import io.synap.bench.server.SynapHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

/**
 * Measures the throughput of {@code synap logs mine} on a file, including JVM startup. Confined to the measuring
 * thread.
 */
public final class PatternMiningBenchmark implements BenchmarkScenario {
    @Override
    public void measure(BenchmarkEnvironment env) throws IOException, InterruptedException {
        Path home = SynapHome.find().orElseThrow(() -> new IOException("the synap launcher was not found"));
        Path folder = env.newFolder(env.synap());
        int lines = (int) env.settings().count(500_000);
        long now = System.currentTimeMillis();
        Path log = Files.writeString(folder.resolve("app.log"), new LogLineGenerator(1).text(lines, now - lines, now));
        Path csv = folder.resolve("patterns.csv");
        BenchSampleCollector metric =
                env.synapMetric("logs.mine.throughput", "synap logs mine, with its start", "lines/s");
        for (int round = 0; round < env.rounds(); round++) {
            long start = System.nanoTime();
            var _ = env.children()
                    .start(new ProcessBuilder(home.resolve("synap").toString(), "logs", "mine", log.toString())
                            .redirectOutput(csv.toFile()))
                    .awaitSuccess("synap logs mine", Duration.ofMinutes(5));
            metric.add(lines * 1e9 / (System.nanoTime() - start));
            try (Stream<String> rows = Files.lines(csv)) {
                ApiBenchmarkContext.require(rows.count() > lines, "synap logs mine has left out lines");
            }
        }
    }
}
