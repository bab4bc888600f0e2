package io.synap.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.engine.family.DataTypeStore.Kind;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Field;
import io.synap.protocol.oplog.StreamOperation.NewEvent;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.collection.CollectionReplacement;
import io.synap.server.data.kv.KvService;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests client requests while a long shard transaction, such as a script, locks the shard of the hash tag {held}. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockedShardTest {
    private static final int SHARD = HashSlots.shardOf("held".getBytes(StandardCharsets.UTF_8));
    private static final String HELD = "%7Bheld%7D";

    private static TestServer server;
    private static DataNode node;

    /** Increments {held}n when it begins and when it ends. */
    private static final class Hold implements AutoCloseable {
        private final ShardAccessor access = node.newAccessor();
        private final NativeByteString key = new NativeByteString().set("{held}n");
        private final ShardTransaction transaction;

        Hold(long busyMillis) {
            this(busyMillis, SHARD);
        }

        Hold(long busyMillis, int furtherShard) {
            server.redis("SET", "{held}n", "0");
            node.longScriptLocks().setBusyTimeoutMillis(busyMillis);
            access.begin(1L << SHARD | 1L << furtherShard, true);
            var _ = new KvService(access).increment(key, 1);
            transaction = access.pause();
        }

        @Override
        public void close() {
            access.resume(transaction);
            var _ = new KvService(access).increment(key, 1);
            access.commit();
            access.endBatch();
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        server = TestServer.restarting(
                folder, "server.event_loops=1", "limits.command_batch_max=2000", "persistence.segment_bytes=4mb");
        node = server.node();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static CompletableFuture<JsonNode> ask(String request) {
        return CompletableFuture.supplyAsync(() -> server.ask(request), Thread::startVirtualThread);
    }

    private static RespClient sent(String... command) throws IOException {
        RespClient client = new RespClient(server.respPort());
        client.send(command);
        client.flush();
        return client;
    }

    private static void assertOthersAreServed() {
        assertThat(server.redis("SET", "free", "1")).isEqualTo("OK");
        assertThat(server.redis("PING")).isEqualTo("PONG");
        assertThat(server.redis("INFO", "everything")).asString().contains("connected_clients");
        for (String path : List.of("/health", "/metrics", "/api/v1/kv/free", "/api/v1/replication")) {
            assertThat(server.ask("GET " + path).has("http_status")).as(path).isFalse();
        }
    }

    @Test
    void requestsWaitForTheLockAndSeeTheWholeTransaction() throws IOException {
        Hold hold = new Hold(50_000);
        CompletableFuture<JsonNode> value = ask("GET /api/v1/kv/" + HELD + "n");
        CompletableFuture<JsonNode> names = ask("POST /api/v1/command {\"command\":\"kv.keys\",\"payload\":{}}");
        CompletableFuture<JsonNode> unnamed = ask("""
            POST /api/v1/transactions {"commands":[{"command":"kv.set","payload":{"key":"before","value":"1"}},\
            {"command":"script.eval","payload":{"script":"return redis.call('get', '{held}n')"}}]}\
            """);
        try (RespClient get = sent("GET", "{held}n");
                RespClient both = sent("MGET", "nothing", "{held}n");
                RespClient keys = sent("KEYS", "*n");
                RespClient remove = sent("DEL", "gone", "{held}gone")) {
            try (hold) {
                assertOthersAreServed();
            }
            assertThat(get.receive()).isEqualTo("2");
            assertThat(both.receive()).hasToString("[null, 2]");
            assertThat(keys.receive()).isEqualTo(List.of("{held}n"));
            assertThat(remove.receive()).isEqualTo(0L);
            assertThat(value.join().path("value").asText()).isEqualTo("2");
            assertThat(unnamed.join().at("/results/1/result").asText()).isEqualTo("2");
            assertThat(names.join().toString()).containsOnlyOnce("{held}n");
        }
    }

    @Test
    void longDeleteWaitsForItsLockedShardBeforeItRemovesAnyKey() {
        server.redis("MSET", "first", "1", "{held}second", "2");
        CompletableFuture<JsonNode> deletion;
        try (var _ = new Hold(50_000)) {
            String keys = "'first'," + "'absent',".repeat(1_500) + "'{held}second'";
            deletion = ask(("POST /api/v1/command {'command':'kv.mdel','payload':{'keys':[" + keys + "]}}")
                    .replace('\'', '"'));
            assertOthersAreServed();
            assertThat(server.redis("GET", "first")).isEqualTo("1");
        }
        assertThat(deletion.join().toString()).contains("\"deleted\":2");
    }

    /** A command that starts again after each long script would never end. */
    @Test
    void lockOnTheDestinationShardDoesNotBlockBuildingALargeSetToStoreThere() {
        int count = CollectionReplacement.STAGED_ITEMS_MIN;
        ShardAccessor access = node.newAccessor();
        access.bindToEventLoop(Runnable::run);
        NativeByteString member = new NativeByteString();
        PrimitiveIterator.OfInt numbers = IntStream.range(0, count).iterator();
        var target =
                new CollectionReplacement.Target(0, new NativeByteString().set("{held}result"), ValueType.SET, 0, 0);
        try (var result = new CollectionReplacement(access, new CollectionOperationWriter(), target, count, out -> {
            member.set("m" + numbers.nextInt());
            out.member(member.address(), member.length());
        })) {
            assertThat(result.step()).isFalse();
            try (var _ = new Hold(0)) {
                Eventually.until(result::step);
            }
            access.begin(1L << SHARD);
            try {
                result.write(operation -> access.write(operation, ShardAccessor.noSink()));
            } finally {
                access.commit();
            }
            access.endBatch();
        }
        assertThat(server.redis("SCARD", "{held}result")).isEqualTo((long) count);
    }

    @Test
    void keyValueDeleteLeavesAStreamOfTheSameNameIntactEvenWhileALuaScriptRuns() throws IOException {
        server.redis("XADD", "beside", "1-1", "data", "kept");
        long keys = node.engine().keyCount();
        CompletableFuture<JsonNode> script = ask("""
            POST /api/v1/command {"command":"script.eval","payload":{"script":"redis.call('set', 'started', '') \
            while redis.call('pubsub', 'numsub', 'go')[2] == 0 do for i = 1, 1e4 do end end"}}\
            """);
        // Before its write it could be killed.
        Eventually.until(() -> node.engine().keyCount() > keys);
        Eventually.until(() -> String.valueOf(server.redis("SCRIPT", "KILL")).contains("UNKILLABLE"));
        for (int i = 0; i < 20; i++) {
            server.ask("POST /api/v1/command {\"command\":\"kv.del\",\"payload\":{\"key\":\"beside\"}}");
        }
        try (RespClient _ = sent("SUBSCRIBE", "go")) {
            assertThat(script.join().has("http_status")).isFalse();
        }
        assertThat(server.redis("XLEN", "beside")).isEqualTo(1L);
    }

    @Test
    void rollbackWakesAWaiterThatHasSeenTheQueueOfThePausedTransactionEmpty() {
        server.redis("QCREATE", "{held}queue");
        server.redis("QPUBLISH", "{held}queue", "restored");
        Bytes queue = Bytes.utf8("{held}queue");
        var purge = new OperationBatch();
        purge.add(new QueueOperation.Purge(queue, QueueOperation.PurgeScope.READY));
        List<Runnable> attempts = new CopyOnWriteArrayList<>();
        ShardAccessor access = node.newAccessor();
        access.begin(1L << SHARD, true);
        access.openJournal();
        var _ = access.write(purge.operation(0), ShardAccessor.noSink());
        ShardTransaction transaction = access.pause();
        var waiter = node.waiters().add(Kind.QUEUE, List.of(queue.toArray()), attempts::add, () -> true);
        try {
            waiter.requeue();
            assertThat(attempts).isEmpty();
        } finally {
            access.resume(transaction);
            access.rollBack();
            access.commit();
            access.endBatch();
            waiter.cancel();
        }
        assertThat(attempts).hasSize(1);
    }

    @Test
    void requestsGetBusyErrorOnceAShardIsLockedLongerThanTheBusyThreshold() {
        try (Hold _ = new Hold(50)) {
            assertThat(server.redis("INCR", "{held}n")).asString().contains("BUSY Redis is busy running a script");
            assertThat(server.redis("KEYS", "*")).asString().contains("BUSY");
            assertThat(server.redis("FLUSHALL")).asString().contains("BUSY");
            assertThat(server.ask("GET /api/v1/kv/" + HELD + "n")
                            .path("http_status")
                            .asInt())
                    .isEqualTo(503);
            assertOthersAreServed();
        }
        assertThat(server.redis("GET", "{held}n")).isEqualTo("2");
    }

    @Test
    @Tag("nightly")
    void sseSubscriberStillGetsLogAnalysisEventsAfterALongShardLock() throws Exception {
        server.ask("POST /api/v1/projects {\"id\":\"p\"}");
        URI live = URI.create("http://" + server.httpAddress() + "/api/v1/analyses/stream");
        try (TestHttpClient http = new TestHttpClient();
                Stream<String> events = http.lines(TestRequest.to(live))) {
            try (Hold _ = new Hold(0, HashSlots.shardOf("logs".getBytes(StandardCharsets.UTF_8)))) {
                // The subscription looks for its room four times a second.
                long deadline = System.nanoTime() + 600_000_000;
                Eventually.until(() -> System.nanoTime() - deadline > 0);
            }
            server.ask("POST /api/v1/projects/p/analyses {}");
            assertThat(events.filter(line -> line.contains("analysis_id")).findFirst())
                    .isPresent();
        }
    }

    @Test
    void waitingXreadAndSseClientsReceiveAnEventWrittenByALongTransaction() throws Exception {
        server.redis("XADD", "{held}room", "1-1", "data", "before");
        URI live = URI.create("http://" + server.httpAddress() + "/api/v1/streams/" + HELD + "room/events/live");
        try (TestHttpClient http = new TestHttpClient();
                Stream<String> events = http.lines(TestRequest.to(live));
                RespClient read = sent("XREAD", "BLOCK", "0", "STREAMS", "{held}room", "1-1")) {
            Eventually.until(() -> node.waiters().waiterCount(SHARD) == 2);
            try (Hold hold = new Hold(0)) {
                hold.access.resume(hold.transaction);
                var rooms = new OperationBatch();
                rooms.add(new StreamOperation.Append(
                        Bytes.utf8("{held}room"),
                        false,
                        Trim.NONE,
                        List.of(new NewEvent(
                                new EventId(EventId.Kind.AUTOMATIC, 0, 0),
                                List.of(new Field(Bytes.utf8("data"), Bytes.utf8("within")))))));
                var _ = hold.access.write(rooms.operation(0), ShardAccessor.noSink());
                var _ = hold.access.pause();
                assertOthersAreServed();
            }
            assertThat(read.receive()).asString().contains("within");
            assertThat(events.filter(line -> line.contains("within")).findFirst())
                    .isPresent();
        }
    }
}
