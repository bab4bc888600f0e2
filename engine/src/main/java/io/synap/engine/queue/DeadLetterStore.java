package io.synap.engine.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;

/**
 * The dead letters of a queue, numbered in the order in which they were last dead-lettered. Confined to its shard's
 * lock.
 */
final class DeadLetterStore implements QueueMemory.Reclaimable {
    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;
    private final PagedIndex letters;
    /** Maps the key (message id, 0) to the dead letter's number. */
    private final OrderedIndex byId;

    private final OrderedIndex.Item found = new OrderedIndex.Item();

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

    /** Passes dead letters to the sink, starting with this number; returns the next number, or 0 at the end. */
    long read(long from, int limit, OperationResultSink sink) {
        long number = letters.ceiling(from);
        for (int i = 0; i < limit && number >= 0; i++) {
            sink.value(letters.get(number));
            number = letters.ceiling(number + 1);
        }
        return Math.max(0, number);
    }

    void add(long message, long number) {
        QueueMessageBlock.setState(message, QueueMessageState.DEAD);
        QueueMessageBlock.setFirstStateWord(message, number);
        QueueMessageBlock.setSecondStateWord(message, 0);
        insert(message);
    }

    private void insert(long message) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> remove(message));
        }
        restore(message);
        byteCounter.insert(byId, QueueMessageBlock.id(message), 0, QueueMessageBlock.deadLetterNumber(message));
    }

    /** Removes a dead letter; its block is not freed. */
    void remove(long message) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> insert(message));
        }
        byteCounter.remove(letters, QueueMessageBlock.deadLetterNumber(message));
        byteCounter.remove(byId, QueueMessageBlock.id(message), 0);
        byteCounter.add(-QueueMessageBlock.bytes(message));
    }

    /** Stores a dead letter from a shard image. {@link #finishRestore} indexes it by id. */
    void restore(long message) {
        if (letters.get(QueueMessageBlock.deadLetterNumber(message)) != 0) {
            throw new IllegalStateException("a dead letter occurs twice");
        }
        byteCounter.put(letters, QueueMessageBlock.deadLetterNumber(message), message);
        byteCounter.add(QueueMessageBlock.bytes(message));
    }

    /** Builds the id index after all dead letters of a shard image were restored. */
    void finishRestore() {
        for (long number = letters.ceiling(0); number >= 0; number = letters.ceiling(number + 1)) {
            byteCounter.insert(byId, QueueMessageBlock.id(letters.get(number)), 0, number);
        }
    }

    /** Relocates a block for defragmentation, and returns false if it is not a dead letter of this store. */
    boolean move(long block) {
        long number = QueueMessageBlock.deadLetterNumber(block);
        if (number < 0 || letters.get(number) != block) {
            return false;
        }
        letters.updateAddress(number, QueueMessageBlockFactory.copyOf(memory, block));
        memory.messages.free(block);
        return true;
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
        long number = letters.ceiling(0);
        for (int i = 0; i < limit && number >= 0; i++) {
            memory.free(letters.get(number));
            letters.remove(number);
            number = letters.ceiling(number + 1);
        }
        return more || number >= 0;
    }
}
