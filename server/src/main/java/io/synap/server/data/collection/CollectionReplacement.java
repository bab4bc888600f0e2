package io.synap.server.data.collection;

import io.synap.engine.kv.StagedCollection;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Builds, in time slices, the write operation that replaces a key with a collection, as SUNIONSTORE does. Confined to
 * its command, which must close it.
 *
 * <p>Each step encodes a chunk of items. A large collection is also <em>staged</em>: built in advance as a
 * {@link StagedCollection} that no key refers to yet, so that the final write need not insert every item under the
 * shard lock. Staging is abandoned if the memory budget for results runs low or a script holds the shard; the final
 * write then inserts the items itself.
 */
public final class CollectionReplacement implements AutoCloseable {
    /** Smaller collections are not staged, because their items can be inserted within one time slice. */
    public static final int STAGED_ITEMS_MIN = 2048;

    private static final int CHUNK_BYTES = 64 * 1024;

    /** The items, in order. */
    public interface Items {
        /** Adds the next item to an operation. */
        void addNext(CollectionOperationWriter out);
    }

    /**
     * The destination key and the type of its collection.
     *
     * @param deadline the key's expiry time; 0 for none
     * @param options the option flags of {@link CollectionOperationWriter#beginReplace}
     */
    public record Target(int database, NativeRange key, ValueType type, int options, long deadline) {}

    private final ShardAccessor accessor;
    private final CollectionOperationWriter writer;
    private final LargeOperationBuilder operation;
    private final Target target;
    private final long count;
    private final Items items;
    private long addedItems;
    private boolean isComplete;
    private boolean isStaging;
    private @Nullable StagedCollection staged;
    private long stagedBytes;

    /** @param writer a shared writer, which other commands may use between the steps */
    public CollectionReplacement(
            ShardAccessor accessor, CollectionOperationWriter writer, Target target, long count, Items items) {
        this.accessor = accessor;
        this.writer = writer;
        this.operation = new LargeOperationBuilder(accessor, writer);
        this.target = target;
        this.count = count;
        this.items = items;
        this.isStaging = count >= STAGED_ITEMS_MIN;
    }

    public long count() {
        return count;
    }

    /**
     * Prepares some items, and returns whether all are prepared.
     *
     * @throws SynapException LIMIT_REACHED; or as {@link ShardAccessor#begin}
     */
    public boolean step() {
        if (isComplete) {
            return true;
        }
        if (isStaging) {
            stageNextChunk();
        } else {
            var _ = encodeNextChunk();
        }
        isComplete = addedItems == count;
        return isComplete;
    }

    /** Appends the next items to the operation, and returns the address of the encoded chunk. */
    private long encodeNextChunk() {
        NativeRange key = target.key();
        var _ = writer.beginReplace(target.type(), key.address(), key.length(), target.options(), target.deadline());
        long end = Math.min(count, addedItems + ResumableCommand.ITEMS_PER_STEP);
        for (; addedItems < end && writer.itemBytes() < CHUNK_BYTES; addedItems++) {
            items.addNext(writer);
        }
        long chunk = writer.end();
        operation.append(chunk);
        return chunk;
    }

    private void stageNextChunk() {
        int shard = HashSlots.shardOf(target.key().address(), target.key().length());
        try {
            accessor.begin(1L << shard);
        } catch (ShardBusyException e) {
            // Continues without staging. Restarting the command instead would let frequent long scripts starve it.
            stopStaging();
            return;
        }
        try {
            if (staged == null) {
                staged = accessor.shard(shard).databases().stage(target.database(), target.type());
            }
            staged.add(encodeNextChunk());
            if (OffHeapMemberBuffer.tryReserve(staged.bytes() - stagedBytes)) {
                stagedBytes = staged.bytes();
            } else {
                stopStaging();
            }
        } finally {
            accessor.commit();
        }
    }

    /**
     * Passes the address of the complete operation to {@code write}. The caller must be in a shard transaction that
     * locks the key's shard, and must end it before {@link #close}, because the transaction borrows this object's
     * buffer.
     */
    public void write(LongConsumer write) {
        long encoded = operation.build();
        accessor.transaction().setZeroCopyRange(encoded, EncodedOperation.length(encoded));
        if (staged == null) {
            write.accept(encoded);
        } else {
            staged.offerTo(() -> write.accept(encoded));
        }
    }

    private void stopStaging() {
        if (staged != null) {
            staged.close();
        }
        OffHeapMemberBuffer.release(stagedBytes);
        staged = null;
        stagedBytes = 0;
        isStaging = false;
    }

    @Override
    public void close() {
        stopStaging();
        operation.close();
    }
}
