package io.synap.engine.kv;

import io.synap.engine.image.ShardImageBuffer;
import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.CollectionOperationWriter;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.OperationFlags;
import io.synap.protocol.operation.OperationType;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * The large collections that an image has met and not written yet. Confined to the shard's lock, except {@link #write}, which needs no
 * lock and is confined to the image's thread.
 */
public final class BTreeImageWriter {
    /** A collection's charge against its image's limit: a change copies at least a page. */
    private static final int HELD_BYTES = BTreePage.BYTES;

    /** A copy of an entry, which holds references to its trees. */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    private record Held(BTreePageAllocator pages, byte[] entry, int database, long membersRoot, long orderRoot) {}

    private final Queue<Held> waiting = new ArrayDeque<>();
    private final CollectionCursor items = new CollectionCursor();
    private final CollectionOperationWriter out = new CollectionOperationWriter();
    private final NativeBuffer entry = new NativeBuffer(0);
    private final BTreeCollection roots = new BTreeCollection(null);
    private long bytes;
    private boolean writing;
    private int database;

    public void add(BTreePageAllocator pages, long tree, int itsDatabase) {
        roots.open(tree).retain();
        byte[] copy =
                RawMemory.toArray(tree, (int) (KeyValueEntry.value(tree) - tree) + KeyValueEntry.valueLength(tree));
        waiting.add(new Held(pages, copy, itsDatabase, roots.members.root, roots.order.root));
        bytes += HELD_BYTES + copy.length;
    }

    /** The bytes that the waiting ones count. */
    public long bytes() {
        return bytes;
    }

    /** Whether there is something to {@link #write}. */
    public boolean hasMore() {
        if (!writing && !waiting.isEmpty()) {
            open(waiting.remove());
        }
        return writing;
    }

    private void open(Held held) {
        bytes -= HELD_BYTES + held.entry.length;
        RawMemory.copy(held.entry, 0, entry.ensure(held.entry.length, 0), held.entry.length);
        // Expired fields are a part of the state until they are removed.
        items.open(held.pages, entry.address(), Long.MIN_VALUE).adopt();
        writing = true;
        database = held.database;
    }

    /** Adds the next part of a collection to the items, or ends the collection. */
    public void write(ShardImageBuffer target) {
        long of = entry.address();
        long piece = items.nextPiece(out, KeyValueEntry.key(of), KeyValueEntry.keyLength(of), 0);
        if (piece == 0) {
            items.close();
            writing = false;
            return;
        }
        int flags = KeyValueEntry.hasDeadline(of) ? OperationFlags.HAS_DEADLINE : 0;
        int length = KeyValueEntry.keyLength(of) + EncodedOperation.valueLength(piece);
        target.ensure(ShardImageBuffer.itemBytes(flags, 0, length));
        long at = target.begin(
                KeyValueEntry.version(of),
                OperationType.TREE_ITEM,
                flags,
                KeyValueEntry.keyLength(of),
                0,
                KeyValueEntry.deadline(of),
                0);
        target.database(database);
        RawMemory.copy(EncodedOperation.key(piece), at, length);
        target.end(at + length);
    }

    /** Releases the waiting ones; from any thread that has the lock. */
    public void dropWaiting() {
        for (Held held = waiting.poll(); held != null; held = waiting.poll()) {
            held.pages.release(held.membersRoot);
            held.pages.release(held.orderRoot);
        }
        bytes = 0;
    }

    /** Releases all, on the image's thread. */
    public void close() {
        dropWaiting();
        items.close();
    }
}
