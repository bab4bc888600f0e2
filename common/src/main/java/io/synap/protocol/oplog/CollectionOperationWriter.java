package io.synap.protocol.oplog;

import io.synap.protocol.memory.NativeBuffer;
import io.synap.protocol.memory.RawMemory;

/**
 * Writes the operations on hashes, lists, sets and sorted sets. Confined to its owner, which reuses it. Start with a
 * verb, add the items, and call {@link #end}; the operation is valid until the next start.
 *
 * <p>An operation is rejected with WRONG_TYPE if the key has another type. It creates the key when it adds the first
 * item, and removes the key with the last item. An operation that changes nothing is not applied. Applied or not, its
 * outcome contains:
 *
 * <ul>
 *   <li>{@code number()}: how many items were added or removed
 *   <li>{@code itemNumber(CHANGED)}: how many existing items got another value, score or deadline
 *   <li>{@code itemNumber(SIZE)}: the size of the collection afterwards
 * </ul>
 *
 * <pre>
 * body:  u8 verb, u8 type, u8 options, items
 * item:  PUT to a hash        bytes member, bytes value, i64 deadline only with WITH_DEADLINES
 *        PUT to a sorted set  bytes member, f64 score
 *        EXPIRE               bytes member, i64 deadline
 *        REMOVE_RANGES        i64 rank, i64 count
 *        otherwise            bytes member
 * </pre>
 */
public final class CollectionOperationWriter {
    /** An option that writes only items that do not exist, like Redis' NX. */
    public static final int IF_ABSENT = 1;
    /** An option that writes only items that exist, like Redis' XX. For a list, the key must exist. */
    public static final int IF_PRESENT = 1 << 1;
    /** A score is changed only to a greater one. */
    public static final int IF_GREATER = 1 << 2;
    /** A score is changed only to a lower one. */
    public static final int IF_LESS = 1 << 3;
    /** Fields keep their deadlines. Without this option, a field that is put loses its deadline. */
    public static final int KEEP_DEADLINES = 1 << 4;
    /** {@link #deadline} follows each field's value. */
    public static final int WITH_DEADLINES = 1 << 5;
    /** Removes the key's previous value first, whatever its type; see {@link #beginReplace}. */
    public static final int REPLACE = 1 << 6;

    /** The indexes of the outcome's items. */
    public static final int CHANGED = 0;

    public static final int SIZE = 1;

    /** The length of the body before its items. */
    public static final int HEAD_BYTES = 3;

    private final OperationWriter out = new OperationWriter(NativeBuffer.uncounted(4 * 1024));

    /** Returns the collection type of the {@link OperationType#COLLECTION} operation at this native address. */
    public static ValueType type(long operationAddress) {
        return ValueType.ofCode(RawMemory.getByte(EncodedOperation.valueAddress(operationAddress) + 1));
    }

    /** Returns the option bits of the {@link OperationType#COLLECTION} operation at this native address. */
    public static int options(long operationAddress) {
        return RawMemory.getUnsignedByte(EncodedOperation.valueAddress(operationAddress) + 2);
    }

    /**
     * Adds or changes items, in their order. A hash takes {@link #member} and {@link #value}, a sorted set {@link #member} and {@link
     * #score}, a set and a list {@link #member}. A list gets them at its end.
     */
    public CollectionOperationWriter beginPut(ValueType type, long keyAddress, int keyLength, int options) {
        return begin(CollectionVerb.PUT, type, keyAddress, keyLength, options, 0, 0);
    }

    /**
     * Like {@link #beginPut}, but first removes the key's value, whatever its type. Without items it only removes the key.
     * Further items can follow with {@link #beginPut}.
     *
     * @param deadline the key's expiry time; 0 for none
     */
    public CollectionOperationWriter beginReplace(
            ValueType type, long keyAddress, int keyLength, int options, long deadline) {
        return begin(CollectionVerb.PUT, type, keyAddress, keyLength, options | REPLACE, deadline, 0);
    }

    /** Adds each {@link #member} at the start of a list, or at its end. The only option is {@link #IF_PRESENT}. */
    public CollectionOperationWriter beginPush(long keyAddress, int keyLength, boolean atHead, int options) {
        return begin(
                atHead ? CollectionVerb.PUSH_FIRST : CollectionVerb.PUT,
                ValueType.LIST,
                keyAddress,
                keyLength,
                options,
                0,
                0);
    }

    /** Inserts each {@link #member} into a list, so that the first has this rank, from 0 to the size. */
    public CollectionOperationWriter beginInsert(long keyAddress, int keyLength, long rank) {
        return begin(CollectionVerb.INSERT, ValueType.LIST, keyAddress, keyLength, 0, 0, rank);
    }

    /** Replaces the item of a list at this rank, if there is one, with the {@link #member}. */
    public CollectionOperationWriter beginSet(long keyAddress, int keyLength, long rank) {
        return begin(CollectionVerb.SET, ValueType.LIST, keyAddress, keyLength, 0, 0, rank);
    }

    /** Removes each {@link #member} from a hash, set or sorted set. */
    public CollectionOperationWriter beginRemove(ValueType type, long keyAddress, int keyLength) {
        return begin(CollectionVerb.REMOVE, type, keyAddress, keyLength, 0, 0, 0);
    }

    /**
     * Removes each {@link #range} from a list or sorted set. A range's ranks refer to the collection after the earlier
     * ranges are removed. The cost does not grow with the length of a range.
     */
    public CollectionOperationWriter beginRemoveRanges(ValueType type, long keyAddress, int keyLength) {
        return begin(CollectionVerb.REMOVE_RANGES, type, keyAddress, keyLength, 0, 0, 0);
    }

    /** Gives each {@link #member} of a hash, if it exists, the {@link #deadline} that follows it. */
    public CollectionOperationWriter beginExpire(long keyAddress, int keyLength) {
        return begin(CollectionVerb.EXPIRE, ValueType.HASH, keyAddress, keyLength, 0, 0, 0);
    }

    /**
     * The complete operation that replaces a key with a copy of a collection, with its deadline, in constant time. The source is another
     * key in the same shard and database, and has this type; otherwise nothing changes.
     */
    public long encodeCopy(ValueType type, long keyAddress, int keyLength, long sourceKeyAddress, int sourceLength) {
        return begin(CollectionVerb.COPY, type, keyAddress, keyLength, REPLACE, 0, 0)
                .member(sourceKeyAddress, sourceLength)
                .end();
    }

    private CollectionOperationWriter begin(
            CollectionVerb verb,
            ValueType type,
            long keyAddress,
            int keyLength,
            int options,
            long deadline,
            long rank) {
        out.begin(OperationType.COLLECTION, flags(deadline, rank), keyAddress, keyLength, deadline, rank)
                .putByte(verb.code())
                .putByte(type.code())
                .putByte(options);
        return this;
    }

    static int flags(long deadline, long rank) {
        return (deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE) | (rank == 0 ? 0 : OperationFlags.HAS_ARGUMENT);
    }

    /** A field of a hash, a member of a set or sorted set, or an item of a list. */
    public CollectionOperationWriter member(long address, int length) {
        out.putBytes(address, length);
        return this;
    }

    public CollectionOperationWriter value(long address, int length) {
        out.putBytes(address, length);
        return this;
    }

    /** Adds a score, which must not be NaN. */
    public CollectionOperationWriter score(double score) {
        out.putLong(Double.doubleToRawLongBits(score));
        return this;
    }

    /**
     * Adds a hash field's expiry time, in milliseconds of the shard's clock; 0 for none. A time in the past removes the
     * field.
     */
    public CollectionOperationWriter deadline(long deadline) {
        out.putLong(deadline);
        return this;
    }

    /** Adds a range of at most {@code count} items that starts at a zero-based rank. */
    public CollectionOperationWriter range(long rank, long count) {
        out.putLong(rank).putLong(count);
        return this;
    }

    /** The length of the items so far, in bytes. */
    public long itemBytes() {
        return out.bodyBytes() - HEAD_BYTES;
    }

    /** Ends the operation and returns its address. */
    public long end() {
        return out.end();
    }
}
