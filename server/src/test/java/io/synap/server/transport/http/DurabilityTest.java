package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.StorageEngine;
import io.synap.protocol.HashSlots;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import io.synap.server.transport.mcp.McpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replies wait for the fsync when it is requested, and writes wait for log capacity. */
final class DurabilityTest {
    @TempDir
    Path folder;

    private NodePersistence open(FsyncPolicy fsync, StorageEngine engine) throws Exception {
        // The smallest ring there can be, and a sync that comes of its own only after the test.
        WalOptions log = new WalOptions(fsync, 1 << 15, 2048, 8, 64 * 1024, 1 << 20, 600_000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        return NodePersistence.open(folder, options, new DiskFileStore(), engine, Clock.systemUTC(), new Random(1));
    }

    @Test
    void writeWithFsyncDurabilityIsSyncedBeforeTheResponse() throws Exception {
        StorageEngine engine = HttpServerFixture.newEngine();
        NodePersistence kept = open(FsyncPolicy.EVERYSEC, engine);
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, false)) {
            for (int i = 0; i < 20; i++) {
                assertThat(server.send("PUT /api/v1/kv/a" + i, "v").statusCode())
                        .isEqualTo(201);
                String how = i % 2 == 0 ? "?durability=fsync" : "";
                String header = i % 2 == 0 ? "default" : "fsync";
                String name = i % 2 == 0 ? "x-other" : "x-synap-durability";
                assertThat(server.send("PUT /api/v1/kv/b" + i + how, "v", name, header)
                                .statusCode())
                        .isEqualTo(201);
                assertThat(kept.log().synced())
                        .isGreaterThanOrEqualTo(kept.log().appended());
            }
        }
    }

    @Test
    void requestWithFsyncDurabilityDelaysOnlyTheRepliesOfItsOwnConnection() throws Exception {
        PausableFsyncFiles syncs = new PausableFsyncFiles();
        StorageEngine engine = HttpServerFixture.newEngine();
        WalOptions log = new WalOptions(FsyncPolicy.OS, 16 << 20, 64 << 10, 12, 64 << 20, 4 << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        NodePersistence kept =
                NodePersistence.open(folder, options, syncs.files(), engine, Clock.systemUTC(), new Random(1));
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, false);
                RawWebSocketClient durable = RawWebSocketClient.open(server, "/ws")) {
            syncs.hold();
            try {
                durable.text(
                        "{'command':'kv.set','request_id':'1','durability':'fsync','payload':{'key':'a','value':'v'}}"
                                .replace('\'', '"'));
                Eventually.until(() -> kept.log().written() > 0);
                durable.command("kv.set", "{'key':'b','value':'v'}");
                assertThat(server.send("PUT /api/v1/kv/c", "v").statusCode()).isEqualTo(201);
            } finally {
                syncs.release();
            }
            assertThat(durable.readText()).contains("'request_id':'1'");
            assertThat(kept.log().synced()).isPositive();
            assertThat(durable.readText()).contains("'request_id':'kv.set'");
        }
    }

    @Test
    void fsyncAlwaysSyncsEveryWriteBeforeTheResponse() throws Exception {
        StorageEngine engine = HttpServerFixture.newEngine();
        NodePersistence kept = open(FsyncPolicy.ALWAYS, engine);
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, true)) {
            for (int i = 0; i < 20; i++) {
                assertThat(server.send("PUT /api/v1/kv/k", "v" + i).statusCode())
                        .isIn(200, 201);
                assertThat(kept.log().synced())
                        .isGreaterThanOrEqualTo(kept.log().appended());
                assertThat(server.ask("GET /api/v1/kv/k", "")).contains("'value':'v" + i + "'");
            }
        }
    }

    @Test
    void mcpWriteToolRespondsOnlyAfterFsync() throws Exception {
        PausableFsyncFiles syncs = new PausableFsyncFiles();
        StorageEngine engine = HttpServerFixture.newEngine();
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 16 << 20, 64 << 10, 12, 64 << 20, 4 << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        NodePersistence kept =
                NodePersistence.open(folder, options, syncs.files(), engine, Clock.systemUTC(), new Random(1));
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, true)) {
            McpClient mcp = McpClient.at(server.port());
            mcp.call("key_set", "key", "b", "value", "synced");
            syncs.hold();
            Future<?> write;
            try {
                write = mcp.send(
                        "tools/call", Map.of("name", "key_set", "arguments", Map.of("key", "a", "value", "v")));
                Eventually.until(() -> kept.log().appended() > kept.log().synced());
                IntStream.range(0, 10).forEach(_ -> mcp.call("key_get", "key", "b"));
                assertThat(write).isNotDone();
            } finally {
                syncs.release();
            }
            assertThat(write.get().toString()).contains("\"isError\":false");
        }
    }

    /** Another reply on the same event loop must not consume the fsync barrier of the first chunk of a long reply. */
    @Test
    void noChunkOfALongReplyIsSentBeforeFsync() throws Exception {
        PausableFsyncFiles syncs = new PausableFsyncFiles();
        StorageEngine engine = HttpServerFixture.newEngine();
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 16 << 20, 64 << 10, 12, 64 << 20, 4 << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        NodePersistence kept =
                NodePersistence.open(folder, options, syncs.files(), engine, Clock.systemUTC(), new Random(1));
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, true);
                RawWebSocketClient writer = RawWebSocketClient.open(server, "/ws");
                RawWebSocketClient reader = RawWebSocketClient.open(server, "/ws")) {
            // The listing begins with the shard of these keys, and its last slice reads only other shards.
            String tag = IntStream.iterate(0, number -> number + 1)
                    .mapToObj(number -> "{" + number + "}")
                    .filter(each -> HashSlots.shardOf(each.getBytes(StandardCharsets.UTF_8)) == 0)
                    .findFirst()
                    .orElseThrow();
            for (int batch = 0; batch < 12; batch++) {
                String pairs = IntStream.range(100 * batch, 100 * (batch + 1))
                        .mapToObj(number -> "'" + tag + number + "x".repeat(600) + "':'v'")
                        .collect(Collectors.joining(","));
                writer.command("kv.mset", "{'pairs':{" + pairs + "}}");
                assertThat(writer.readText()).contains("'success':true");
            }
            syncs.hold();
            try {
                writer.command("kv.set", "{'key':'" + tag + "unsynced','value':'v'}");
                Eventually.until(() -> kept.log().appended() > kept.log().synced());
                reader.commands("kv.keys", "{}", "kv.get", "{'key':'absent'}");
                assertThat(reader.readText()).contains("'request_id':'kv.get'");
            } finally {
                syncs.release();
            }
            assertThat(reader.readText()).contains("unsynced");
        }
    }

    @Test
    void concurrentWritesWaitWhileTheWalBufferIsFullAndNoneIsLost() throws Exception {
        StorageEngine engine = HttpServerFixture.newEngine();
        NodePersistence kept = open(FsyncPolicy.OS, engine);
        int writers = 16;
        int each = 60;
        try (HttpServerFixture server = new HttpServerFixture(HttpServerFixture.LIMITS, engine, kept, false)) {
            byte[] large = new byte[40_000];
            List<Future<?>> running = new ArrayList<>();
            try (ExecutorService pool = Executors.newFixedThreadPool(writers)) {
                for (int writer = 0; writer < writers; writer++) {
                    String prefix = "PUT /api/v1/kv/w" + writer + ":";
                    running.add(pool.submit(() -> IntStream.range(0, each)
                            .forEach(i -> assertThat(
                                            server.send(prefix + i, large).statusCode())
                                    .isEqualTo(201))));
                }
                for (Future<?> one : running) {
                    one.get();
                }
            }
            assertThat(server.ask("POST /api/v1/command", "{'command':'kv.dbsize'}"))
                    .contains("{'size':" + writers * each + "}");
            List<String> names = IntStream.range(0, writers * each)
                    .mapToObj(i -> "'w" + i / each + ":" + i % each + "'")
                    .toList();
            assertThat(server.ask("POST /api/v1/kv/mdel", "{'keys':" + names + "}"))
                    .isEqualTo("200 {'deleted':" + writers * each + "}");
        }
    }
}
