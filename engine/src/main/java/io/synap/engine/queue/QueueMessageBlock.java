package io.synap.engine.queue;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SizeClasses;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.Incarnations;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import org.jspecify.annotations.Nullable;

/**
 * A message in one block. Stateless flyweight over the message's address, which is valid only under the shard's lock
 * and until the shard's next change. A deep queue stores most messages in a {@link PackedMessageChunk} instead, and
 * creates their blocks on demand.
 *
 * <p>The <em>outcome</em> of a keyed message has the same layout, with the result in place of the payload. Its state is
 * DEAD, so a reader that can meet one asks {@link #outcomeStatus} first.
 *
 * <pre>
 *  0  u48  the lower bits of the id
 *  6  u16  the queue's number
 *  8  u43  time of publishing, milliseconds since 1970
 *     u5   the upper bits of the id
 * 14  u16  maximum number of deliveries; 0 for the queue's setting
 * 16  u32  payload length
 * 20  u32  number of the last delivery
 * 24  u16  deliveries since it was published or redriven
 * 26  u8   state (bits 0-2), {@link #setVariant variant} of the state (bit 3) and priority (bits 4-7)
 * 27  u8   flags
 * 28  i64  first state word. READY: see {@link ReadyMessageLinks}. DELAYED, WAITING: the earliest delivery
 *          time. LEASED: the lease deadline. DEAD: the number of the dead letter or outcome. With AT_TAIL:
 *          the id that it follows. With only OUT_OF_ORDER: when it became ready
 * 36  i64  second state word. READY: see {@link ReadyMessageLinks}. LEASED: the consumer's number.
 *          With AT_TAIL: its requeue number. An outcome: the time of the end, times 256, plus the status.
 *          An outcome or a dead letter adds 128 if it is {@linkplain #isOutdated outdated}
 * 44  i64  TTL deadline, only with HAS_TTL
 *     u16  length, and the ordering key, only with HAS_KEY
 *     u32  length, and the headers, only with HAS_HEADERS
 *     the {@link QueueMessageExtensionSection}, only with HAS_EXTENSION
 *     the {@link DeliveryHistory}, only with HAS_HISTORY
 *     payload, or the address of a large payload (i64), see {@link LargeValueAllocator}
 * </pre>
 */
public final class QueueMessageBlock {
    private static final int PUBLISHED_OFFSET = 8;
    private static final int MAX_DELIVERIES_OFFSET = 14;
    private static final int PAYLOAD_LENGTH_OFFSET = 16;
    private static final int DELIVERY_NUMBER_OFFSET = 20;
    private static final int DELIVERY_COUNT_OFFSET = 24;
    private static final int STATE_AND_PRIORITY_OFFSET = 26;
    private static final int FLAGS_OFFSET = 27;
    private static final int FIRST_STATE_WORD_OFFSET = 28;
    private static final int SECOND_STATE_WORD_OFFSET = 36;

    /** Receives headers. */
    @FunctionalInterface
    public interface HeaderVisitor {
        /** Addresses are valid during the call. */
        void header(long name, int nameLength, long value, int valueLength);
    }

    /** Receives the history of a message, oldest event first. */
    @FunctionalInterface
    public interface HistoryVisitor {
        /**
         * Receives one event. The time is in milliseconds since 1970; the delivery number is 0 before the first
         * delivery.
         */
        void event(DeliveryHistoryEventType event, long atMillis, int deliveryNumber);
    }

    /** Longer payloads are stored by {@link LargeValueAllocator}. */
    static final int INLINE_PAYLOAD_BYTES_MAX = 16 << 10;

    static final long ID_MAX = (1L << Incarnations.NUMBER_BITS) - 1;
    static final int QUEUE_NUMBER_MAX = 0xffff;

    static final int HEADER_BYTES = 44;

    static final int HAS_TTL = 1;
    static final int HAS_ORDERING_KEY = 1 << 1;
    static final int HAS_HEADERS = 1 << 2;
    static final int HAS_HISTORY = 1 << 3;
    static final int LARGE = 1 << 4;
    /** The message is READY, and {@link ReadyMessages} keeps it in its out-of-order index instead of a linked list. */
    static final int OUT_OF_ORDER = 1 << 5;
    /** The message is READY and was requeued at the tail, after messages that were published later. */
    static final int AT_TAIL = 1 << 6;

    static final int HAS_EXTENSION = 1 << 7;

    private static final int STATE_MASK = 7;
    private static final int VARIANT = 8;

    private static final int STATUS_MASK = 0x7f;
    private static final long OUTDATED = 0x80;

    private static final int DELIVERY_BITS = 20;
    private static final int DELIVERIES_MASK = (1 << DELIVERY_BITS) - 1;
    private static final long LOWER_ID_MASK = (1L << 48) - 1;
    private static final int MILLIS_BITS = 43;
    private static final long MILLIS_MASK = (1L << MILLIS_BITS) - 1;

    private QueueMessageBlock() {}

    /** Returns the message id, counted from 1 in each queue. */
    public static long id(long message) {
        long upperBits = RawMemory.getLong(message + PUBLISHED_OFFSET) >>> MILLIS_BITS;
        return (upperBits << 48 & ID_MAX) | (RawMemory.getLong(message) & LOWER_ID_MASK);
    }

    public static QueueMessageState state(long message) {
        return QueueMessageState.ofCode(stateCode(message));
    }

    static int stateCode(long message) {
        return RawMemory.getByte(message + STATE_AND_PRIORITY_OFFSET) & STATE_MASK;
    }

    /** Whether it is WAITING until the leased message of its key ends. Until then it is in no ordering key's chain. */
    public static boolean awaitsPredecessor(long message) {
        return isVariantOf(message, QueueMessageState.WAITING);
    }

    /** Whether it was cancelled while it was LEASED. It only keeps its place in the limits, until the lease ends. */
    public static boolean isCancelledLease(long message) {
        return isVariantOf(message, QueueMessageState.LEASED);
    }

    public static boolean isOutcome(long block) {
        return isVariantOf(block, QueueMessageState.DEAD);
    }

    /** Whether the block belongs to the {@link StagedResultStore}. */
    static boolean isStagedResult(long block) {
        return isVariantOf(block, QueueMessageState.READY);
    }

    private static boolean isVariantOf(long message, QueueMessageState state) {
        return (RawMemory.getByte(message + STATE_AND_PRIORITY_OFFSET) & (STATE_MASK | VARIANT))
                == (state.code() | VARIANT);
    }

    /** Returns how the message has ended, or null unless the block is an outcome. */
    public static @Nullable QueueOutcomeStatus outcomeStatus(long block) {
        return isOutcome(block) ? QueueOutcomeStatus.ofCode((int) secondStateWord(block) & STATUS_MASK) : null;
    }

    /** The number by which the stored outcomes of a queue are ordered. */
    public static long outcomeNumber(long outcome) {
        return firstStateWord(outcome);
    }

    /** When it became an outcome or a dead letter, in milliseconds since 1970; 0 for a live message. */
    public static long endedMillis(long block) {
        if (isOutcome(block)) {
            return secondStateWord(block) >>> Byte.SIZE;
        }
        return state(block) == QueueMessageState.DEAD ? lastDeadLetteredMillis(block) : 0;
    }

    /** Returns the priority, from 0 to 9; 9 is delivered first. */
    public static int priority(long message) {
        return RawMemory.getUnsignedByte(message + STATE_AND_PRIORITY_OFFSET) >>> 4;
    }

    /** Returns the publish time in milliseconds since 1970. */
    public static long publishedMillis(long message) {
        return RawMemory.getLong(message + PUBLISHED_OFFSET) & MILLIS_MASK;
    }

    /**
     * Returns the number that, with the id, identifies the last delivery. A message never gets the same number twice.
     * See {@link #countDelivery}.
     */
    public static int deliveryNumber(long message) {
        return RawMemory.getInt(message + DELIVERY_NUMBER_OFFSET);
    }

    /** The number of all deliveries, which is never reset. */
    public static int deliveriesTotal(long message) {
        return deliveryNumber(message) & DELIVERIES_MASK;
    }

    /** Whether the last delivery was not the first, regardless of how the earlier deliveries ended. */
    public static boolean isRedelivered(long message) {
        return deliveriesTotal(message) != 1;
    }

    /** The number of deliveries since it was published or redriven. */
    public static int deliveryCount(long message) {
        return RawMemory.getUnsignedShort(message + DELIVERY_COUNT_OFFSET);
    }

    /** Returns the message's own delivery limit, or 0 if the queue's setting applies. */
    public static int maxDeliveries(long message) {
        return RawMemory.getUnsignedShort(message + MAX_DELIVERIES_OFFSET);
    }

    /** When its lease ends, in milliseconds since 1970; 0 unless it is LEASED. */
    public static long leaseDeadline(long message) {
        return state(message) == QueueMessageState.LEASED ? firstStateWord(message) : 0;
    }

    /**
     * When its delay ends, in milliseconds since 1970. It is 0 unless the message is DELAYED, or is WAITING and has a
     * delay left at this time.
     */
    public static long dueMillis(long message, long now) {
        QueueMessageState state = state(message);
        boolean hasDelay = state == QueueMessageState.DELAYED
                || (state == QueueMessageState.WAITING && firstStateWord(message) > now);
        return hasDelay ? firstStateWord(message) : 0;
    }

    /** When a READY message became ready, in milliseconds since 1970. */
    static long readyMillis(long message) {
        if (hasFlag(message, AT_TAIL)) {
            // A requeue at the tail has no delay, and is the last event.
            return DeliveryHistory.lastEventMillis(historyAddress(message));
        }
        return hasFlag(message, OUT_OF_ORDER)
                ? firstStateWord(message)
                : publishedMillis(message) + ReadyMessageLinks.latenessMillis(message);
    }

    /** When its time to live ends, in milliseconds since 1970; Long.MAX_VALUE for never. */
    public static long ttlDeadline(long message) {
        return hasFlag(message, HAS_TTL) ? RawMemory.getLong(message + HEADER_BYTES) : Long.MAX_VALUE;
    }

    public static int payloadLength(long message) {
        return RawMemory.getInt(message + PAYLOAD_LENGTH_OFFSET);
    }

    /**
     * Whether the payload is stored outside the block. {@link ShardQueueStore#retainLarge} keeps such a payload
     * readable.
     */
    public static boolean isLarge(long message) {
        return hasFlag(message, LARGE);
    }

    /** The address of the payload; only if it is not large. */
    public static long payload(long message) {
        long address = historyAddress(message);
        return hasFlag(message, HAS_HISTORY) ? address + DeliveryHistory.bytes(address) : address;
    }

    /** Copies a part of the payload, large or not. */
    public static void copyPayload(long message, int from, int length, long target) {
        if (isLarge(message)) {
            LargeValueAllocator.copy(largePayload(message), from, length, target);
        } else {
            RawMemory.copy(payload(message) + from, target, length);
        }
    }

    /** The address of the ordering key, see {@link #orderingKeyLength}. */
    public static long orderingKey(long message) {
        // Skips the optional i64 TTL deadline and the key's u16 length.
        return message + HEADER_BYTES + (hasFlag(message, HAS_TTL) ? 8 : 0) + 2;
    }

    /** Returns 0 if the message has no ordering key. */
    public static int orderingKeyLength(long message) {
        return hasFlag(message, HAS_ORDERING_KEY) ? RawMemory.getUnsignedShort(orderingKey(message) - 2) : 0;
    }

    /** Visits the headers in their original order. */
    public static void visitHeaders(long message, HeaderVisitor visitor) {
        if (!hasFlag(message, HAS_HEADERS)) {
            return;
        }
        long address = headersAddress(message);
        // The section starts with its u32 length. Each name and each value starts with a u16 length.
        long end = address + 4 + RawMemory.getInt(address);
        address += 4;
        while (address < end) {
            int nameLength = RawMemory.getUnsignedShort(address);
            long value = address + 2 + nameLength;
            int valueLength = RawMemory.getUnsignedShort(value);
            visitor.header(address + 2, nameLength, value + 2, valueLength);
            address = value + 2 + valueLength;
        }
    }

    /** Returns why the message was last dead-lettered, or null if it never was. */
    public static @Nullable DeathReason deadLetterReason(long message) {
        return hasFlag(message, HAS_HISTORY)
                ? DeathReason.ofCode(DeliveryHistory.reason(historyAddress(message)))
                : null;
    }

    /** Returns how many times the message was dead-lettered. */
    public static int deadLetterCount(long message) {
        return hasFlag(message, HAS_HISTORY) ? DeliveryHistory.deadLetterCount(historyAddress(message)) : 0;
    }

    /** When it first became a dead letter, in milliseconds since 1970; 0 if it never did. */
    public static long firstDeadLetteredMillis(long message) {
        return hasFlag(message, HAS_HISTORY) ? DeliveryHistory.firstDeadLetteredMillis(historyAddress(message)) : 0;
    }

    /** When it last became a dead letter, in milliseconds since 1970; 0 if it never did. */
    public static long lastDeadLetteredMillis(long message) {
        return hasFlag(message, HAS_HISTORY) ? DeliveryHistory.lastDeadLetteredMillis(historyAddress(message)) : 0;
    }

    /** The address of the last error from a consumer, see {@link #lastErrorLength}. */
    public static long lastError(long message) {
        return hasFlag(message, HAS_HISTORY) ? DeliveryHistory.error(historyAddress(message)) : 0;
    }

    /** Returns 0 if the message has no error. */
    public static int lastErrorLength(long message) {
        return hasFlag(message, HAS_HISTORY) ? DeliveryHistory.errorLength(historyAddress(message)) : 0;
    }

    /** Visits the last eight events of its history; deliveries are not included. */
    public static void visitHistory(long message, HistoryVisitor visitor) {
        if (hasFlag(message, HAS_HISTORY)) {
            DeliveryHistory.visit(historyAddress(message), visitor);
        }
    }

    /** The number by which dead letters are ordered; only if it is DEAD. */
    public static long deadLetterNumber(long message) {
        return firstStateWord(message);
    }

    static int queueNumber(long message) {
        return (int) (RawMemory.getLong(message) >>> 48);
    }

    static int flags(long message) {
        return RawMemory.getUnsignedByte(message + FLAGS_OFFSET);
    }

    static boolean hasFlag(long message, int flag) {
        return (RawMemory.getByte(message + FLAGS_OFFSET) & flag) != 0;
    }

    static void setFlag(long message, int flag, boolean on) {
        int flags = flags(message);
        RawMemory.putByte(message + FLAGS_OFFSET, (byte) (on ? flags | flag : flags & ~flag));
    }

    /** Keeps the variant bit. */
    static void setState(long message, QueueMessageState state) {
        long address = message + STATE_AND_PRIORITY_OFFSET;
        RawMemory.putByte(address, (byte) ((RawMemory.getByte(address) & ~STATE_MASK) | state.code()));
    }

    /** Sets the bit of {@link #awaitsPredecessor}, {@link #isCancelledLease}, {@link #isOutcome} and {@link #isStagedResult}. */
    static void setVariant(long message, boolean on) {
        long address = message + STATE_AND_PRIORITY_OFFSET;
        RawMemory.putByte(address, (byte) ((RawMemory.getByte(address) & ~VARIANT) | (on ? VARIANT : 0)));
    }

    /** Makes a block an outcome that has no number yet. */
    static void setOutcome(long block, QueueOutcomeStatus status, long endedMillis) {
        setState(block, QueueMessageState.DEAD);
        setVariant(block, /* on= */ true);
        setFirstStateWord(block, 0);
        setSecondStateWord(block, endedMillis << Byte.SIZE | status.code());
    }

    /** Whether a dead letter or an outcome has lost its key to another message. It is then found only by its id. */
    static boolean isOutdated(long ended) {
        return (secondStateWord(ended) & OUTDATED) != 0;
    }

    static void setOutdated(long ended, boolean on) {
        setSecondStateWord(ended, on ? secondStateWord(ended) | OUTDATED : secondStateWord(ended) & ~OUTDATED);
    }

    /** Whether a dead letter or an outcome is found by its key. */
    static boolean holdsKey(long ended) {
        return QueueMessageExtensionSection.hasKey(ended) && !isOutdated(ended);
    }

    /** Sets {@link #deliveriesTotal} and {@link #deliveryCount}. */
    static void setDeliveries(long message, int deliveries, int count) {
        RawMemory.putInt(message + DELIVERY_NUMBER_OFFSET, Math.clamp(deliveries, 0, DELIVERIES_MASK));
        RawMemory.putShort(message + DELIVERY_COUNT_OFFSET, (short) Math.clamp(count, 0, 0xffff));
    }

    /** Returns the word at offset 28, whose meaning depends on the state; see the class comment. */
    static long firstStateWord(long message) {
        return RawMemory.getLong(message + FIRST_STATE_WORD_OFFSET);
    }

    static void setFirstStateWord(long message, long value) {
        RawMemory.putLong(message + FIRST_STATE_WORD_OFFSET, value);
    }

    /** Returns the word at offset 36, whose meaning depends on the state; see the class comment. */
    static long secondStateWord(long message) {
        return RawMemory.getLong(message + SECOND_STATE_WORD_OFFSET);
    }

    static void setSecondStateWord(long message, long value) {
        RawMemory.putLong(message + SECOND_STATE_WORD_OFFSET, value);
    }

    /**
     * Counts a delivery in the lower 20 bits of the delivery number. The upper bits hold the queue's
     * {@link Queue#idEpoch}, which changes after a crash, so that a receipt of a lost delivery cannot match.
     */
    static void countDelivery(long message, int idEpoch) {
        int previousNumber =
                idEpoch == 0 ? deliveryNumber(message) : idEpoch << DELIVERY_BITS | deliveriesTotal(message);
        RawMemory.putInt(message + DELIVERY_NUMBER_OFFSET, previousNumber + 1);
        RawMemory.putShort(message + DELIVERY_COUNT_OFFSET, (short) Math.min(0xffff, deliveryCount(message) + 1));
    }

    /** Returns bytes 20 to 27 of the header: the delivery number and count, the state, the priority and the flags. */
    static long statusWord(long message) {
        return RawMemory.getLong(message + DELIVERY_NUMBER_OFFSET);
    }

    static void setStatusWord(long message, long value) {
        RawMemory.putLong(message + DELIVERY_NUMBER_OFFSET, value);
    }

    /** Removes the last delivery from the count. */
    static void decrementDeliveryCount(long message) {
        RawMemory.putShort(message + DELIVERY_COUNT_OFFSET, (short) Math.max(0, deliveryCount(message) - 1));
    }

    static void resetDeliveryCount(long message) {
        RawMemory.putShort(message + DELIVERY_COUNT_OFFSET, (short) 0);
    }

    static void setPayloadLength(long message, int length) {
        RawMemory.putInt(message + PAYLOAD_LENGTH_OFFSET, length);
    }

    static void setTtlDeadline(long message, long deadline) {
        RawMemory.putLong(message + HEADER_BYTES, deadline);
    }

    /** Returns the address of a large payload in the {@link LargeValueAllocator}. */
    static long largePayload(long message) {
        return RawMemory.getLong(payload(message));
    }

    /** The address of the headers, or where they would be. */
    private static long headersAddress(long message) {
        long address = orderingKey(message) - 2;
        return hasFlag(message, HAS_ORDERING_KEY) ? address + 2 + RawMemory.getUnsignedShort(address) : address;
    }

    /** The address of the {@link QueueMessageExtensionSection}, or where it would be. */
    static long extensionAddress(long message) {
        long address = headersAddress(message);
        return hasFlag(message, HAS_HEADERS) ? address + 4 + RawMemory.getInt(address) : address;
    }

    /** The address of the history, or where it would be. */
    static long historyAddress(long message) {
        // Fast path: a message without flags has no optional sections.
        if (RawMemory.getByte(message + FLAGS_OFFSET) == 0) {
            return message + HEADER_BYTES;
        }
        long address = extensionAddress(message);
        return hasFlag(message, HAS_EXTENSION) ? address + RawMemory.getUnsignedShort(address) : address;
    }

    /** The used bytes of its block. */
    static int length(long message) {
        return (int) (payload(message) - message) + (isLarge(message) ? 8 : payloadLength(message));
    }

    /** Returns the logical size: the block plus a large payload. */
    static long bytes(long message) {
        return SizeClasses.blockBytes(length(message))
                + (isLarge(message) ? LargeValueAllocator.bytes(payloadLength(message)) : 0);
    }

    /** Returns the id of the chain of messages with this ordering key. It is a hash that is equal on every replica. */
    static long orderingKeyHash(long message) {
        return KeyHash.hash(orderingKey(message), orderingKeyLength(message), 0);
    }

    /** When its lease, delay or time to live ends; Long.MAX_VALUE for never. */
    static long timerDeadline(long message) {
        return switch (state(message)) {
            case READY, WAITING -> ttlDeadline(message);
            case DELAYED -> Math.min(firstStateWord(message), ttlDeadline(message));
            case LEASED -> firstStateWord(message);
            case DEAD -> Long.MAX_VALUE;
        };
    }

    /** Writes the header without the optional sections and the payload; the state is READY. */
    static void putHeader(
            long message,
            long id,
            int queueNumber,
            long published,
            int maxDeliveries,
            int payloadLength,
            int priorityAndFlags) {
        RawMemory.putLong(message, (id & LOWER_ID_MASK) | (long) queueNumber << 48);
        RawMemory.putLong(
                message + PUBLISHED_OFFSET,
                (published & MILLIS_MASK) | id >>> 48 << MILLIS_BITS | (long) maxDeliveries << 48);
        RawMemory.putInt(message + PAYLOAD_LENGTH_OFFSET, payloadLength);
        RawMemory.putInt(message + DELIVERY_NUMBER_OFFSET, 0);
        RawMemory.putInt(message + DELIVERY_COUNT_OFFSET, priorityAndFlags);
        RawMemory.putLong(message + FIRST_STATE_WORD_OFFSET, 0);
        RawMemory.putLong(message + SECOND_STATE_WORD_OFFSET, 0);
    }

    /**
     * Packs header bytes 24 to 27 for {@link #putHeader}: a delivery count of 0, the state READY with the priority,
     * and the flags.
     */
    static int priorityAndFlags(int priority, int flags) {
        return (QueueMessageState.READY.code() | priority << 4) << 16 | flags << 24;
    }
}
