package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.state.ShardDigestRange;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The READY messages of a queue, ordered by priority and id, except for messages that were requeued at the tail.
 * Confined to its shard's lock.
 *
 * <p>Each priority has an intrusive linked list, which is in the order of both the ids and the times at which its messages
 * became ready. A message is linked at either end if it fits there. All others, and messages requeued at the tail, go to
 * a separate out-of-order index.
 * A deep queue also has a {@link PackedMessageList}, whose messages are unpacked when they are the first of their
 * priority, or are about to change. The delivery order does not depend on which structure holds a message.
 *
 * <p>Messages with a fairness key have their own level for each priority, and are also in the {@link FairnessRotation}.
 * Their lists give only the oldest message and the ready times, while the rotation selects what is delivered.
 *
 * <p>Messages are off-heap addresses. The first and second <em>state word</em> of a linked message are its
 * {@link ReadyMessageLinks}. After a requeue at the tail, they hold the id that the message follows and its requeue
 * number. In any other out-of-order message, the first holds the time at which it became ready.
 */
final class ReadyMessages {
    static final int PRIORITIES = 10;

    /** The levels from {@link #PRIORITIES} on hold the messages with a fairness key. */
    private static final int LEVELS = 2 * PRIORITIES;

    private static final int KEYLESS_LEVELS_MASK = (1 << PRIORITIES) - 1;

    /** The messages of one priority that either have a fairness key or have none. */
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
     * The messages that are in no list. Maps the two-part key (major, minor) to the message id: major combines level
     * and position, and minor is the requeue number.
     */
    private OrderedIndex outOfOrder;
    /** The messages that are in no list, keyed by ({@link QueueMessageBlock#readyMillis}, message id). */
    private OrderedIndex byReadyTime;

    /** The messages that were requeued at the tail, keyed by (message id, 0). */
    private OrderedIndex requeuedAtTail;

    /** By {@link #levelIndexOf}; null until it has a message. The array grows with the first fairness key. */
    private @Nullable Level[] levels = new Level[PRIORITIES];
    /** One bit for each level with messages. */
    private int levelMask;

    private final byte[] queueName;

    /** Null until it is first needed. That differs between replicas, so null must behave like an empty rotation. */
    private @Nullable FairnessRotation rotation;

    ReadyMessages(QueueMemory memory, QueueByteCounter byteCounter, PagedIndex messages, byte[] queueName) {
        this.queueName = queueName;
        this.memory = memory;
        this.byteCounter = byteCounter;
        this.messages = messages;
        this.outOfOrder = memory.emptyIndex;
        this.byReadyTime = memory.emptyIndex;
        this.requeuedAtTail = memory.emptyIndex;
    }

    boolean isEmpty() {
        return levelMask == 0;
    }

    long count(int priority) {
        return countOfLevel(priority) + countOfLevel(PRIORITIES + priority);
    }

    private long countOfLevel(int index) {
        return hasMessages(index) ? level(index).count : 0;
    }

    private boolean hasMessages(int levelIndex) {
        return (levelMask & 1 << levelIndex) != 0;
    }

    /**
     * The next message of the highest or lowest priority that has one to deliver; 0 if there is none.
     *
     * @param fairnessLimit the most messages in flight for each fairness key; 0 is unlimited
     */
    long next(boolean lowestFirst, long fairnessLimit) {
        int priorities = (levelMask | levelMask >>> PRIORITIES) & KEYLESS_LEVELS_MASK;
        while (priorities != 0) {
            int priority = lowestFirst
                    ? Integer.numberOfTrailingZeros(priorities)
                    : 31 - Integer.numberOfLeadingZeros(priorities);
            long message =
                    hasMessages(PRIORITIES + priority) ? nextInTurn(priority, fairnessLimit) : firstOfLevel(priority);
            if (message != 0) {
                return message;
            }
            priorities &= ~(1 << priority);
        }
        return 0;
    }

    private long nextInTurn(int priority, long fairnessLimit) {
        FairnessRotation keys = ownRotation();
        keys.applyLimit(fairnessLimit);
        long participant = keys.next(priority);
        if (participant == 0) {
            return 0;
        }
        if (participant == FairnessRotation.participantWithoutKey(priority)) {
            return firstOfLevel(priority);
        }
        long inOrderId = keys.firstIdInOrder(participant);
        long atTailId = requeuedAtTail.isEmpty() ? 0 : keys.firstIdAtTail(participant);
        boolean isInOrderFirst = atTailId == 0
                || (inOrderId != 0 && inOrderId <= QueueMessageBlock.firstStateWord(messages.get(atTailId)));
        return messages.get(isInOrderFirst ? inOrderId : atTailId);
    }

    /** Passes the turn on. Must be called before the result of {@link #next} is delivered. */
    void endTurn(long message) {
        if (rotation != null && hasMessages(PRIORITIES + QueueMessageBlock.priority(message))) {
            rotation.moveToEnd(FairnessRotation.participantOf(message));
        }
    }

    /**
     * Keeps the turn of a message until {@link #releaseTurn}, while it is replaced. Otherwise a key whose only message
     * is replaced often would always have the last turn.
     */
    void holdTurn(long message) {
        ownRotation().holdTurn(message);
    }

    void releaseTurn() {
        updateTurnWithoutKey(ownRotation().releaseTurn());
    }

    /** Whether there are messages, but each has a fairness key that is at this limit in flight. */
    boolean areAllAtFairnessLimit(long fairnessLimit) {
        if (rotation == null || isEmpty() || (levelMask & KEYLESS_LEVELS_MASK) != 0) {
            return false;
        }
        rotation.applyLimit(fairnessLimit);
        return !rotation.hasEligibleParticipant();
    }

    /** Whether a message, in any state, has a fairness key that is at this limit in flight. */
    boolean isAtFairnessLimit(long message, long fairnessLimit) {
        return rotation != null && rotation.isAtLimit(message, fairnessLimit);
    }

    /** Counts the start (1) or the end (-1) of a lease for the message's fairness key. */
    void countLease(long message, int delta) {
        if (FairnessRotation.hasKey(message)) {
            ownRotation().countLease(message, delta);
        }
    }

    boolean mayHaveFairnessKeys() {
        return rotation != null;
    }

    private FairnessRotation ownRotation() {
        if (rotation == null) {
            rotation = new FairnessRotation(memory, byteCounter, queueName);
        }
        return rotation;
    }

    /** The oldest message; 0 if there is none. */
    long oldest() {
        long oldest = requeuedAtTail.isEmpty() ? 0 : messages.get(requeuedAtTail.firstMajor());
        for (int bits = levelMask; bits != 0; bits &= bits - 1) {
            long message = firstOfLevel(Integer.numberOfTrailingZeros(bits));
            if (oldest == 0 || QueueMessageBlock.id(message) < QueueMessageBlock.id(oldest)) {
                oldest = message;
            }
        }
        return oldest;
    }

    /** The earliest time at which a message became ready; 0 without one. It unpacks nothing, so metrics may call it. */
    long oldestReadyMillis() {
        long millis = byReadyTime.firstMajor();
        for (int bits = levelMask; bits != 0; bits &= bits - 1) {
            Level level = level(Integer.numberOfTrailingZeros(bits));
            if (level.head != 0) {
                millis = Math.min(millis, QueueMessageBlock.readyMillis(level.head));
            }
            if (level.packed != null) {
                millis = Math.min(millis, level.packed.firstPublishedMillis());
            }
        }
        return isEmpty() ? 0 : millis;
    }

    private long firstOfLevel(int index) {
        Level level = level(index);
        PackedMessageList packed = level.packed;
        if (packed != null && (level.head == 0 || packed.firstId() < QueueMessageBlock.id(level.head))) {
            placeUnpacked(packed.takeFirst(), packed, level);
        }
        long head = level.head;
        if (level.outOfOrderCount == 0) {
            return head;
        }
        OrderedIndex.Item indexItem = memory.indexItem;
        if (!outOfOrder.seek(major(index, 0), 0, indexItem)) {
            throw new IllegalStateException("a returned message is missing");
        }
        // On a tie the head wins, because the other message was requeued after it.
        return head != 0 && major(index, QueueMessageBlock.id(head)) <= indexItem.major
                ? head
                : messages.get(indexItem.payload);
    }

    /** Adds a message that became ready at this time. */
    void add(long message, long readyMillis) {
        int index = levelIndexOf(message);
        Level level = getOrCreateLevel(index);
        place(message, readyMillis, level);
        countAdded(index, level);
        if (index >= PRIORITIES) {
            ownRotation().add(message);
        }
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
        for (int bits = levelMask; bits != 0; bits &= bits - 1) {
            PackedMessageList packed = level(Integer.numberOfTrailingZeros(bits)).packed;
            if (packed != null && packed.tryCopy(id, target)) {
                return;
            }
        }
        throw new IllegalStateException("a packed message is missing");
    }

    /** Moves a packed message into a block of its own, and returns that. */
    long unpack(long id) {
        for (int bits = levelMask; bits != 0; bits &= bits - 1) {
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

    /** Stores the turns of fairness keys from a shard image item. */
    void restoreTurns(long item) {
        ownRotation().restore(item);
    }

    /** Completes the rotation, and gives back the space that was allocated for further packed messages of an image. */
    void finishRestore() {
        forEachPackedList(PackedMessageList::closeOpenChunk);
        if (rotation != null) {
            rotation.finishRestore(levelMask & levelMask >>> PRIORITIES);
        }
    }

    /** Mixes in the turns of the fairness keys. Without any, it returns the state. */
    long digest(long state, ShardDigestRange range) {
        return rotation == null ? state : rotation.turns().digest(state, range);
    }

    /** Excludes the turns from later shard images. */
    void retire() {
        if (rotation != null) {
            rotation.turns().retire();
        }
    }

    private void forEachPackedList(Consumer<PackedMessageList> action) {
        for (Level level : levels) {
            if (level != null && level.packed != null) {
                action.accept(level.packed);
            }
        }
    }

    private void countAdded(int index, Level level) {
        if (level.count++ == 0) {
            levelMask |= 1 << index;
            updateTurnWithoutKey(index % PRIORITIES);
        }
    }

    /** The messages without a fairness key have a turn only while they share their priority with a key. */
    private void updateTurnWithoutKey(int priority) {
        if (hasMessages(priority) && hasMessages(PRIORITIES + priority)) {
            ownRotation().join(FairnessRotation.participantWithoutKey(priority));
        } else if (rotation != null) {
            rotation.leave(FairnessRotation.participantWithoutKey(priority));
        }
    }

    private static int levelIndexOf(long message) {
        return QueueMessageBlock.priority(message) + (FairnessRotation.hasKey(message) ? PRIORITIES : 0);
    }

    private Level getOrCreateLevel(int index) {
        if (index >= levels.length) {
            levels = Arrays.copyOf(levels, LEVELS);
        }
        Level level = levels[index];
        if (level == null) {
            level = new Level();
            levels[index] = level;
        }
        return level;
    }

    /** A level that has messages. */
    private Level level(int index) {
        return Objects.requireNonNull(levels[index]);
    }

    /** Puts a message into the list or the out-of-order index. */
    private void place(long message, long readyMillis, Level level) {
        long id = QueueMessageBlock.id(message);
        if (QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)) {
            requeuedAtTail = memory.ownIndex(requeuedAtTail);
            byteCounter.insert(requeuedAtTail, id, 0, 0);
            byteCounter.add(QueueMemory.INDEX_ITEM_BYTES);
            addOutOfOrder(message, level);
        } else if (!tryLink(message, id, readyMillis, level)) {
            QueueMessageBlock.setFirstStateWord(message, readyMillis);
            addOutOfOrder(message, level);
        }
    }

    /** Links a message at an end of the list; false if it fits at neither. */
    private static boolean tryLink(long message, long id, long readyMillis, Level level) {
        long lateness = readyMillis - QueueMessageBlock.publishedMillis(message);
        if (lateness < 0 || lateness > ReadyMessageLinks.LATENESS_MILLIS_MAX) {
            return false;
        }
        if (level.head == 0
                || (id > QueueMessageBlock.id(level.tail)
                        && readyMillis >= QueueMessageBlock.readyMillis(level.tail))) {
            link(level.tail, message, 0, lateness, level);
        } else if (id < QueueMessageBlock.id(level.head) && readyMillis <= QueueMessageBlock.readyMillis(level.head)) {
            link(0, message, level.head, lateness, level);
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
        int index = levelIndexOf(message);
        Level level = level(index);
        if (index >= PRIORITIES) {
            ownRotation().remove(message);
        }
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
            long previous = ReadyMessageLinks.previous(message);
            long next = ReadyMessageLinks.next(message);
            setNext(previous, next, level);
            setPrevious(next, previous, level);
        }
        if (--level.count == 0) {
            levelMask &= ~(1 << index);
            updateTurnWithoutKey(index % PRIORITIES);
        }
    }

    /** Updates the list links after a message's block was relocated. */
    void onRelocated(long message) {
        if (!QueueMessageBlock.hasFlag(message, QueueMessageBlock.OUT_OF_ORDER)) {
            Level level = level(levelIndexOf(message));
            setNext(ReadyMessageLinks.previous(message), message, level);
            setPrevious(ReadyMessageLinks.next(message), message, level);
        }
    }

    /** Frees at most this many items of each index; false if nothing is left. */
    boolean free(int limit) {
        boolean more = outOfOrder.removeFirst(limit);
        more |= byReadyTime.removeFirst(limit);
        more |= rotation != null && rotation.free(limit);
        for (Level level : levels) {
            more |= level != null && level.packed != null && level.packed.free(limit);
        }
        return requeuedAtTail.removeFirst(limit) || more;
    }

    /** Links a message between two neighbours; 0 stands for the end of the list. */
    private static void link(long previous, long message, long next, long latenessMillis, Level level) {
        ReadyMessageLinks.write(message, previous, next, latenessMillis);
        setNext(previous, message, level);
        setPrevious(next, message, level);
    }

    private static void setNext(long previous, long message, Level level) {
        if (previous == 0) {
            level.head = message;
        } else {
            ReadyMessageLinks.setNext(previous, message);
        }
    }

    private static void setPrevious(long next, long message, Level level) {
        if (next == 0) {
            level.tail = message;
        } else {
            ReadyMessageLinks.setPrevious(next, message);
        }
    }

    private static long major(long message) {
        boolean atTail = QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL);
        return major(
                levelIndexOf(message),
                atTail ? QueueMessageBlock.firstStateWord(message) : QueueMessageBlock.id(message));
    }

    /** Returns the requeue number, or 0 if the message was not requeued at the tail. */
    private static long requeueNumberOf(long message) {
        return QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)
                ? QueueMessageBlock.secondStateWord(message)
                : 0;
    }

    /** Orders by level, then by id. */
    private static long major(int levelIndex, long id) {
        return ((long) levelIndex << Incarnations.NUMBER_BITS) | id;
    }
}
