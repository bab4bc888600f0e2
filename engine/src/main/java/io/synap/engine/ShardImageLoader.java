package io.synap.engine;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.kv.KeySpace;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.engine.kv.ValuePatch;
import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;

/**
 * Loads a snapshot (an image) into an empty shard. An image is a sequence of items in native memory, each an 8-byte key
 * version followed by an encoded operation. The {@code long} values {@code operation}, {@code item}, {@code key} and
 * {@code value} are addresses. Confined to the shard's lock.
 */
final class ShardImageLoader {
    /** Finds the store that restores the items of a type. */
    @FunctionalInterface
    interface StoreLookup {
        DataTypeStore apply(byte type);
    }

    private static final int VERSION_BYTES = 8;

    private final int shardIndex;
    private final ShardDatabases databases;
    private final StoreLookup stores;
    private final ShardMigrationState migration;
    private final ShardIncarnation incarnation;
    private final ValuePatch valuePatch = new ValuePatch();

    ShardImageLoader(
            int shardIndex,
            ShardDatabases databases,
            StoreLookup stores,
            ShardMigrationState migration,
            ShardIncarnation incarnation) {
        this.incarnation = incarnation;
        this.migration = migration;
        this.shardIndex = shardIndex;
        this.databases = databases;
        this.stores = stores;
    }

    /**
     * Loads the items in a memory range, which must end at an item boundary.
     *
     * @param time the shard's time
     * @param isMigration whether the items come from another shard group; its system records (such as users) and
     *     its record of shard ownership are skipped
     */
    void loadItems(long address, long length, long time, boolean isMigration) {
        long cursor = address;
        long end = address + length;
        while (cursor < end) {
            long operation = cursor + VERSION_BYTES;
            check(end - operation >= EncodedOperation.HEADER_BYTES, "an item is truncated");
            int flags = EncodedOperation.flags(operation);
            int valueLength = EncodedOperation.valueLength(operation);
            long bytes =
                    EncodedOperation.prefixLength(flags) + (long) EncodedOperation.keyLength(operation) + valueLength;
            check(valueLength >= 0 && bytes <= end - operation, "an item is truncated");
            check(EncodedOperation.database(operation) < EncodedOperation.DATABASES, "a database is out of range");
            byte type = EncodedOperation.type(operation);
            if (type == OperationType.SET || type == OperationType.PACKED_ITEM || type == OperationType.TREE_ITEM) {
                check((flags & ~OperationFlags.HAS_DEADLINE) == 0, "an item is not a plain SET");
                loadKey(RawMemory.getLong(cursor), operation, time);
            } else if (type == OperationType.INCARNATION_ITEM) {
                incarnation.restore(operation);
            } else if (OperationType.isMigrationType(type)) {
                check(OperationType.isImageItem(type), "an item has the unknown type " + type);
                if (!isMigration) {
                    migration.restoreItem(operation);
                }
            } else if (!isMigration || !OperationType.isSystemRecordType(type)) {
                loadNonKeyItem(operation, (int) bytes);
            }
            cursor = operation + bytes;
        }
    }

    /** Restores a string (SET), a small collection (PACKED_ITEM) or one part of a large collection (TREE_ITEM). */
    private void loadKey(long version, long operation, long time) {
        long key = EncodedOperation.keyAddress(operation);
        int keyLength = EncodedOperation.keyLength(operation);
        long deadline = EncodedOperation.deadline(operation);
        boolean hasDeadline = EncodedOperation.hasFlag(operation, OperationFlags.HAS_DEADLINE);
        check(HashSlots.shardOf(key, keyLength) == shardIndex, "a key belongs to another shard");
        check(version > 0 && version >>> Incarnations.NUMBER_BITS == 0, "a version is out of range");
        check(!hasDeadline || deadline > 0, "a deadline is out of range");
        KeySpace keys = databases.get(EncodedOperation.database(operation)).keys;
        long hash = keys.table.hashOf(key, keyLength);
        long slot = keys.table.slotOf(hash, key, keyLength);
        byte type = EncodedOperation.type(operation);
        if (type == OperationType.TREE_ITEM) {
            // A large collection spans several items. The first must not find the key (slot 0); later ones must find it
            // with the same version.
            boolean isFirstPart =
                    (CollectionOperationWriter.options(operation) & CollectionOperationWriter.REPLACE) != 0;
            check(
                    isFirstPart ? slot == 0 : slot != 0 && KeyValueEntry.version(KeySpace.entryAt(slot)) == version,
                    "the parts of a collection are not in order");
            keys.collectionExecutor().restoreChunk(operation, hash, slot, version, time);
            return;
        }
        check(slot == 0, "a key occurs twice");
        long value = EncodedOperation.valueAddress(operation);
        int length = EncodedOperation.valueLength(operation);
        // The last byte of a packed (small) collection holds its encoding flags.
        ValuePatch content = type == OperationType.SET
                ? valuePatch.replacing(value, length)
                : valuePatch.collection(
                        RawMemory.getUnsignedByte(value + length - 1), value, length - 1, /* inPlace= */ false);
        var _ = keys.store(hash, 0, key, keyLength, version, deadline, content, time);
    }

    private void loadNonKeyItem(long item, int length) {
        byte type = EncodedOperation.type(item);
        check(OperationType.isImageItem(type), "an item has the unknown type " + type);
        // Idempotency sessions are exempt from this check: a session is stored in every shard where it has executed an
        // operation, wherever its ID hashes to.
        check(
                type == OperationType.SESSION_ITEM
                        || HashSlots.shardOf(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item))
                                == shardIndex,
                "a name belongs to another shard");
        stores.apply(type).restore(item, length);
    }

    private void check(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalStateException("image of shard " + shardIndex + ": " + problem);
        }
    }
}
