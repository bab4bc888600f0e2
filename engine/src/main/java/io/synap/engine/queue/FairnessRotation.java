package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;

/**
 * Selects the next message of a priority by round-robin among the fairness keys. Confined to its shard's lock.
 *
 * <p>A <em>participant</em> is a fairness key in one priority. The messages without a key are one more participant. A
 * participant gets the last turn when its first message becomes READY, and again with each delivery. It gives up its
 * turn with its last READY message, so a key without messages takes no memory. A key at its limit in flight keeps its
 * turn, but is skipped until one of its leases ends.
 *
 * <p>Only the {@link FairnessTurnTable} is replicated state. The indexes of this class follow from it and from the
 * messages. Like ordering keys, fairness keys are identified by a hash that is equal on every replica.
 */
final class FairnessRotation {
    /** The index items that a message with a key adds at most: its position, and the two of a turn. */
    static final int INDEXES_BYTES_MAX = 3 * QueueMemory.INDEX_ITEM_BYTES;

    /** The lower bits of a participant are its priority, and the others its key. */
    private static final long PRIORITY_MASK = 0xf;

    /** Set in each hash of a key, so that none equals {@link #NO_KEY}. */
    private static final long HASH_BIT = 0x10;

    private static final long NO_KEY = 0x20;

    /** Marks a position as a requeue number. It is above every message id. */
    private static final long TAIL_POSITION = 1L << 62;

    private final QueueMemory memory;
    private final QueueByteCounter byteCounter;
    private final FairnessTurnTable turns;

    /** Maps (participant, position) to the id of a READY message with a key; see {@link #positionOf}. */
    private final OrderedIndex positions;

    /** Maps (priority, turn) to the participant, unless its key is at the limit. */
    private final OrderedIndex eligible;

    /** Maps (key, 0) to the number of its leases, if it has any. */
    private final OrderedIndex leaseCounts;

    /** The limit in flight that {@link #eligible} reflects; 0 is unlimited. */
    private long inFlightMax;

    /** The participant whose message is being replaced; 0 if there is none. */
    private long heldParticipant;

    private boolean isRestoring;

    FairnessRotation(QueueMemory memory, QueueByteCounter byteCounter, byte[] queueName) {
        this.memory = memory;
        this.byteCounter = byteCounter;
        turns = new FairnessTurnTable(memory, byteCounter, queueName);
        positions = new OrderedIndex(memory.nodes);
        eligible = new OrderedIndex(memory.nodes);
        leaseCounts = new OrderedIndex(memory.nodes);
    }

    static boolean hasKey(long message) {
        return QueueMessageExtensionSection.fairnessKeyLength(message) > 0;
    }

    static long participantOf(long message) {
        return keyOf(message) | QueueMessageBlock.priority(message);
    }

    /** The participant that stands for the messages without a key. */
    static long participantWithoutKey(int priority) {
        return NO_KEY | priority;
    }

    private static int priorityOf(long participant) {
        return (int) (participant & PRIORITY_MASK);
    }

    private static long keyOf(long message) {
        int length = QueueMessageExtensionSection.fairnessKeyLength(message);
        if (length == 0) {
            return NO_KEY;
        }
        return (KeyHash.hash(QueueMessageExtensionSection.fairnessKey(message), length, 0) | HASH_BIT) & ~PRIORITY_MASK;
    }

    private static long positionOf(long message) {
        return QueueMessageBlock.hasFlag(message, QueueMessageBlock.AT_TAIL)
                ? TAIL_POSITION | QueueMessageBlock.secondStateWord(message)
                : QueueMessageBlock.id(message);
    }

    /** Adds a READY message with a key. */
    void add(long message) {
        long participant = participantOf(message);
        byteCounter.insert(positions, participant, positionOf(message), QueueMessageBlock.id(message));
        join(participant);
    }

    /** Removes a READY message with a key. */
    void remove(long message) {
        long participant = participantOf(message);
        byteCounter.remove(positions, participant, positionOf(message));
        if (!seekMessage(participant, 0)) {
            leave(participant);
        }
    }

    /** The id of the participant's oldest message that was not requeued at the tail; 0 if there is none. */
    long firstIdInOrder(long participant) {
        return seekMessage(participant, 0) && memory.indexItem.minor < TAIL_POSITION ? memory.indexItem.payload : 0;
    }

    /** The id of the participant's message that was first requeued at the tail; 0 if there is none. */
    long firstIdAtTail(long participant) {
        return seekMessage(participant, TAIL_POSITION) ? memory.indexItem.payload : 0;
    }

    private boolean seekMessage(long participant, long position) {
        return positions.seek(participant, position, memory.indexItem) && memory.indexItem.major == participant;
    }

    /** Gives a participant the last turn, unless it has one. */
    void join(long participant) {
        if (!isRebuilding() && turns.turnOf(participant) == 0) {
            changeTurn(participant, 0, turns.lastTurn() + 1);
        }
    }

    /** Removes the turn of a participant, if it has one. */
    void leave(long participant) {
        long turn = isRebuilding() || isHeld(participant) ? 0 : turns.turnOf(participant);
        if (turn != 0) {
            changeTurn(participant, turn, 0);
        }
    }

    /** Until {@link #releaseTurn}, the message's participant and the keyless one of its priority keep their turns. */
    void holdTurn(long message) {
        heldParticipant = participantOf(message);
    }

    private boolean isHeld(long participant) {
        long held = heldParticipant;
        return held != 0 && (participant == held || participant == participantWithoutKey(priorityOf(held)));
    }

    /** Removes the held turn of a key that has no READY message, and returns the priority. */
    int releaseTurn() {
        long participant = heldParticipant;
        heldParticipant = 0;
        if (participant != participantWithoutKey(priorityOf(participant)) && !seekMessage(participant, 0)) {
            leave(participant);
        }
        return priorityOf(participant);
    }

    /** Whether messages are added and removed only to rebuild a state whose turns are restored separately. */
    private boolean isRebuilding() {
        return isRestoring || memory.journal.isRollingBack();
    }

    /** Gives the last turn to a participant that has one. */
    void moveToEnd(long participant) {
        long turn = turns.turnOf(participant);
        long lastTurn = turns.lastTurn();
        if (turn != lastTurn) {
            changeTurn(participant, turn, lastTurn + 1);
        }
    }

    /** The turn 0 stands for none. */
    private void changeTurn(long participant, long from, long to) {
        if (memory.journal.isOpen()) {
            memory.journal.add(() -> changeTurn(participant, to, from));
        }
        boolean isBelowLimit = !reaches(leaseCount(participant & ~PRIORITY_MASK), inFlightMax);
        if (from != 0) {
            turns.remove(participant, from);
            if (isBelowLimit) {
                setEligible(participant, from, /* isEligible= */ false);
            }
        }
        if (to != 0) {
            turns.put(participant, to);
            if (isBelowLimit) {
                setEligible(participant, to, /* isEligible= */ true);
            }
        }
    }

    private void setEligible(long participant, long turn, boolean isEligible) {
        if (isEligible) {
            eligible.insert(priorityOf(participant), turn, participant);
        } else if (!eligible.remove(priorityOf(participant), turn)) {
            throw new IllegalStateException("a turn of a fairness key is missing");
        }
    }

    /** The participant of this priority that is served next; 0 if all are at the limit. */
    long next(int priority) {
        OrderedIndex.Item item = memory.indexItem;
        return eligible.seek(priority, 0, item) && item.major == priority ? item.payload : 0;
    }

    boolean hasEligibleParticipant() {
        return !eligible.isEmpty();
    }

    /** Counts the start (1) or the end (-1) of the lease of a message with a key. */
    void countLease(long message, int delta) {
        long key = keyOf(message);
        long before = leaseCount(key);
        long after = before + delta;
        if (before != 0) {
            byteCounter.remove(leaseCounts, key, 0);
        }
        if (after != 0) {
            byteCounter.insert(leaseCounts, key, 0, after);
        }
        updateEligibility(key, reaches(before, inFlightMax), reaches(after, inFlightMax));
    }

    /** Applies the queue's limit in flight. A change visits each key that has a lease. */
    void applyLimit(long limit) {
        if (limit == inFlightMax) {
            return;
        }
        OrderedIndex.Item item = new OrderedIndex.Item();
        for (long key = Long.MIN_VALUE; leaseCounts.seek(key, 0, item); key = item.major + 1) {
            updateEligibility(item.major, reaches(item.payload, inFlightMax), reaches(item.payload, limit));
        }
        inFlightMax = limit;
    }

    private void updateEligibility(long key, boolean wasAtLimit, boolean isAtLimit) {
        if (wasAtLimit == isAtLimit) {
            return;
        }
        OrderedIndex.Item item = memory.indexItem;
        long participant = key;
        while (turns.seek(participant, item) && (item.major & ~PRIORITY_MASK) == key) {
            participant = item.major + 1;
            setEligible(item.major, item.payload, !isAtLimit);
        }
    }

    boolean isAtLimit(long message, long limit) {
        return reaches(leaseCount(keyOf(message)), limit);
    }

    private static boolean reaches(long leases, long limit) {
        return limit != 0 && leases >= limit;
    }

    private long leaseCount(long key) {
        OrderedIndex.Item item = memory.indexItem;
        return leaseCounts.seek(key, 0, item) && item.major == key ? item.payload : 0;
    }

    FairnessTurnTable turns() {
        return turns;
    }

    /** Stores the turns of a shard image item. They precede the messages with a key, which are indexed last. */
    void restore(long item) {
        isRestoring = true;
        turns.restore(item);
    }

    /**
     * Completes a restore, after all messages were added. No limit was applied yet.
     *
     * @param keylessPriorities one bit for each priority with READY messages both with and without a key
     * @throws IllegalStateException if the turns are not those of the messages
     */
    void finishRestore(int keylessPriorities) {
        if (!isRestoring && !positions.isEmpty()) {
            throw new IllegalStateException("the fairness keys of an image have no turns");
        }
        isRestoring = false;
        long count = 0;
        for (int bits = keylessPriorities; bits != 0; bits &= bits - 1, count++) {
            restoreEligibility(participantWithoutKey(Integer.numberOfTrailingZeros(bits)));
        }
        OrderedIndex.Item item = new OrderedIndex.Item();
        for (long from = Long.MIN_VALUE; positions.seek(from, 0, item); from = item.major + 1, count++) {
            restoreEligibility(item.major);
        }
        if (count != turns.size()) {
            throw new IllegalStateException("a turn of an image has no message");
        }
    }

    private void restoreEligibility(long participant) {
        long turn = turns.turnOf(participant);
        if (turn == 0) {
            throw new IllegalStateException("a fairness key of an image has no turn");
        }
        setEligible(participant, turn, /* isEligible= */ true);
    }

    /** Frees at most this many items of each index; false if nothing is left. */
    boolean free(int limit) {
        boolean more = positions.removeFirst(limit);
        more |= eligible.removeFirst(limit);
        more |= leaseCounts.removeFirst(limit);
        return turns.free(limit) || more;
    }
}
