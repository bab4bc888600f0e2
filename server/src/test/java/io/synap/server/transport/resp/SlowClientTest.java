package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.Eventually;
import io.synap.server.core.limit.RequestHeapBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client that sends requests without reading the replies must not harm the server or other clients. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class SlowClientTest {
    private static final int VALUE_BYTES = 8 * 1024 * 1024;
    private static final int REQUESTS = 500;

    @Test
    void slowReaderOfLargeValuesUsesBoundedMemoryAndGetsCompleteReplies() throws Exception {
        String value = "v".repeat(VALUE_BYTES);
        unreadValues(value);
    }

    @Test
    void slowReaderOfSmallValuesUsesBoundedMemoryAndGetsCompleteReplies() throws Exception {
        unreadValues("v".repeat(10_000));
    }

    @Test
    void clientThatSendsALargePipelineBeforeReadingStillReceivesEveryReply() throws Exception {
        String key = "k".repeat(2_000);
        String value = "v".repeat(1_000);
        int requests = 15_000;
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection client = new RawRespConnection(server.port(), 64 * 1024)) {
            assertThat(client.call("SET", key, value)).isEqualTo("+OK\r\n");
            client.send(RawRespConnection.encode(List.of("GET", key)).repeat(requests));
            String reply = "$1000\r\n" + value + "\r\n";
            for (int i = 0; i < requests; i++) {
                assertThat(client.reply()).isEqualTo(reply);
            }
            assertThat(server.bufferLimitsExceeded()).isZero();
        }
    }

    @Test
    void sendingALargeValueBeforeReadingThousandsOfPendingRepliesDoesNotDeadlock() throws Exception {
        String value = "v".repeat(1_000);
        int requests = 7_500;
        try (RespTestServer server = RespTestServer.waitingAt(8_000_000);
                RawRespConnection client = new RawRespConnection(server.port(), 4 * 1024)) {
            assertThat(client.call("SET", "k", value)).isEqualTo("+OK\r\n");
            client.send("GET k\r\n".repeat(requests)
                    + RawRespConnection.encode(List.of("SET", "large", "x".repeat(2 * VALUE_BYTES))));
            String reply = "$1000\r\n" + value + "\r\n";
            for (int i = 0; i < requests; i++) {
                assertThat(client.reply()).isEqualTo(reply);
            }
            assertThat(client.reply()).isEqualTo("+OK\r\n");
        }
    }

    @Test
    void replyWithManyQueueMessagesIsSentInFullEvenIfItExceedsTheGlobalBufferLimit() throws Exception {
        int messages = 20_000;
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 0, 1_024));
                RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("QCREATE", "jobs")).isEqualTo("+OK\r\n");
            for (int i = 0; i < messages; i += 100) {
                client.send(RawRespConnection.encode(List.of("QPUBLISH", "jobs", "job"))
                        .repeat(100));
                for (int j = 0; j < 100; j++) {
                    assertThat(client.reply()).startsWith("$");
                }
            }
            client.send("QRECEIVE jobs me COUNT " + messages + " NOACK\r\n");
            assertThat(client.reply()).startsWith("*" + messages + "\r\n");
            assertThat(server.bufferLimitsExceeded()).isZero();
        }
    }

    @Test
    void otherClientsAreStillServedWhileManyClientsNeverReadTheirReplies() throws Exception {
        int clients = 150;
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 0, 8L * 1024 * 1024));
                RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(other.call("SET", "a", "v".repeat(10_000))).isEqualTo("+OK\r\n");
            long before = RespTestServer.allocatedBufferBytes();
            List<RawRespConnection> slow = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                RawRespConnection each = new RawRespConnection(server.port(), 4 * 1024);
                each.send("GET a\r\n".repeat(2_000));
                slow.add(each);
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            }
            assertThat(RespTestServer.allocatedBufferBytes() - before).isLessThan(64L * 1024 * 1024);
            assertThat(other.call("STRLEN", "a")).isEqualTo(":10000\r\n");
            for (RawRespConnection each : slow) {
                each.close();
            }
            awaitBuffersAtMost(server, 0);
        }
    }

    /** Each reply has 8 MB, of which one time slice could copy several. */
    @Test
    void unreadRepliesOfSlicedCommandsStayNearTheBudget() throws Exception {
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 0, 8L * 1024 * 1024));
                RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(other.call("SET", "a", "v".repeat(4_000))).isEqualTo("+OK\r\n");
            long before = RespTestServer.allocatedBufferBytes();
            List<RawRespConnection> slow = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                RawRespConnection each = new RawRespConnection(server.port(), 4 * 1024);
                each.send("MGET" + " a".repeat(2_000) + "\r\n");
                slow.add(each);
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            }
            assertThat(RespTestServer.allocatedBufferBytes() - before).isLessThan(48L * 1024 * 1024);
            for (RawRespConnection each : slow) {
                each.close();
            }
            awaitBuffersAtMost(server, 0);
        }
    }

    @Test
    void clientThatStopsReadingIsClosedAfterStallTimeout() throws Exception {
        try (RespTestServer server =
                        RespTestServer.start(s -> RespTestServer.withBuffers(s, 500, s.buffersBytesMax()));
                RawRespConnection other = new RawRespConnection(server.port());
                RawRespConnection slow = new RawRespConnection(server.port(), 4 * 1024)) {
            assertThat(other.call("SET", "a", "v".repeat(10_000))).isEqualTo("+OK\r\n");
            slow.send("GET a\r\n".repeat(2_000));
            Eventually.holds(() -> {
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
                return server.bufferLimitsExceeded() > 0;
            });
            assertThat(slow.untilClosed().length()).isLessThan(20_000_000);
            assertThat(server.bufferLimitsExceeded()).isEqualTo(1);
        }
    }

    @Test
    void manySmallArgumentsCountAgainstTheHeapBudget() throws Exception {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection other = new RawRespConnection(server.port())) {
            long before = RequestHeapBudget.GLOBAL.reservedBytes();
            try (RawRespConnection sending = new RawRespConnection(server.port())) {
                sending.send("*500002\r\n" + "$0\r\n\r\n".repeat(500_000));
                while (RequestHeapBudget.GLOBAL.reservedBytes() - before < 500_000 * 8L) {
                    assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
                }
            }
            while (RequestHeapBudget.GLOBAL.reservedBytes() > before) {
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            }
        }
    }

    @Test
    void hugeDeclaredBulkLengthsAreNotPreallocated() throws Exception {
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 0, 8L * 1024 * 1024));
                RawRespConnection other = new RawRespConnection(server.port())) {
            long before = RespTestServer.allocatedBufferBytes();
            List<RawRespConnection> claiming = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                RawRespConnection each = new RawRespConnection(server.port());
                each.send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$16000000\r\nabc");
                claiming.add(each);
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            }
            assertThat(RespTestServer.allocatedBufferBytes() - before).isLessThan(32L * 1024 * 1024);
            for (RawRespConnection each : claiming) {
                each.close();
            }
            awaitBuffersAtMost(server, 0);
        }
    }

    @Test
    void clientsThatStallMidRequestAreDisconnectedWhenBufferMemoryRunsLow() throws Exception {
        long buffers = 4L * 1024 * 1024;
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 500, buffers));
                RawRespConnection other = new RawRespConnection(server.port())) {
            List<RawRespConnection> unfinished = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                RawRespConnection each = new RawRespConnection(server.port());
                each.send("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$250000\r\n" + "v".repeat(200_000));
                unfinished.add(each);
            }
            Eventually.holds(() -> {
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
                return server.bufferLimitsExceeded() > 0;
            });
            awaitBuffersAtMost(server, buffers / 2);
            for (RawRespConnection each : unfinished) {
                each.close();
            }
        }
    }

    @Test
    void replyToTheKeysCommandCountsAsUsedBufferMemoryUntilItIsSent() throws Exception {
        try (RespTestServer server = RespTestServer.start(s -> RespTestServer.withBuffers(s, 0, 1024 * 1024));
                RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            String filler = "k".repeat(1_000);
            for (int i = 0; i < 20; i++) {
                StringBuilder sets = new StringBuilder();
                for (int j = 0; j < 1_000; j++) {
                    sets.append(RawRespConnection.encode(List.of("SET", filler + (i * 1_000 + j), "")));
                }
                other.send(sets.toString());
                for (int j = 0; j < 1_000; j++) {
                    assertThat(other.reply()).isEqualTo("+OK\r\n");
                }
            }
            client.send("KEYS *\r\n");
            Eventually.until(() -> server.server().buffers().isExceeded());
            assertThat(other.call("INFO", "memory")).containsPattern("mem_clients_normal:[1-9]\\d{6,}\r\n");
            assertThat(client.reply()).startsWith("*20000\r\n");
            assertThat(server.bufferLimitsExceeded()).isZero();
            assertThat(other.call("KEYS", filler + "7")).isEqualTo("*1\r\n$1001\r\n" + filler + "7\r\n");
            awaitBuffersAtMost(server, 0);
        }
    }

    private static void awaitBuffersAtMost(RespTestServer server, long bytesMax) {
        Eventually.until(() -> server.server().buffers().usedBytes() <= bytesMax);
    }

    private static void unreadValues(String value) throws Exception {
        try (RespTestServer server = RespTestServer.start();
                RawRespConnection slow = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            assertThat(other.call("SET", "big", value)).isEqualTo("+OK\r\n");
            long before = RespTestServer.allocatedBufferBytes();
            int requests = value.length() > 1_000_000 ? REQUESTS / 10 : REQUESTS * 20;
            CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> sendGets(slow, requests));
            Eventually.holds(slow::hasReply);
            for (int i = 0; i < 2_000; i++) {
                assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
            }
            assertThat(RespTestServer.allocatedBufferBytes() - before).isLessThan(48L * 1024 * 1024);
            assertThat(other.call("DEL", "big")).isEqualTo(":1\r\n");
            int whole = 0;
            for (int i = 0; i < requests; i++) {
                String reply = slow.reply();
                if (!reply.equals("$-1\r\n")) {
                    whole++;
                    assertThat(reply.length()).isGreaterThan(value.length());
                }
            }
            assertThat(whole).isPositive();
            sending.get(20, TimeUnit.SECONDS);
            assertThat(slow.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    private static void sendGets(RawRespConnection slow, int requests) {
        try {
            for (int i = 0; i < requests; i++) {
                slow.send("GET big\r\n");
            }
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
