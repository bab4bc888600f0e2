package io.synap.engine.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;

/** The dead letters of a queue, numbered and ordered by the time of their last death. Confined to its shard's lock. */
final class DeadLetterStore implements QueueMemory.Remains {
    private final QueueMemory memory;
    private final QueueByteCounter account;
    private final PagedIndex letters;
    /** (id, 0) with the letter's number. */
    private final OrderedIndex byId;

    private final OrderedIndex.Item found = new OrderedIndex.Item();

    DeadLetterStore(QueueMemory memory, PagedIndex.BlockOwner blockOwner) {
        this.memory = memory;
        account = new QueueByteCounter(memory.used);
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

    /** The lowest number of a dead letter from this one on; -1 if there is none. */
    long ceiling(long number) {
        return letters.ceiling(number);
    }

    long get(long number) {
        return letters.get(number);
    }

    /** Passes dead letters to the sink, starting with this number; returns the next number, or 0 at the end. */
    long read(long from, int most, OperationResultSink sink) {
        long number = letters.ceiling(from);
        for (int i = 0; i < most && number >= 0; i++) {
            sink.value(letters.get(number));
            number = letters.ceiling(number + 1);
        }
        return Math.max(0, number);
    }

    void add(long message, long number) {
        QueueMessageBlock.setState(message, QueueMessageState.DEAD);
        QueueMessageBlock.setFirst(message, number);
        QueueMessageBlock.setSecond(message, 0);
        restore(message);
        account.insert(byId, QueueMessageBlock.id(message), 0, number);
    }

    /** Removes a dead letter; its block is not freed. */
    void remove(long message) {
        account.remove(letters, QueueMessageBlock.letterNumber(message));
        account.remove(byId, QueueMessageBlock.id(message), 0);
        account.add(-QueueMessageBlock.bytes(message));
    }

    /** Stores a dead letter of an image until {@link #restored}. */
    void restore(long message) {
        if (letters.get(QueueMessageBlock.letterNumber(message)) != 0) {
            throw new IllegalStateException("a dead letter occurs twice");
        }
        account.put(letters, QueueMessageBlock.letterNumber(message), message);
        account.add(QueueMessageBlock.bytes(message));
    }

    /** Puts all dead letters of an image into the indexes. */
    void restored() {
        for (long number = letters.ceiling(0); number >= 0; number = letters.ceiling(number + 1)) {
            account.insert(byId, QueueMessageBlock.id(letters.get(number)), 0, number);
        }
    }

    /** Moves a dead letter to a new block if this one is used; returns whether it was. */
    boolean move(long block) {
        long number = QueueMessageBlock.letterNumber(block);
        if (number < 0 || letters.get(number) != block) {
            return false;
        }
        letters.moved(number, QueueMessageBlockFactory.copied(memory, block));
        memory.messages.free(block);
        return true;
    }

    long usedBytes() {
        return account.bytes();
    }

    /** Subtracts the content from the account; it is freed later. */
    void close() {
        account.close();
        var _ = letters.retire();
    }

    @Override
    public boolean free(int most) {
        boolean more = byId.drop(most);
        long number = letters.ceiling(0);
        for (int i = 0; i < most && number >= 0; i++) {
            memory.free(letters.get(number));
            letters.remove(number);
            number = letters.ceiling(number + 1);
        }
        return more || number >= 0;
    }
}
