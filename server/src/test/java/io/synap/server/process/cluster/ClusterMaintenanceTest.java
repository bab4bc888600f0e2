package io.synap.server.process.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.client.SynapClient;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisCluster;

/**
 * No request of a client with default settings fails while the leader transfers leadership, or while the members
 * restart in turn.
 */
@Tag("nightly")
@Timeout(value = 400, unit = TimeUnit.SECONDS)
@SuppressWarnings("deprecation") // Applications still use these calls of the Redis clients.
class ClusterMaintenanceTest {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMaintenanceTest.class);
    private static final int THREADS = 2;
    private static final int REQUESTS = 20;

    @TempDir
    Path folder;

    private ClusterProcesses members;

    @AfterEach
    void stop() {
        members.close();
    }

    /** Threads that write and read through one client. */
    private static final class Load implements AutoCloseable {
        private final String name;
        private final List<Thread> threads = new ArrayList<>();
        private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
        private final List<AtomicLong> answered = new ArrayList<>();
        private final AtomicLong longestNanos = new AtomicLong();
        private volatile boolean over;

        Load(String name, BiConsumer<String, String> set, Function<String, String> get) {
            this.name = name;
            for (int i = 0; i < THREADS; i++) {
                String key = name + i;
                AtomicLong count = new AtomicLong();
                answered.add(count);
                threads.add(Thread.ofPlatform().start(() -> {
                    try {
                        while (!over) {
                            String value = Long.toString(count.get());
                            timed(() -> set.accept(key, value));
                            timed(() -> assertThat(get.apply(key)).isEqualTo(value));
                            count.incrementAndGet();
                        }
                    } catch (RuntimeException | AssertionError e) {
                        failures.add(e);
                    }
                }));
            }
        }

        private void timed(Runnable request) {
            long begin = System.nanoTime();
            request.run();
            longestNanos.accumulateAndGet(System.nanoTime() - begin, Math::max);
        }

        /** Waits for more answers on each thread; returns the longest request since the last call. */
        String settle() {
            for (AtomicLong each : answered) {
                long enough = each.get() + REQUESTS;
                Eventually.until(() -> each.get() >= enough || !failures.isEmpty());
            }
            if (!failures.isEmpty()) {
                throw new AssertionError("a request of " + name + " has failed", failures.peek());
            }
            return name + " " + TimeUnit.NANOSECONDS.toMillis(longestNanos.getAndSet(0)) + " ms";
        }

        @Override
        public void close() {
            over = true;
            Eventually.until(() -> threads.stream().noneMatch(Thread::isAlive));
        }
    }

    @BeforeEach
    void start() throws IOException {
        members = new ClusterProcesses(folder);
        members.awaitVoters();
    }

    @Test
    void noRequestFailsDuringLeadershipTransferOrRollingRestart() {
        List<ServerProcess> all = IntStream.range(0, ClusterProcesses.COUNT)
                .mapToObj(members::get)
                .toList();
        try (SynapClient client = SynapClient.connect(
                        "127.0.0.1:" + all.get(0).httpPort(),
                        "127.0.0.1:" + all.get(1).httpPort(),
                        "127.0.0.1:" + all.get(2).httpPort());
                JedisCluster cluster = new JedisCluster(all.stream()
                        .map(each -> new HostAndPort("127.0.0.1", each.respPort()))
                        .collect(Collectors.toSet()));
                Load own = new Load(
                        "client-java",
                        client.kv().blocking()::set,
                        key -> client.kv().blocking().get(key).orElse(""));
                Load jedis = new Load("Jedis", cluster::set, cluster::get)) {
            Consumer<String> reporter =
                    step -> LOG.info("longest request, {}: {}, {}", step, own.settle(), jedis.settle());
            reporter.accept("start");
            reporter.accept("nothing happens");
            for (int i = 0; i < 2 * ClusterProcesses.COUNT; i++) {
                int leader = members.awaitLeader();
                assertThat(members.http(
                                i % ClusterProcesses.COUNT, "POST", "/cluster/drain", "{\"node\":\"n" + leader + "\"}"))
                        .isEqualTo("200 {\"changed\":true}");
                reporter.accept("drain of n" + leader);
            }
            for (int i = 0; i < ClusterProcesses.COUNT; i++) {
                String role = members.awaitLeader() == i ? "the leader n" : "n";
                assertThat(members.get(i).stop()).isZero();
                reporter.accept("stop of " + role + i);
                members.startAgain(i);
                members.awaitVoters();
                reporter.accept("start of n" + i);
            }
        }
    }
}
