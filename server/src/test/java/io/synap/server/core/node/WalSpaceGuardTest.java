package io.synap.server.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.LogCapacity;
import io.synap.replication.log.WalOptions;
import io.synap.replication.log.WriteAheadLog;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import io.synap.server.data.feed.BlockingFsyncFileStore;
import java.io.Closeable;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A writer that is faster than the disk and does not check for space is refused; the server continues. */
final class WalSpaceGuardTest {
    private static final int OPERATIONS = 100_000;
    private static final int EXTERNAL_BYTES = 1 << 20;

    @TempDir
    Path folder;

    private NodePersistence open(StorageEngine engine, FileStore files) throws IOException {
        WalOptions log = new WalOptions(FsyncPolicy.ALWAYS, 1 << 20, 64 << 10, 8, EXTERNAL_BYTES, 4L << 20, 1000);
        PersistenceOptions options = new PersistenceOptions(log, SnapshotOptions.defaults(), 1);
        return NodePersistence.open(folder, options, files, engine, Clock.systemUTC(), new SecureRandom());
    }

    private static StorageEngine engine() {
        return new StorageEngine(new EngineOptions(42, LruLfuMode.LRU, 1 << 20));
    }

    private static DataNode node(StorageEngine engine, NodePersistence persistence) {
        DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
        return new DataNode(engine, persistence.log(), budget, Clock.systemUTC(), new SplittableRandom(1));
    }

    /** Large records may fill the memory outside the ring buffer; small records do not use that memory. */
    @Test
    void smallWritesSucceedWhileTheLargeRecordBufferIsFull() throws IOException {
        BlockingFsyncFileStore files = new BlockingFsyncFileStore();
        try (StorageEngine engine = engine();
                NodePersistence persistence = open(engine, files);
                Closeable _ = files::release) {
            ShardAccessor access = node(engine, persistence).newAccessor();
            OperationBatch batch = new OperationBatch();
            batch.add(new KvOperation.Append(Bytes.utf8("large"), Bytes.of(new byte[EXTERNAL_BYTES])));
            batch.add(new KvOperation.Append(Bytes.utf8("small"), Bytes.of(new byte[100])));
            batch.add(new KvOperation.Append(Bytes.utf8("first"), Bytes.of(new byte[1])));
            files.hold();
            // The writer takes one record, and then waits for its fsync.
            access.write(batch.operation(2), ShardAccessor.noSink());
            access.endBatch();
            Eventually.until(() -> persistence.log().written() > 0);
            while (access.hasLogSpace(EXTERNAL_BYTES)) {
                access.write(batch.operation(0), ShardAccessor.noSink());
            }
            for (int i = 1; i <= 1000; i++) {
                assertThat(access.write(batch.operation(1), ShardAccessor.noSink())
                                .number())
                        .isEqualTo(100L * i);
            }
            assertThat(access.hasLogSpace(EXTERNAL_BYTES)).isFalse();
        }
    }

    @Test
    void whenWalIsNearlyFullNoOpWriteIsRecordedForDeduplicationOnlyIfItIsARetry() throws IOException {
        try (StorageEngine engine = engine();
                NodePersistence persistence = open(engine, new DiskFileStore())) {
            WriteAheadLog full = (WriteAheadLog) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {WriteAheadLog.class},
                    (_, method, arguments) -> method.getName().equals("capacity")
                            ? LogCapacity.REMOVALS_ONLY
                            : method.invoke(persistence.log(), arguments));
            DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
            LateAttemptGuard guard = new DataNode(engine, full, budget, Clock.systemUTC(), new SplittableRandom(1))
                    .newAccessor()
                    .lateAttempts();
            IdempotencySequencer session = new IdempotencySequencer(new IdempotencySessionId(1, 1), 1, 1);

            assertThat(guard.remembersNoOps(session)).isFalse();
            session.markRetry();
            assertThat(guard.remembersNoOps(session)).isTrue();
        }
    }

    @Test
    void writerDoesNotBusyWaitForSpaceInAFailedLog() throws IOException {
        try (StorageEngine engine = engine();
                NodePersistence persistence = open(engine, new DiskFileStore())) {
            WriteAheadLog failed = (WriteAheadLog) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {WriteAheadLog.class},
                    (_, method, arguments) ->
                            method.getName().equals("failed") ? true : method.invoke(persistence.log(), arguments));
            DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
            ShardAccessor access =
                    new DataNode(engine, failed, budget, Clock.systemUTC(), new SplittableRandom(1)).newAccessor();
            CompletableFuture<Long> retryNanos = new CompletableFuture<>();
            Runnable retry = () -> retryNanos.complete(System.nanoTime());
            long startNanos = System.nanoTime();

            access.whenLogSpace(retry);

            Eventually.until(retryNanos::isDone);
            assertThat(Duration.ofNanos(retryNanos.join() - startNanos)).isGreaterThan(Duration.ofMillis(20));
        }
    }

    @Test
    void writingFasterThanTheWalCanFlushLosesNoAcceptedWrite() throws IOException {
        long written = 0;
        try (StorageEngine engine = engine();
                NodePersistence persistence = open(engine, new DiskFileStore())) {
            DataNode node = node(engine, persistence);
            ShardAccessor access = node.newAccessor();
            OperationBatch batch = new OperationBatch();
            assertThat(access.hasLogSpace(100)).isTrue();
            for (int i = 0; i < OPERATIONS; i++) {
                batch.clear();
                batch.add(new KvOperation.Append(Bytes.utf8("key"), Bytes.utf8("x")));
                batch.add(new KvOperation.Append(Bytes.utf8("k" + i % 100), Bytes.of(new byte[100])));
                try {
                    assertThat(access.batches().writeAll(batch, 0)).isTrue();
                    written++;
                } catch (SynapException e) {
                    assertThat(e.code()).isEqualTo(ErrorCode.OVERLOADED);
                }
            }
            assertThat(node.failure()).isNull();
            assertThat(written).isPositive();
        }
        try (StorageEngine engine = engine();
                NodePersistence persistence = open(engine, new DiskFileStore())) {
            DataNode node = node(engine, persistence);
            ShardAccessor access = node.newAccessor();
            OperationBatch batch = new OperationBatch();
            batch.add(new KvOperation.Append(Bytes.utf8("key"), Bytes.EMPTY));
            assertThat(access.write(batch.operation(0), ShardAccessor.noSink()).number())
                    .isEqualTo(written);
        }
    }
}
