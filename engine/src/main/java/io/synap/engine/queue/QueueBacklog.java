package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;

/**
 * The messages of a queue except dead letters, found by id, state, deadline and ordering key. Confined to its shard's
 * lock.
 *
 * <p>Of the messages with the same ordering key at most one is active, that is READY, DELAYED or LEASED; the others are
 * WAITING. The active one is the oldest, unless an older one was redriven while it was LEASED.
 *
 * <p>Each message has at most one timer: the end of its lease, or else the earlier of its delay and its time to live;
 * see {@link QueueMessageBlock#timer}.
 */
final class QueueBacklog implements QueueMemory.Remains {
    private final QueueMemory memory;
    private final QueueByteCounter account;
    private final PagedIndex messages;
    private final ReadyMessages ready;
    /** (deadline, id) of the leases of LEASED messages. */
    private OrderedIndex leases;
    /** (deadline, id) of delays and times to live. */
    private final OrderedIndex timers;
    /** (chain, id) of messages with an ordering key, see {@link QueueMessageBlock#chain}. */
    private final OrderedIndex chains;
    /** (id, 0) of DELAYED and WAITING messages. */
    private final OrderedIndex heldBack;

    private final OrderedIndex.Item found = new OrderedIndex.Item();
    private final long[] counts = new long[QueueMessageState.COUNT];
    private long bytes;
    private long leasedBytes;
    /** Whether a message has become READY since the last call that asked for this. */
    private boolean becameReady;

    QueueBacklog(QueueMemory memory, PagedIndex.BlockOwner blockOwner) {
        this.memory = memory;
        account = new QueueByteCounter(memory.used);
        messages = new PagedIndex(memory.nodes, memory.units, blockOwner);
        ready = new ReadyMessages(memory.nodes, account, messages);
        leases = new OrderedIndex(memory.nodes);
        timers = new OrderedIndex(memory.nodes);
        chains = new OrderedIndex(memory.nodes);
        heldBack = new OrderedIndex(memory.nodes);
    }

    long size() {
        return messages.size();
    }

    long count(QueueMessageState state) {
        return counts[state.code()];
    }

    /** The size of the messages without indexes. */
    long bytes() {
        return bytes;
    }

    /** The size of the LEASED messages. */
    long leasedBytes() {
        return leasedBytes;
    }

    ReadyMessages ready() {
        return ready;
    }

    /** The message with this id; 0 if there is none. */
    long get(long id) {
        return messages.get(id);
    }

    /** The lowest id from this one on; -1 if there is none. */
    long ceiling(long id) {
        return messages.ceiling(id);
    }

    boolean takeBecameReady() {
        boolean became = becameReady;
        becameReady = false;
        return became;
    }

    /** When the first lease ends; Long.MAX_VALUE if there is none. */
    long nextLeaseEnd() {
        return leases.firstMajor();
    }

    /** When the first delay or time to live ends; Long.MAX_VALUE if there is none. */
    long nextTimer() {
        return timers.firstMajor();
    }

    /** The message whose lease ends first; there must be one. */
    long firstLeased() {
        return messages.get(leases.firstMinor());
    }

    /** The message whose delay or time to live ends first; there must be one. */
    long firstTimed() {
        return messages.get(timers.firstMinor());
    }

    /** The oldest message that is not LEASED; 0 if there is none. */
    long oldestUnleased() {
        long oldest = ready.oldest();
        long other = oldestHeldBack();
        return oldest == 0 || (other != 0 && QueueMessageBlock.id(other) < QueueMessageBlock.id(oldest))
                ? other
                : oldest;
    }

    /** The oldest READY message, or else the oldest one that is not LEASED; 0 if there is none. */
    long oldestReadyFirst() {
        long oldest = ready.oldest();
        return oldest != 0 ? oldest : oldestHeldBack();
    }

    private long oldestHeldBack() {
        return heldBack.isEmpty() ? 0 : messages.get(heldBack.firstMajor());
    }

    /** Adds a message that can be received from this time on, 0 for at once. */
    void add(long message, long notBefore, long now) {
        keep(message);
        if (!QueueMessageBlock.has(message, QueueMessageBlock.HAS_KEY)) {
            place(message, notBefore, now);
            return;
        }
        long id = QueueMessageBlock.id(message);
        long chain = QueueMessageBlock.chain(message);
        long head = headOf(chain);
        account.insert(chains, chain, id, 0);
        if (head == 0 || (id < head && makesWait(messages.get(head)))) {
            place(message, notBefore, now);
        } else {
            park(message, QueueMessageState.WAITING, notBefore);
        }
    }

    /** Makes an active message wait for an older one; false if it is LEASED or already waiting. */
    private boolean makesWait(long head) {
        QueueMessageState state = QueueMessageBlock.state(head);
        if (state == QueueMessageState.LEASED || state == QueueMessageState.WAITING) {
            return false;
        }
        long notBefore = state == QueueMessageState.DELAYED ? QueueMessageBlock.first(head) : 0;
        leave(head);
        park(head, QueueMessageState.WAITING, notBefore);
        return true;
    }

    /** Leases a READY message to a consumer. */
    void lease(long message, long deadline, int consumer, int life) {
        leave(message);
        QueueMessageBlock.countDelivery(message, life);
        QueueMessageBlock.setSecond(message, consumer);
        enterLease(message, deadline);
    }

    private void enterLease(long message, long deadline) {
        QueueMessageBlock.setState(message, QueueMessageState.LEASED);
        QueueMessageBlock.setFirst(message, deadline);
        account.insert(leases, deadline, QueueMessageBlock.id(message), 0);
        counts[QueueMessageState.LEASED.code()]++;
        leasedBytes += QueueMessageBlock.bytes(message);
    }

    /** Changes the end of a lease. */
    void extend(long message, long deadline) {
        leave(message);
        enterLease(message, deadline);
    }

    /** Ends the lease of a message that can be received again from this time on, 0 for at once. */
    void requeue(long message, long notBefore, long now) {
        leave(message);
        if (QueueMessageBlock.has(message, QueueMessageBlock.HAS_KEY)) {
            long chain = QueueMessageBlock.chain(message);
            if (headOf(chain) != QueueMessageBlock.id(message)) {
                // An older message was redriven meanwhile and is next.
                park(message, QueueMessageState.WAITING, notBefore);
                promote(chain, now);
                return;
            }
        }
        place(message, notBefore, now);
    }

    /**
     * Ends the lease of a message that is received again after all messages of its priority up to an id.
     *
     * @param number greater than the number of every message put behind others before
     */
    void requeueAtTail(long message, long id, long number, long now) {
        requeue(message, 0, now);
        if (QueueMessageBlock.state(message) == QueueMessageState.READY) {
            ready.putBehind(message, id, number);
        }
    }

    /** The delay of a DELAYED message has ended. */
    void endDelay(long message, long now) {
        leave(message);
        place(message, 0, now);
    }

    /** Removes a message; its block is not freed. */
    void remove(long message, long now) {
        boolean active = QueueMessageBlock.state(message) != QueueMessageState.WAITING;
        long id = QueueMessageBlock.id(message);
        leave(message);
        account.remove(messages, id);
        long size = QueueMessageBlock.bytes(message);
        bytes -= size;
        account.add(-size);
        if (QueueMessageBlock.has(message, QueueMessageBlock.HAS_KEY)) {
            long chain = QueueMessageBlock.chain(message);
            account.remove(chains, chain, id);
            if (active) {
                promote(chain, now);
            }
        }
    }

    /** A LEASED message has moved to another block, and the old one is free. */
    void replace(long message, long replacement) {
        long delta = QueueMessageBlock.bytes(replacement) - QueueMessageBlock.bytes(message);
        long id = QueueMessageBlock.id(message);
        messages.beforeChange(id);
        messages.moved(id, replacement);
        bytes += delta;
        leasedBytes += delta;
        account.add(delta);
        memory.messages.free(message);
    }

    /** Moves a message to a new block if this one is used; returns whether it was. */
    boolean move(long block) {
        long id = QueueMessageBlock.id(block);
        if (messages.get(id) != block) {
            return false;
        }
        long moved = QueueMessageBlockFactory.copied(memory, block);
        messages.moved(id, moved);
        if (QueueMessageBlock.state(moved) == QueueMessageState.READY) {
            ready.moved(moved);
        }
        memory.messages.free(block);
        return true;
    }

    /** Takes the LEASED messages of a backlog that is closed next, while this one is empty. */
    void takeLeased(QueueBacklog other) {
        leases = other.leases;
        other.leases = new OrderedIndex(memory.nodes);
        boolean isRead = memory.units.isRead(memory.units.lastImage());
        boolean hasKeys = !other.chains.isEmpty();
        leases.forEachMinor(id -> {
            if (messages.get(id) == 0 && !other.messages.movePageIfAll(id, QueueBacklog::isLeased, messages)) {
                messages.put(id, other.handOver(id, isRead));
            }
            if (hasKeys && QueueMessageBlock.has(messages.get(id), QueueMessageBlock.HAS_KEY)) {
                account.insert(chains, QueueMessageBlock.chain(messages.get(id)), id, 0);
            }
        });
        counts[QueueMessageState.LEASED.code()] = size();
        leasedBytes = other.leasedBytes;
        bytes = leasedBytes;
        account.add(bytes + size() * QueueMemory.INDEX_ITEM_BYTES);
        account.addPages(messages.pages());
    }

    private static boolean isLeased(long message) {
        return QueueMessageBlock.state(message) == QueueMessageState.LEASED;
    }

    /** A message for another backlog. While an image is open that is a copy, so that the image need not save the message's page. */
    private long handOver(long id, boolean isRead) {
        long message = messages.get(id);
        if (!isRead) {
            messages.remove(id);
            return message;
        }
        long copy = QueueMessageBlockFactory.copied(memory, message);
        if (QueueMessageBlock.isLarge(copy)) {
            QueueMessageBlockFactory.ownPayload(memory, copy);
        }
        return copy;
    }

    /** Stores a message of an image until {@link #restored}. */
    void restore(long message) {
        if (messages.get(QueueMessageBlock.id(message)) != 0) {
            throw new IllegalStateException("a message occurs twice");
        }
        keep(message);
    }

    /** Puts all messages of an image into their indexes. */
    void restored() {
        for (long id = messages.ceiling(0); id >= 0; id = messages.ceiling(id + 1)) {
            long message = messages.get(id);
            if (QueueMessageBlock.has(message, QueueMessageBlock.HAS_KEY)) {
                account.insert(chains, QueueMessageBlock.chain(message), id, 0);
            }
            QueueMessageState state = QueueMessageBlock.state(message);
            if (state == QueueMessageState.LEASED) {
                enterLease(message, QueueMessageBlock.first(message));
            } else {
                park(message, state, QueueMessageBlock.first(message));
            }
        }
        becameReady = false;
    }

    long usedBytes() {
        return account.bytes();
    }

    /** Subtracts the content from the account; it is freed later. */
    void close() {
        account.close();
        var _ = messages.retire();
    }

    @Override
    public boolean free(int most) {
        boolean more = ready.free(most);
        more |= leases.drop(most);
        more |= timers.drop(most);
        more |= chains.drop(most);
        more |= heldBack.drop(most);
        long id = messages.ceiling(0);
        for (int i = 0; i < most && id >= 0; i++) {
            memory.free(messages.get(id));
            messages.remove(id);
            id = messages.ceiling(id + 1);
        }
        return more || id >= 0;
    }

    private void keep(long message) {
        account.put(messages, QueueMessageBlock.id(message), message);
        long size = QueueMessageBlock.bytes(message);
        bytes += size;
        account.add(size);
    }

    private void place(long message, long notBefore, long now) {
        if (notBefore > now) {
            park(message, QueueMessageState.DELAYED, notBefore);
        } else {
            park(message, QueueMessageState.READY, 0);
        }
    }

    /** Sets the state of a message that has none. */
    private void park(long message, QueueMessageState state, long notBefore) {
        QueueMessageBlock.setState(message, state);
        counts[state.code()]++;
        if (state == QueueMessageState.READY) {
            ready.add(message);
            becameReady = true;
        } else {
            QueueMessageBlock.setFirst(message, notBefore);
            QueueMessageBlock.setSecond(message, 0);
            account.insert(heldBack, QueueMessageBlock.id(message), 0, 0);
        }
        long timer = QueueMessageBlock.timer(message);
        if (timer != Long.MAX_VALUE) {
            account.insert(timers, timer, QueueMessageBlock.id(message), 0);
        }
    }

    /** Removes a message from the indexes of its state. */
    private void leave(long message) {
        long id = QueueMessageBlock.id(message);
        messages.beforeChange(id);
        QueueMessageState state = QueueMessageBlock.state(message);
        counts[state.code()]--;
        if (state == QueueMessageState.LEASED) {
            account.remove(leases, QueueMessageBlock.first(message), id);
            leasedBytes -= QueueMessageBlock.bytes(message);
            return;
        }
        if (state == QueueMessageState.READY) {
            ready.remove(message);
        } else {
            account.remove(heldBack, id, 0);
        }
        long timer = QueueMessageBlock.timer(message);
        if (timer != Long.MAX_VALUE) {
            account.remove(timers, timer, id);
        }
    }

    /** Activates the oldest message of a chain without an active one. */
    private void promote(long chain, long now) {
        long head = headOf(chain);
        if (head == 0) {
            return;
        }
        long message = messages.get(head);
        if (QueueMessageBlock.state(message) == QueueMessageState.WAITING) {
            long notBefore = QueueMessageBlock.first(message);
            leave(message);
            place(message, notBefore, now);
        }
    }

    /** The id of the oldest message of a chain; 0 if there is none. */
    private long headOf(long chain) {
        return chains.seek(chain, 0, found) && found.major == chain ? found.minor : 0;
    }
}
