package io.synap.engine;

import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.ShardControlOperation.RetainHistoryFiles;
import io.synap.protocol.tiering.HistoryFileId;
import io.synap.protocol.tiering.HistoryFileStore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Protects the history files (on-disk segments of streams) of a shard that is migrating to this node. Until the shard's
 * streams are loaded, nothing refers to the copied files, so they would be deleted without a reservation. The
 * reservations are part of the shard's image (its snapshot). Confined to the shard's lock.
 */
final class MigrationHistoryFileHolds {
    private static final byte[] NO_NAME = {};

    private final Supplier<HistoryFileStore> store;
    private final CopyOnWriteUnitRegistry units;
    private final Set<HistoryFileId> reservedFileIds = new HashSet<>();
    private final List<Page> pages = new ArrayList<>();

    MigrationHistoryFileHolds(Supplier<HistoryFileStore> store, CopyOnWriteUnitRegistry units) {
        this.store = store;
        this.units = units;
    }

    /** A batch of reserved ids, stored as one item of a shard image. */
    private static final class Page extends CopyOnWriteUnit {
        private final List<HistoryFileId> fileIds;

        Page(List<HistoryFileId> fileIds) {
            this.fileIds = fileIds;
        }

        @Override
        protected long imageBytes() {
            return ShardImageBuffer.itemBytes(0, 0, (long) fileIds.size() * RetainHistoryFiles.FILE_ID_BYTES);
        }

        @Override
        protected void writeTo(ShardImageBuffer target) {
            ShardImageItemWriter item = target.begin(0, OperationType.HOLD_ITEM, NO_NAME);
            fileIds.forEach(fileId -> item.putLongs(fileId.high(), fileId.low()));
            target.end(item);
        }
    }

    void add(List<HistoryFileId> fileIds) {
        List<HistoryFileId> added =
                fileIds.stream().filter(reservedFileIds::add).toList();
        if (!added.isEmpty()) {
            added.forEach(store.get()::retainWeakly);
            Page page = new Page(added);
            pages.add(page);
            units.add(page);
        }
    }

    /** Registers the pages again after the shard's copy-on-write units were cleared. */
    void registerUnits() {
        pages.forEach(units::add);
    }

    void clear() {
        reservedFileIds.forEach(fileId -> store.get().releaseWeakly(fileId));
        reservedFileIds.clear();
        pages.forEach(units::beforeChange);
        pages.forEach(units::remove);
        pages.clear();
    }

    /**
     * Adds the reserved ids to a digest, independently of their order. Returns the seed unchanged if there are none.
     */
    long digest(long seed) {
        return seed
                + reservedFileIds.stream()
                        .mapToLong(fileId -> KeyHash.mix(fileId.high(), fileId.low()))
                        .sum();
    }
}
