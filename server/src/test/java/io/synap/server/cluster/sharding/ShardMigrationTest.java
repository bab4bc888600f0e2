package io.synap.server.cluster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.protocol.state.ShardPlacement;
import io.synap.protocol.state.ShardPlacement.State;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import io.synap.server.Eventually;
import io.synap.server.core.limit.FakeHeap;
import io.synap.server.core.node.DataNode;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TwoGroupCluster;
import io.synap.server.transport.mcp.McpClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests shard migration from the client's view. Each test selects its own shard with a hash tag. */
@Timeout(120)
class ShardMigrationTest {

    private static TwoGroupCluster groups;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        groups = new TwoGroupCluster(folder);
        String add = "{\"nodes\":\"" + groups.nodeEntry(2) + "\"}";
        groups.call(2, "SET", "forgotten", "1");
        assertThat(groups.post(1, "/cluster/add-group", add)).startsWith("409").contains("have data");
        groups.call(2, "DEL", "forgotten");
        groups.join();
        assertThat(groups.post(2, "/cluster/add-group", add)).isEqualTo("200 {\"group\":2}");
    }

    @AfterAll
    static void stop() {
        groups.close();
    }

    private static String moved(String key, int to) {
        return "MOVED " + groups.call(1, "CLUSTER", "KEYSLOT", key) + " 127.0.0.1:"
                + groups.member(to).respPort();
    }

    @Test
    void mcpToolCallsAreRoutedToOwningGroup() {
        McpClient mcp = McpClient.at(groups.httpPort(1));
        groups.move("{mcp}", 2);

        mcp.call("key_set", "key", "{mcp}key", "value", "far");
        mcp.call("queue_create", "queue", "{mcp}jobs");
        mcp.call("queue_publish", "queue", "{mcp}jobs", "payload", "job", "delay_ms", 50);

        assertThat(groups.call(2, "GET", "{mcp}key")).isEqualTo("far");
        assertThat(mcp.call("key_list", "pattern", "{mcp}*").at("/data/keys")).hasToString("[\"{mcp}key\"]");
        assertThat(mcp.call("queue_receive", "queue", "{mcp}jobs", "wait_ms", 60_000)
                        .at("/data/payload")
                        .asText())
                .isEqualTo("job");
        mcp.call("key_delete", "key", "{mcp}key");
        groups.call(2, "QDELETE", "{mcp}jobs");
        groups.move("{mcp}", 1);
    }

    @Test
    void sortRejectsByPatternsThatCouldReferToKeysInAnotherHashSlot() {
        groups.move("{sort}", 2);
        try {
            groups.call(2, "RPUSH", "{sort}ids", "1");
            groups.call(2, "SET", "{sort}name1", "one");
            assertThat(groups.call(2, "SORT", "{sort}ids", "BY", "nosort", "GET", "#", "GET", "{sort}name*"))
                    .isEqualTo(List.of("1", "one"));
            for (String pattern : List.of("name*", "{stays}*", "*{sort}")) {
                assertThat(groups.call(2, "SORT", "{sort}ids", "BY", pattern))
                        .asString()
                        .contains("denied in Cluster mode");
            }
            assertThat(groups.call(2, "SORT", "{sort}ids", "STORE", "{stays}ids"))
                    .asString()
                    .isEqualTo("CROSSSLOT Keys in request don't hash to the same slot");
            groups.call(2, "DEL", "{sort}ids", "{sort}name1");
        } finally {
            groups.move("{sort}", 1);
        }
    }

    @Test
    void execFailsWithMovedOrCrossslotIfQueuedKeysMigratedToAnotherGroup() throws IOException {
        try (RespClient client = groups.connect(1)) {
            client.call("MULTI");
            client.call("SET", "{tx}key", "1");
            groups.move("{tx}", 2);
            assertThat(client.call("EXEC")).asString().contains(moved("{tx}key", 2));

            client.call("MULTI");
            assertThat(client.call("SET", "{tx}key", "1")).asString().contains("MOVED");
            assertThat(client.call("EXEC")).asString().contains("EXECABORT");

            groups.move("{tx}", 1);
            client.call("MULTI");
            client.call("SET", "{stays}key", "1");
            client.call("SET", "{tx}key", "1");
            groups.move("{tx}", 2);
            assertThat(client.call("EXEC")).asString().contains("CROSSSLOT");
            assertThat(client.call("GET", "{stays}key")).isNull();
        } finally {
            groups.move("{tx}", 1);
        }
    }

    @Test
    void transactionPublishingToOtherGroupFailsWithoutSideEffects() throws IOException {
        try (RespClient client = groups.connect(1)) {
            client.call("RPUSH", "{stays}pending", "job");
            client.call("MULTI");
            client.call("LPOP", "{stays}pending");
            client.call("SPUBLISH", "{tx}room", "event", "job");
            groups.move("{tx}", 2);
            Object refusal = client.call("EXEC");

            assertThat(client.call("LPOP", "{stays}pending")).isEqualTo("job");
            assertThat(refusal).asString().contains("CROSSSLOT");
            assertThat(client.call("SPUBLISH", "{tx}room", "event", "job"))
                    .isEqualTo(new RespClient.ErrorReply(moved("{tx}room", 2)));
        } finally {
            groups.move("{tx}", 1);
        }
    }

    /** The replies of the last command, as Redis Cluster has them. A and B stand for keys of two slots in one group. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        SUNION A B                                  | CROSSSLOT Keys in request don't hash to the same slot
        SUNION A A2                                 | []
        ZUNIONSTORE A 1 B                           | CROSSSLOT
        BLPOP A B 0.001                             | CROSSSLOT
        SORT A STORE B                              | CROSSSLOT
        WATCH A B                                   | CROSSSLOT
        MGET A B                                    | CROSSSLOT
        MGET A A2                                   | [null, null]
        XREAD STREAMS A B 0 0                       | CROSSSLOT
        MULTI; GET A; GET B                         | QUEUED
        MULTI; GET A; GET B; EXEC                   | CROSSSLOT
        MULTI; MGET A B; EXEC                       | EXECABORT
        WATCH B; MULTI; GET A; PING; GET A2; EXEC   | [null, PONG, null]
        EVAL return 2 A B                           | CROSSSLOT
        EVAL return(redis.call('exists','B')) 1 A   | 0
        EVAL redis.call('mget','A','B') 0           | non local key
        EVAL #!lua~redis.call('get','B') 1 A        | keys that do not hash to the same slot
        EVAL #!lua~redis.call('get','A')~redis.call('get','B') 0                | keys that do not hash to the same slot
        EVAL #!lua_flags=allow-cross-slot-keys~return(redis.call('ttl','B')) 1 A | -2
        """)
    void multiSlotCommandOnOneNodeFailsWithCrossslotOnlyForClusterAwareClients(String commands, String reply)
            throws IOException {
        try (RespClient plain = groups.connect(1);
                RespClient isClusterAware = groups.connect(1)) {
            isClusterAware.call("CLUSTER", "SLOTS");
            Object last = null;
            for (String line : commands.split("; ", -1)) {
                String[] command = Arrays.stream(line.split(" "))
                        .map(word ->
                                word.replaceAll("\\bA(?=2|\\b)", "{stays}a").replaceAll("\\bB\\b", "{tx}b"))
                        .map(word -> word.replace('~', '\n').replace('_', ' '))
                        .toArray(String[]::new);
                assertThat(String.valueOf(plain.call(command))).doesNotContain("Error");
                last = isClusterAware.call(command);
            }
            assertThat(String.valueOf(last)).contains(reply);
        }
    }

    @Test
    void allDataTypesSurviveMigrationInBothDirections() {
        String large = "x".repeat(3 * ShardMigrationCommitter.CHUNK_BYTES_MAX);
        groups.call(1, "SET", "{a}key", "value", "EX", "1000");
        groups.call(1, "SET", "{a}large", large);
        String fill = "redis.call('select', 3) for i = 1, 2000 do redis.call('zadd', KEYS[1], i, i) end";
        groups.call(1, "EVAL", fill, "1", "{a}sorted");
        groups.call(1, "QCREATE", "{a}jobs");
        groups.call(1, "QPUBLISH", "{a}jobs", "first");
        groups.call(1, "XADD", "{a}room", "5-1", "field", "value");
        groups.call(1, "XGROUP", "CREATE", "{a}room", "readers", "0");
        groups.call(1, "XREADGROUP", "GROUP", "readers", "one", "STREAMS", "{a}room", ">");
        String receipt = (String) ((List<?>) ((List<?>)
                                Objects.requireNonNull(groups.call(1, "QRECEIVE", "{a}jobs", "worker", "COUNT", "1")))
                        .getFirst())
                .getFirst();

        groups.move("{a}", 2);

        assertThat(groups.call(1, "GET", "{a}key")).isEqualTo(moved("{a}key", 2));
        assertThat(groups.node(1).engine().shard(TestCluster.shardOf("a")).keyCount())
                .isZero();
        assertThat(groups.call(2, "GET", "{a}large")).isEqualTo(large);
        String rank = "redis.call('select', 3) return redis.call('zrank', KEYS[1], 2000)";
        assertThat(groups.call(2, "EVAL", rank, "1", "{a}sorted")).isEqualTo(1999L);
        assertThat((Long) groups.call(2, "TTL", "{a}key")).isBetween(900L, 1000L);
        assertThat(groups.call(2, "QACK", "{a}jobs", receipt)).isEqualTo(1L);

        groups.move("{a}", 1);

        assertThat(groups.call(2, "QLEN", "{a}jobs")).isEqualTo(moved("{a}key", 1));
        assertThat(groups.call(1, "QLEN", "{a}jobs")).isEqualTo(0L);
        assertThat(groups.call(1, "XACK", "{a}room", "readers", "5-1")).isEqualTo(1L);
        assertThat(groups.call(1, "GET", "{a}key")).isEqualTo("value");
    }

    @Test
    void noWriteIsLostOrRefusedWhileTheShardMoves() throws Exception {
        AtomicBoolean over = new AtomicBoolean();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Long> resp = threads.submit(() -> {
                long count = 0;
                for (int group = 1; count == 0 || !over.get(); ) {
                    Object reply = groups.call(group, "INCR", "{b}resp");
                    if (reply instanceof String error && error.startsWith("MOVED")) {
                        group = 3 - group;
                    } else {
                        assertThat(reply).isEqualTo(++count);
                        assertThat(groups.call(group, "EXISTS", "{b}resp", "{b}absent"))
                                .asString()
                                .matches("1|MOVED .*");
                        assertThat(groups.call(group, "DBSIZE")).isInstanceOf(Long.class);
                        assertThat(groups.call(group, "KEYS", "{b}r*")).isInstanceOf(List.class);
                    }
                }
                return count;
            });
            Future<Long> http = threads.submit(() -> {
                long count = 0;
                while (count == 0 || !over.get()) {
                    String command = "{\"command\":\"kv.incr\",\"payload\":{\"key\":\"{b}http\"}}";
                    assertThat(groups.post(1 + (int) (count % 2), "/command", command))
                            .contains("\"value\":" + ++count + ",");
                    assertThat(groups.post(1, "/kv/mget", "{\"keys\":[\"{b}http\",\"{b}absent\"]}"))
                            .startsWith("200");
                }
                return count;
            });
            try {
                for (int i = 0; i < 6; i++) {
                    groups.move("{b}", 2 - i % 2);
                }
            } finally {
                over.set(true);
            }
            assertThat(resp.get()).isPositive().hasToString((String) groups.call(1, "GET", "{b}resp"));
            assertThat(http.get()).isPositive().hasToString((String) groups.call(1, "GET", "{b}http"));
        }
    }

    @Test
    void retriedSessionRequestIsDeduplicatedAfterMigration() {
        String command = "{\"command\":\"kv.incr\",\"session\":\"0123456789abcdef0123456789abcdef\",\"number\":1,"
                + "\"payload\":{\"key\":\"{c1}count\"}}";
        assertThat(groups.post(1, "/command", command)).contains("\"value\":1,");
        groups.move("{c1}", 2);
        assertThat(groups.post(1, "/command", command)).contains("\"value\":1,");
        assertThat(groups.call(2, "GET", "{c1}count")).isEqualTo("1");
    }

    @Test
    void crossGroupCommandFailsWithCrossSlotAndChangesNothing() {
        groups.call(1, "MSET", "{d}key", "1", "{e1}key", "2");
        groups.move("{d}", 2);

        for (int group = 1; group <= 2; group++) {
            assertThat(groups.call(group, "DEL", "{e1}key", "{d}key"))
                    .asString()
                    .startsWith("CROSSSLOT");
            assertThat(groups.call(group, "RENAME", "{d}key", "{e1}key"))
                    .asString()
                    .startsWith("CROSSSLOT");
            assertThat(groups.post(group, "/kv/mset", "{\"pairs\":{\"{e1}key\":3,\"{d}key\":4}}"))
                    .contains("CROSS_SLOT", "braces");
        }
        assertThat(groups.call(1, "GET", "{e1}key")).isEqualTo("2");
        assertThat(groups.call(2, "MGET", "{d}key", "{d}other")).isEqualTo(Arrays.asList("1", null));
    }

    @Test
    void blockedReceiversAreRedirectedOrForwardedWhenQueueMigrates() throws Exception {
        int shard = TestCluster.shardOf("f1");
        groups.call(1, "QCREATE", "{f1}jobs");
        try (RespClient resp = groups.connect(1);
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            resp.send("QRECEIVE", "{f1}jobs", "worker", "WAIT", "20000");
            resp.flush();
            Future<String> http = threads.submit(() -> groups.post(
                    1,
                    "/command",
                    "{\"command\":\"queue.receive\",\"payload\":{\"queue\":\"{f1}jobs\",\"wait_ms\":20000}}"));
            Eventually.until(() -> groups.node(1).waiters().waiterCount(shard) == 2);

            groups.move("{f1}", 2);

            assertThat(resp.receive()).isEqualTo(new RespClient.ErrorReply(moved("{f1}jobs", 2)));
            Eventually.until(() -> groups.node(2).waiters().waiterCount(shard) == 1);
            groups.call(2, "QPUBLISH", "{f1}jobs", "found");
            assertThat(http.get()).contains("found");
        }
    }

    @ParameterizedTest
    @CsvSource({"BLPOP {blocked} 0", "BZMPOP 0 1 {blocked} MIN", "XREAD BLOCK 0 STREAMS {blocked} $"})
    void blockedClientGetsMovedWhenTheShardOfItsKeyMigrates(String command) throws IOException {
        try (RespClient client = groups.connect(1)) {
            client.send(command.split(" "));
            client.flush();
            Eventually.until(() -> groups.node(1).waiters().waiterCount(TestCluster.shardOf("blocked")) == 1);
            groups.move("{blocked}", 2);
            assertThat(client.receive()).isEqualTo(new RespClient.ErrorReply(moved("{blocked}", 2)));
        } finally {
            groups.move("{blocked}", 1);
        }
    }

    @Test
    void execGetsMovedWhenTheShardOfAWatchedKeyHasMigrated() throws IOException {
        try (RespClient client = groups.connect(1)) {
            client.call("WATCH", "{blocked}");
            client.call("MULTI");
            groups.move("{blocked}", 2);
            assertThat(client.call("EXEC")).asString().contains(moved("{blocked}", 2));
        } finally {
            groups.move("{blocked}", 1);
        }
    }

    @Test
    void shardCannotMigrateIfThatWouldSeparateAStreamFromItsConsumerGroup() {
        String create = "{\"command\":\"topic.create\",\"payload\":{\"topic\":\"%s\"}}";
        groups.call(1, "XADD", "spread/1", "*", "n", "1");
        assertThat(groups.post(1, "/consumer-groups/spread", "{\"room\":\"spread/1\"}"))
                .startsWith("201");
        assertThat(groups.tryMove("spread/1", 2)).startsWith("409").contains("the consumer group 'spread'");

        assertThat(groups.post(1, "/command", create.formatted("{g1}together"))).contains("\"success\":true");
        groups.move("{g1}", 2);
        assertThat(groups.call(2, "XLEN", "{g1}together/1")).isEqualTo(0L);
        assertThat(groups.post(1, "/command", create.formatted("{g1}together"))).contains("TOPIC_EXISTS");
    }

    @Test
    void migrationIsRejectedIfTargetLacksHeapForTheShardsQueues() {
        groups.call(1, "SET", "{heap}key", "value");
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(61, 0);
            groups.move("{heap}", 2);
            groups.move("{heap}", 1);
        }
        String fill = "for i = 1, 500 do redis.call('qcreate', KEYS[1] .. i) end";
        assertThat(groups.call(1, "EVAL", fill, "1", "{heap}jobs")).isNull();
        try (FakeHeap heap = new FakeHeap()) {
            heap.collected(59, 0);
            assertThat(groups.tryMove("{heap}", 2)).startsWith("409").contains("group 2 has no heap", "-Xmx");
            assertThat(groups.call(1, "QLEN", "{heap}jobs500")).isEqualTo(0L);

            heap.collected(58, 0);
            groups.move("{heap}", 2);
            assertThat(groups.call(2, "QLEN", "{heap}jobs500")).isEqualTo(0L);
        }
    }

    /** Simulates a leader failure during the cutover, both before and after the target has received all data. */
    @Test
    void interruptedCutoverCompletesAutomatically() throws Exception {
        int shard = TestCluster.shardOf("j1");
        ShardPlacement leaving = new ShardPlacement(State.LEAVING, 2, 1);
        ShardPlacement away = new ShardPlacement(State.AWAY, 2, 1);
        Shard former = groups.node(1).engine().shard(shard);
        ShardMigrationCommitter committer = new ShardMigrationCommitter(groups.node(1));
        groups.call(1, "SET", "{j1}key", "before");

        committer.setPlacement(shard, ShardPlacement.INITIAL, leaving);

        assertThat(groups.call(1, "SET", "{j1}key", "late")).isEqualTo(moved("{j1}key", 2));
        assertThat(groups.call(2, "GETSET", "{j1}key", "after")).isEqualTo("before");

        committer.setPlacement(shard, away, leaving);

        Eventually.until(() -> former.placement().equals(away));
        assertThat(groups.call(2, "GET", "{j1}key")).isEqualTo("after");
    }

    @Test
    void serverThatDoesNotKnowAGroupCannotTakeOverItsShards() {
        groups.move("{spare}", 2);
        groups.call(2, "SET", "{spare}key", "kept");
        RaftGroupClient raftClient = new RaftGroupClient(List.of(ClusterMember.parse(groups.nodeEntry(1))), null);
        // A spare has no topology, and neither has a member in a full sync.
        ShardGroupAdmin spare = new ShardGroupAdmin(new ShardLeaderClientFactory(groups.node(1), raftClient, () -> ""));

        for (List<Integer> lostGroups : List.of(List.<Integer>of(), List.of(2))) {
            assertThatThrownBy(() -> spare.takeOverOrphanedShards(1, lostGroups))
                    .hasMessageContainingAll("does not know group 2", "the leader of group 1");
        }

        assertThat(groups.call(1, "GET", "{spare}key")).isEqualTo(moved("{spare}key", 2));
        assertThat(groups.call(2, "GET", "{spare}key")).isEqualTo("kept");
    }

    /** Simulates groups that were restored from backups. */
    @Test
    void groupStopsServingAStaleShardCopyButCanClaimAShardThatHasNoOwner() throws Exception {
        int shard = TestCluster.shardOf("k1");
        ShardPlacement away = new ShardPlacement(State.AWAY, 2, 1);
        groups.move("{k1}", 2);
        new ShardMigrationCommitter(groups.node(1)).setPlacement(shard, away, ShardPlacement.INITIAL);
        Eventually.until(() -> groups.node(1).engine().shard(shard).placement().equals(away));

        assertThat(groups.post(1, "/cluster/take-over", "{\"group\":1}")).isEqualTo("200 {\"shards\":0}");
        assertThat(groups.post(1, "/cluster/take-over", "{\"group\":1,\"lost\":[2]}"))
                .contains("is not lost");
        new ShardMigrationCommitter(groups.node(2))
                .setPlacement(shard, new ShardPlacement(State.SERVED, 0, 1), new ShardPlacement(State.AWAY, 1, 0));
        assertThat(groups.post(1, "/cluster/take-over", "{\"group\":1}")).isEqualTo("200 {\"shards\":1}");
        assertThat(groups.call(1, "SET", "{k1}key", "value")).isEqualTo("OK");
        Eventually.until(() -> moved("{k1}key", 1).equals(groups.call(2, "GET", "{k1}key")));
    }

    @Test
    void movedReplyHasTheRightSlotEvenIfTheKeyIsNotTheFirstArgument() {
        groups.move("{l1}", 2);
        assertThat(groups.call(1, "OBJECT", "ENCODING", "{l1}key")).isEqualTo(moved("{l1}key", 2));
        assertThat(groups.call(1, "XREADGROUP", "GROUP", "streams", "c", "STREAMS", "{l1}room", ">"))
                .isEqualTo(moved("{l1}room", 2));
    }

    @Test
    void clusterSlotsAndInfoListBothGroups() {
        groups.move("{h1}", 2);
        int first = HashSlots.firstSlot(TestCluster.shardOf("h1"));
        for (int group = 1; group <= 2; group++) {
            assertThat(groups.call(group, "CLUSTER", "SLOTS"))
                    .asString()
                    .contains("[" + first + ", " + (first + 255) + ", [127.0.0.1, "
                            + groups.member(2).respPort());
            assertThat(groups.call(group, "CLUSTER", "INFO")).asString().contains("cluster_state:ok", "cluster_size:2");
        }
        assertThat(groups.call(1, "CLUSTER", "MYID")).isNotEqualTo(groups.call(2, "CLUSTER", "MYID"));
        assertThat(groups.call(1, "CLUSTER", "MYSHARDID")).isNotEqualTo(groups.call(2, "CLUSTER", "MYSHARDID"));

        groups.call(2, "SET", "{h1}counted", "1");
        String slot = String.valueOf(groups.call(1, "CLUSTER", "KEYSLOT", "h1"));
        assertThat(groups.call(1, "CLUSTER", "COUNTKEYSINSLOT", slot)).isEqualTo(0L);
        assertThat(groups.call(2, "CLUSTER", "GETKEYSINSLOT", slot, "100"))
                .asString()
                .contains("{h1}counted");
    }

    @Test
    void invalidMoveAddGroupAndRemoveGroupRequestsAreRejected() {
        groups.move("{i1}", 2);
        assertThat(groups.post(1, "/cluster/remove-group", "{\"group\":2}"))
                .startsWith("409")
                .contains("--without 2");
        assertThat(groups.post(1, "/cluster/remove-group", "{\"group\":1}"))
                .startsWith("409")
                .contains("first group");
        assertThat(groups.post(1, "/cluster/move", "{\"shard\":64,\"group\":2}"))
                .startsWith("400");
        assertThat(groups.tryMove("{i1}", 3)).startsWith("400").contains("no group 3");
        assertThat(groups.post(1, "/cluster/add-group", "{\"nodes\":\"db4\"}")).startsWith("400");
        assertThat(groups.post(1, "/cluster/add-group", "{\"nodes\":\"" + groups.nodeEntry(1) + "\"}"))
                .startsWith("409")
                .contains("first group");
    }

    /** An RPC server that is closed refuses a request in the same way as one whose threads are all busy. */
    @Test
    void rejectedRpcsDoNotUseUpTheLimitOnConcurrentRpcs() {
        DataNode node = groups.node(2);
        var present = node.groups().scatterGather();
        RaftGroupClient group = new RaftGroupClient(List.of(ClusterMember.parse(groups.nodeEntry(2))), null);
        ShardGroupRpcServer office =
                new ShardGroupRpcServer(node, group, groups.member(2).log());
        node.groups().setScatterGather(present);
        office.close();
        for (int i = 0; i < 100; i++) {
            assertThat(office.decodeAndDispatch(ByteBuffer.allocate(0)).exceptionNow())
                    .isInstanceOf(RejectedExecutionException.class);
        }
    }
}
