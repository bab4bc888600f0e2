package io.synap.server.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.replication.log.WalWatermark;
import io.synap.server.Eventually;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that transactions are atomic in the WAL and on replicas. */
@Timeout(120)
@Tag("ci")
class TransactionReplicationTest {
    private static final String SMALL_FILES = "persistence.segment_bytes=4mb";
    private static final int ROUNDS = 500;

    @TempDir
    Path folder;

    private static void setAll(RespClient client, String value, String last) throws IOException {
        client.send("MULTI");
        client.send("SET", "a", value);
        client.send("XADD", "room", "*", "data", value);
        client.send("SET", "b", value);
        client.send("SET", "last", last);
        client.send("EXEC");
        client.flush();
        for (int i = 0; i < 5; i++) {
            client.receive();
        }
        assertThat((List<?>) client.receive()).hasSize(4);
    }

    @Test
    void tornTransactionIsDiscardedEntirelyOnRecovery() throws IOException {
        Path torn = Files.createDirectory(folder.resolve("torn"));
        try (TestServer server =
                        TestServer.restarting(folder.resolve("first"), SMALL_FILES, "persistence.fsync=always");
                RespClient client = new RespClient(server.respPort())) {
            setAll(client, "1", "complete");
            // A torn write was never synced, so the watermark lies before it.
            byte[] watermark = Files.readAllBytes(folder.resolve("first").resolve(WalWatermark.NAME));
            setAll(client, "2", "the torn end");
            try (Stream<Path> files = Files.list(folder.resolve("first"))) {
                for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                    byte[] bytes = Files.readAllBytes(file);
                    int end = new String(bytes, StandardCharsets.ISO_8859_1).indexOf("the torn end");
                    Arrays.fill(bytes, end < 0 ? bytes.length : end, bytes.length, (byte) 0);
                    Files.write(torn.resolve(file.getFileName()), bytes);
                }
            }
            Files.write(torn.resolve(WalWatermark.NAME), watermark);
        }
        try (TestServer server = TestServer.restarting(torn, SMALL_FILES)) {
            assertThat(server.redis("MGET", "a", "b", "last")).isEqualTo(List.of("1", "1", "complete"));
            assertThat(server.redis("XLEN", "room")).isEqualTo(1L);
        }
    }

    @Test
    void shutdownWaitsForRunningScriptToFinishItsWrites() throws IOException {
        try (TestServer server = TestServer.restarting(folder, SMALL_FILES);
                RespClient writer = new RespClient(server.respPort())) {
            writer.send(
                    "EVAL",
                    "redis.call('set', 'a', 1) while redis.call('pubsub', 'numsub', 'go')[2] == 0 do for i = 1, 1e4 do"
                            + " end end redis.call('set', 'b', 1)",
                    "0");
            writer.flush();
            // Before its write it could be killed.
            Eventually.until(() -> server.node().engine().keyCount() == 1);
            Eventually.until(
                    () -> String.valueOf(server.redis("SCRIPT", "KILL")).contains("UNKILLABLE"));
            try (RespClient other = new RespClient(server.respPort())) {
                CompletableFuture<Void> stopped = CompletableFuture.runAsync(server::close, Thread::startVirtualThread);
                // It ends when the server begins to stop its scripts.
                other.call("EVAL", "while true do end", "0");
                other.send("SUBSCRIBE", "go");
                other.flush();
                stopped.join();
            }
        }
        try (TestServer server = TestServer.restarting(folder, SMALL_FILES)) {
            assertThat(server.redis("MGET", "a", "b")).isEqualTo(List.of("1", "1"));
        }
    }

    @Test
    void replicaAppliesTransactionsAtomicallyAndInvalidatesClientCaches() throws Exception {
        try (TestServer primary = TestServer.restarting(folder.resolve("one"), SMALL_FILES);
                TestServer replica = TestServer.restarting(folder.resolve("two"), SMALL_FILES)) {
            primary.redis("MSET", "a", "0", "b", "0");
            replica.ask("POST /api/v1/replication/follow {\"address\":\"" + primary.address() + "\",\"replace\":true}");
            replica.awaitCopyOf(primary);
            try (RespClient cache = new RespClient(replica.respPort());
                    RespClient messages = new RespClient(replica.respPort())) {
                String id = String.valueOf(messages.call("CLIENT", "ID"));
                messages.call("SUBSCRIBE", "__redis__:invalidate");
                cache.call("CLIENT", "TRACKING", "ON", "REDIRECT", id);
                assertThat(replica.redis("EXISTS", "a", "b")).isEqualTo(2L);
                assertThat(cache.call("DBSIZE")).isEqualTo(2L);
                assertThat(cache.call("KEYS", "a*")).isEqualTo(List.of("a"));
                assertThat(cache.call("XREAD", "STREAMS", "x", "y", "0", "0")).isNull();
                cache.call("GET", "last");
                cache.call("WATCH", "b");
                writeAndRead(primary, replica);
                assertThat(messages.receive()).isEqualTo(List.of("message", "__redis__:invalidate", List.of("last")));
                cache.call("MULTI");
                assertThat(cache.call("EXEC")).isNull();
                cache.call("MULTI");
                assertThat(cache.call("SET", "a", "1")).asString().contains("READONLY");
                assertThat(cache.call("EXEC")).asString().contains("EXECABORT");
            }
        }
    }

    private static void writeAndRead(TestServer primary, TestServer replica) throws IOException {
        try (RespClient writer = new RespClient(primary.respPort());
                RespClient reader = new RespClient(replica.respPort())) {
            for (int round = 1; round <= ROUNDS; round++) {
                String value = Integer.toString(round);
                setAll(writer, value, value);
                List<?> both;
                do {
                    both = (List<?>) Objects.requireNonNull(reader.call("MGET", "a", "b"));
                    assertThat(both.getFirst()).isEqualTo(both.getLast());
                } while (!value.equals(both.getFirst()));
            }
        }
    }
}
