package io.synap.engine.queue;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.index.PagedIndex;
import io.synap.engine.memory.SlabAllocator;

/**
 * The messages that can be received, ordered by priority and id; messages that were put behind others come later.
 * Confined to its shard's lock.
 *
 * <p>Each priority has a linked list through the messages, in the order of ids. New messages are added at its end, and
 * returned ones at its start if they fit there. Returned messages that belong into the middle, and those put behind
 * others, are in a separate index. The order of delivery does not depend on which of the two contains a message.
 */
final class ReadyMessages {
    static final int PRIORITIES = 10;

    private final QueueByteCounter account;
    private final PagedIndex messages;
    /**
     * Messages that are in no list: (priority and the id that it follows, number) with the message's id, see
     * {@link #major}.
     */
    private final OrderedIndex returned;
    /** (id, 0) of the messages that were put behind others. */
    private final OrderedIndex behind;

    private final OrderedIndex.Item found = new OrderedIndex.Item();
    private final long[] heads = new long[PRIORITIES];
    private final long[] tails = new long[PRIORITIES];
    private final long[] counts = new long[PRIORITIES];
    private final long[] returnedCounts = new long[PRIORITIES];
    /** One bit for each priority with messages. */
    private int present;

    private long size;

    ReadyMessages(SlabAllocator nodes, QueueByteCounter account, PagedIndex messages) {
        this.account = account;
        this.messages = messages;
        this.returned = new OrderedIndex(nodes);
        this.behind = new OrderedIndex(nodes);
    }

    long size() {
        return size;
    }

    long count(int priority) {
        return counts[priority];
    }

    /** The first message of the highest priority; 0 if there is none. */
    long highest() {
        return present == 0 ? 0 : first(31 - Integer.numberOfLeadingZeros(present));
    }

    /** The first message of the lowest priority; 0 if there is none. */
    long lowest() {
        return present == 0 ? 0 : first(Integer.numberOfTrailingZeros(present));
    }

    /** The oldest message; 0 if there is none. */
    long oldest() {
        long oldest = behind.isEmpty() ? 0 : messages.get(behind.firstMajor());
        for (int bits = present; bits != 0; bits &= bits - 1) {
            long message = first(Integer.numberOfTrailingZeros(bits));
            if (oldest == 0 || QueueMessageBlock.id(message) < QueueMessageBlock.id(oldest)) {
                oldest = message;
            }
        }
        return oldest;
    }

    private long first(int priority) {
        long head = heads[priority];
        if (returnedCounts[priority] == 0) {
            return head;
        }
        if (!returned.seek(major(priority, 0), 0, found)) {
            throw new IllegalStateException("a returned message is missing");
        }
        // Messages that were put behind the head follow it.
        return head != 0 && major(priority, QueueMessageBlock.id(head)) <= found.major
                ? head
                : messages.get(found.payload);
    }

    void add(long message) {
        int priority = QueueMessageBlock.priority(message);
        long id = QueueMessageBlock.id(message);
        long head = heads[priority];
        long tail = tails[priority];
        if (QueueMessageBlock.has(message, QueueMessageBlock.BEHIND)) {
            account.insert(behind, id, 0, 0);
            account.add(QueueMemory.INDEX_ITEM_BYTES);
            putAside(message);
        } else if (head == 0) {
            link(0, message, 0, priority);
        } else if (id > QueueMessageBlock.id(tail)) {
            link(tail, message, 0, priority);
        } else if (id < QueueMessageBlock.id(head)) {
            link(0, message, head, priority);
        } else {
            putAside(message);
        }
        counts[priority]++;
        present |= 1 << priority;
        size++;
    }

    private void putAside(long message) {
        QueueMessageBlock.set(message, QueueMessageBlock.RETURNED, true);
        returned.insert(major(message), minor(message), QueueMessageBlock.id(message));
        returnedCounts[QueueMessageBlock.priority(message)]++;
    }

    /** Puts a message behind the one with this id, as long as it can be received. */
    void putBehind(long message, long id, long number) {
        remove(message);
        QueueMessageBlock.set(message, QueueMessageBlock.BEHIND, true);
        QueueMessageBlock.setFirst(message, id);
        QueueMessageBlock.setSecond(message, number);
        add(message);
    }

    void remove(long message) {
        int priority = QueueMessageBlock.priority(message);
        if (QueueMessageBlock.has(message, QueueMessageBlock.RETURNED)) {
            QueueMessageBlock.set(message, QueueMessageBlock.RETURNED, false);
            if (!returned.remove(major(message), minor(message))) {
                throw new IllegalStateException("a returned message is missing");
            }
            returnedCounts[priority]--;
            if (QueueMessageBlock.has(message, QueueMessageBlock.BEHIND)) {
                QueueMessageBlock.set(message, QueueMessageBlock.BEHIND, false);
                account.remove(behind, QueueMessageBlock.id(message), 0);
                account.add(-QueueMemory.INDEX_ITEM_BYTES);
            }
        } else {
            long before = QueueMessageBlock.first(message);
            long behind = QueueMessageBlock.second(message);
            setBehind(before, behind, priority);
            setBefore(behind, before, priority);
        }
        if (--counts[priority] == 0) {
            present &= ~(1 << priority);
        }
        size--;
    }

    /** A message has moved to another address, unchanged. */
    void moved(long message) {
        if (!QueueMessageBlock.has(message, QueueMessageBlock.RETURNED)) {
            int priority = QueueMessageBlock.priority(message);
            setBehind(QueueMessageBlock.first(message), message, priority);
            setBefore(QueueMessageBlock.second(message), message, priority);
        }
    }

    /** Frees at most this many items of each index; false if nothing is left. */
    boolean free(int most) {
        boolean more = returned.drop(most);
        return behind.drop(most) || more;
    }

    private void link(long before, long message, long behind, int priority) {
        QueueMessageBlock.setFirst(message, before);
        QueueMessageBlock.setSecond(message, behind);
        setBehind(before, message, priority);
        setBefore(behind, message, priority);
    }

    private void setBehind(long before, long message, int priority) {
        if (before == 0) {
            heads[priority] = message;
        } else {
            QueueMessageBlock.setSecond(before, message);
        }
    }

    private void setBefore(long behind, long message, int priority) {
        if (behind == 0) {
            tails[priority] = message;
        } else {
            QueueMessageBlock.setFirst(behind, message);
        }
    }

    private static long major(long message) {
        boolean behind = QueueMessageBlock.has(message, QueueMessageBlock.BEHIND);
        return major(
                QueueMessageBlock.priority(message),
                behind ? QueueMessageBlock.first(message) : QueueMessageBlock.id(message));
    }

    /** 0 for a message that was not put behind others. */
    private static long minor(long message) {
        return QueueMessageBlock.has(message, QueueMessageBlock.BEHIND) ? QueueMessageBlock.second(message) : 0;
    }

    /** Orders by descending priority, then by id, which has 48 bits. */
    private static long major(int priority, long id) {
        return ((PRIORITIES - 1L - priority) << 48) | id;
    }
}
