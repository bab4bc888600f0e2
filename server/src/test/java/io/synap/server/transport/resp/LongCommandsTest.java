package io.synap.server.transport.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.Shard;
import io.synap.engine.ShardLock;
import io.synap.protocol.HashSlots;
import io.synap.server.Eventually;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long-running commands do not block other clients, and their replies are complete. */
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class LongCommandsTest {
    private static final int KEYS = 150_000;
    private static final String ROOM = "events";

    private final RespTestServer server = RespTestServer.onOneLoop();

    @AfterEach
    void stop() {
        server.close();
    }

    private static String all(String command, int count, IntFunction<String> argument) {
        List<String> words = new ArrayList<>(count + 1);
        words.add(command);
        IntStream.range(0, count).mapToObj(argument).forEach(words::add);
        return RawRespConnection.encode(words);
    }

    private static void setKeys(RawRespConnection client) throws IOException {
        client.send(all("MSET", 2 * KEYS, i -> i % 2 == 0 ? "key" + i / 2 : "v"));
        assertThat(client.reply()).isEqualTo("+OK\r\n");
    }

    private static void addEvents(RawRespConnection client) throws IOException {
        String script = "for i = 1, ARGV[1] do redis.call('XADD', KEYS[1], '1-' .. i, 'f', 'v') end return 1";
        assertThat(client.call("EVAL", script, "1", ROOM, String.valueOf(KEYS))).isEqualTo(":1\r\n");
    }

    private static String removeEvents() {
        return all("XDEL", KEYS + 1, i -> i == 0 ? ROOM : "1-" + i);
    }

    /** Locks the shard of the room, so that a command on it cannot end while the test prepares its next step. */
    private static Closeable lockRoom(RespTestServer target) {
        Shard shard = target.node().engine().shard(HashSlots.shardOf(ROOM.getBytes(StandardCharsets.UTF_8)));
        shard.lock();
        return shard::unlock;
    }

    /** Waits until the event loop executes a command that is blocked by {@link #lockRoom}. */
    private static void awaitLoopAtLock() {
        List<String> classes = List.of(RespEventLoop.class.getName(), ShardLock.class.getName());
        Eventually.untilAskingRarely(() -> Thread.getAllStackTraces().values().stream()
                .anyMatch(stack -> Arrays.stream(stack)
                        .map(StackTraceElement::getClassName)
                        .toList()
                        .containsAll(classes)));
    }

    private static long eventCount(RespTestServer target) {
        NativeByteString name = new NativeByteString().set(ROOM);
        ShardAccessor access = target.node().newAccessor();
        try {
            return Objects.requireNonNull(access.openRoom(name.address(), name.length()))
                    .length();
        } finally {
            access.close();
        }
    }

    @Test
    void clientNameAndLibraryInfoAreLimitedTo1024Bytes() throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            String name = "n".repeat(1024);
            assertThat(client.call("CLIENT", "SETNAME", name)).isEqualTo("+OK\r\n");
            assertThat(client.call("CLIENT", "SETNAME", name + "n")).contains("longer than 1024 bytes");
            assertThat(client.call("CLIENT", "SETINFO", "LIB-VER", name + "n")).contains("longer than 1024 bytes");
            assertThat(client.call("HELLO", "2", "SETNAME", name + "n")).contains("longer than 1024 bytes");
        }
    }

    @Test
    void largeXdelDoesNotBlockOtherClients() throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port());
                RawRespConnection other = new RawRespConnection(server.port())) {
            addEvents(client);
            assertThat(other.call("XLEN", ROOM)).isEqualTo(":" + KEYS + "\r\n");
            try (Closeable _ = lockRoom(server)) {
                client.send(removeEvents() + "PING\r\n");
                awaitLoopAtLock();
                other.send("XLEN " + ROOM + "\r\n");
            }
            assertThat(Integer.parseInt(other.reply().substring(1).strip())).isBetween(1, KEYS - 1);
            assertThat(client.reply()).isEqualTo(":" + KEYS + "\r\n");
            assertThat(client.reply()).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void largeXdelCompletesAfterClientDisconnects() throws IOException {
        try (RawRespConnection other = new RawRespConnection(server.port())) {
            try (RawRespConnection client = new RawRespConnection(server.port())) {
                addEvents(client);
                try (Closeable _ = lockRoom(server)) {
                    client.send(removeEvents());
                    awaitLoopAtLock();
                }
            }
            Eventually.until(() -> eventCount(server) == 0);
            assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void largeXdelCompletesAfterBackpressuredClientDisconnects() throws IOException {
        String publish = RawRespConnection.encode(List.of("PUBLISH", "news", "m".repeat(1_000_000)));
        int last = publish.length() - 1;
        List<RawRespConnection> publishers = new ArrayList<>();
        try (RespTestServer strict = RespTestServer.waitingAt(0);
                RawRespConnection other = new RawRespConnection(strict.port())) {
            addEvents(other);
            for (int i = 0; i < 10; i++) {
                publishers.add(new RawRespConnection(strict.port()));
                publishers.getLast().send(publish.substring(0, last));
            }
            try (RawRespConnection client = new RawRespConnection(strict.port(), 4 * 1024)) {
                assertThat(client.call("HELLO", "3")).startsWith("%");
                assertThat(client.call("SUBSCRIBE", "news")).startsWith(">");
                try (Closeable _ = lockRoom(strict)) {
                    client.send(removeEvents());
                    awaitLoopAtLock();
                    for (RawRespConnection each : publishers) {
                        each.send(publish.substring(last));
                    }
                }
                for (RawRespConnection each : publishers) {
                    assertThat(each.reply()).isEqualTo(":1\r\n");
                    each.close();
                }
                long before;
                do {
                    before = eventCount(strict);
                    assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
                    assertThat(other.call("PING")).isEqualTo("+PONG\r\n");
                } while (eventCount(strict) < before);
                assertThat(before).isPositive();
            }
            Eventually.until(() -> eventCount(strict) == 0);
        }
    }

    @Test
    void shutdownHaltsARunningXdel() throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            addEvents(client);
            CompletableFuture<Void> stopped;
            try (Closeable _ = lockRoom(server)) {
                client.send(removeEvents());
                awaitLoopAtLock();
                stopped = server.server().stop().toCompletionStage().toCompletableFuture();
            }
            stopped.join();
            long left = eventCount(server);
            assertThat(left).isBetween(1L, KEYS - 1L);
            server.stop();
            assertThat(eventCount(server)).isEqualTo(left);
        }
    }

    @Test
    void largePipelinedRepliesAreCompleteAndOrdered() throws IOException {
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            setKeys(client);
            client.send(all("MGET", KEYS + 1, i -> "key" + i) + all("EXISTS", KEYS + 1, i -> "key" + i) + "KEYS *\r\n"
                    + "SET key0 other\r\nGET key0\r\n");
            assertThat(client.reply()).isEqualTo("*" + (KEYS + 1) + "\r\n" + "$1\r\nv\r\n".repeat(KEYS) + "$-1\r\n");
            assertThat(client.reply()).isEqualTo(":" + KEYS + "\r\n");
            assertThat(client.reply()).startsWith("*" + KEYS + "\r\n");
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            assertThat(client.reply()).isEqualTo("$5\r\nother\r\n");
        }
    }

    @Test
    void xackAndXdelHandleTenThousandIds() throws IOException {
        int events = 10_000;
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            for (int i = 1; i <= events; i++) {
                client.send("XADD room 1-" + i + " field value\r\n");
                assertThat(client.reply()).startsWith("$");
            }
            assertThat(client.call("XGROUP", "CREATE", "room", "readers", "0")).isEqualTo("+OK\r\n");
            client.send("XREADGROUP GROUP readers me COUNT 9000 STREAMS room >\r\n");
            assertThat(client.reply()).startsWith("*1\r\n");
            client.send(all("XACK", events + 2, i -> i == 0 ? "room" : i == 1 ? "readers" : "1-" + (i - 1)));
            assertThat(client.reply()).isEqualTo(":9000\r\n");
            client.send(all("XDEL", events, i -> i == 0 ? "room" : "1-" + i));
            assertThat(client.reply()).isEqualTo(":" + (events - 1) + "\r\n");
            client.send(all("XDEL", events, i -> i == 0 ? "room" : i == events - 1 ? "none" : "1-10000"));
            assertThat(client.reply()).startsWith("-");
            assertThat(client.call("XLEN", "room")).isEqualTo(":1\r\n");
        }
    }

    @Test
    void failedMgetReleasesItsPartialReplyBuffers() throws IOException {
        int keys = 2_000;
        String value = "x".repeat(1_000);
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            client.send(all("MSET", 2 * keys, i -> i % 2 == 0 ? "key" + i / 2 : value));
            assertThat(client.reply()).isEqualTo("+OK\r\n");
            String refused = all("MGET", keys + 1, i -> i < keys ? "key" + i : "k".repeat(70_000));
            long before = 0;
            for (int i = 0; i < 60; i++) {
                if (i == 10) {
                    before = RespTestServer.allocatedBufferBytes();
                }
                client.send(refused);
                assertThat(client.reply()).startsWith("-");
            }
            // Each would leave two megabytes behind.
            assertThat(RespTestServer.allocatedBufferBytes() - before).isLessThan(50L << 20);
        }
    }

    @Test
    void singleQueueReceiveCommandCanReturn15000Messages() throws IOException {
        int messages = 20_000;
        try (RawRespConnection client = new RawRespConnection(server.port())) {
            assertThat(client.call("QCREATE", "jobs")).isEqualTo("+OK\r\n");
            assertThat(client.call("QRECEIVE", "jobs", "me", "COUNT", "100000")).isEqualTo("*-1\r\n");
            for (int i = 0; i < messages; i += 1000) {
                client.send(RawRespConnection.encode(List.of("QPUBLISH", "jobs", "job"))
                        .repeat(1000));
                for (int j = 0; j < 1000; j++) {
                    assertThat(client.reply()).startsWith("$");
                }
            }
            client.send("QRECEIVE jobs me COUNT 15000\r\nQRECEIVE jobs me COUNT 15000\r\n");
            assertThat(client.reply()).startsWith("*15000\r\n*6\r\n");
            assertThat(client.reply()).startsWith("*5000\r\n*6\r\n");
            assertThat(client.call("QRECEIVE", "none", "me", "COUNT", "100000")).startsWith("-");
        }
    }
}
