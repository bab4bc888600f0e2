package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import java.util.function.LongConsumer;

/**
 * The packed messages of one priority of a deep queue, in id order. They are READY and were never delivered, so they
 * need no list links, no delivery state and no index slot; see {@link PackedMessageChunk}. Confined to its shard's lock.
 *
 * <p>Packing is local to this process, like the address of a block. Logical sizes, digests and snapshots are those of
 * the unpacked messages. The id ranges of the chunks do not overlap, and no chunk is empty.
 */
final class PackedMessageList {
    /** The fewest messages of a full chunk, so that freeing keeps up with publishing at every size. */
    private static final int MESSAGES_PER_FREED_CHUNK = PackedMessageChunk.BYTES / PackedMessageChunk.MESSAGE_BYTES_MAX;

    private final QueueMemory memory;

    /** Maps the key (base id, 0) to the chunk's address. */
    private final OrderedIndex chunks;

    /** The chunk with the lowest ids; 0 if the list is empty. */
    private long firstChunk;

    /** The chunk that was last appended to; 0 if there is none. */
    private long openChunk;

    /** The base id of the chunk after the open one. There is such a chunk only during a restore. */
    private long openIdLimit;

    /** Where the last search ended, so that a scan in id order takes constant time per message; 0 after a change. */
    private long cursorChunk;

    private long cursorEntry;
    private long cursorId;

    PackedMessageList(QueueMemory memory) {
        this.memory = memory;
        chunks = new OrderedIndex(memory.nodes);
    }

    boolean isEmpty() {
        return firstChunk == 0;
    }

    /** The lowest id; the list must not be empty. */
    long firstId() {
        return PackedMessageChunk.id(firstChunk, PackedMessageChunk.firstEntry(firstChunk));
    }

    /** When the message with the lowest id was published; the list must not be empty. */
    long firstPublishedMillis() {
        return PackedMessageChunk.publishedMillis(firstChunk, PackedMessageChunk.firstEntry(firstChunk));
    }

    /**
     * Copies a {@linkplain PackedMessageChunk#isPackable packable} message into the list. Returns false if its id lies
     * within the range of a chunk, which happens only if a restore delivers the messages of a page out of order.
     */
    boolean tryAdd(long message) {
        long id = QueueMessageBlock.id(message);
        if (openChunk != 0 && continuesOpenChunk(id) && PackedMessageChunk.tryAppend(openChunk, message)) {
            return true;
        }
        long previous = floorChunk(id);
        if (previous != 0 && PackedMessageChunk.lastId(previous) >= id) {
            return false;
        }
        closeOpenChunk();
        openChunk = PackedMessageChunk.create(memory, message);
        if (!PackedMessageChunk.tryAppend(openChunk, message)) {
            throw new IllegalStateException("a message does not fit into an empty chunk");
        }
        openIdLimit = chunks.seek(id, 0, memory.indexItem) ? memory.indexItem.major : Long.MAX_VALUE;
        chunks.insert(id, 0, openChunk);
        firstChunk = chunks.firstPayload();
        return true;
    }

    /** A snapshot has the index pages in any order, so a chunk must not skip a page whose messages may come later. */
    private boolean continuesOpenChunk(long id) {
        long lastId = PackedMessageChunk.lastId(openChunk);
        return id > lastId && id < openIdLimit && id / PagedIndex.PAGE_SLOTS - lastId / PagedIndex.PAGE_SLOTS <= 1;
    }

    /** Gives back the unused space of the open chunk, if that is more than an eighth. */
    void closeOpenChunk() {
        if (openChunk != 0) {
            int used = PackedMessageChunk.usedBytes(openChunk);
            if (used < PackedMessageChunk.size(openChunk) / 8 * 7) {
                move(openChunk, used);
            }
            openChunk = 0;
        }
    }

    /** Writes the block of the message with this id to the target; false if the list does not contain it. */
    boolean tryCopy(long id, long target) {
        if (!seek(id)) {
            return false;
        }
        PackedMessageChunk.unpack(cursorChunk, cursorEntry, target);
        return true;
    }

    /** Moves the first message into a block of its own, and returns that. The list must not be empty. */
    long takeFirst() {
        return take(firstChunk, PackedMessageChunk.firstEntry(firstChunk));
    }

    /** Moves the message with this id into a block of its own, and returns that; 0 if the list does not contain it. */
    long take(long id) {
        return seek(id) ? take(cursorChunk, cursorEntry) : 0;
    }

    private long take(long chunk, long entry) {
        long message = memory.allocateMessage(PackedMessageChunk.messageLength(entry));
        PackedMessageChunk.unpack(chunk, entry, message);
        // A rollback removes the newest message, and the next one takes its space.
        boolean isNewest = chunk == openChunk && PackedMessageChunk.nextEntry(entry) == PackedMessageChunk.end(chunk);
        PackedMessageChunk.remove(chunk, entry);
        cursorChunk = 0;
        if (PackedMessageChunk.isEmpty(chunk)) {
            drop(chunk);
        } else if (!isNewest
                && PackedMessageChunk.usedBytes(chunk) < PackedMessageChunk.size(chunk) / 2
                && (chunk != firstChunk || !hasChunkAfterFirst())) {
            // The first of several chunks is being consumed, and is not worth copying.
            move(chunk, PackedMessageChunk.usedBytes(chunk));
        }
        return message;
    }

    private boolean hasChunkAfterFirst() {
        return (openChunk != 0 && openChunk != firstChunk)
                || chunks.seek(PackedMessageChunk.baseId(firstChunk) + 1, 0, memory.indexItem);
    }

    /** Moves the cursor to the entry with this id; false if there is none. */
    private boolean seek(long id) {
        if (cursorChunk == 0 || id < cursorId || id > PackedMessageChunk.lastId(cursorChunk)) {
            cursorChunk = floorChunk(id);
            if (cursorChunk == 0 || id > PackedMessageChunk.lastId(cursorChunk)) {
                cursorChunk = 0;
                return false;
            }
            cursorEntry = PackedMessageChunk.firstEntry(cursorChunk);
        }
        cursorId = id;
        long end = PackedMessageChunk.end(cursorChunk);
        while (cursorEntry < end && PackedMessageChunk.id(cursorChunk, cursorEntry) < id) {
            cursorEntry = PackedMessageChunk.nextEntry(cursorEntry);
        }
        return cursorEntry < end && PackedMessageChunk.id(cursorChunk, cursorEntry) == id;
    }

    /** The chunk with the highest base id that is not above this id; 0 if there is none. */
    private long floorChunk(long id) {
        return chunks.seekFloor(id, 0, memory.indexItem) ? memory.indexItem.payload : 0;
    }

    /** Relocates a block for defragmentation, and returns false if it is not a chunk of this list. */
    boolean tryRelocate(long block) {
        if (floorChunk(PackedMessageChunk.baseId(block)) != block) {
            return false;
        }
        move(block, PackedMessageChunk.size(block));
        return true;
    }

    private void move(long chunk, int size) {
        long moved = PackedMessageChunk.copyOf(memory, chunk, size);
        openChunk = chunk == openChunk ? moved : openChunk;
        drop(chunk);
        chunks.insert(PackedMessageChunk.baseId(moved), 0, moved);
        firstChunk = chunks.firstPayload();
    }

    private void drop(long chunk) {
        if (!chunks.remove(PackedMessageChunk.baseId(chunk), 0)) {
            throw new IllegalStateException("a chunk of packed messages is missing");
        }
        memory.messages.free(chunk);
        openChunk = chunk == openChunk ? 0 : openChunk;
        cursorChunk = 0;
        firstChunk = chunks.isEmpty() ? 0 : chunks.firstPayload();
    }

    /** Visits the addresses of the chunks, in id order. */
    void forEachChunk(LongConsumer visitor) {
        OrderedIndex.Item item = new OrderedIndex.Item();
        for (long id = 0; chunks.seek(id, 0, item); id = item.major + 1) {
            visitor.accept(item.payload);
        }
    }

    /** Frees the chunks of about this many messages; false if nothing is left. */
    boolean free(int limit) {
        for (int i = 0; i <= limit / MESSAGES_PER_FREED_CHUNK && !isEmpty(); i++) {
            drop(firstChunk);
        }
        return !isEmpty();
    }
}
