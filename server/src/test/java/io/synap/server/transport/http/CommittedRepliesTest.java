package io.synap.server.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.testkit.TestSeed;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In a cluster no reply and no event shows uncommitted data. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class CommittedRepliesTest {
    private static final int EVENTS = 50;
    private static final List<String> WRITES = List.of(
            "kv.set {'key':'key','value':'new'}",
            "queue.create {'queue':'q'}",
            "queue.publish {'queue':'q','payload':'new'}",
            "stream.create {'room':'r'}",
            "stream.publish {'room':'r','event':'e','data':'new'}",
            "stream.group_create {'room':'r','group':'g','from':'first'}",
            "topic.create {'topic':'t','num_partitions':1}",
            "topic.publish {'topic':'t','event':'e','data':'new'}",
            "group.create {'group_id':'g','topic':'t'}",
            "group.join {'group_id':'g','member_id':'m'}",
            "role.set {'name':'role','permissions':[{'resource':'queue:mail','action':'all'}]}");
    private static final List<String> READS = List.of(
            "kv.get {'key':'key'}",
            "kv.mget {'keys':['key']}",
            "kv.scan {'prefix':'k'}",
            "kv.keys {'pattern':'*'}",
            "kv.dbsize {}",
            "kv.exists {'key':'key'}",
            "kv.ttl {'key':'key'}",
            "kv.strlen {'key':'key'}",
            "kv.stats {}",
            "key.type {'key':'key'}",
            "key.randomkey {}",
            "memory.usage {'key':'key'}",
            "queue.len {'queue':'q'}",
            "queue.peek {'queue':'q','message_id':'1'}",
            "queue.receive {'queue':'q','consumer':'c'}",
            "queue.stats {'queue':'q'}",
            "queue.list {}",
            "queue.dead {'queue':'q'}",
            "stream.read {'room':'r','from':'0'}",
            "stream.get {'room':'r','offset':0}",
            "stream.info {'room':'r'}",
            "stream.stats {'room':'r'}",
            "stream.list {}",
            "stream.rooms {'prefix':'r'}",
            "stream.groups {'room':'r'}",
            "stream.group {'room':'r','group':'g'}",
            "stream.receive {'room':'r','group':'g','consumer':'c'}",
            "stream.pending {'room':'r','group':'g'}",
            "topic.consume {'topic':'t','partition_id':0}",
            "topic.list {}",
            "topic.stats {'topic':'t'}",
            "group.stats {'group_id':'g'}",
            "group.offsets {'group_id':'g'}",
            "group.list {}");

    private final HttpServerFixture server = HttpServerFixture.ofMajority();

    @AfterEach
    void stop() {
        server.close();
    }

    private static List<String> samplesWithoutProbes() {
        return CommandSamples.lines().stream()
                .filter(line -> !line.startsWith("cluster.status "))
                .toList();
    }

    private void check(String what, String shown) {
        assertThat(server.majority().knowsAll())
                .as("seed %d: %s, and then %s", TestSeed.get(), what, shown)
                .isTrue();
    }

    @Test
    void everyHttpResponseWaitsForQuorumCommit() {
        for (String line : samplesWithoutProbes()) {
            int space = line.indexOf(' ');
            String answer = server.ask(
                    "POST /api/v1/command",
                    "{'command':'" + line.substring(0, space) + "','payload':" + line.substring(space + 1) + "}");
            check(line, answer);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {"/api/v1/transactions|%s", "/api/v1/command|{'command':'transaction.run','payload':%s}"})
    void responseThatWaitsForItsCommitDoesNotKeepTheRequestBody(String path, String envelope) throws IOException {
        // The second step logs nothing, because the key exists.
        String steps = "{'commands':[{'command':'kv.incr','payload':{'key':'k'}},"
                + "{'command':'kv.set','payload':{'key':'k','nx':true,'value':'" + "x".repeat(1_000_000) + "'}}]}";
        String body = envelope.replace("%s", steps).replace('\'', '"');
        byte[] request = ("POST " + path + " HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                        + "Connection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                .getBytes(UTF_8);
        assertThat(server.exchange(new String(request, UTF_8))).contains("\"written\":false");
        List<Socket> clients = new ArrayList<>();
        long heapBefore = usedHeapBytes();
        server.majority().hold();
        try {
            for (int i = 0; i < 40; i++) {
                long executed = operationsOn("k");
                clients.add(server.connect());
                clients.getLast().getOutputStream().write(request);
                Eventually.until(() -> operationsOn("k") > executed);
            }
            assertThat(usedHeapBytes() - heapBefore).isLessThan(25 << 20);
        } finally {
            server.majority().release();
        }
        for (Socket client : clients) {
            try (client) {
                assertThat(client.getInputStream().readAllBytes())
                        .asString(UTF_8)
                        .contains("\"written\":false");
            }
        }
    }

    private long operationsOn(String key) {
        return server.node().engine().sequence(HashSlots.shardOf(key.getBytes(UTF_8)));
    }

    /** The serial collector removes all dead space only in every fourth full collection. */
    private static long usedHeapBytes() {
        long leastBytes = Long.MAX_VALUE;
        for (int collection = 0; collection < 4; collection++) {
            System.gc();
            Runtime runtime = Runtime.getRuntime();
            leastBytes = Math.min(leastBytes, runtime.totalMemory() - runtime.freeMemory());
        }
        return leastBytes;
    }

    @Test
    void everyWebSocketReplyWaitsForQuorumCommit() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            for (String line : samplesWithoutProbes()) {
                int space = line.indexOf(' ');
                check(line, client.ask(line.substring(0, space), line.substring(space + 1)));
            }
        }
    }

    @Test
    void healthMetricsAndClusterStatusRespondWhileTheRaftQuorumIsUnavailable() {
        server.majority().hold();
        try {
            Eventually.until(() -> server.majority().log().readBarrier() != 0);
            assertThat(server.ask("GET /health/live", "")).contains("live");
            assertThat(server.ask("GET /health/ready", "")).contains("ready");
            assertThat(server.ask("GET /metrics", "")).startsWith("200");
            // This server has a quorum but no cluster, so its status is a refusal.
            assertThat(server.ask("GET /api/v1/cluster", "")).contains("NOT_SUPPORTED");
        } finally {
            server.majority().release();
        }
    }

    @Test
    void everySubscriptionEventWaitsForQuorumCommit() throws IOException {
        server.ask("POST /api/v1/command", "{'command':'stream.create','payload':{'room':'r'}}");
        server.ask("POST /api/v1/command", "{'command':'queue.create','payload':{'queue':'q'}}");
        try (RawWebSocketClient writer = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient reader = RawWebSocketClient.open(server, "/ws");
                SseTestClient events = SseTestClient.open(server, "/api/v1/streams/r/events/live")) {
            assertThat(reader.ask("stream.subscribe", "{'room':'r'}")).contains("'success':true");
            assertThat(events.next()).isNotEmpty();
            for (int i = 0; i < EVENTS; i++) {
                writer.command("stream.publish", "{'room':'r','event':'e','data':" + i + "}");
                // The first one that arrives is the one that could be too early.
                if (i % 2 == 0) {
                    check("an event", reader.readText());
                    check("an event", events.next());
                } else {
                    check("an event", events.next());
                    check("an event", reader.readText());
                }
                check("an answer", writer.readText());
            }
            assertThat(reader.ask("subscription.close", "{'subscription':'s1'}"))
                    .contains("'success':true");
            assertThat(reader.ask("queue.subscribe", "{'queue':'q','consumer':'c'}"))
                    .contains("'success':true");
            for (int i = 0; i < EVENTS; i++) {
                writer.command("queue.publish", "{'queue':'q','payload':" + i + "}");
                check("a message", reader.readText());
                check("an answer", writer.readText());
            }
        }
    }

    @Test
    void halfClosedClientHasItsBlpopCancelledButStillGetsTheReplyToItsPendingWrite() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            client.command("list.blpop", "{'keys':['l'],'wait_ms':600000}");
            server.awaitWaiters(1);
            server.majority().hold();
            try {
                client.command("kv.set", "{'key':'key','value':'new'}");
                assertThat(isSilent(client)).isTrue();
                client.finish();
                server.awaitWaiters(0);
            } finally {
                server.majority().release();
            }

            assertThat(client.readText()).startsWith("{'success':true,'request_id':'kv.set'");
            assertThatThrownBy(client::readFrame).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void leaderThatLostLeadershipDoesNotReplyToReads() throws IOException {
        try (RawWebSocketClient client = RawWebSocketClient.open(server, "/ws")) {
            assertThat(client.ask("kv.set", "{'key':'a','value':'1'}")).contains("'success':true");
            server.majority().depose();
            client.command("kv.get", "{'key':'a'}");
            assertThat(isSilent(client)).isTrue();
        }
    }

    @Test
    void readReplyWaitsUntilObservedWritesAreCommitted() throws IOException {
        List<String> tooEarly = new ArrayList<>();
        try (RawWebSocketClient writer = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient reader = RawWebSocketClient.open(server, "/ws")) {
            for (String read : READS) {
                // After this one no proof of leadership is needed for some time.
                writer.ask("kv.set", "{'key':'key','value':'before'}");
                server.majority().hold();
                try {
                    for (String write : WRITES) {
                        int space = write.indexOf(' ');
                        writer.command(write.substring(0, space), write.substring(space + 1));
                    }
                    assertThat(isSilent(writer)).isTrue();
                    int space = read.indexOf(' ');
                    reader.command(read.substring(0, space), read.substring(space + 1));
                    if (!isSilent(reader)) {
                        tooEarly.add(read);
                    }
                } finally {
                    server.majority().release();
                }
                for (int i = 0; i < WRITES.size(); i++) {
                    writer.readText();
                }
                if (!tooEarly.contains(read)) {
                    assertThat(reader.readText()).as(read).contains("'success':true");
                }
            }
        }
        assertThat(tooEarly).isEmpty();
    }

    @Test
    void changeFeedCursorDoesNotAdvancePastUncommittedWrites() throws IOException {
        try (RawWebSocketClient writer = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient reader = RawWebSocketClient.open(server, "/ws")) {
            writer.ask("kv.set", "{'key':'key','value':'before'}");
            String before = reader.ask("changes.read", "{}");
            assertThat(before).contains("'success':true");
            server.majority().hold();
            try {
                writer.command("kv.set", "{'key':'key','value':'new'}");
                assertThat(isSilent(writer)).isTrue();
                assertThat(reader.ask("changes.read", "{}")).isEqualTo(before);
            } finally {
                server.majority().release();
            }
        }
    }

    /** Returns whether all sent requests are still unanswered, that is, the reply to a ping arrives first. */
    private static boolean isSilent(RawWebSocketClient client) throws IOException {
        for (int i = 0; i < 2; i++) {
            client.send(RawWebSocketClient.FIN | RawWebSocketClient.PING, new byte[0]);
            if (client.readFrame().opcode() != RawWebSocketClient.PONG) {
                assertThat(client.readFrame().opcode()).isEqualTo(RawWebSocketClient.PONG);
                return false;
            }
        }
        return true;
    }
}
