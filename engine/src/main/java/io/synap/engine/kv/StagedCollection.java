package io.synap.engine.kv;

import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.ValueType;

/**
 * The trees of a large collection, built in steps before the operation that stores it. Confined to its shard's lock,
 * except {@link #close}.
 *
 * <p>Staged trees are not part of the shard's state. An operation adopts them in constant time. The result is the same
 * as inserting the items one by one, which the operation does on replay and on replicas.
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

    /** Adds the items of an encoded, unconditional PUT operation. */
    public void add(long operation) {
        executor.forEachItem(operation, this::put);
        itemBytes += itemBytes(operation);
    }

    private static long itemBytes(long operation) {
        return EncodedOperation.valueLength(operation) - (long) CollectionOperationWriter.HEAD_BYTES;
    }

    private void put(CollectionElement item) {
        itemCount++;
        firstFieldDeadline = item.deadline == 0 ? firstFieldDeadline : Math.min(firstFieldDeadline, item.deadline);
        if (trees.type == ValueType.LIST) {
            trees.putAt(trees.count(), item, /* replaces= */ false);
        } else if (!trees.find(item)) {
            trees.put(item, /* memberExists= */ false);
        }
    }

    /** The logical bytes of the trees. */
    public long bytes() {
        return BTreePage.weight(trees.memberTree.root) + BTreePage.weight(trees.orderTree.root);
    }

    /**
     * Runs a write that may adopt these trees; requires the shard's lock. Only one operation of the write may replace a
     * key, and it must contain the staged items in the same order.
     */
    public void offerTo(Runnable write) {
        executor.prebuiltCollection = this;
        try {
            write.run();
        } finally {
            executor.prebuiltCollection = null;
        }
    }

    /**
     * Whether the trees equal the result of the operation. False if the operation would create a packed collection, has
     * a duplicate item, or would skip an expired field.
     */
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
        pages.releaseLater(trees.memberTree.root);
        pages.releaseLater(trees.orderTree.root);
        var _ = trees.open(trees.type, 0, 0);
    }
}
