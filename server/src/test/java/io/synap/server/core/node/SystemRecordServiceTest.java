package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.data.feed.BlockingFsyncFileStore;
import io.synap.server.data.script.FunctionLibraryStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SystemRecordServiceTest {
    private static final Bytes ONE = Bytes.utf8("one");
    private static final Bytes TWO = Bytes.utf8("two");

    @TempDir
    Path folder;

    private final BlockingFsyncFileStore files = new BlockingFsyncFileStore();

    /** A node that syncs each write. Closed by one thread. */
    private record Server(StorageEngine engine, NodePersistence persistence, DataNode node) implements Closeable {
        static Server open(Path folder, FileStore files) throws IOException {
            StorageEngine engine = new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
            WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 1 << 20, 64 << 10, 8, 1 << 20, 4L << 20, 1000);
            PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
            NodePersistence persistence =
                    NodePersistence.open(folder, options, files, engine, Clock.systemUTC(), new SecureRandom());
            DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.ALLKEYS_LRU);
            DataNode node = new DataNode(engine, persistence.log(), budget, Clock.systemUTC(), new SplittableRandom(1));
            return new Server(engine, persistence, node);
        }

        SystemRecordService records() {
            return node.records();
        }

        @Override
        public void close() throws IOException {
            node.records().close();
            try (engine) {
                persistence.close();
            }
        }
    }

    private static long join(CompletionStage<Long> write) {
        return write.toCompletableFuture().orTimeout(20, TimeUnit.SECONDS).join();
    }

    private static void assertRefused(CompletionStage<Long> write, ErrorCode code) {
        assertThatThrownBy(() -> join(write))
                .hasCauseInstanceOf(SynapException.class)
                .cause()
                .extracting("code")
                .isEqualTo(code);
    }

    @Test
    void committedLibraryChangeSucceedsAlthoughItsCleanupIsRefused() throws IOException {
        try (Server server = Server.open(folder, files)) {
            FunctionLibraryStore libraries = new FunctionLibraryStore(server.records());
            // Slot 1 is active, and has one chunk.
            join(server.records().put("functions/1/0", Bytes.EMPTY, 0));
            join(server.records().put("functions", Bytes.of(new byte[] {1, 1}), 0));
            server.records().onChange(name -> {
                if (name.equals("functions")) {
                    server.node().changeRole(ReplicationRole.REPLICA);
                }
            });

            assertThat(libraries.enqueueChange(RequestEffects.NONE, 0, _ -> {})).succeedsWithin(20, TimeUnit.SECONDS);
            assertThat(server.records().get("functions/1/0")).isNotNull();
        }
    }

    @Test
    void systemRecordsSurviveFlushallAndRestartFromASnapshot() throws IOException {
        long version;
        try (Server server = Server.open(folder, files)) {
            join(server.records().put("user/ann", ONE, 0));
            var _ = server.persistence().snapshots().requestSnapshot().join();
            version = join(server.records().put("user/bob", TWO, 0));
            join(server.records().put("user/eve", TWO, 0));
            join(server.records().remove("user/eve", SystemRecordService.ANY_VERSION));
            ShardAccessor access = server.node().newAccessor();
            OperationBatch flush = new OperationBatch();
            flush.add(new KvOperation.Flush());
            access.batches().flushAll(flush.operation(0));
            access.endBatch();
        }
        try (Server server = Server.open(folder, files)) {
            assertThat(server.records().all()).containsOnlyKeys("user/ann", "user/bob");
            SystemRecordState bob = Objects.requireNonNull(server.records().get("user/bob"));
            assertThat(bob.value()).isEqualTo(TWO);
            assertThat(bob.version()).isEqualTo(version);
            assertThat(join(server.records().put("user/bob", ONE, version))).isGreaterThan(version);
        }
    }

    @Test
    void writeWithAStaleVersionIsRejected() throws IOException {
        try (Server server = Server.open(folder, files)) {
            SystemRecordService records = server.records();
            long read = join(records.put("user/ann", ONE, 0));
            join(records.put("user/ann", TWO, read));
            assertRefused(records.put("user/ann", ONE, read), ErrorCode.VERSION_MISMATCH);
            assertRefused(records.put("user/ann", ONE, 0), ErrorCode.VERSION_MISMATCH);
            assertRefused(records.remove("user/ann", read), ErrorCode.VERSION_MISMATCH);
            assertThat(Objects.requireNonNull(records.get("user/ann")).value()).isEqualTo(TWO);
        }
    }

    @Test
    void writeCompletesOnlyAfterFsync() throws IOException {
        try (Server server = Server.open(folder, files);
                Closeable _ = files::release) {
            files.hold();
            CompletableFuture<Long> write =
                    server.records().put("user/ann", ONE, 0).toCompletableFuture();
            Eventually.until(() -> server.records().get("user/ann") != null);
            assertThat(write).isNotDone();
            files.release();
            assertThat(join(write)).isPositive();
        }
    }

    @Test
    void listenersAreNotifiedBeforeTheWriteCompletes() throws IOException {
        try (Server server = Server.open(folder, files)) {
            List<String> changed = new CopyOnWriteArrayList<>();
            server.records().onChange(changed::add);
            join(server.records().put("user/ann", ONE, 0));
            assertThat(changed).containsExactly("user/ann");
            join(server.records().remove("user/ann", SystemRecordService.ANY_VERSION));
            assertThat(changed).containsExactly("user/ann", "user/ann");
        }
    }

    @Test
    void sizeLimitRejectsNewRecordsButAllowsUpdates() throws IOException {
        try (Server server = Server.open(folder, files)) {
            SystemRecordService records = server.records();
            Bytes large = Bytes.of(new byte[SystemRecordService.VALUE_BYTES_MAX]);
            int count = (int) (SystemRecordService.BYTES_MAX / SystemRecordService.VALUE_BYTES_MAX) - 1;
            for (int i = 0; i < count; i++) {
                join(records.put("user/" + i, large, 0));
            }
            assertRefused(records.put("user/last", large, 0), ErrorCode.LIMIT_REACHED);
            assertThat(join(records.put("user/0", large, SystemRecordService.ANY_VERSION)))
                    .isPositive();
            assertThatThrownBy(
                            () -> records.put("user/0", Bytes.of(new byte[SystemRecordService.VALUE_BYTES_MAX + 1]), 0))
                    .isInstanceOf(SynapException.class);
        }
    }
}
