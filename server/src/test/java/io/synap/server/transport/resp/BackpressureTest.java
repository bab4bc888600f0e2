package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.testkit.TestSeed;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** With tiny buffers, clients that read receive what their commands have removed. */
@Timeout(120)
class BackpressureTest {
    private static final long BUFFERS_BYTES = 128 * 1024;
    private static final int CLIENTS = 12;
    private static final int ROUNDS = 20;

    /** How the item V is stored under the name K, and the commands whose last reply returns it. */
    private static final List<String> WAYS = List.of(
            "SET K V -> GETDEL K",
            "SET K V -> GETSET K x",
            "SET K V -> SET K x GET",
            "SET K V -> GETEX K PXAT 1",
            "SET K V -> MGET K K",
            "RPUSH K V V -> LPOP K 2",
            "RPUSH K V -> BRPOP K 0",
            "RPUSH K V -> LMOVE K moved LEFT LEFT",
            "RPUSH K V V -> LMPOP 1 K LEFT COUNT 2",
            "SADD K V -> SPOP K",
            "ZADD K 1 V -> ZPOPMIN K",
            "HSET K f V -> HGETDEL K FIELDS 1 f",
            "QCREATE K; QPUBLISH K V -> QRECEIVE K c NOACK COUNT 1000",
            "XADD K * f V; XGROUP CREATE K g 0 -> XREADGROUP GROUP g c NOACK STREAMS K >",
            "RPUSH K V V -> MULTI; LRANGE K 0 -1; DEL K; EXEC",
            "MULTI; SET K V; EXEC -> MULTI; GETDEL K; EXEC",
            "SET K V -> EVAL return(redis.call('getdel',KEYS[1])) 1 K");

    @Test
    void popAndGetdelRepliesAreNeverLostWhenOutputBufferMemoryIsExhausted() throws Exception {
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 0, 4 * BUFFERS_BYTES));
                ExecutorService threads = Executors.newFixedThreadPool(CLIENTS)) {
            List<Callable<Integer>> clients = IntStream.range(0, CLIENTS)
                    .<Callable<Integer>>mapToObj(id ->
                            () -> storeAndTake(server, id, new Random(TestSeed.get() * CLIENTS + id)))
                    .toList();
            // Whatever the kernel buffers, memory is short all the time.
            server.server().buffers().adjust(4 * BUFFERS_BYTES);
            for (var each : threads.invokeAll(clients)) {
                assertThat(each.get()).isEqualTo(ROUNDS);
            }
            assertThat(server.bufferLimitsExceeded()).isZero();
            Eventually.until(() -> server.server().buffers().usedBytes() == 4 * BUFFERS_BYTES
                    && server.server().replyOvercommit().tryAcquire(-1));
        }
    }

    /** Returns the number of items that have arrived. */
    private static int storeAndTake(RespTestServer server, int id, Random random) throws IOException {
        int delivered = 0;
        try (RawRespConnection client = new RawRespConnection(server.port(), 32 * 1024)) {
            for (int round = 0; round < ROUNDS; round++) {
                String key = id + ":" + round;
                String item = key + "v".repeat(random.nextInt(150_000));
                String reply = run(client, WAYS.get(random.nextInt(WAYS.size())).replace(" ->", ";"), key, item);
                delivered += reply.contains("\r\n" + item + "\r\n") ? 1 : 0;
            }
        }
        return delivered;
    }

    private static String run(RawRespConnection client, String commands, String key, String item) throws IOException {
        String reply = "";
        for (String command : commands.split("; ", -1)) {
            client.send(encode(command, key, item));
            reply = client.reply();
            assertThat(reply).as(command).doesNotStartWith("-");
        }
        return reply;
    }

    private static String encode(String command, String key, String item) {
        return RawRespConnection.encode(Stream.of(command.split(" ", -1))
                .map(word -> word.equals("K") ? key : word.equals("V") ? item : word)
                .toList());
    }

    @Test
    void largeRepliesWaitForBufferMemoryWhileSmallCommandsProceed() throws IOException {
        String item = "v".repeat(40_000);
        try (RespTestServer server = RespTestServer.onOneLoop();
                RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            for (String way : WAYS) {
                String key = "k" + WAYS.indexOf(way);
                String commands = way.replace(" ->", ";");
                int last = commands.lastIndexOf("; ");
                run(client, commands.substring(0, last), key, item);
                Runnable release = exhaust(server);
                client.send(encode(commands.substring(last + 2), key, item));
                assertThat(run(other, "SET small 1 EX 100; GET small; STRLEN small", "", ""))
                        .isEqualTo(":1\r\n");
                assertThat(client.hasReply()).as(way).isFalse();
                release.run();
                assertThat(client.reply()).as(way).contains(item);
            }
        }
    }

    @Test
    void blpopLeavesTheElementInTheListUntilThereIsBufferMemoryForItsReply() throws IOException {
        try (RespTestServer server = RespTestServer.onOneLoop();
                RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            client.send("BLPOP jobs 0\r\n");
            Eventually.holds(() -> other.call("INFO", "clients").contains("blocked_clients:1"));
            Runnable release = exhaust(server);
            assertThat(run(other, "RPUSH jobs a; PING; LLEN jobs", "", "")).isEqualTo(":1\r\n");
            release.run();
            assertThat(client.reply()).endsWith("$1\r\na\r\n");
        }
    }

    @Test
    void popExceedingOutputBufferLimitFailsWithoutRemovingTheElement() throws IOException {
        try (RespTestServer server =
                        RespTestServer.start(s -> RespTestServer.withLimits(s, s.limits(), 10, 0, BUFFERS_BYTES));
                RawRespConnection client = new RawRespConnection(server.port())) {
            String item = "v".repeat(1 << 20);
            run(client, "RPUSH list V; SET string V", "", item);
            assertThat(client.call("LPOP", "list")).startsWith("-ERR").contains("resp.output_buffer_bytes_max");
            assertThat(client.call("LLEN", "list")).isEqualTo(":1\r\n");
            assertThat(client.call("GETDEL", "string")).contains(item);
        }
    }

    /** Exhausts the buffer budget and its overcommit allowance. Returns a task that releases both. */
    private static Runnable exhaust(RespTestServer server) {
        ConnectionBufferBudget budget = server.server().buffers();
        Eventually.until(() -> server.server().replyOvercommit().tryAcquire(-1));
        budget.adjust(1L << 40);
        return () -> {
            budget.adjust(-(1L << 40));
            server.server().replyOvercommit().release(-1);
        };
    }
}
