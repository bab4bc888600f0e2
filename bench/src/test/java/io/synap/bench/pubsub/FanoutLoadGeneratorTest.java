package io.synap.bench.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.NatsLauncher;
import io.synap.bench.server.RedisLauncher;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.ExecutableFinder;
import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FanoutLoadGeneratorTest {
    private static final int PIPELINE = 16;
    private static final long AHEAD_BYTES = 1 << 20;

    @TempDir
    Path folder;

    @Test
    void reportedDeliveryCountEqualsTheNumberOfMessagesSentToSubscribers() throws IOException, InterruptedException {
        try (FakePubSubServer server = new FakePubSubServer(0)) {
            FanoutLoadGenerator.Outcome outcome =
                    run(PubSubBenchTopology.oneChannel(), 3, new RespPubSubProtocol(), server.port());
            assertThat(outcome.deliveries()).isEqualTo(server.deliveries()).isPositive();
            assertThat(outcome.cost().perSecond()).isPositive();
        }
    }

    @Test
    void benchmarkRunFailsIfTheServerDropsAPubSubMessage() throws IOException {
        try (FakePubSubServer server = new FakePubSubServer(100)) {
            assertThatThrownBy(() -> runUntilFailure(PubSubBenchTopology.channels(32), 1, server))
                    .isInstanceOf(MeasurementException.class)
                    .hasMessageStartingWith("the received data differs");
        }
    }

    @Test
    void serverDisconnectFailsTheRun() throws IOException {
        FakePubSubServer server = new FakePubSubServer(-100);
        assertThatThrownBy(() -> runUntilFailure(PubSubBenchTopology.oneChannel(), 2, server))
                .isInstanceOf(IOException.class);
        server.close();
    }

    @Test
    @Tag("ci")
    void fanOutRunSucceedsOnRedisForEveryTopology() throws IOException, InterruptedException {
        assumeTrue(ExecutableFinder.isInstalled(RedisLauncher.PROGRAM));
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            everySubject(new RedisLauncher(children), new RespPubSubProtocol());
        }
    }

    @Test
    @Tag("ci")
    void fanOutRunSucceedsOnNatsForEveryTopology() throws IOException, InterruptedException {
        assumeTrue(ExecutableFinder.isInstalled(NatsLauncher.PROGRAM));
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            everySubject(new NatsLauncher(children, Path.of(NatsLauncher.PROGRAM)), new NatsPubSubProtocol());
        }
    }

    private void everySubject(BenchServerProvider serverProvider, PubSubBenchProtocol benchProtocol)
            throws IOException, InterruptedException {
        try (BenchServer server = serverProvider.launch(ServerLaunchOptions.of(BenchPersistenceMode.NONE, folder))) {
            server.awaitReady(Duration.ofSeconds(30));
            for (PubSubBenchTopology benchTopology : List.of(
                    PubSubBenchTopology.oneChannel(),
                    PubSubBenchTopology.patterns(200),
                    PubSubBenchTopology.channels(320))) {
                assertThat(run(benchTopology, 4, benchProtocol, server.port()).deliveries())
                        .isPositive();
            }
        }
    }

    private static void runUntilFailure(PubSubBenchTopology benchTopology, int subscribers, FakePubSubServer server)
            throws IOException, InterruptedException {
        FanoutLoadGenerator.Plan plan = new FanoutLoadGenerator.Plan(
                benchTopology, subscribers, PIPELINE, AHEAD_BYTES, Duration.ZERO, Duration.ofMinutes(1));
        var _ = new FanoutLoadGenerator(plan, new RespPubSubProtocol(), server.port(), () -> 0).run();
    }

    private static FanoutLoadGenerator.Outcome run(
            PubSubBenchTopology benchTopology, int subscribers, PubSubBenchProtocol benchProtocol, int port)
            throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            FanoutLoadGenerator.Plan plan = new FanoutLoadGenerator.Plan(
                    benchTopology,
                    subscribers,
                    PIPELINE,
                    AHEAD_BYTES,
                    Duration.ofMillis(50),
                    Duration.ofMillis(100L << attempt));
            try {
                return new FanoutLoadGenerator(plan, benchProtocol, port, () -> 0).run();
            } catch (MeasurementException e) {
                // A stall can outlast a short measurement.
                if (attempt == 8 || !String.valueOf(e.getMessage()).startsWith("no message was delivered")) {
                    throw e;
                }
            }
        }
    }
}
