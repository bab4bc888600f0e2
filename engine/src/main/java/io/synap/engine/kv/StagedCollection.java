package io.synap.engine.kv;

import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.ValueType;

/**
 * The trees of a large collection, built in steps before the operation that stores it. Confined to its shard's lock, except {@link #close}.
 *
 * <p>They are no part of the state. An operation that adopts them has the same result as one that inserts its items, as it does on replay
 * and on replicas, but takes constant time.
 */
public final class StagedCollection implements AutoCloseable {
    final BTreeCollection trees;

    private final CollectionOperationExecutor executor;
    private final BTreePageAllocator pages;
    private long itemBytes;
    private long itemCount;
    private long firstFieldDeadline = Long.MAX_VALUE;

    StagedCollection(CollectionOperationExecutor executor, BTreePageAllocator pages, ValueType type) {
        this.executor = executor;
        this.pages = pages;
        this.trees = new BTreeCollection(new BTreeEditor(pages)).open(type, 0, 0);
    }

    /** Adds the items of a PUT without conditions. */
    public void add(long piece) {
        executor.forEachItem(piece, this::put);
        itemBytes += itemBytes(piece);
    }

    private static long itemBytes(long operation) {
        return EncodedOperation.valueLength(operation) - (long) CollectionOperationWriter.HEAD_BYTES;
    }

    private void put(CollectionElement item) {
        itemCount++;
        firstFieldDeadline = item.deadline == 0 ? firstFieldDeadline : Math.min(firstFieldDeadline, item.deadline);
        if (trees.type == ValueType.LIST) {
            trees.putAt(trees.count(), item, false);
        } else if (!trees.find(item)) {
            trees.put(item, false);
        }
    }

    /** The logical bytes of the trees. */
    public long bytes() {
        return BTreePage.weight(trees.members.root) + BTreePage.weight(trees.order.root);
    }

    /** Runs a write under the shard's lock. Its only operation that replaces a key must have the items that were added, in their order. */
    public void offerTo(Runnable write) {
        executor.offered = this;
        try {
            write.run();
        } finally {
            executor.offered = null;
        }
    }

    /** False if the operation would give a packed collection, meet an item twice, or skip an expired field. */
    boolean isResultOf(long operation, long now) {
        return CollectionOperationWriter.type(operation) == trees.type
                && itemBytes(operation) == itemBytes
                && itemCount == trees.count()
                && itemCount > PackedCollection.ITEMS_MAX
                && firstFieldDeadline > now;
    }

    /** Releases the trees; from any thread. A key that has adopted them keeps them. */
    @Override
    public void close() {
        pages.releaseLater(trees.members.root);
        pages.releaseLater(trees.order.root);
        var _ = trees.open(trees.type, 0, 0);
    }
}
