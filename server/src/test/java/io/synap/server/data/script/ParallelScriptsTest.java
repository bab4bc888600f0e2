package io.synap.server.data.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.ShardLock;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation.CreateGroup;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.server.Eventually;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.testkit.TestSeed;
import io.synap.server.transport.resp.RawRespConnection;
import io.synap.server.transport.resp.RespTestServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Scripts with {@code scripts.undeclared_keys: false}. The keys a and b are in different shards. */
class ParallelScriptsTest {
    private static final String REFUSED = "-ERR Script attempted to access a key that it has not declared";
    private static final int LOOPS = 2;
    private static final int ACCOUNTS = 6;

    /** A script that runs until the channel in its argument has a subscriber. */
    private static final String LONG =
            "redis.call('incr', KEYS[1]) while redis.call('pubsub', 'numsub', ARGV[1])[2] == 0 do"
                    + " for i = 1, 1e4 do end end return redis.call('incr', KEYS[1])";

    /** A concurrent write between its read and its write would be lost. Its argument makes it slow enough to yield. */
    private static final String TRANSFER =
            "local from = redis.call('get', KEYS[1]) or 0 for i = 1, tonumber(ARGV[1]) do end"
                    + " redis.call('set', KEYS[1], from - 1) return redis.call('incr', KEYS[2])";

    private static final String SUM =
            "local sum = 0 for _, key in ipairs(KEYS) do sum = sum + (redis.call('get', key) or 0) end return sum";

    private final RespTestServer server = RespTestServer.onLoops(LOOPS);

    // The server assigns connections to its event loops round-robin.
    private final RawRespConnection first = new RawRespConnection(server.port());
    private final RawRespConnection second = new RawRespConnection(server.port());
    private final RawRespConnection third = new RawRespConnection(server.port());

    ParallelScriptsTest() throws IOException {
        server.scripts().allowUndeclaredKeys(false);
        server.scripts().setLimits(new ScriptLimits(90_000, 90_000, ScriptLimits.DEFAULTS.bytesMax()));
        server.node().longScriptLocks().setBusyTimeoutMillis(90_000);
    }

    @AfterEach
    void stop() throws IOException {
        try (server;
                first;
                second;
                third) {
            assertThat(first.call("EVAL", "return redis.call('set', KEYS[1], 1)", "1", "a"))
                    .isEqualTo("+OK\r\n");
        }
    }

    @Test
    void scriptMayAccessOnlyDeclaredKeysAndKeysWithTheSameHashTag() throws IOException {
        assertThat(first.call("EVAL", "return redis.call('incr', '{a}:count')", "1", "a"))
                .isEqualTo(":1\r\n");
        assertThat(first.call("EVAL", "return redis.call('publish', 'news', redis.call('time')[1])", "0"))
                .isEqualTo(":0\r\n");
        first.call("RPUSH", "{a}:list", "b");
        for (String command : List.of(
                "'incr', 'b'", "'mset', 'a', 1, 'b', 1", "'flushall'", "'sort', '{a}:list', 'alpha', 'get', '*'")) {
            assertThat(first.call("EVAL", "return redis.call(" + command + ")", "1", "a"))
                    .startsWith(REFUSED);
        }
        assertThat(first.call("EXISTS", "a", "b", "{a}:count")).isEqualTo(":1\r\n");
    }

    @Test
    void commandAfterEvalInMultiMayUseKeysThatTheScriptDidNotDeclare() throws IOException {
        first.call("MULTI");
        first.call("EVAL", "return redis.call('incr', 'a')", "1", "a");
        first.call("INCR", "b");
        assertThat(first.call("EXEC")).isEqualTo("*2\r\n:1\r\n:1\r\n");
    }

    @Test
    void accessToAnUndeclaredKeyRollsBackTheScriptAndItsTransaction() throws IOException {
        String move = "redis.call('del', KEYS[1]) return redis.pcall('set', 'b', 1)";
        first.call("SET", "a", "1");
        assertThat(first.call("EVAL", move, "1", "a")).startsWith(REFUSED);
        assertThat(first.call("EXISTS", "a")).isEqualTo(":1\r\n");

        first.call("MULTI");
        first.call("INCR", "a");
        first.call("EVAL", move, "1", "a");
        assertThat(first.call("EXEC")).startsWith("-EXECABORT");
        assertThat(first.call("GET", "a")).isEqualTo("$1\r\n1\r\n");
    }

    @Test
    void parallelLongScriptsEachHoldTheirShardLocksUntilTheyEnd() throws IOException {
        startTogether(List.of("EVAL", LONG, "1", "a", "go-a"), List.of("EVAL", LONG, "1", "b", "go-b"));
        try (RawRespConnection onSecondLoop = new RawRespConnection(server.port());
                RawRespConnection reader = new RawRespConnection(server.port())) {
            reader.send(RawRespConnection.encode(List.of("GET", "b")));
            third.call("SUBSCRIBE", "go-a");
            assertThat(first.reply()).isEqualTo(":2\r\n");
            assertThat(first.call("GET", "a")).isEqualTo("$1\r\n2\r\n");
            assertThat(server.node().longScriptLocks().isAnyHeld()).isTrue();
            assertThatThrownBy(server.node().longScriptLocks()::ensureNonePaused)
                    .isInstanceOf(ShardBusyException.class);
            onSecondLoop.send(
                    RawRespConnection.encode(List.of("EVAL", "return redis.call('incr', KEYS[1])", "1", "a")));
            third.call("SUBSCRIBE", "go-b");
            assertThat(onSecondLoop.reply()).isEqualTo(":3\r\n");
            assertThat(second.reply()).isEqualTo(":2\r\n");
            assertThat(reader.reply()).isEqualTo("$1\r\n2\r\n");
        }
    }

    @Test
    void scriptKillStopsAllConcurrentlyRunningEndlessScripts() throws IOException {
        startTogether(List.of("EVAL", "while true do end", "1", "a"), List.of("EVAL", "while true do end", "1", "b"));
        assertThat(third.call("SCRIPT", "KILL")).isEqualTo("+OK\r\n");
        assertThat(first.reply()).startsWith("-ERR Script killed");
        assertThat(second.reply()).startsWith("-ERR Script killed");
    }

    @Test
    void functionStatsListsAllConcurrentlyRunningEndlessFunctions() throws IOException {
        first.call("FUNCTION", "LOAD", """
            #!lua name=spin
            local function spin() while true do end end
            redis.register_function('one', spin)
            redis.register_function('two', spin)
            """);
        startTogether(List.of("FCALL", "one", "1", "a"), List.of("FCALL", "two", "1", "b"));

        String stats = third.call("FUNCTION", "STATS");

        assertThat(third.call("FUNCTION", "KILL")).isEqualTo("+OK\r\n");
        assertThat(first.reply() + second.reply()).contains("killed");
        assertThat(stats).contains("\none\r", "\ntwo\r");
    }

    @Test
    void scriptDeletingAStreamKeepsConsumerGroupsOfOtherStreams() throws IOException {
        createRoomWithGroup("other", "b");
        first.call("XADD", "a", "*", "f", "v");

        assertThat(first.call("EVAL", "return redis.call('del', KEYS[1])", "1", "a"))
                .isEqualTo(":1\r\n");
        assertThat(groupCount("b")).isEqualTo(1);
    }

    @Test
    void deletingStreamInScriptAlsoDeletesItsConsumerGroupStoredInAnotherShard() throws IOException {
        createRoomWithGroup("a", "b");

        assertThat(first.call("EVAL", "return redis.call('incr', 'b')", "1", "a"))
                .startsWith(REFUSED);
        assertThat(first.call("EVAL", "return redis.call('expire', KEYS[1], 100)", "1", "a"))
                .isEqualTo(":1\r\n");
        assertThat(first.call("EVAL", "return redis.call('del', KEYS[1])", "1", "a"))
                .isEqualTo(":1\r\n");
        assertThat(groupCount("b")).isZero();
    }

    @Test
    void deletingStreamInMultiWaitsForScriptThatLocksItsConsumerGroupsShard() throws IOException {
        createRoomWithGroup("a", "b");
        second.send(RawRespConnection.encode(List.of("EVAL", LONG, "1", "b", "go")));
        Eventually.until(server.node().longScriptLocks()::isAnyHeld);
        first.call("MULTI");
        first.call("INCR", "{a}:removals");
        first.call("DEL", "a");

        first.send("EXEC\r\n");
        // It has the same event loop, which has read EXEC by its second reply.
        third.call("PING");
        third.call("PING");
        third.call("SUBSCRIBE", "go");

        assertThat(second.reply()).isEqualTo(":2\r\n");
        assertThat(first.reply()).isEqualTo("*2\r\n:1\r\n:1\r\n");
        assertThat(groupCount("b")).isZero();
    }

    private void createRoomWithGroup(String room, String group) throws IOException {
        first.call("XADD", room, "*", "f", "v");
        OperationBatch batch = new OperationBatch();
        batch.add(new CreateGroup(Bytes.utf8(group), Source.ROOM, Bytes.utf8(room), 1, Strategy.STICKY, 1000));
        ShardAccessor access = server.node().newAccessor();
        assertThat(access.batches().writeAll(batch, 0)).isTrue();
        access.endBatch();
    }

    private long groupCount(String name) {
        return server.node()
                .engine()
                .shard(Long.numberOfTrailingZeros(shardOf(name)))
                .topics()
                .groupCount();
    }

    /** No script starts after another has yielded, so both are kept waiting for their shards first. */
    private void startTogether(List<String> ofA, List<String> ofB) throws IOException {
        ShardAccessor access = server.node().newAccessor();
        access.begin(shardOf("a") | shardOf("b"));
        try {
            first.send(RawRespConnection.encode(ofA));
            second.send(RawRespConnection.encode(ofB));
            Eventually.until(() -> Thread.getAllStackTraces().values().stream()
                            .filter(stack -> has(stack, ScriptRunner.class) && has(stack, ShardLock.class))
                            .count()
                    == 2);
        } finally {
            access.commit();
        }
        Eventually.until(() ->
                server.scripts().longRunning(ofA.getFirst().equals("FCALL")).size() == 2);
    }

    private static boolean has(StackTraceElement[] stack, Class<?> type) {
        return Arrays.stream(stack).anyMatch(frame -> frame.getClassName().equals(type.getName()));
    }

    private static long shardOf(String key) {
        return 1L << HashSlots.shardOf(key.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void concurrentScriptsThatTransferBetweenAccountKeysLoseNoUpdate() throws Exception {
        long seed = TestSeed.get();
        List<Callable<long[]>> clients = IntStream.range(0, 3 * LOOPS)
                .<Callable<long[]>>mapToObj(client -> () -> transfer(seed, client))
                .toList();
        long[] expected = new long[ACCOUNTS];
        try (ExecutorService threads = Executors.newFixedThreadPool(clients.size())) {
            for (Future<long[]> client : threads.invokeAll(clients)) {
                long[] changes = client.get();
                Arrays.setAll(expected, account -> expected[account] + changes[account]);
            }
        }
        for (int account = 0; account < ACCOUNTS; account++) {
            assertThat(first.call("INCRBY", "account" + account, "0"))
                    .as("seed %d", seed)
                    .isEqualTo(":" + expected[account] + "\r\n");
        }
    }

    /** Returns by how much it has changed each account. */
    private long[] transfer(long seed, int client) throws IOException {
        SplittableRandom random = new SplittableRandom(seed * 100 + client);
        long[] changes = new long[ACCOUNTS];
        List<String> sum = new ArrayList<>(List.of("EVAL", SUM, Integer.toString(ACCOUNTS)));
        IntStream.range(0, ACCOUNTS).forEach(account -> sum.add("account" + account));
        try (RawRespConnection connection = new RawRespConnection(server.port())) {
            for (int step = 0; step < 400; step++) {
                int from = random.nextInt(ACCOUNTS);
                int to = random.nextInt(ACCOUNTS);
                String delay = random.nextInt(100) == 0 ? "2e6" : "200";
                List<String> script = List.of("EVAL", TRANSFER, "2", "account" + from, "account" + to, delay);
                List<List<String>> commands = switch (random.nextInt(8)) {
                    case 0 -> List.of(List.of("MULTI"), script, List.of("EXEC"));
                    case 1 ->
                        List.of(
                                List.of("MULTI"),
                                List.of("DECR", "account" + from),
                                List.of("INCR", "account" + to),
                                List.of("EXEC"));
                    default -> List.of(script);
                };
                for (List<String> command : commands) {
                    assertThat(connection.call(command.toArray(String[]::new)))
                            .as("seed %d", seed)
                            .doesNotContain("-ERR", "-BUSY");
                }
                changes[from]--;
                changes[to]++;
                if (step % 10 == 0) {
                    assertThat(connection.call(sum.toArray(String[]::new)))
                            .as("seed %d", seed)
                            .isEqualTo(":0\r\n");
                }
            }
        }
        return changes;
    }
}
