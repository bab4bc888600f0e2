package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.protocol.oplog.Incarnations;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The READY messages of a queue, ordered by priority and id, except for messages that were requeued at the tail.
 * Confined to its shard's lock.
 *
 * <p>Each priority has an intrusive linked list in id order. A message is linked at either end if its id fits there.
 * Messages that belong in the middle, were requeued at the tail, or became ready after their publication go to a separate
 * out-of-order index. The head of a list has therefore been ready for longer than the rest of it.
 * A deep queue also has a {@link PackedMessageList}, whose messages are unpacked when they are the first of their
 * priority, or are about to change. The delivery order does not depend on which structure holds a message.
 *
 * <p>Messages are off-heap addresses. The first and second <em>state word</em> of a linked message point to the
 * previous and next message. After a requeue at the tail, they hold the id that the message follows and its requeue
 * number. In any other out-of-order message, the first holds the time at which it became ready.
 */
final class ReadyMessages {
    static final int PRIORITIES = 10;

    /** The messages of one priority. */
    private static final class Level {
        long head;
        long tail;
        long count;
        long outOfOrderCount;

        /** Null instead of an empty list. */
        @Nullable
        PackedMessageList packed;
    }

    private final QueueMemory memory;

    /** Performs index inserts and removals, and charges their memory to the shard. */
    private final QueueByteCounter byteCounter;

    private final PagedIndex messages;
    /**
     * The messages that are in no list. Maps the two-part key (major, minor) to the message id: major combines priority
     * and position, and minor is the requeue number.
     */
    private OrderedIndex outOfOrder;
    /** The messages that are in no list, keyed by ({@link QueueMessageBlock#readyMillis}, message id). */
    private OrderedIndex byReadyTime;

    /** The messages that were requeued at the tail, keyed by (message id, 0). */
    private OrderedIndex requeuedAtTail;

    /** By priority; null until a message has that priority. */
    private final @Nullable Level[] levels = new Level[PRIORITIES];
    /** One bit for each priority with messages. */
    private int priorityMask;

    private long size;

    ReadyMessages(QueueMemory memory, QueueByteCounter byteCounter, PagedIndex messages) {
        this.memory = memory;
        this.byteCounter = byteCounter;
        this.messages = messages;
        this.outOfOrder = memory.emptyIndex;
        this.byReadyTime = memory.emptyIndex;
        this.requeuedAtTail = memory.emptyIndex;
    }

    long size() {
        return size;
    }

    long count(int priority) {
        Level level = levels[priority];
        return level == null ? 0 : level.count;
    }

    /** The first message of the highest priority; 0 if there is none. */
    long highest() {
        return priorityMask == 0 ? 0 : firstOfPriority(31 - Integer.numberOfLeadingZeros(priorityMask));
    }

    /** The first message of the lowest priority; 0 if there is none. */
    long lowest() {
        return priorityMask == 0 ? 0 : firstOfPriority(Integer.numberOfTrailingZeros(priorityMask));
    }

    /** The oldest message; 0 if there is none. */
    long oldest() {
        long oldest = requeuedAtTail.isEmpty() ? 0 : messages.get(requeuedAtTail.firstMajor());
        for (int bits = priorityMask; bits != 0; bits &= bits - 1) {
            long message = firstOfPriority(Integer.numberOfTrailingZeros(bits));
            if (oldest == 0 || QueueMessageBlock.id(message) < QueueMessageBlock.id(oldest)) {
                oldest = message;
            }
        }
        return oldest;
    }

    /** The earliest time at which a message became ready; 0 without one. It unpacks nothing, so metrics may call it. */
    long oldestReadyMillis() {
        long millis = byReadyTime.firstMajor();
        for (int bits = priorityMask; bits != 0; bits &= bits - 1) {
            Level level = level(Integer.numberOfTrailingZeros(bits));
            if (level.head != 0) {
                millis = Math.min(millis, QueueMessageBlock.publishedMillis(level.head));
            }
            if (level.packed != null) {
                millis = Math.min(millis, level.packed.firstPublishedMillis());
            }
        }
        return size == 0 ? 0 : millis;
    }

    private long firstOfPriority(int priority) {
        Level level = level(priority);
        PackedMessageList packed = level.packed;
        if (packed != null && (level.head == 0 || packed.firstId() < QueueMessageBlock.id(level.head))) {
            placeUnpacked(packed.takeFirst(), packed, level);
        }
        long head = level.head;
        if (level.outOfOrderCount == 0) {
            return head;
        }
        OrderedIndex.Item indexItem = memory.indexItem;
        if (!outOfOrder.seek(major(priority, 0), 0, indexItem)) {
            throw new IllegalStateException("a returned message is missing");
        }
        // On a tie the head wins, because the other message was requeued after it.
        return head != 0 && major(priority, QueueMessageBlock.id(head)) <= indexItem.major
                ? head
                : messages.get(indexItem.payload);
    }

    /** Adds a message that became ready at this time. */
    void add(long message, long readyMillis) {
        int priority = QueueMessageBlock.priority(message);
        Level level = getOrCreateLevel(priority);
        place(message, readyMillis, level);
        countAdded(priority, level);
    }

    /** Adds a packed copy of a message; false if {@link PackedMessageList#tryAdd} refuses it. */
    boolean tryAddPacked(long message) {
        int priority = QueueMessageBlock.priority(message);
        Level level = getOrCreateLevel(priority);
        if (level.packed == null) {
            level.packed = new PackedMessageList(memory);
        }
        if (!level.packed.tryAdd(message)) {
            return false;
        }
        countAdded(priority, level);
        return true;
    }

    /** Writes the block of a packed message to the target. The message stays packed. */
    void copyPacked(long id, long target) {
        for (int bits = priorityMask; bits != 0; bits &= bits - 1) {
            PackedMessageList packed = level(Integer.numberOfTrailingZeros(bits)).packed;
            if (packed != null && packed.tryCopy(id, target)) {
                return;
            }
        }
        throw new IllegalStateException("a packed message is missing");
    }

    /** Moves a packed message into a block of its own, and returns that. */
    long unpack(long id) {
        for (int bits = priorityMask; bits != 0; bits &= bits - 1) {
            Level level = level(Integer.numberOfTrailingZeros(bits));
            PackedMessageList packed = level.packed;
            long message = packed == null ? 0 : packed.take(id);
            if (packed != null && message != 0) {
                placeUnpacked(message, packed, level);
                return message;
            }
        }
        throw new IllegalStateException("a packed message is missing");
    }

    /** The content of the message's index page stays the same, so open snapshots need no copy of it. */
    private void placeUnpacked(long message, PackedMessageList source, Level level) {
        messages.updateAddress(QueueMessageBlock.id(message), message);
        place(message, QueueMessageBlock.publishedMillis(message), level);
        if (source.isEmpty()) {
            level.packed = null;
        }
    }

    /** Relocates a block for defragmentation, and returns false if it is not a chunk of these packed messages. */
    boolean tryRelocateChunk(long block) {
        Level level = levels[QueueMessageBlock.priority(block)];
        return level != null && level.packed != null && level.packed.tryRelocate(block);
    }

    void forEachPackedChunk(LongConsumer visitor) {
        forEachPackedList(packed -> packed.forEachChunk(visitor));
    }

    /** Gives back the space that was allocated for further packed messages of a shard image. */
    void finishRestore() {
        forEachPackedList(PackedMessageList::closeOpenChunk);
    }

    private void forEachPackedList(Consumer<PackedMessageList> action) {
        for (Level level : levels) {
            if (level != null && level.packed != null) {
                action.accept(level.packed);
            }
        }
    }

    private void countAdded(int priority, Level level) {
        level.count++;
        priorityMask |= 1 << priority;
        size++;
    }

    private Level getOrCreateLevel(int priority) {
        Level level = levels[priority];
        if (level == null) {
            level = new Level();
            levels[priority] = level;
        }
        return level;
    }

    /** The level of a priority that has messages. */
    private Level level(int priority) {
        return Objects.requireNonNull(levels[priority]);
    }

    /** Puts a message into the list or the out-of-order index. */
    private void place(long message, long readyMillis, Level level) {
        long id = QueueMessageBlock.id(message);
        if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)) {
            requeuedAtTail = memory.ownIndex(requeuedAtTail);
            byteCounter.insert(requeuedAtTail, id, 0, 0);
            byteCounter.add(QueueMemory.INDEX_ITEM_BYTES);
            addOutOfOrder(message, level);
        } else if (readyMillis != QueueMessageBlock.publishedMillis(message) || !tryLink(message, id, level)) {
            QueueMessageBlock.setFirstStateWord(message, readyMillis);
            addOutOfOrder(message, level);
        }
    }

    /** Links a message at an end of the list; false if its id belongs in the middle. */
    private static boolean tryLink(long message, long id, Level level) {
        if (level.head == 0 || id > QueueMessageBlock.id(level.tail)) {
            link(level.tail, message, 0, level);
        } else if (id < QueueMessageBlock.id(level.head)) {
            link(0, message, level.head, level);
        } else {
            return false;
        }
        return true;
    }

    private void addOutOfOrder(long message, Level level) {
        QueueMessageBlock.setFlag(message, QueueMessageBlock.OUT_OF_ORDER, /* on= */ true);
        outOfOrder = memory.ownIndex(outOfOrder);
        outOfOrder.insert(major(message), requeueNumberOf(message), QueueMessageBlock.id(message));
        byReadyTime = memory.ownIndex(byReadyTime);
        byReadyTime.insert(QueueMessageBlock.readyMillis(message), QueueMessageBlock.id(message), 0);
        level.outOfOrderCount++;
    }

    /** Orders a message after the message with {@code afterId}, for as long as it stays READY. */
    void moveToTail(long message, long afterId, long requeueNumber) {
        remove(message);
        QueueMessageBlock.setFlag(message, QueueMessageBlock.AT_TAIL, /* on= */ true);
        QueueMessageBlock.setFirstStateWord(message, afterId);
        QueueMessageBlock.setSecondStateWord(message, requeueNumber);
        add(message, QueueMessageBlock.readyMillis(message));
    }

    void remove(long message) {
        int priority = QueueMessageBlock.priority(message);
        Level level = level(priority);
        if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.OUT_OF_ORDER)) {
            if (!outOfOrder.remove(major(message), requeueNumberOf(message))
                    || !byReadyTime.remove(QueueMessageBlock.readyMillis(message), QueueMessageBlock.id(message))) {
                throw new IllegalStateException("a returned message is missing");
            }
            QueueMessageBlock.setFlag(message, QueueMessageBlock.OUT_OF_ORDER, /* on= */ false);
            level.outOfOrderCount--;
            if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)) {
                QueueMessageBlock.setFlag(message, QueueMessageBlock.AT_TAIL, /* on= */ false);
                byteCounter.remove(requeuedAtTail, QueueMessageBlock.id(message), 0);
                byteCounter.add(-QueueMemory.INDEX_ITEM_BYTES);
            }
        } else {
            long previous = QueueMessageBlock.firstStateWord(message);
            long next = QueueMessageBlock.secondStateWord(message);
            setNext(previous, next, level);
            setPrevious(next, previous, level);
        }
        if (--level.count == 0) {
            priorityMask &= ~(1 << priority);
        }
        size--;
    }

    /** Updates the list links after a message's block was relocated. */
    void onRelocated(long message) {
        if (!QueueMessageBlock.hasFlag(message, QueueMessageBlock.OUT_OF_ORDER)) {
            Level level = level(QueueMessageBlock.priority(message));
            setNext(QueueMessageBlock.firstStateWord(message), message, level);
            setPrevious(QueueMessageBlock.secondStateWord(message), message, level);
        }
    }

    /** Frees at most this many items of each index; false if nothing is left. */
    boolean free(int limit) {
        boolean more = outOfOrder.removeFirst(limit);
        more |= byReadyTime.removeFirst(limit);
        for (Level level : levels) {
            more |= level != null && level.packed != null && level.packed.free(limit);
        }
        return requeuedAtTail.removeFirst(limit) || more;
    }

    /** Links a message between two neighbours; 0 stands for the end of the list. */
    private static void link(long previous, long message, long next, Level level) {
        QueueMessageBlock.setFirstStateWord(message, previous);
        QueueMessageBlock.setSecondStateWord(message, next);
        setNext(previous, message, level);
        setPrevious(next, message, level);
    }

    private static void setNext(long previous, long message, Level level) {
        if (previous == 0) {
            level.head = message;
        } else {
            QueueMessageBlock.setSecondStateWord(previous, message);
        }
    }

    private static void setPrevious(long next, long message, Level level) {
        if (next == 0) {
            level.tail = message;
        } else {
            QueueMessageBlock.setFirstStateWord(next, message);
        }
    }

    private static long major(long message) {
        boolean atTail = QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL);
        return major(
                QueueMessageBlock.priority(message),
                atTail ? QueueMessageBlock.firstStateWord(message) : QueueMessageBlock.id(message));
    }

    /** Returns the requeue number, or 0 if the message was not requeued at the tail. */
    private static long requeueNumberOf(long message) {
        return QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)
                ? QueueMessageBlock.secondStateWord(message)
                : 0;
    }

    /** Orders by descending priority, then by id. */
    private static long major(int priority, long id) {
        return ((PRIORITIES - 1L - priority) << Incarnations.NUMBER_BITS) | id;
    }
}
