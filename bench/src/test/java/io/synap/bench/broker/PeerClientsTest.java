package io.synap.bench.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.synap.bench.load.BenchRespClient;
import io.synap.bench.load.LoadRequestEncoder;
import io.synap.bench.server.BenchPersistenceMode;
import io.synap.bench.server.BenchServer;
import io.synap.bench.server.BenchServerProvider;
import io.synap.bench.server.CompetitorSelection;
import io.synap.bench.server.ServerLaunchOptions;
import io.synap.bench.system.ChildProcessRegistry;
import io.synap.bench.system.LiveHeapHistogram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the benchmark clients against real servers. Tests that download server jars from Maven run nightly. */
class PeerClientsTest {
    private static final int KEYS = KvBenchConnection.BATCH_MAX;

    @Test
    @Tag("ci")
    void memcachedClientRoundTripsSetAndGet(@TempDir Path folder) throws Exception {
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            setAndGet(start(children, "memcached", 1), KvBenchConnection.Protocol.MEMCACHED);
        }
    }

    @Test
    @Tag("nightly")
    void respClientRoundTripsSetAndGetOnInfinispan(@TempDir Path folder) throws Exception {
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            BenchServer server = start(children, "infinispan", 1);
            setAndGet(server, KvBenchConnection.Protocol.RESP);
            assertThat(LiveHeapHistogram.of(children, server.pid()).bytes())
                    .isBetween(1L << 20, server.residentKib() << 10);
        }
    }

    @Test
    @Tag("nightly")
    void hazelcastClientRoundTripsSetAndGetOnThreeNodes(@TempDir Path folder) throws Exception {
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            setAndGet(start(children, "hazelcast", 3), KvBenchConnection.Protocol.HAZELCAST);
        }
    }

    @Test
    void keyPartitioningMatchesHazelcast() {
        assertThat(LongStream.of(0, 1, 42, 999_999)
                        .mapToObj(key -> HazelcastBenchClient.partition(
                                BenchRespClient.ascii(LoadRequestEncoder.keyName(key)), 271)))
                .containsExactly(100, 89, 56, 47);
    }

    @Test
    @Tag("nightly")
    void kafkaConsumerReadsEveryBatchThenStartsAgainFromTheBeginning(@TempDir Path folder) throws Exception {
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            int port = start(children, "kafka", 1).port();
            BrokerBenchClient client = new KafkaBenchClient();
            client.create(port, "room");
            try (BenchPublisher publisher = client.publisher(port, "room");
                    BenchConsumer benchConsumer = client.consumer(port, "room", 100)) {
                assertThat(benchConsumer.take()).isZero();
                for (int count : List.of(100, 100, 512, 16, 16)) {
                    publisher.publish(count);
                }
                assertThat(client.messageCount(port, "room")).isEqualTo(744);
                assertThat(List.of(
                                benchConsumer.take(),
                                benchConsumer.take(),
                                benchConsumer.take(),
                                benchConsumer.take(),
                                benchConsumer.take()))
                        .containsExactly(100, 100, 512, 32, 100);
            }
            assertThatThrownBy(() -> client.create(port, "room")).hasMessageContaining("error code 36");
        }
    }

    @Test
    void hazelcastDirectoryWithoutServerJarIsRejected(@TempDir Path folder) throws Exception {
        Files.createFile(folder.resolve("hazelcast-sql-5.7.0.jar"));
        try (ChildProcessRegistry children = new ChildProcessRegistry(folder)) {
            BenchServerProvider serverProvider = CompetitorSelection.parse(List.of("hazelcast=" + folder))
                    .provider("hazelcast", children, 1)
                    .orElseThrow();
            assertThatThrownBy(serverProvider::version).hasMessageEndingWith("has no hazelcast-VERSION.jar");

            Files.createFile(folder.resolve("hazelcast-5.6.0.jar"));
            assertThat(serverProvider.version()).isEqualTo("Hazelcast 5.6.0");
        }
    }

    private static void setAndGet(BenchServer server, KvBenchConnection.Protocol protocol) throws IOException {
        try (KvBenchConnection writer = protocol.connect(server.port());
                KvBenchConnection reader = protocol.connect(server.port())) {
            assertThat(reader.size()).isZero();
            writer.set(LongStream.range(0, KEYS).toArray(), KEYS);

            assertThat(reader.size()).isEqualTo(KEYS);
            reader.get(LongStream.range(0, KEYS).map(key -> KEYS - 1 - key).toArray(), KEYS);
            assertThatThrownBy(() -> reader.get(new long[] {1, KEYS, 2}, 3)).hasMessage("key:000000000512 is missing");
            assertThatThrownBy(() -> writer.get(new long[] {KEYS}, 1)).hasMessage("key:000000000512 is missing");
        }
    }

    private static BenchServer start(ChildProcessRegistry children, String name, int members)
            throws IOException, InterruptedException {
        Optional<BenchServerProvider> source =
                CompetitorSelection.parse(List.of("auto")).provider(name, children, members);
        assumeTrue(source.isPresent(), name + " is not installed");
        BenchServer server = source.orElseThrow()
                .launch(ServerLaunchOptions.of(BenchPersistenceMode.EVERYSEC, children.temporaryFolder(name)));
        server.awaitReady(Duration.ofMinutes(5));
        return server;
    }
}
