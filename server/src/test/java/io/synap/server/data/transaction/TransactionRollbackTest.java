package io.synap.server.data.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.protocol.HashSlots;
import io.synap.server.data.transaction.RandomTransactions.Step;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestSeed;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs random transactions over all families, and makes each of their steps fail in turn. */
@Timeout(120)
final class TransactionRollbackTest {
    private static final List<String> TAGS = List.of("{a}", "{b}", "{c}");
    private static final int ROUNDS = 6;

    /** The log analysis would write in the background. */
    private static final String NO_LOGS = "logs.enabled=false";

    private final Random random = new Random(TestSeed.get());

    @AutoClose
    private final TestHttpClient http = new TestHttpClient();

    /** The state that a rollback must restore, and on which a replica and a restart must agree. */
    private record ShardState(long digest, long sequence, long usedBytes) {
        static ShardState of(TestServer server, int index) {
            Shard shard = server.engine().shard(index);
            shard.lock();
            try {
                return new ShardState(shard.digest(), shard.sequence(), shard.usedBytes());
            } finally {
                shard.unlock();
            }
        }
    }

    private static List<ShardState> stateOf(TestServer server) {
        return IntStream.range(0, HashSlots.SHARDS)
                .mapToObj(index -> ShardState.of(server, index))
                .toList();
    }

    private TransactionClient clientOf(TestServer server) {
        return new TransactionClient(http, server.httpPort(), "");
    }

    @Test
    void failedTransactionChangesAndLogsNothingAndAReplicaAndARestartAgree(@TempDir Path folder) throws IOException {
        List<ShardState> last;
        try (var server = TestServer.restarting(folder.resolve("primary"), NO_LOGS, TestServer.NO_AUDIT_EVENTS);
                var replica = TestServer.restarting(
                        folder.resolve("replica"),
                        NO_LOGS,
                        TestServer.NO_AUDIT_EVENTS,
                        "replication.follow=" + server.address())) {
            replica.awaitCopyOf(server);
            var transactions = new RandomTransactions(clientOf(server), TAGS, random);
            for (int round = 0; round < ROUNDS; round++) {
                List<Step> steps = transactions.next();
                List<ShardState> before = stateOf(server);
                long logEnd = server.log().appended();
                for (int index = 0; index < steps.size(); index++) {
                    transactions.failAt(steps, index);
                    assertThat(stateOf(server))
                            .as("after step %d of %s", index, steps)
                            .isEqualTo(before);
                    assertThat(server.log().appended()).isEqualTo(logEnd);
                }
                transactions.commit(steps);
            }
            last = stateOf(server);
            replica.awaitCopyOf(server);
            assertThat(stateOf(replica)).isEqualTo(last);
        }
        assertRestartHas(folder.resolve("primary"), last);
    }

    @Test
    void snapshotThatIsWrittenDuringRollbacksHasTheCommittedState(@TempDir Path folder) throws IOException {
        for (int round = 0; round < 2; round++) {
            Path data = folder.resolve("data" + round);
            List<ShardState> before;
            try (var server = TestServer.restarting(data, NO_LOGS, TestServer.NO_AUDIT_EVENTS)) {
                var transactions = new RandomTransactions(clientOf(server), TAGS, random);
                IntStream.range(0, ROUNDS).forEach(_ -> transactions.commit(transactions.next()));
                // The snapshot must be long enough for rollbacks to meet its open images.
                for (String tag : TAGS) {
                    String fill = "for i = 1, 30000 do redis.call('SET', ARGV[1] .. i, i) end return 1";
                    assertThat(server.redis("EVAL", fill, "0", tag)).isEqualTo(1L);
                }
                List<Step> steps = transactions.next();
                before = stateOf(server);
                var snapshot = CompletableFuture.supplyAsync(() -> String.valueOf(server.redis("SAVE")));
                do {
                    transactions.failAt(steps, steps.size() - 1 - random.nextInt(10));
                } while (!snapshot.isDone());
                assertThat(snapshot.join()).isEqualTo("OK");
                assertThat(stateOf(server)).isEqualTo(before);
            }
            assertRestartHas(data, before);
        }
    }

    private static void assertRestartHas(Path data, List<ShardState> state) throws IOException {
        try (var restarted = TestServer.restarting(data, NO_LOGS, TestServer.NO_AUDIT_EVENTS)) {
            assertThat(stateOf(restarted)).isEqualTo(state);
        }
    }

    @Test
    void subscribersSeeOnlyCommittedTransactions() throws Exception {
        try (var server = TestServer.start("persistence.enabled=false", NO_LOGS, "pubsub.notify_keyspace_events=EA");
                var channels = new RespClient(server.respPort());
                var room = new JsonWebSocketClient(http, server.httpPort(), "/ws", null)) {
            TransactionClient client = clientOf(server);
            var transactions = new RandomTransactions(client, List.of("{a}"), random);
            List<Step> steps = transactions.next();
            assertThat(room.ask("stream.subscribe", "{'room':'{a}room','from':'last'}")
                            .toString())
                    .contains("\"success\":true");
            assertThat(channels.call("PSUBSCRIBE", "*")).asString().contains("psubscribe");
            var _ = receiveUntilMarkers(client, channels, room);

            IntStream.range(0, steps.size()).forEach(index -> transactions.failAt(steps, index));
            assertThat(receiveUntilMarkers(client, channels, room)).isEmpty();

            transactions.commit(steps);
            assertThat(receiveUntilMarkers(client, channels, room).toString())
                    .containsOnlyOnce(RandomTransactions.CHANNEL)
                    .contains("__keyevent@0__:hset", "\"event\":\"e\"");
        }
    }

    /** Sends a marker on each path, and returns the messages that precede the markers. */
    private static List<String> receiveUntilMarkers(
            TransactionClient client, RespClient channels, JsonWebSocketClient room)
            throws IOException, InterruptedException {
        var _ = client.call("stream.publish {'room':'{a}room','event':'marker','data':1}");
        var _ = client.call("kv.set {'key':'{a}marker','value':1}");
        var _ = client.call("pubsub.publish {'topic':'marker','payload':1}");
        List<String> messages = new ArrayList<>();
        for (int markers = 0; markers < 2; ) {
            String message = String.valueOf(channels.receive());
            if (message.contains("marker")) {
                markers++;
            } else {
                messages.add(message);
            }
        }
        // The room's marker has caused this notification.
        messages.remove("[pmessage, *, __keyevent@0__:xadd, {a}room]");
        for (String event = room.next().toString();
                !event.contains("marker");
                event = room.next().toString()) {
            messages.add(event);
        }
        return messages;
    }
}
