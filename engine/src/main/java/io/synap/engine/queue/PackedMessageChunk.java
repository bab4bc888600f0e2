package io.synap.engine.queue;

import io.synap.protocol.memory.RawMemory;

/**
 * Messages of one priority in increasing id order, each with 8 bytes instead of the header of a
 * {@link QueueMessageBlock}. Stateless flyweight over the chunk's address.
 *
 * <p>A chunk starts with a message header, because it lies in the slab of messages, and defragmentation finds the owner
 * of a block by that header.
 *
 * <pre>
 * chunk:  0  a message header with the queue's number, the priority, the base id and the base time
 *        44  u16  offset of the first entry
 *        46  u16  offset of the end of the last entry
 *        48  u16  size of the chunk
 *        50  u16  an upper bound of the ids, minus the base id
 *        52  the entries
 * entry:  0  u16  id, minus the base id
 *         2  u12  length of the body
 *            u4   flags of the message, with HAS_EXTENSION in the bit of HAS_ORDERING_KEY
 *         4  u8   maximum number of deliveries
 *         5  u24  time of publishing, minus the base time
 *         8  the body: the optional sections and the payload, as in the message's block
 * </pre>
 */
final class PackedMessageChunk {
    /** The size of a chunk that is being filled. Four of them fit into a slab page. */
    static final int BYTES = 16_368;

    /** A larger message would leave more of a chunk unused than its header takes. */
    static final int MESSAGE_BYTES_MAX = QueueMessageBlock.HEADER_BYTES + 1024;

    static final int MAX_DELIVERIES_MAX = 0xff;

    private static final int START_OFFSET = QueueMessageBlock.HEADER_BYTES;
    private static final int END_OFFSET = START_OFFSET + 2;
    private static final int SIZE_OFFSET = START_OFFSET + 4;
    private static final int LAST_ID_OFFSET = START_OFFSET + 6;
    private static final int HEADER_BYTES = START_OFFSET + 8;

    private static final int ENTRY_HEADER_BYTES = 8;
    private static final int ID_DELTA_MAX = 0xffff;
    private static final int LENGTH_SHIFT = 16;
    private static final int LENGTH_MASK = 0xfff;
    private static final int FLAGS_SHIFT = 28;
    private static final int MAX_DELIVERIES_SHIFT = 32;
    private static final int MILLIS_SHIFT = 40;
    private static final long MILLIS_DELTA_MAX = (1 << 24) - 1;

    private static final int PACKABLE_FLAGS =
            QueueMessageBlock.HAS_TTL | QueueMessageBlock.HAS_HEADERS | QueueMessageBlock.HAS_EXTENSION;

    /** Exchanges the flag of the extension with that of the ordering key, which no packed message has. */
    private static final int EXCHANGED_FLAGS = QueueMessageBlock.HAS_EXTENSION | QueueMessageBlock.HAS_ORDERING_KEY;

    private PackedMessageChunk() {}

    /** Whether an entry can represent this message of a shard image. */
    static boolean isPackable(long message) {
        return QueueMessageBlock.state(message) == QueueMessageState.READY
                && QueueMessageBlock.firstStateWord(message) == 0
                && QueueMessageBlock.deliveryNumber(message) == 0
                && QueueMessageBlock.deliveryCount(message) == 0
                && (QueueMessageBlock.flags(message) & ~PACKABLE_FLAGS) == 0
                && QueueMessageExtensionSection.fairnessKeyLength(message) == 0
                && QueueMessageBlock.maxDeliveries(message) <= MAX_DELIVERIES_MAX
                && QueueMessageBlock.length(message) <= MESSAGE_BYTES_MAX;
    }

    /** Allocates an empty chunk whose base is this message. */
    static long create(QueueMemory memory, long message) {
        long chunk = memory.messages.allocate(BYTES);
        RawMemory.copy(message, chunk, QueueMessageBlock.HEADER_BYTES);
        setBounds(chunk, HEADER_BYTES, HEADER_BYTES, BYTES);
        return chunk;
    }

    /** Returns a copy of a chunk, which has this size. The old chunk is not freed. */
    static long copyOf(QueueMemory memory, long chunk, int size) {
        long copy = memory.messages.allocate(size);
        int used = usedBytes(chunk);
        RawMemory.copy(chunk, copy, HEADER_BYTES);
        RawMemory.copy(firstEntry(chunk), copy + HEADER_BYTES, used - HEADER_BYTES);
        setBounds(copy, HEADER_BYTES, used, size);
        return copy;
    }

    private static void setBounds(long chunk, int start, int end, int size) {
        RawMemory.putShort(chunk + START_OFFSET, (short) start);
        RawMemory.putShort(chunk + END_OFFSET, (short) end);
        RawMemory.putShort(chunk + SIZE_OFFSET, (short) size);
    }

    static long baseId(long chunk) {
        return QueueMessageBlock.id(chunk);
    }

    /** An upper bound of the ids: that of the last entry, unless a later one was removed. */
    static long lastId(long chunk) {
        return baseId(chunk) + RawMemory.getUnsignedShort(chunk + LAST_ID_OFFSET);
    }

    static int size(long chunk) {
        return RawMemory.getUnsignedShort(chunk + SIZE_OFFSET);
    }

    /** The bytes of its header and entries. */
    static int usedBytes(long chunk) {
        return HEADER_BYTES + (int) (end(chunk) - firstEntry(chunk));
    }

    static boolean isEmpty(long chunk) {
        return firstEntry(chunk) == end(chunk);
    }

    static long firstEntry(long chunk) {
        return chunk + RawMemory.getUnsignedShort(chunk + START_OFFSET);
    }

    /** The address after the last entry. */
    static long end(long chunk) {
        return chunk + RawMemory.getUnsignedShort(chunk + END_OFFSET);
    }

    static long nextEntry(long entry) {
        return entry + ENTRY_HEADER_BYTES + bodyLength(entry);
    }

    static long id(long chunk, long entry) {
        return baseId(chunk) + RawMemory.getUnsignedShort(entry);
    }

    static long publishedMillis(long chunk, long entry) {
        return QueueMessageBlock.publishedMillis(chunk) + (RawMemory.getLong(entry) >>> MILLIS_SHIFT);
    }

    /** The length of the message's block. */
    static int messageLength(long entry) {
        return QueueMessageBlock.HEADER_BYTES + bodyLength(entry);
    }

    private static int bodyLength(long entry) {
        return RawMemory.getInt(entry) >>> LENGTH_SHIFT & LENGTH_MASK;
    }

    /**
     * Appends a message whose id is above {@link #lastId}. Returns false if it has no space, or if the message is too
     * far from the chunk's base.
     */
    static boolean tryAppend(long chunk, long message) {
        long idDelta = QueueMessageBlock.id(message) - baseId(chunk);
        long millisDelta = QueueMessageBlock.publishedMillis(message) - QueueMessageBlock.publishedMillis(chunk);
        int bodyLength = QueueMessageBlock.length(message) - QueueMessageBlock.HEADER_BYTES;
        long entry = end(chunk);
        long end = entry + ENTRY_HEADER_BYTES + bodyLength;
        if (end > chunk + size(chunk)
                || idDelta > ID_DELTA_MAX
                || millisDelta < 0
                || millisDelta > MILLIS_DELTA_MAX
                || QueueMessageBlock.queueNumber(message) != QueueMessageBlock.queueNumber(chunk)) {
            return false;
        }
        RawMemory.putLong(
                entry,
                idDelta
                        | (long) bodyLength << LENGTH_SHIFT
                        | (long) exchangeFlags(QueueMessageBlock.flags(message)) << FLAGS_SHIFT
                        | (long) QueueMessageBlock.maxDeliveries(message) << MAX_DELIVERIES_SHIFT
                        | millisDelta << MILLIS_SHIFT);
        RawMemory.copy(message + QueueMessageBlock.HEADER_BYTES, entry + ENTRY_HEADER_BYTES, bodyLength);
        RawMemory.putShort(chunk + END_OFFSET, (short) (end - chunk));
        RawMemory.putShort(chunk + LAST_ID_OFFSET, (short) idDelta);
        return true;
    }

    /** Converts the flags of a message to those of its entry, and back. */
    private static int exchangeFlags(int flags) {
        return (flags & EXCHANGED_FLAGS) == 0 ? flags : flags ^ EXCHANGED_FLAGS;
    }

    /** Writes the block of an entry's message, which is READY and in no list. */
    static void unpack(long chunk, long entry, long message) {
        long header = RawMemory.getLong(entry);
        int bodyLength = bodyLength(entry);
        QueueMessageBlock.putHeader(
                message,
                id(chunk, entry),
                QueueMessageBlock.queueNumber(chunk),
                publishedMillis(chunk, entry),
                (int) (header >>> MAX_DELIVERIES_SHIFT) & MAX_DELIVERIES_MAX,
                /* payloadLength= */ 0,
                QueueMessageBlock.priorityAndFlags(
                        QueueMessageBlock.priority(chunk), exchangeFlags((int) header >>> FLAGS_SHIFT)));
        RawMemory.copy(entry + ENTRY_HEADER_BYTES, message + QueueMessageBlock.HEADER_BYTES, bodyLength);
        QueueMessageBlock.setPayloadLength(
                message, (int) (message + messageLength(entry) - QueueMessageBlock.payload(message)));
    }

    /** Removes an entry. Later entries move, unless it is the first. */
    static void remove(long chunk, long entry) {
        long next = nextEntry(entry);
        if (entry == firstEntry(chunk)) {
            RawMemory.putShort(chunk + START_OFFSET, (short) (next - chunk));
            return;
        }
        long laterBytes = end(chunk) - next;
        if (laterBytes == 0) {
            // After a rollback, the next message gets the same id.
            RawMemory.putShort(chunk + LAST_ID_OFFSET, (short) (RawMemory.getUnsignedShort(entry) - 1));
        }
        RawMemory.copy(next, entry, laterBytes);
        RawMemory.putShort(chunk + END_OFFSET, (short) (entry + laterBytes - chunk));
    }
}
