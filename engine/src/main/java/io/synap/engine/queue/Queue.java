package io.synap.engine.queue;

import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.index.NameTableEntry;
import io.synap.protocol.operation.EpochSequenceNumbers;
import io.synap.protocol.operation.QueueOperation.Scope;
import io.synap.protocol.operation.QueueSetting;

/** A queue with its settings, counters and messages. Confined to its shard's lock. */
public final class Queue extends CopyOnWriteUnit implements NameTableEntry {
    /** The approximate size of the description. */
    private static final long BYTES = 2048;

    /** A purge can keep about this many leased messages in the time that it needs to remove another one. */
    private static final int KEPT_PER_REMOVAL = 8;

    private static final int LIFE_SHIFT = 40;
    private static final int LIFE_MAX = 2047;

    private final byte[] name;
    private final QueueMessageImageCodec items;
    final QueueMemory memory;
    final QueueConsumerTable consumers;
    final DeduplicationIndex dedup;
    final long[] settings = new long[QueueSetting.COUNT];
    final long[] counters = new long[QueueCounter.COUNT];

    QueueBacklog backlog;
    DeadLetterStore letters;

    /** Identifies the queue within the shard; 0 until it is read from an image. */
    int number;

    long nextId = 1;
    long nextLetter = 1;
    long nextDedup = 1;
    /**
     * The number of delivered messages in the lower 40 bits; the upper bits count how often numbers were skipped. It
     * decides which deliveries take a message of the lowest priority.
     */
    long deliveryCounter;

    /** The total number of messages requeued behind others. */
    long requeuedToTail;

    final QueueRedriveRegistry redrives = new QueueRedriveRegistry();

    /** Whether the image contains what happened to messages with deduplication ids. */
    boolean hasFates;

    /** The deadline in the schedule of {@link ShardQueueStore}. */
    long scheduled = Long.MAX_VALUE;

    Queue(QueueMemory memory, byte[] name, int number) {
        this.memory = memory;
        this.name = name;
        this.number = number;
        items = new QueueMessageImageCodec(name, memory);
        consumers = new QueueConsumerTable(memory.hashSeed);
        dedup = new DeduplicationIndex(memory, name);
        backlog = new QueueBacklog(memory, items);
        letters = new DeadLetterStore(memory, items);
        for (QueueSetting setting : QueueSetting.values()) {
            settings[setting.index()] = setting.initial();
        }
        memory.used.add(descriptionBytes());
    }

    @Override
    public byte[] name() {
        return name;
    }

    public long setting(QueueSetting setting) {
        return settings[setting.index()];
    }

    /**
     * Skips numbers, so that ids and receipts that may have been lost are not used again, as long as there are ids
     * left.
     */
    void skip() {
        if (nextId + EpochSequenceNumbers.SKIPPED <= QueueMessageBlock.ID_MAX / 2) {
            nextId += EpochSequenceNumbers.SKIPPED;
        }
        deliveryCounter += 1L << LIFE_SHIFT;
    }

    /** The id epoch: 0 if ids were never skipped, else 1 to 2047, then from 1 again. */
    int idEpoch() {
        long times = deliveryCounter >>> LIFE_SHIFT;
        return times == 0 ? 0 : (int) ((times - 1) % LIFE_MAX) + 1;
    }

    public boolean isPaused() {
        return setting(QueueSetting.PAUSED) != 0;
    }

    boolean hasReady() {
        return !isPaused() && backlog.ready().size() > 0;
    }

    public long counter(QueueCounter counter) {
        return counters[counter.index()];
    }

    /** The number of messages in a state. */
    public long count(QueueMessageState state) {
        return state == QueueMessageState.DEAD ? letters.size() : backlog.count(state);
    }

    /** The number of messages, dead letters not counted. */
    public long depth() {
        return backlog.size();
    }

    /** The number of messages with this priority, 0 to 9, that can be received. */
    public long readyCount(int priority) {
        return backlog.ready().count(priority);
    }

    /** The size of the messages in bytes, dead letters not counted. */
    public long bytes() {
        return backlog.bytes();
    }

    /** The logical bytes of its messages, dead letters and indexes. */
    public long usedBytes() {
        return backlog.usedBytes() + letters.usedBytes() + dedup.usedBytes();
    }

    /** When the oldest message that can be received was published, in milliseconds since 1970; 0 if there is none. */
    public long oldestReadyMillis() {
        long oldest = backlog.ready().oldest();
        return oldest == 0 ? 0 : QueueMessageBlock.publishedMillis(oldest);
    }

    /** The number of consumers with messages in flight. */
    public int consumersInFlight() {
        return consumers.active();
    }

    /** Whether a consumer has messages in flight, or had some recently. Not a part of the state. */
    public boolean knowsConsumer(long consumer, int length) {
        return consumers.find(consumer, length) != null;
    }

    /** The progress of the current or last redrives. */
    public RedriveStatus redrive() {
        return redrives.status();
    }

    /** The message with this id, even if it is a dead letter; 0 if there is none. */
    public long find(long id) {
        long message = id <= 0 ? 0 : backlog.get(id);
        return message != 0 ? message : letters.find(id);
    }

    /** The name of the consumer of a LEASED message; must not be modified. */
    public byte[] consumerOf(long message) {
        return consumers.ofNumber(QueueMessageBlock.second(message)).name();
    }

    /**
     * Passes dead letters to the sink, oldest first.
     *
     * @param cursor the position to continue from: 0, or the result of the last call
     * @return the position for the next call; 0 at the end
     */
    public long deadLetters(long cursor, int countMax, OperationResultSink sink) {
        return letters.read(cursor, countMax, sink);
    }

    /** As {@link #deadLetters}, for the messages in all other states, in the order of their ids. */
    public long messages(long cursor, int countMax, OperationResultSink sink) {
        long id = backlog.ceiling(cursor);
        for (int i = 0; i < countMax && id >= 0; i++) {
            sink.value(backlog.get(id));
            id = backlog.ceiling(id + 1);
        }
        return Math.max(0, id);
    }

    void count(QueueCounter counter, long more) {
        counters[counter.index()] += more;
    }

    /** Whether it accepts no more messages. */
    boolean isFull() {
        return isFullWith(0);
    }

    /** As {@link #isFull}, after this number of further messages. Their bytes do not count. */
    boolean isFullWith(long messages) {
        long depthMax = setting(QueueSetting.MAX_DEPTH);
        long bytesMax = setting(QueueSetting.MAX_BYTES);
        return (depthMax > 0 && depth() + messages >= depthMax) || (bytesMax > 0 && bytes() >= bytesMax);
    }

    /** Whether it holds more than its max_depth or max_bytes. */
    public boolean exceedsBounds() {
        long depthMax = setting(QueueSetting.MAX_DEPTH);
        long bytesMax = setting(QueueSetting.MAX_BYTES);
        return (depthMax > 0 && depth() > depthMax) || (bytesMax > 0 && bytes() > bytesMax);
    }

    /** When the oldest dead letter must be removed; Long.MAX_VALUE for never. */
    long nextLetterEnd() {
        if (letters.size() > setting(QueueSetting.DEAD_LETTERS_MAX)) {
            return 0;
        }
        long retention = setting(QueueSetting.DEAD_LETTER_RETENTION_MILLIS);
        return retention == 0 || letters.size() == 0
                ? Long.MAX_VALUE
                : QueueMessageBlock.lastDiedMillis(letters.first()) + retention;
    }

    /** When something is due next; Long.MAX_VALUE if nothing is. */
    long nextDeadline() {
        long next = Math.min(backlog.nextLeaseEnd(), backlog.nextTimer());
        next = Math.min(next, Math.min(dedup.nextEnd(), nextLetterEnd()));
        return Math.min(next, redrives.nextMillis());
    }

    /**
     * Removes messages at once, whatever their number; returns how many.
     *
     * @param forgets whether their deduplication ids may be used again
     */
    long purge(Scope scope, boolean forgets, long now) {
        long before = backlog.size() + letters.size();
        if (scope != Scope.READY && letters.size() > 0) {
            letters.close();
            memory.retire(letters);
            letters = new DeadLetterStore(memory, items);
        }
        long leased = backlog.count(QueueMessageState.LEASED);
        if (scope == Scope.ALL) {
            consumers.clear();
            replaceBacklog(new QueueBacklog(memory, items));
        } else if (scope == Scope.READY && (backlog.size() - leased) * KEPT_PER_REMOVAL <= leased) {
            removeUnleased(now);
        } else if (scope == Scope.READY) {
            QueueBacklog rest = new QueueBacklog(memory, items);
            rest.takeLeased(backlog);
            replaceBacklog(rest);
        }
        long purged = before - backlog.size() - letters.size();
        count(QueueCounter.PURGED, purged);
        if (forgets && purged > 0) {
            dedup.purged(nextId);
        }
        return purged;
    }

    private void removeUnleased(long now) {
        for (long message = backlog.oldestUnleased(); message != 0; message = backlog.oldestUnleased()) {
            backlog.remove(message, now);
            memory.free(message);
        }
    }

    /** A message was removed, but not by a purge: frees it, and keeps its deduplication id. */
    void onMessageRemoved(long message) {
        dedup.onMessageRemoved(QueueMessageBlock.id(message));
        memory.free(message);
    }

    private void replaceBacklog(QueueBacklog rest) {
        backlog.close();
        memory.retire(backlog);
        backlog = rest;
    }

    /** Sets everything aside, to be freed in small steps. */
    void close() {
        backlog.close();
        memory.retire(backlog);
        letters.close();
        memory.retire(letters);
        dedup.close();
        memory.retire(dedup);
        memory.used.add(-descriptionBytes());
    }

    /**
     * Completes a restore from an image.
     *
     * @throws IllegalStateException if parts of the image contradict each other
     */
    void restored() {
        backlog.restored();
        letters.restored();
        dedup.restored();
        if (!hasFates) {
            dedup.restoredWithoutPurgeState(this);
        }
        for (long letter = letters.ceiling(0); letter >= 0; letter = letters.ceiling(letter + 1)) {
            check(letters.get(letter));
        }
        for (long id = backlog.ceiling(0); id >= 0; id = backlog.ceiling(id + 1)) {
            long message = backlog.get(id);
            check(message);
            if (QueueMessageBlock.state(message) == QueueMessageState.LEASED) {
                consumers.take(consumers.ofNumber(QueueMessageBlock.second(message)));
            }
        }
    }

    private void check(long message) {
        if (QueueMessageBlock.queueNumber(message) != number || QueueMessageBlock.id(message) >= nextId) {
            throw new IllegalStateException("a message of an image contradicts its queue");
        }
    }

    private long descriptionBytes() {
        return BYTES + name.length;
    }

    @Override
    protected long imageBytes() {
        return QueueImageCodec.bytesMax(this);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        QueueImageCodec.write(this, target);
    }
}
