package io.synap.server.transport.resp;

import static io.synap.server.transport.resp.MultiExecTransactionTest.exec;
import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.Eventually;
import io.synap.server.core.node.ConnectedConsumer;
import io.synap.server.core.node.UnackedDeliveryTracker;
import io.synap.server.core.notify.KeyspaceEventFlags;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rolled-back transaction has no effect on the data, or on the clients that observe it. */
@Timeout(60)
final class TransactionRefusalTest {
    private static final RespTestServer SERVER = RespTestServer.onOneLoop();

    private final RawRespConnection client = new RawRespConnection(SERVER.port());

    TransactionRefusalTest() throws IOException {
        client.call("FLUSHALL");
        client.call("QCREATE", "full", "MAXLEN", "1");
        client.call("QPUBLISH", "full", "first");
        client.call("RPUSH", "pending", "job");
        client.call("XGROUP", "CREATE", "room", "group", "0", "MKSTREAM");
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        QPUBLISH full job                                   | QUEUEFULL
        QPUBLISH full LARGE                                 | message exceeds
        PUBLISH news LARGE                                  | message exceeds
        SETRANGE result 20000000 job                        | string exceeds
        EVAL redis.call(unpack(ARGV)) 0 QPUBLISH full job   | QUEUEFULL
        """)
    void limitThatOnlySynapHasRollsBackTheCommandsBeforeItAndSkipsTheRest(String refused, String error)
            throws IOException {
        client.call("MULTI");
        client.call("LPOP", "pending");
        client.call("SELECT", "1");
        client.call("SET", "result", "1");
        client.call(refused.replace("LARGE", "x".repeat(2 << 20)).split(" ", -1));
        client.call("CLIENT", "SETNAME", "skipped");

        assertThat(client.call("EXEC")).startsWith("-EXECABORT Transaction discarded because of: " + error);
        assertThat(client.call("CLIENT", "GETNAME")).isEqualTo("$-1\r\n");
        assertThat(exec(client, "LLEN pending", "SELECT 1", "DBSIZE")).isEqualTo("*3\r\n:1\r\n+OK\r\n:0\r\n");
    }

    private void rollBack(String... commands) throws IOException {
        String[] all = Arrays.copyOf(commands, commands.length + 1);
        all[commands.length] = "QPUBLISH full job";
        assertThat(exec(client, all)).contains("EXECABORT", "QUEUEFULL");
    }

    @Test
    void rollbackBreaksNoWatch() throws IOException {
        try (RawRespConnection watcher = new RawRespConnection(SERVER.port())) {
            watcher.call("WATCH", "pending", "room", "absent");
            rollBack("LPOP pending", "XADD room * f v", "SET absent 1", "FLUSHALL");
            assertThat(exec(watcher, "PING")).isEqualTo("*1\r\n+PONG\r\n");

            watcher.call("WATCH", "absent");
            exec(client, "SET absent 1", "DEL absent");
            assertThat(exec(watcher, "PING")).isEqualTo("*-1\r\n");
        }
    }

    @Test
    void rollbackInvalidatesNoClientCache() throws IOException {
        try (RawRespConnection cache = new RawRespConnection(SERVER.port())) {
            cache.call("HELLO", "3");
            cache.call("CLIENT", "TRACKING", "ON");
            cache.call("EXISTS", "undone", "kept");
            rollBack("SET undone 1");
            exec(client, "SET kept 1");

            assertThat(cache.reply()).contains("invalidate", "kept").doesNotContain("undone");
        }
    }

    @Test
    void rollbackPublishesNoMessageAndNoKeyspaceNotification() throws IOException {
        SERVER.node().notifications().enable(KeyspaceEventFlags.parse("KA").orElseThrow());
        try (var notifications = new KeyspaceNotificationCollector(SERVER.node());
                RawRespConnection subscriber = new RawRespConnection(SERVER.port())) {
            subscriber.call("SUBSCRIBE", "news");
            rollBack("SET undone 1", "PUBLISH news undone");
            exec(client, "SET kept 1", "PUBLISH news kept");

            assertThat(subscriber.reply()).contains("kept");
            assertThat(notifications.next()).isEqualTo("__keyspace@0__:kept set");
        } finally {
            SERVER.node().notifications().enable(KeyspaceEventFlags.OFF);
        }
    }

    @Test
    void rolledBackAcknowledgementLeavesTheMessageWithItsSubscription() throws IOException {
        client.call("QCREATE", "held");
        client.call("QPUBLISH", "held", "job");
        client.call("QRECEIVE", "held", "worker");
        ConnectedConsumer worker = new ConnectedConsumer(Bytes.utf8("worker"), 0, 10);
        UnackedDeliveryTracker.Holder subscription =
                SERVER.node().deliveries().open(Bytes.utf8("held").toArray(), worker, Runnable::run, () -> {}, _ -> {});
        subscription.add(1, 1);

        rollBack("QACK held 1-1");
        rollBack("QPURGE held");
        assertThat(subscription.count()).isEqualTo(1);

        exec(client, "QACK held 1-1");
        assertThat(subscription.close()).isEmpty();
    }

    @Test
    void errorThatRedisHasKeepsTheEarlierWritesOfAScript() throws IOException {
        assertThat(client.call("EVAL", "redis.call('SET', 'a', 1) redis.call('INCR', 'pending')", "0"))
                .startsWith("-WRONGTYPE");
        assertThat(client.call("EXISTS", "a")).isEqualTo(":1\r\n");
    }

    @Test
    void wrongTypeErrorDoesNotStopLaterWrites() throws IOException {
        assertThat(exec(client, "INCR pending", "DEL pending"))
                .contains("-WRONGTYPE")
                .endsWith(":1\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis.pcall('QPUBLISH', 'full', job)",
                "pcall(redis.call, 'QPUBLISH', 'full', job)",
                "coroutine.resume(coroutine.create(function() redis.call('QPUBLISH', 'full', job) end))"
            })
    void scriptCannotCatchALimitThatOnlySynapHas(String refused) throws IOException {
        assertThat(client.call("EVAL", "local job = redis.call('LPOP', 'pending') " + refused + " return 1", "0"))
                .startsWith("-QUEUEFULL");
        assertThat(client.call("LLEN", "pending")).isEqualTo(":1\r\n");
    }

    @Test
    void pausedScriptIsRolledBackInTheShardsThatItLockedBeforeAndAfterItsPause() throws IOException {
        client.send(RawRespConnection.encode(List.of("EVAL", """
            local job = redis.call('LPOP', 'pending')
            while redis.call('PUBSUB', 'NUMSUB', 'go')[2] == 0 do end
            redis.call('SET', 'taken', job)
            return redis.call('QPUBLISH', 'full', job)\
            """, "0")));
        Eventually.until(SERVER.node().longScriptLocks()::isAnyHeld);

        try (RawRespConnection other = new RawRespConnection(SERVER.port())) {
            other.call("SUBSCRIBE", "go");
            assertThat(client.reply()).startsWith("-QUEUEFULL");
        }
        assertThat(exec(client, "LLEN pending", "EXISTS taken")).isEqualTo("*2\r\n:1\r\n:0\r\n");
    }

    @Test
    void readOnlyScriptCannotDestroyAConsumerGroup() throws IOException {
        assertThat(client.call("EVAL_RO", "return redis.call('XGROUP', 'DESTROY', 'room', 'group')", "0"))
                .contains("not allowed from read-only scripts");
    }
}
