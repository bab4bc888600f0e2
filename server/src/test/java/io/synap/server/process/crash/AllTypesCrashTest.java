package io.synap.server.process.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.TestPorts;
import io.synap.server.process.AllKeyTypesWorkload;
import io.synap.server.process.ServerProcess;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestSeed;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * SIGKILL while all types of keys, transactions and scripts are written. The server must equal one that was never killed, and its
 * replica must equal it. -Dsynap.kills=N sets how often.
 */
@Tag("ci")
@Timeout(300)
class AllTypesCrashTest {
    private static final int ROUNDS = Integer.getInteger("synap.kills", 2);
    private static final int STEPS = 30;

    @TempDir
    Path folder;

    private final long seed = TestSeed.get();
    private final Random random = new Random(seed);
    private final AtomicInteger acknowledged = new AtomicInteger();

    @Test
    void dataOfAllKeyTypesIsRecoveredAfterACrashAndThenCopiedToAReplica() throws Exception {
        int port = TestPorts.free();
        String[] settings = {"persistence.fsync=always", "persistence.segment_bytes=1mb", "replication.port=" + port};
        try (TestServer reference =
                        TestServer.restarting(folder.resolve("reference"), "persistence.segment_bytes=4mb");
                RespClient expected = new RespClient(reference.respPort())) {
            for (int round = 0; round <= ROUNDS; round++) {
                try (ServerProcess server = ServerProcess.start(folder.resolve("primary"), settings);
                        RespClient client = new RespClient(server.respPort())) {
                    if (round > 0 && !differences(client, expected).isEmpty()) {
                        // The step that was in flight may be there, but only as a whole.
                        AllKeyTypesWorkload.execute(expected, seed, acknowledged.getAndIncrement());
                        assertThat(differences(client, expected))
                                .as("after kill %d", round)
                                .isEmpty();
                    }
                    if (round == ROUNDS) {
                        copy(server, client, port);
                    } else {
                        int first = acknowledged.get();
                        writeAndKill(server, client, round % 2 == 1);
                        for (int step = first; step < acknowledged.get(); step++) {
                            AllKeyTypesWorkload.execute(expected, seed, step);
                        }
                    }
                }
            }
        }
    }

    private void writeAndKill(ServerProcess server, RespClient client, boolean saves) throws Exception {
        FutureTask<IOException> load = new FutureTask<>(() -> {
            try {
                while (true) {
                    write(client);
                }
            } catch (IOException e) {
                return e;
            }
        });
        Thread.startVirtualThread(load);
        if (saves) {
            try (RespClient admin = new RespClient(server.respPort())) {
                assertThat(admin.call("SAVE")).isEqualTo("OK");
            }
        }
        int enough = acknowledged.get() + STEPS + random.nextInt(STEPS);
        Eventually.until(() -> acknowledged.get() >= enough || load.isDone());
        LockSupport.parkNanos(random.nextInt(10_000_000));
        server.kill();
        assertThat(acknowledged.get()).as("ended by %s", load.get()).isGreaterThanOrEqualTo(enough);
    }

    /** Checks that a replica gets a full sync first, and a partial resync after it is killed. */
    private void copy(ServerProcess server, RespClient primary, int port) throws IOException {
        for (int start = 0; start < 2; start++) {
            for (int i = 0; i < STEPS; i++) {
                write(primary);
            }
            try (ServerProcess replica = ServerProcess.start(
                    folder.resolve("replica"),
                    "persistence.fsync=always",
                    "persistence.segment_bytes=1mb",
                    "replication.follow=127.0.0.1:" + port)) {
                assertThat(primary.call("WAIT", "1", "60000")).isEqualTo(1L);
                for (int i = 0; i < STEPS; i++) {
                    write(primary);
                }
                assertThat((List<?>) primary.call("SPOP", "set-large", "20")).hasSize(20);
                assertThat(primary.call("WAIT", "1", "60000")).isEqualTo(1L);
                try (RespClient copy = new RespClient(replica.respPort())) {
                    // The replica reloads its libraries on another thread.
                    Eventually.holds(() -> Objects.equals(
                            copy.call("FUNCTION", "LIST", "WITHCODE"), primary.call("FUNCTION", "LIST", "WITHCODE")));
                    assertThat(differences(copy, primary)).as("start %d", start).isEmpty();
                }
            }
            try (InputStream metrics = URI.create("http://127.0.0.1:" + server.httpPort() + "/metrics")
                    .toURL()
                    .openStream()) {
                assertThat(new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                                .lines()
                                .filter(line -> line.startsWith("synap_replication_copies_total"))
                                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                                .sum())
                        .as("full copies")
                        .isEqualTo(1);
            }
        }
    }

    private void write(RespClient client) throws IOException {
        AllKeyTypesWorkload.execute(client, seed, acknowledged.get());
        acknowledged.incrementAndGet();
    }

    /** The keys in which two servers differ. */
    private static List<String> differences(RespClient one, RespClient other) throws IOException {
        Map<String, String> first = AllKeyTypesWorkload.read(one);
        Map<String, String> second = AllKeyTypesWorkload.read(other);
        assertThat(first).containsKeys("0 renamed", "1 renamed", "0 zset-large", "1 hash-small");
        assertThat(first.values()).noneMatch(value -> value.contains("ErrorReply"));
        return Stream.concat(first.keySet().stream(), second.keySet().stream())
                .filter(key -> !Objects.equals(first.get(key), second.get(key)))
                .distinct()
                .toList();
    }
}
