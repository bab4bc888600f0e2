package io.synap.engine.queue;

import io.synap.engine.index.NameTable;
import io.synap.engine.index.NameTableEntry;
import io.synap.protocol.memory.RawMemory;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The consumers with messages in flight, by name and by a number that messages store. Confined to its shard's lock.
 *
 * <p>Some consumers without messages are kept, so that a consumer that returns is not created again each time. They and
 * the numbers are not a part of the state.
 */
final class QueueConsumerTable {
    /** The maximum number of consumers with messages in flight. */
    static final int ACTIVE_MAX = 1 << 16;

    private static final int IDLE_MAX = 256;

    /** The idle consumers that the queues of a shard share, because they are on the heap. */
    private static final int IDLE_OF_SHARD = 1024;

    /** The search for idle consumers checks all, so it waits for one idle consumer among this many. */
    private static final int ACTIVE_PER_IDLE = 8;

    /** A consumer. */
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

    private final NameTable<Consumer> byName;
    private @Nullable Consumer[] byNumber = new Consumer[4];
    private int[] free = new int[4];
    private int freeCount;
    private int numbers;
    private int active;

    QueueConsumerTable(long hashSeed) {
        byName = new NameTable<>(hashSeed);
    }

    /** Counts consumers with messages in flight. */
    int active() {
        return active;
    }

    @Nullable
    Consumer find(long name, int length) {
        return byName.find(name, length);
    }

    /**
     * Adds a new consumer.
     *
     * @param queues the number of queues in the shard
     */
    Consumer add(long name, int length, int queues) {
        if (byName.size() - active
                > Math.clamp(Math.max(IDLE_OF_SHARD / queues, numbers / ACTIVE_PER_IDLE), 1, IDLE_MAX)) {
            forgetIdle();
        }
        int number = freeCount > 0 ? free[--freeCount] : numbers++;
        return put(new Consumer(RawMemory.toArray(name, length), number));
    }

    /** Adds a consumer of an image; its number of messages is counted when they are restored. */
    void restore(byte[] name, int number) {
        if (number < 0 || number >= ACTIVE_MAX + IDLE_MAX + 1 || get(number) != null) {
            throw new IllegalStateException("a consumer's number is out of range or occurs twice");
        }
        put(new Consumer(name, number));
        numbers = Math.max(numbers, number + 1);
    }

    /** Called after the last consumer of an image. */
    void restored() {
        for (int number = 0; number < numbers; number++) {
            if (get(number) == null) {
                release(number);
            }
        }
    }

    void take(Consumer consumer) {
        if (consumer.inFlight++ == 0) {
            active++;
        }
    }

    /** A message of the consumer is no longer in flight. */
    void decrementInFlight(long number) {
        Consumer consumer = ofNumber(number);
        if (--consumer.inFlight == 0) {
            active--;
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

    /** No consumer has messages in flight any more. */
    void clear() {
        byName.clear();
        byNumber = new Consumer[4];
        freeCount = 0;
        numbers = 0;
        active = 0;
    }

    /** The consumers in the order of their names; this may include some without messages in flight. */
    Iterable<Consumer> all() {
        return byName.all();
    }

    private @Nullable Consumer get(int number) {
        return number < byNumber.length ? byNumber[number] : null;
    }

    private Consumer put(Consumer consumer) {
        if (consumer.number >= byNumber.length) {
            byNumber = Arrays.copyOf(byNumber, Math.max(2 * byNumber.length, consumer.number + 1));
        }
        byNumber[consumer.number] = consumer;
        byName.add(consumer);
        return consumer;
    }

    private void forgetIdle() {
        for (int number = 0; number < numbers; number++) {
            Consumer consumer = get(number);
            if (consumer != null && consumer.inFlight == 0) {
                byName.remove(consumer);
                byNumber[number] = null;
                release(number);
            }
        }
    }

    private void release(int number) {
        if (freeCount == free.length) {
            free = Arrays.copyOf(free, 2 * freeCount);
        }
        free[freeCount++] = number;
    }
}
