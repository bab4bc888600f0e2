package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.limit.TransactionSizeLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, unit = TimeUnit.SECONDS)
class MultiExecTransactionTest {
    private static final RespTestServer SERVER = RespTestServer.start();
    private static final String NOT_EXECUTED = "*-1\r\n";

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    @BeforeEach
    void flush() throws IOException {
        try (RawRespConnection client = connect()) {
            client.call("FLUSHALL");
        }
    }

    private static RawRespConnection connect() throws IOException {
        return new RawRespConnection(SERVER.port());
    }

    /** Sends inline commands as one transaction, and returns the reply to EXEC. */
    static String exec(RawRespConnection client, String... commands) throws IOException {
        client.send("MULTI\r\n" + String.join("\r\n", commands) + "\r\nEXEC\r\n");
        for (int i = 0; i <= commands.length; i++) {
            client.reply();
        }
        return client.reply();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("ci")
    void transactionRepliesMatchRedis(int version) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(version)) {
            peers.play("/resp/transactions.txt");
        }
    }

    @Test
    void standaloneServerStillAllowsCrossSlotTransactionsAfterAClientSendsClusterSlots() throws IOException {
        try (RawRespConnection client = connect()) {
            assertThat(client.call("CLUSTER", "SLOTS")).contains("cluster support disabled");
            assertThat(exec(client, "INCR a", "INCR b")).isEqualTo("*2\r\n:1\r\n:1\r\n");
        }
    }

    @Test
    void concurrentMgetNeverSeesAPartiallyAppliedTransaction() throws Exception {
        Callable<Void> writer = () -> {
            try (RawRespConnection client = connect()) {
                for (int i = 0; i < 300; i++) {
                    exec(client, "INCR a", "PING", "INCR b", i % 10 == 0 ? "DBSIZE" : "PING", "INCR c");
                    assertThat(client.call("MGET", "c", "b", "a")
                                    .lines()
                                    .skip(1)
                                    .distinct())
                            .hasSize(2);
                }
            }
            return null;
        };
        run(List.of(writer, writer, writer, writer));
    }

    @Test
    void concurrentReadModifyWriteTransactionsUsingWatchLoseNoUpdate() throws Exception {
        Callable<Void> writer = () -> {
            try (RawRespConnection client = connect()) {
                for (int done = 0; done < 50; ) {
                    client.call("WATCH", "n");
                    int length =
                            Integer.parseInt(client.call("STRLEN", "n").strip().substring(1));
                    done += exec(client, "SET n " + "x".repeat(length + 1)).equals(NOT_EXECUTED) ? 0 : 1;
                }
            }
            return null;
        };
        run(List.of(writer, writer, writer));
        try (RawRespConnection client = connect()) {
            assertThat(client.call("STRLEN", "n")).isEqualTo(":150\r\n");
        }
    }

    private static void run(List<Callable<Void>> clients) throws Exception {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Void> each : threads.invokeAll(clients)) {
                each.get();
            }
        }
    }

    @Test
    void expiryOfWatchedKeyAbortsExec() throws IOException {
        try (RawRespConnection client = connect()) {
            // On a slow machine the key can expire before it is watched.
            do {
                client.call("UNWATCH");
                client.call("SET", "a", "1", "PX", "200");
                client.call("WATCH", "a");
            } while (client.call("EXISTS", "a").equals(":0\r\n"));
            Eventually.holds(() -> client.call("EXISTS", "a").equals(":0\r\n"));
            assertThat(exec(client, "PING")).isEqualTo(NOT_EXECUTED);
        }
    }

    @Test
    void execReturnsLargeRepliesInFullAndDoesNotWaitOnXreadBlock() throws IOException {
        try (RawRespConnection client = connect()) {
            List<String> adds = new ArrayList<>();
            for (int i = 1; i <= 2000; i++) {
                adds.add("XADD s " + i + "-1 field " + "v".repeat(100));
            }
            exec(client, adds.toArray(String[]::new));
            client.call("SET", "large", "x".repeat(200_000));
            String range = client.call("XRANGE", "s", "-", "+");
            String large = client.call("GET", "large");
            assertThat(exec(client, "XRANGE s - +", "GET large", "INCR large", "XREAD BLOCK 0 STREAMS s $"))
                    .isEqualTo("*4\r\n" + range + large + "-ERR value is not an integer or out of range\r\n*-1\r\n");
            assertThat(exec(client, "QCREATE q", "QPUBLISH q m", "QCONSUME q c"))
                    .startsWith("*3\r\n")
                    .doesNotContain("-ERR")
                    .contains("\r\nm\r\n");
        }
    }

    @Test
    void transactionExceedingTheMemoryLimitFailsWithExecabortAndWritesNoKey() throws IOException {
        try (RespTestServer server = RespTestServer.withMemory(50_000);
                RawRespConnection client = new RawRespConnection(server.port())) {
            String half = "x".repeat(30_000);
            assertThat(exec(client, "SET a " + half, "SET b " + half))
                    .startsWith("-EXECABORT Transaction discarded because of: OOM ");
            assertThat(exec(client, "SET a 1", "SET b " + half + half))
                    .isEqualTo("-EXECABORT Transaction discarded because of previous errors.\r\n");
            assertThat(client.call("DBSIZE")).isEqualTo(":0\r\n");
        }
    }

    @Test
    void execIsAbortedIfTheQueuedCommandsExceedTheTransactionSizeLimit() throws IOException {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port())) {
            server.node().setTransactionLimit(new TransactionSizeLimit(32 << 20));
            String value = "x".repeat(8 << 20);
            client.call("MULTI");
            for (long queued = 0; queued < 16 << 20; queued += value.length()) {
                assertThat(client.call("SET", "a", value)).isEqualTo("+QUEUED\r\n");
            }
            assertThat(client.call("SET", "a", "1"))
                    .startsWith("-LIMITREACHED ")
                    .contains("limits.transaction_bytes_max");
            assertThat(client.call("EXEC")).startsWith("-EXECABORT");
        }
    }

    @Test
    void transactionIsRolledBackIfItsRepliesExceedTheSizeLimit() throws IOException {
        try (RespTestServer server = RespTestServer.start(
                        settings -> RespTestServer.withLimits(settings, settings.limits(), 10, 0, 100_000));
                RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            client.call("SET", "a", "x".repeat(10_000));
            client.send("MULTI\r\nSET first 1\r\n" + "GET a\r\n".repeat(100) + "SET last 1\r\nEXEC\r\n");
            for (int i = 0; i < 103; i++) {
                assertThat(client.reply()).startsWith("+");
            }
            assertThat(client.reply())
                    .isEqualTo("*102\r\n+OK\r\n" + other.call("GET", "a").repeat(100) + "+OK\r\n");
            assertThat(other.call("EXISTS", "first", "last")).isEqualTo(":2\r\n");

            server.node().setTransactionLimit(new TransactionSizeLimit(200_000));
            assertThat(exec(client, "DEL first", "MGET" + " a".repeat(100), "DEL a"))
                    .startsWith("-EXECABORT")
                    .endsWith("the replies would exceed limits.transaction_bytes_max\r\n");
            assertThat(other.call("EXISTS", "first", "a")).isEqualTo(":2\r\n");
        }
    }

    @Test
    void clientPauseWriteBlocksOnlyTransactionsThatWrite() throws IOException {
        try (RawRespConnection client = connect();
                RawRespConnection admin = connect()) {
            String id = client.call("CLIENT", "ID").strip().substring(1);
            client.call("MULTI");
            client.call("SET", "a", "1");
            assertThat(admin.call("CLIENT", "LIST", "ID", id)).contains(" flags=x ", " multi=1 ");
            admin.call("CLIENT", "PAUSE", "50000", "WRITE");
            client.send("EXEC\r\n");
            while (!admin.call("CLIENT", "LIST", "ID", id).contains(" flags=xb ")) {
                assertThat(client.hasReply()).isFalse();
            }
            assertThat(exec(admin, "GET a")).isEqualTo("*1\r\n$-1\r\n");
            admin.call("CLIENT", "UNPAUSE");
            assertThat(client.reply()).isEqualTo("*1\r\n+OK\r\n");
        }
    }

    @Test
    void clientReplyOffSuppressesTransactionReplies() throws IOException {
        try (RawRespConnection client = connect()) {
            client.send("CLIENT REPLY OFF\r\nMULTI\r\nINCR a\r\nSET\r\nEXEC\r\nMULTI\r\nINCR a\r\nINCR a\r\nEXEC\r\n");
            assertThat(client.call("CLIENT", "REPLY", "ON")).isEqualTo("+OK\r\n");
            assertThat(client.call("GET", "a")).isEqualTo("$1\r\n2\r\n");
        }
    }
}
