package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisClient;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.support.caching.CacheAccessor;
import io.lettuce.core.support.caching.CacheFrontend;
import io.lettuce.core.support.caching.ClientSideCaching;
import io.synap.server.Eventually;
import io.synap.server.core.limit.LimitHitCounter;
import io.synap.server.core.node.ExpirySweeper;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@SuppressWarnings("deprecation") // Applications still use these calls of the Redis clients.
class ClientTrackingStateTest {
    private static final RespTestServer SERVER = RespTestServer.start();

    @AfterAll
    static void stop() {
        SERVER.close();
    }

    private static RawRespConnection connect(int version) throws IOException {
        RawRespConnection client = new RawRespConnection(SERVER.port());
        client.call("HELLO", "" + version);
        return client;
    }

    private static String invalidate(String key) {
        return ">2\r\n$10\r\ninvalidate\r\n*1\r\n$" + key.length() + "\r\n" + key + "\r\n";
    }

    /** The reply to an inline command and the messages about it. Redis sends those of BCAST after it has read all sockets. */
    private static List<String> answers(RawRespConnection client, String command) throws IOException {
        StringBuilder replies = new StringBuilder();
        StringBuilder messages = new StringBuilder();
        for (String line : List.of(command + "\r\nECHO end\r\n", "ECHO end\r\n")) {
            client.send(line);
            for (String each = client.reply(); !each.equals("$3\r\nend\r\n"); each = client.reply()) {
                (each.startsWith(">") ? messages : replies).append(each);
            }
        }
        return List.of(replies.toString(), messages.toString());
    }

    @Test
    void existsWith150000KeysAddsEachKeyToTheTrackingTableOnlyOnce() throws IOException {
        int keys = 150_000;
        long evictedBefore = LimitHitCounter.TRACKED_KEYS.count();
        try (RawRespConnection client = connect(2)) {
            client.call("CLIENT", "TRACKING", "ON");
            String[] exists = IntStream.rangeClosed(0, keys)
                    .mapToObj(i -> i == 0 ? "EXISTS" : "sliced" + i)
                    .toArray(String[]::new);

            assertThat(client.call(exists)).isEqualTo(":0\r\n");
            assertThat(LimitHitCounter.TRACKED_KEYS.count() - evictedBefore).isLessThan(keys);
            client.call("CLIENT", "TRACKING", "OFF");
        }
    }

    /** Commands with a semicolon between them are sent together. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "client tracking on,get a,set a 1,set a 2,mget a b,del a b,incr b,exists c,flushall",
                "client tracking on,multi;get a;exec,set a 1,strlen a,rename a b,get b,select 1;set b 1",
                "client tracking on,xlen room,xadd room 1-1 f v,xrange room - +,del room",
                "client tracking on,hget h f,hset h f 1,hgetall h,multi;hdel h f;get a;exec",
                "client tracking on,get a,client tracking off,set a 1",
                "client tracking on noloop,get a,set a 1",
                "client tracking on optin,get a,set a 1,client caching yes;get a;get b,mset a 2 b 2",
                "client tracking on optin,client caching yes;multi;get a;get b;exec;get c,set a 1,set b 1,set c 1",
                "client tracking on optout,get a,set a 1,client caching no;get a;get b,mset a 2 b 2",
                "client tracking on bcast prefix user:,set user:1 a,set item:1 a,expire user:1 100,del user:1",
                "client tracking on bcast prefix a: prefix b:,mset a:1 1 a:2 1 b:1 1 c:1 1",
                "client tracking on bcast,set a 1,flushall"
            })
    @Tag("ci")
    void invalidationMessagesMatchRedis(String commands) throws IOException {
        try (RedisComparisonFixture peers = RedisComparisonFixture.redis(3)) {
            for (String command : commands.replace(";", "\r\n").split(",", -1)) {
                assertThat(answers(peers.ours(), command)).as(command).isEqualTo(answers(peers.theirs(), command));
            }
        }
    }

    @Test
    void idleAndBlockedClientsReceiveInvalidationsOnWriteAndExpiry() throws IOException {
        try (RawRespConnection cache = connect(3);
                RawRespConnection writer = connect(2);
                ExpirySweeper _ = new ExpirySweeper(SERVER.node(), 10, 100)) {
            cache.call("CLIENT", "TRACKING", "ON", "NOLOOP");
            cache.call("GET", "a");
            writer.call("SET", "a", "1");
            assertThat(cache.reply()).isEqualTo(invalidate("a"));
            MultiExecTransactionTest.exec(cache, "SET short 1 PX 20", "GET short");
            assertThat(cache.reply()).isEqualTo(invalidate("short"));
            MultiExecTransactionTest.exec(cache, "HSET hash a 1 b 2", "HPEXPIRE hash 20 FIELDS 1 a", "HLEN hash");
            cache.send("XREAD BLOCK 0 STREAMS never $\r\n");
            assertThat(cache.reply()).isEqualTo(invalidate("hash"));
        }
    }

    @Test
    void clientIsNotifiedIfTheConnectionThatReceivesItsInvalidationsHasClosed() throws IOException {
        try (RawRespConnection cache = connect(3);
                RawRespConnection writer = connect(2)) {
            String id;
            try (RawRespConnection messages = connect(2)) {
                id = messages.call("CLIENT", "ID").strip().substring(1);
                messages.call("SUBSCRIBE", "__redis__:invalidate");
                cache.call("CLIENT", "TRACKING", "ON", "REDIRECT", id);
                cache.call("MGET", "r1", "r2");
                writer.call("SET", "r1", "1");
                assertThat(messages.reply())
                        .isEqualTo("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n*1\r\n$2\r\nr1\r\n");
            }
            while (writer.call("CLIENT", "LIST", "ID", id).contains("id=")) {
                Thread.onSpinWait();
            }
            writer.call("SET", "r2", "1");
            assertThat(cache.reply()).isEqualTo(">2\r\n$21\r\ntracking-redir-broken\r\n:" + id + "\r\n");
            assertThat(cache.call("CLIENT", "INFO")).contains(" flags=tR ", " redir=" + id + " ");
        }
    }

    @Test
    void fullTrackingTableSendsInvalidationsForEvictedKeys() throws IOException {
        try (RawRespConnection cache = connect(3)) {
            cache.call("CLIENT", "TRACKING", "ON");
            String name = "k".repeat(60_000);
            int read = 0;
            while (read < 1000 && !cache.call("GET", name + read).startsWith(">2\r\n$10\r\ninvalidate\r\n")) {
                read++;
            }
            assertThat(read).isBetween(500, 600);
        }
    }

    @Test
    void lettuceClientSideCacheIsInvalidatedOnWrite() throws IOException {
        Map<String, String> kept = new ConcurrentHashMap<>();
        RedisClient lettuce = RedisClient.create("redis://127.0.0.1:" + SERVER.port());
        try (CacheFrontend<String, String> cache = ClientSideCaching.enable(
                        CacheAccessor.forMap(kept), lettuce.connect(), TrackingArgs.Builder.enabled());
                RawRespConnection writer = connect(2)) {
            writer.call("SET", "cached", "1");
            assertThat(cache.get("cached")).isEqualTo("1");
            assertThat(kept).containsKey("cached");
            writer.call("SET", "cached", "2");
            Eventually.until(() -> cache.get("cached").equals("2"));
        } finally {
            lettuce.shutdown(Duration.ZERO, Duration.ofSeconds(10));
        }
    }
}
