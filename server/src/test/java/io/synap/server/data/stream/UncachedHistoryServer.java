package io.synap.server.data.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.HashSlots;
import io.synap.replication.tiering.DiskHistoryFileStore;
import io.synap.replication.tiering.HistoryFileStoreOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.RespClient;
import io.synap.server.testkit.TestCluster;
import io.synap.server.testkit.TestHttpClient;
import io.synap.server.testkit.TestRequest;
import io.synap.server.testkit.TestServer;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server whose history has no cache, so that each read of sealed events misses. The event with offset n of {@link #fill} has the id
 * n+1, and {@link #value}. JSON is written with ' for ".
 */
public final class UncachedHistoryServer implements AutoCloseable {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final int REPLY_MILLIS_MAX = 30_000;

    final TestServer server;
    private final TestHttpClient http = new TestHttpClient();
    private final List<AutoCloseable> clients = new CopyOnWriteArrayList<>();
    private final RespClient redis;

    UncachedHistoryServer(Path folder, String... settings) throws IOException {
        server = TestServer.start(Stream.concat(
                        Stream.of("persistence.dir=" + folder, "persistence.history.disk_reserve_bytes=1mb"),
                        Stream.of(settings))
                .toArray(String[]::new));
        dropCache(node());
        redis = connect();
    }

    public static void dropCache(DataNode node) {
        store(node).setOptions(new HistoryFileStoreOptions(0, 0));
    }

    private static DiskHistoryFileStore store(DataNode node) {
        return Objects.requireNonNull(node.history().store());
    }

    DataNode node() {
        return server.node();
    }

    DiskHistoryFileStore store() {
        return store(node());
    }

    RespClient connect() throws IOException {
        RespClient client = new RespClient(server.respPort(), REPLY_MILLIS_MAX);
        clients.add(client);
        return client;
    }

    /** Sends commands on a connection of their own, and leaves their replies to the caller. */
    RespClient send(String... commands) throws IOException {
        RespClient client = connect();
        for (String command : commands) {
            client.send(command.split(" ", -1));
        }
        client.flush();
        return client;
    }

    @Nullable
    Object call(String command) throws IOException {
        return redis.call(command.split(" ", -1));
    }

    @Nullable
    Object eval(String script) throws IOException {
        return redis.call("EVAL", script, "0");
    }

    JsonWebSocketClient socket() {
        var socket = new JsonWebSocketClient(http, server.httpPort(), "/ws", null);
        clients.add(socket);
        return socket;
    }

    /** Sends {@code METHOD path body}; the reply gets the member {@code http_status}. */
    CompletableFuture<JsonNode> request(String request) {
        String[] parts = request.replace('\'', '"').split(" ", 3);
        String body = parts.length < 3 ? "" : parts[2];
        return http.sendAsync(to(parts[1]).method(parts[0], body), BodyHandlers.ofByteArray())
                .thenApply(reply -> {
                    try {
                        return ((ObjectNode) MAPPER.readTree(reply.body())).put("http_status", reply.statusCode());
                    } catch (IOException e) {
                        throw new IllegalStateException(request, e);
                    }
                });
    }

    JsonNode ask(String request) {
        return request(request).join();
    }

    /** The lines of server-sent events. */
    Stream<String> events(String path) {
        return http.sendAsync(to(path), BodyHandlers.ofLines()).join().body();
    }

    private TestRequest to(String path) {
        return server.request("/api/v1" + path);
    }

    /** Creates a room with events of 1 KB, and waits until most of them are only on disk. */
    void fill(String room, int events) throws IOException {
        assertThat(call("SCREATE " + room + " MEMORYBYTES 1")).isEqualTo("OK");
        append(redis, room, 0, events);
        awaitSealed(node());
        Eventually.until(() -> !hasFileInMemory());
    }

    public static void append(RespClient client, String room, int from, int to) throws IOException {
        for (int offset = from; offset < to; offset++) {
            client.send("XADD", room, id(offset), "data", value(offset), "correlation_id", "c" + offset % 100);
        }
        client.flush();
        for (int offset = from; offset < to; offset++) {
            assertThat(client.receive()).isEqualTo(id(offset));
        }
    }

    static String id(long offset) {
        return offset + 1 + "-0";
    }

    public static String value(long offset) {
        return "v" + Long.toString(1_000_000 + offset).repeat(143);
    }

    /** The events of {@link #fill} in a reply of the Redis protocol. */
    static List<Object> entries(int from, int to) {
        return IntStream.range(from, to)
                .<Object>mapToObj(offset ->
                        List.of(id(offset), List.of("data", value(offset), "correlation_id", "c" + offset % 100)))
                .toList();
    }

    /** Waits until all that is due is sealed and durable. */
    public static void awaitSealed(DataNode node) {
        Eventually.until(() -> IntStream.range(0, HashSlots.SHARDS)
                        .noneMatch(shard ->
                                node.engine().shard(shard).streams().history().isSealDue())
                && store(node).unwrittenBytes() == 0);
        assertThat(node.engine().historyFiles()).isNotEmpty();
    }

    /** Whether a file can be read without the disk. Its writer releases the content shortly after the file is durable. */
    private boolean hasFileInMemory() {
        try (Arena arena = Arena.ofConfined()) {
            long target = arena.allocate(1).address();
            return node().engine().historyFiles().keySet().stream()
                    .anyMatch(fileId -> store().readIfInMemory(fileId, 0, 1, target));
        }
    }

    /** Erases the removed events from one run of the room's shard; false if none has any. */
    boolean reseal(String room) {
        ShardAccessor access = node().newAccessor();
        try {
            return node().history()
                    .sealer()
                    .reseal(TestCluster.shardOf(room), Long.MAX_VALUE, store()::isStored, access);
        } finally {
            access.endBatch();
        }
    }

    /** The files that the state refers to. */
    List<Path> files() {
        return node().engine().historyFiles().keySet().stream()
                .map(store()::path)
                .toList();
    }

    /** Lets all loads of the present files hang, as when a file is fetched from a slow member. */
    Stall stall() throws IOException {
        return new Stall(node());
    }

    public static final class Stall implements AutoCloseable {
        private final DiskHistoryFileStore store;
        private final CompletableFuture<Void> entered = new CompletableFuture<>();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private final List<Path> files = new ArrayList<>();

        public Stall(DataNode node) throws IOException {
            store = store(node);
            store.setRepairAction(_ -> {
                entered.complete(null);
                return ended;
            });
            for (Path file : node.engine().historyFiles().keySet().stream()
                    .map(store::path)
                    .toList()) {
                files.add(file);
                Files.move(file, hidden(file));
            }
        }

        private static Path hidden(Path file) {
            return file.resolveSibling("../" + file.getFileName());
        }

        /** Waits until a load hangs. */
        public void awaitLoad() {
            Eventually.until(entered::isDone);
        }

        @Override
        public void close() throws IOException {
            for (Path file : files) {
                Files.move(hidden(file), file);
            }
            files.clear();
            ended.complete(null);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            for (AutoCloseable each : clients) {
                each.close();
            }
        } catch (Exception e) {
            throw new IOException(e);
        } finally {
            http.shutdownNow();
            assertThat(server.stop()).isTrue();
        }
    }
}
