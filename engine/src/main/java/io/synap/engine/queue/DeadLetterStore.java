package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters of a queue, numbered in the order in which they were last dead-lettered. Confined to its shard's
 * lock.
 */
final class DeadLetterStore implements QueueMemory.Reclaimable {
    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;

    /** The dead letters by number. Other classes only read it. */
    final PagedIndex letters;

    /** Maps the key (message id, 0) to the dead letter's number. */
    private final OrderedIndex byId;

    private final OrderedIndex.Item found = new OrderedIndex.Item();

    /** Null until a dead letter has a message key. */
    private @Nullable MessageKeyIndex keys;

    DeadLetterStore(QueueMemory memory, PagedIndex.BlockOwner blockOwner) {
        this.memory = memory;
        byteCounter = new QueueByteCounter(memory.used);
        letters = new PagedIndex(memory.nodes, memory.units, blockOwner);
        byId = new OrderedIndex(memory.nodes);
    }

    long size() {
        return letters.size();
    }

    /** The dead letter with this message id; 0 if there is none. */
    long find(long id) {
        return byId.seek(id, 0, found) && found.major == id ? letters.get(found.payload) : 0;
    }

    /** The dead letter that holds this key; 0 if there is none. */
    long findByKey(long key, int length) {
        return keys == null ? 0 : keys.newest(key, length);
    }

    /** The oldest dead letter; 0 if there is none. */
    long first() {
        return letters.size() == 0 ? 0 : letters.get(letters.ceiling(0));
    }

    /** Returns the lowest dead letter number that is at least {@code number}, or -1. */
    long ceiling(long number) {
        return letters.ceiling(number);
    }

    long get(long number) {
        return letters.get(number);
    }

    /** Adds a block whose state is DEAD. */
    void add(long message, long number) {
        QueueMessageBlock.setFirstStateWord(message, number);
        QueueMessageBlock.setSecondStateWord(message, 0);
        insert(message);
    }

    /** Takes the key from a stored dead letter. */
    void markOutdated(long message) {
        // The removal lets a running snapshot copy the unchanged block.
        remove(message);
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> QueueMessageBlock.setOutdated(message, /* on= */ false));
        }
        QueueMessageBlock.setOutdated(message, /* on= */ true);
        insert(message);
    }

    /** Adds a DEAD block that has its number. */
    void insert(long message) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> remove(message));
        }
        restore(message);
        addToIndexes(message);
    }

    private void addToIndexes(long message) {
        long number = QueueMessageBlock.deadLetterNumber(message);
        byteCounter.insert(byId, QueueMessageBlock.id(message), 0, number);
        if (QueueMessageBlock.holdsKey(message)) {
            ownKeys().add(message, number);
        }
    }

    private MessageKeyIndex ownKeys() {
        if (keys == null) {
            keys = new MessageKeyIndex(memory, byteCounter, letters::get);
        }
        return keys;
    }

    /** Replaces the block of a dead letter by a changed copy, and frees the old block. */
    void replaceBlock(long message, long replacement) {
        remove(message);
        insert(replacement);
        memory.freeReplaced(message);
    }

    /** Removes a dead letter; its block is not freed. */
    void remove(long message) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> insert(message));
        }
        byteCounter.remove(letters, QueueMessageBlock.deadLetterNumber(message));
        byteCounter.remove(byId, QueueMessageBlock.id(message), 0);
        if (QueueMessageBlock.holdsKey(message)) {
            ownKeys().remove(message, QueueMessageBlock.deadLetterNumber(message));
        }
        byteCounter.add(-QueueMessageBlock.bytes(message));
    }

    /** Stores a dead letter from a shard image. {@link #finishRestore} indexes it. */
    void restore(long message) {
        if (letters.get(QueueMessageBlock.deadLetterNumber(message)) != 0) {
            throw new IllegalStateException("a dead letter occurs twice");
        }
        byteCounter.put(letters, QueueMessageBlock.deadLetterNumber(message), message);
        byteCounter.add(QueueMessageBlock.bytes(message));
    }

    /** Builds the indexes after all dead letters of a shard image were restored. */
    void finishRestore() {
        letters.forEachBlock(this::addToIndexes);
    }

    /** Relocates a block for defragmentation, and returns false if it is not a dead letter of this store. */
    boolean move(long block) {
        return memory.tryRelocate(letters, QueueMessageBlock.deadLetterNumber(block), block);
    }

    long usedBytes() {
        return byteCounter.bytes();
    }

    /** Subtracts the store from the used memory. {@link #free} frees the blocks later. */
    void retire() {
        memory.retire(this, byteCounter, letters);
    }

    @Override
    public boolean free(int limit) {
        boolean more = byId.removeFirst(limit);
        more |= keys != null && keys.free(limit);
        return memory.freeBlocks(letters, limit) || more;
    }
}
