package io.synap.server.data.collection;

import io.synap.engine.kv.StagedCollection;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.transport.resp.ResumableCommand;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The operation that replaces a key with a collection, prepared in steps. Confined to its command, which must close it.
 *
 * <p>Each step encodes some items. Those of a large collection also go into a {@link StagedCollection}, so that the write only has to log
 * the operation. If the memory for results has no capacity for that, or a script holds the shard, the write inserts the items.
 */
public final class CollectionReplacement implements AutoCloseable {
    /** Fewer items are inserted within a time slice. */
    public static final int STAGED_ITEMS_MIN = 2048;

    private static final int PIECE_BYTES = 64 * 1024;

    /** The items, in order. */
    public interface Items {
        /** Adds the next item to an operation. */
        void addNext(CollectionOperationWriter out);
    }

    /**
     * The key and what it will hold.
     *
     * @param deadline of the key; 0 for none
     * @param options of {@link CollectionOperationWriter#replace}
     */
    public record Target(int database, NativeRange key, ValueType type, int options, long deadline) {}

    private final ShardAccessor access;
    private final CollectionOperationWriter writer;
    private final LargeOperationBuilder operation;
    private final Target target;
    private final long count;
    private final Items items;
    private long added;
    private boolean isComplete;
    private boolean stages;
    private @Nullable StagedCollection staged;
    private long stagedBytes;

    /** @param writer may be used by others between the steps */
    public CollectionReplacement(
            ShardAccessor access, CollectionOperationWriter writer, Target target, long count, Items items) {
        this.access = access;
        this.writer = writer;
        this.operation = new LargeOperationBuilder(access, writer);
        this.target = target;
        this.count = count;
        this.items = items;
        this.stages = count >= STAGED_ITEMS_MIN;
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
        if (stages) {
            stageNextPiece();
        } else {
            var _ = nextPiece();
        }
        isComplete = added == count;
        return isComplete;
    }

    private long nextPiece() {
        NativeRange key = target.key();
        var _ = writer.replace(target.type(), key.address(), key.length(), target.options(), target.deadline());
        long end = Math.min(count, added + ResumableCommand.ITEMS);
        for (; added < end && writer.itemBytes() < PIECE_BYTES; added++) {
            items.addNext(writer);
        }
        long piece = writer.end();
        operation.append(piece);
        return piece;
    }

    private void stageNextPiece() {
        int shard = HashSlots.shardOf(target.key().address(), target.key().length());
        try {
            access.begin(1L << shard);
        } catch (ShardBusyException held) {
            // Otherwise the command would start again, and frequent long scripts would starve it.
            stopStaging();
            return;
        }
        try {
            if (staged == null) {
                staged = access.shard(shard).databases().stage(target.database(), target.type());
            }
            staged.add(nextPiece());
            if (OffHeapMemberBuffer.tryReserve(staged.bytes() - stagedBytes)) {
                stagedBytes = staged.bytes();
            } else {
                stopStaging();
            }
        } finally {
            access.commit();
        }
    }

    /** Passes the complete operation to a write, in a shard transaction that holds the key's shard and ends before {@link #close}. */
    public void write(LongConsumer write) {
        long whole = operation.whole();
        access.transaction().borrow(whole, EncodedOperation.length(whole));
        if (staged == null) {
            write.accept(whole);
        } else {
            staged.offerTo(() -> write.accept(whole));
        }
    }

    private void stopStaging() {
        if (staged != null) {
            staged.close();
        }
        OffHeapMemberBuffer.release(stagedBytes);
        staged = null;
        stagedBytes = 0;
        stages = false;
    }

    @Override
    public void close() {
        stopStaging();
        operation.close();
    }
}
