package io.synap.engine.queue;

import io.synap.engine.family.UndoJournal;
import io.synap.engine.index.NameTable;
import io.synap.engine.index.NameTableEntry;
import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A queue's consumers with messages in flight, indexed by name and by the number that leased messages store. Confined
 * to its shard's lock.
 *
 * <p>Some idle consumers are cached, so that they are not re-created for every receive. Neither idle consumers nor
 * consumer numbers are part of the replicated state.
 */
final class QueueConsumerTable {
    /** The maximum number of consumers with messages in flight. */
    static final int ACTIVE_MAX = 1 << 16;

    private static final int IDLE_MAX = 256;

    /** The budget of idle consumers for all queues of a shard, which bounds their heap use. */
    private static final int IDLE_PER_SHARD = 1024;

    /** Eviction scans all consumers, so it is deferred until one consumer in this many is idle. */
    private static final int ACTIVE_PER_IDLE = 8;

    static final class Consumer implements NameTableEntry {
        private final byte[] name;
        final int number;
        private int inFlight;

        Consumer(byte[] name, int number) {
            this.name = name;
            this.number = number;
        }

        @Override
        public byte[] name() {
            return name;
        }

        /** The number of its messages in flight. */
        int inFlight() {
            return inFlight;
        }
    }

    private final UndoJournal journal;
    private final NameTable<Consumer> byName;
    private @Nullable Consumer[] byNumber = new Consumer[4];
    private int[] freeNumbers = new int[4];
    private int freeCount;
    private int nextNumber;
    private int activeCount;

    QueueConsumerTable(long hashSeed, UndoJournal journal) {
        this.journal = journal;
        byName = new NameTable<>(hashSeed);
    }

    /** Counts consumers with messages in flight. */
    int activeCount() {
        return activeCount;
    }

    @Nullable
    Consumer find(long name, int length) {
        return byName.find(name, length);
    }

    int inFlightOf(byte[] name) {
        Consumer consumer = byName.find(name);
        return consumer == null ? 0 : consumer.inFlight;
    }

    /**
     * Adds a new consumer.
     *
     * @param queueCount the number of queues in the shard
     */
    Consumer add(long name, int length, int queueCount) {
        // The allowed number of idle consumers is this queue's share of the shard's budget or, if larger, a fraction of
        // its consumers, up to IDLE_MAX.
        if (byName.size() - activeCount
                > Math.clamp(Math.max(IDLE_PER_SHARD / queueCount, nextNumber / ACTIVE_PER_IDLE), 1, IDLE_MAX)) {
            evictIdle();
        }
        int number = freeCount > 0 ? freeNumbers[--freeCount] : nextNumber++;
        Consumer consumer = new Consumer(RawMemory.toArray(name, length), number);
        put(consumer);
        if (journal.isOpen()) {
            journal.add(() -> remove(consumer));
        }
        return consumer;
    }

    /** Adds a consumer of an image; its number of messages is counted when they are restored. */
    void restore(byte[] name, int number) {
        if (number < 0 || number >= ACTIVE_MAX + IDLE_MAX + 1 || get(number) != null) {
            throw new IllegalStateException("a consumer's number is out of range or occurs twice");
        }
        put(new Consumer(name, number));
        nextNumber = Math.max(nextNumber, number + 1);
    }

    /** Rebuilds the list of free numbers after all consumers of a shard image were restored. */
    void finishRestore() {
        for (int number = 0; number < nextNumber; number++) {
            if (get(number) == null) {
                releaseNumber(number);
            }
        }
    }

    void incrementInFlight(Consumer consumer) {
        if (consumer.inFlight++ == 0) {
            activeCount++;
        }
        if (journal.isOpen()) {
            journal.add(() -> decrementInFlight(consumer.number));
        }
    }

    void decrementInFlight(long number) {
        Consumer consumer = ofNumber(number);
        if (--consumer.inFlight == 0) {
            activeCount--;
        }
        if (journal.isOpen()) {
            journal.add(() -> incrementInFlight(consumer));
        }
    }

    /** The consumer with this number, which must exist. */
    Consumer ofNumber(long number) {
        Consumer consumer = number >= 0 && number < byNumber.length ? get((int) number) : null;
        if (consumer == null) {
            throw new IllegalStateException("a message is leased to an unknown consumer");
        }
        return consumer;
    }

    /** The consumers in the order of their names; this may include some without messages in flight. */
    Iterable<Consumer> all() {
        return byName.all();
    }

    private @Nullable Consumer get(int number) {
        return number < byNumber.length ? byNumber[number] : null;
    }

    private void put(Consumer consumer) {
        if (consumer.number >= byNumber.length) {
            byNumber = Arrays.copyOf(byNumber, Math.max(2 * byNumber.length, consumer.number + 1));
        }
        byNumber[consumer.number] = consumer;
        byName.add(consumer);
    }

    private void evictIdle() {
        for (int number = 0; number < nextNumber; number++) {
            Consumer consumer = get(number);
            if (consumer != null && consumer.inFlight == 0) {
                remove(consumer);
            }
        }
    }

    private void remove(Consumer consumer) {
        byName.remove(consumer);
        byNumber[consumer.number] = null;
        releaseNumber(consumer.number);
        if (journal.isOpen()) {
            journal.add(() -> {
                // The free numbers are a stack, so this consumer's number is on top again.
                freeCount--;
                put(consumer);
            });
        }
    }

    private void releaseNumber(int number) {
        if (freeCount == freeNumbers.length) {
            freeNumbers = Arrays.copyOf(freeNumbers, 2 * freeCount);
        }
        freeNumbers[freeCount++] = number;
    }
}
