package io.synap.engine.kv;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.CollectionOperationWriter;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Writes the B-tree collections of a shard image, which is a point-in-time snapshot of a shard. The image's key scan
 * only queues a collection and retains its copy-on-write trees; the items are written later, in chunks.
 *
 * <p>Confined to the shard's lock, except {@link #write}, which needs no lock and is confined to the image's thread.
 */
public final class BTreeImageWriter {
    /**
     * The bytes that a queued collection counts against the image's limit, because any change to it copies at least one
     * page.
     */
    private static final int HELD_BYTES = BTreePage.BYTES;

    /** A copy of an entry, which holds references to its trees. */
    @SuppressWarnings("ArrayRecordComponent") // The record's equals and hashCode are never used.
    private record QueuedCollection(
            BTreePageAllocator pages, byte[] entry, int database, long membersRoot, long orderRoot) {}

    private final Queue<QueuedCollection> queue = new ArrayDeque<>();
    private final CollectionCursor cursor = new CollectionCursor();
    private final CollectionOperationWriter out = new CollectionOperationWriter();
    private final NativeBuffer entry = new NativeBuffer(0);
    private final BTreeCollection roots = new BTreeCollection(null);
    private long bytes;
    private boolean writing;
    private int database;

    /** Queues the collection of an entry, and retains its trees. */
    public void add(BTreePageAllocator pages, long treeEntry, int entryDatabase) {
        roots.open(treeEntry).retain();
        byte[] copy = RawMemory.toArray(
                treeEntry, (int) (KeyValueEntry.value(treeEntry) - treeEntry) + KeyValueEntry.valueLength(treeEntry));
        queue.add(new QueuedCollection(pages, copy, entryDatabase, roots.memberTree.root, roots.orderTree.root));
        bytes += HELD_BYTES + copy.length;
    }

    /** The bytes that the queued collections count against the image's limit. */
    public long bytes() {
        return bytes;
    }

    /**
     * Returns whether there is something to {@link #write}. If no collection is being written, this opens the next
     * queued one.
     */
    public boolean hasMore() {
        if (!writing && !queue.isEmpty()) {
            open(queue.remove());
        }
        return writing;
    }

    private void open(QueuedCollection queued) {
        bytes -= HELD_BYTES + queued.entry.length;
        RawMemory.copy(queued.entry, 0, entry.ensureCapacity(queued.entry.length, 0), queued.entry.length);
        // With the time Long.MIN_VALUE, no field counts as expired. Expired fields belong in the image until they are
        // removed.
        cursor.open(queued.pages, entry.address(), Long.MIN_VALUE).takeRootOwnership();
        writing = true;
        database = queued.database;
    }

    /** Writes the next chunk of the current collection, or finishes that collection. */
    public void write(ShardImageBuffer target) {
        long entryAddress = entry.address();
        long chunk =
                cursor.encodeNextChunk(out, KeyValueEntry.key(entryAddress), KeyValueEntry.keyLength(entryAddress), 0);
        if (chunk == 0) {
            cursor.close();
            writing = false;
            return;
        }
        int flags = KeyValueEntry.hasDeadline(entryAddress) ? OperationFlags.HAS_DEADLINE : 0;
        int length = KeyValueEntry.keyLength(entryAddress) + EncodedOperation.valueLength(chunk);
        target.ensure(ShardImageBuffer.itemBytes(flags, 0, length));
        long address = target.begin(
                KeyValueEntry.version(entryAddress),
                OperationType.TREE_ITEM,
                flags,
                KeyValueEntry.keyLength(entryAddress),
                0,
                KeyValueEntry.deadline(entryAddress),
                0);
        target.database(database);
        RawMemory.copy(EncodedOperation.keyAddress(chunk), address, length);
        target.end(address + length);
    }

    /** Releases the queued collections. Any thread that holds the lock may call it. */
    public void releaseQueued() {
        for (QueuedCollection queued = queue.poll(); queued != null; queued = queue.poll()) {
            queued.pages.release(queued.membersRoot);
            queued.pages.release(queued.orderRoot);
        }
        bytes = 0;
    }

    /** Releases the current and the queued collections. Must be called on the image's thread. */
    public void close() {
        releaseQueued();
        cursor.close();
    }
}
