package io.synap.server.data.feed;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.EvictionPolicy;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.replication.NodePersistence;
import io.synap.replication.PersistenceOptions;
import io.synap.replication.files.FileStore;
import io.synap.replication.log.FsyncPolicy;
import io.synap.replication.log.WalOptions;
import io.synap.replication.snapshot.SnapshotOptions;
import io.synap.server.Eventually;
import io.synap.server.core.node.DataMemoryBudget;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ExpirySweeper;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.data.kv.KvService;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/** A node with its log and its feed, and the writes of one client. Confined to one thread. */
public final class ChangeFeedFixture implements AutoCloseable {
    static final ChangeFeedFilter EVERYTHING = new ChangeFeedFilter(Set.of(), List.of(), EffectivePermissions.ALL);

    private final StorageEngine engine;
    final NodePersistence kept;
    final DataNode node;
    public final ChangeFeed feed;
    private final ShardAccessor access;
    private final KvService kvService;
    private final OperationBatch batch = new OperationBatch();

    public ChangeFeedFixture(Path folder, FileStore files, FsyncPolicy fsync, ChangeFeedLimits limits)
            throws IOException {
        engine = new StorageEngine(new EngineOptions(42, LruLfuMode.NONE, 16 << 20));
        WalOptions log = new WalOptions(fsync, 1 << 20, 32 << 10, 8, 64L << 20, 64 << 10, 5);
        PersistenceOptions options = new PersistenceOptions(log, new SnapshotOptions(Long.MAX_VALUE, 0, 0, 3), 1);
        kept = NodePersistence.open(folder, options, files, engine, Clock.systemUTC(), new SecureRandom());
        DataMemoryBudget budget = new DataMemoryBudget(engine::usedBytes, 0, EvictionPolicy.NOEVICTION);
        node = new DataNode(engine, kept.log(), budget, Clock.systemUTC(), new SplittableRandom(1));
        feed = new ChangeFeed(node, kept, limits);
        access = node.newAccessor();
        kvService = new KvService(access);
    }

    /** Time passes, as long as this is open. */
    ExpirySweeper passing() {
        return new ExpirySweeper(node, 1, 200);
    }

    public void set(String key, String value) {
        write(new KvOperation.Set(
                Bytes.utf8(key),
                Bytes.utf8(value),
                new KvOperation.Expiry.None(),
                new KvOperation.Condition.Always(),
                false));
    }

    void setFor(String key, String value, long millis) {
        write(new KvOperation.Set(
                Bytes.utf8(key),
                Bytes.utf8(value),
                new KvOperation.Expiry.At(System.currentTimeMillis() + millis),
                new KvOperation.Condition.Always(),
                false));
    }

    void write(Operation operation) {
        access.refreshClockAndBudget();
        Eventually.until(() -> access.hasLogSpace(32 << 10));
        batch.clear();
        batch.add(operation);
        access.write(batch.operation(0), ShardAccessor.noSink());
        access.endBatch();
    }

    /** What is applied reaches the log's files a moment later. */
    void awaitWritten() {
        Eventually.until(() -> kept.log().written() == kept.log().appended());
    }

    /** So that the log is trimmed. */
    public void snapshotTwice() {
        var _ = kept.snapshots().requestSnapshot().join();
        var _ = kept.snapshots().requestSnapshot().join();
    }

    long digest() {
        long digest = 0;
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            digest = 31 * digest + engine.shard(shard).digest();
        }
        return digest;
    }

    KvService kvService() {
        access.refreshClockAndBudget();
        return kvService;
    }

    void end() {
        access.endBatch();
    }

    /** All changes from a position on, page by page. */
    List<ChangeFeedEntry> readAll(ChangeFeedPosition from, ChangeFeedFilter filter) {
        List<ChangeFeedEntry> all = new ArrayList<>();
        ChangeFeedPosition at = from;
        ChangeFeedPosition end = feed.latestPosition();
        while (!end.sequences().isWithin(at.sequences())) {
            ChangeFeedPage page = page(at, filter, 100, 0);
            all.addAll(page.changes());
            at = feed.parseCursor(page.cursor());
        }
        return all;
    }

    ChangeFeedPage page(ChangeFeedPosition from, ChangeFeedFilter filter, int limit, long waitMillis) {
        return feed.read(from, filter, limit, waitMillis)
                .orTimeout(20, TimeUnit.SECONDS)
                .join();
    }

    public ShardAccessor newAccess() {
        return node.newAccessor();
    }

    @Override
    public void close() throws IOException {
        feed.close();
        try (engine) {
            kept.close();
        }
    }
}
