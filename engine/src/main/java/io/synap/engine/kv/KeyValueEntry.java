package io.synap.engine.kv;

import io.synap.engine.memory.KeyHash;
import io.synap.engine.memory.LargeValueAllocator;
import io.synap.engine.memory.SizeClasses;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.ValueType;
import io.synap.protocol.state.ShardDigestRange;

/**
 * A key with its value, in one block. Stateless flyweight over the entry's address, which is valid only under the
 * shard's lock and until the shard's next change.
 *
 * <pre>
 *  0  u48  the lower bits of the version, which is the shard's sequence when the key was last changed
 *  6  u16  key length
 *  8  u8   flags: 1 deadline, 2 large, bits 2-4 the type, bits 5-7 the encoding of a collection
 *  9  u24  access statistics, see {@link LruLfuClock}
 * 12  u27  value length; if all bits are set, {@link LargeValueAllocator} has the length
 *     u5   the upper bits of the version
 * 16  i64  deadline, only with the flag
 *     key
 *     value, or the address of a large value's pieces (i64), see {@link LargeValueAllocator};
 *     or a collection, see {@link CollectionCursor}
 * </pre>
 */
public final class KeyValueEntry {
    /** The size of the address that an entry stores in place of a large value. */
    private static final int ADDRESS_BYTES = 8;

    private static final int KEY_LENGTH_OFFSET = 6;
    private static final int FLAGS_OFFSET = 8;
    private static final int VALUE_LENGTH_OFFSET = 12;

    /** The maximum size of an inline value. Longer values are "large", and are stored outside the entry, in pieces. */
    public static final int INLINE_VALUE_BYTES_MAX = 16 << 10;

    /** The approximate size of an entry's slot in the index. */
    private static final int INDEX_BYTES = 16;

    /** The approximate size of a deadline in the index of deadlines. */
    private static final int DEADLINE_INDEX_BYTES = 32;

    private static final int HEADER_BYTES = 16;

    /** The size of the header before the value, for an entry without key and deadline. */
    public static final int KEYLESS_HEADER_BYTES = HEADER_BYTES;

    /**
     * Encoding flag of a collection stored in B-trees. Its value is the trees' logical bytes (i64), followed by their
     * roots.
     */
    public static final int TREES = 1 << 5;
    /**
     * Encoding flag of a hash with field deadlines. Its value ends with a trailer of two i64s: the earliest deadline,
     * and the time at which all fields have expired, which may be Long.MAX_VALUE.
     */
    public static final int HAS_FIELD_TTLS = 1 << 6;
    /** Encoding flag of a small set that has only ever contained integers. */
    public static final int INTEGERS = 1 << 7;

    /** The size of the trailer of a {@link #HAS_FIELD_TTLS} value. */
    public static final int TTL_TRAILER_BYTES = 2 * Long.BYTES;

    private static final int HAS_DEADLINE = 1;
    static final int LARGE = 2;
    private static final int TYPE_SHIFT = 2;
    private static final int TYPE_MASK = 7 << TYPE_SHIFT;
    private static final int LOWER_VERSION_BITS = 48;
    private static final long LOWER_VERSION_MASK = (1L << LOWER_VERSION_BITS) - 1;
    private static final int VALUE_LENGTH_BITS = 27;
    private static final int VALUE_LENGTH_MASK = (1 << VALUE_LENGTH_BITS) - 1;

    private KeyValueEntry() {}

    public static int keyLength(long entry) {
        return RawMemory.getUnsignedShort(entry + KEY_LENGTH_OFFSET);
    }

    /** The key's address. */
    public static long key(long entry) {
        return entry + HEADER_BYTES + ((flags(entry) & HAS_DEADLINE) != 0 ? 8 : 0);
    }

    public static ValueType type(long entry) {
        return ValueType.ofCode((flags(entry) & TYPE_MASK) >>> TYPE_SHIFT);
    }

    /**
     * Whether the entry is a string. The value methods are for strings; {@code CollectionCursor} reads a collection.
     */
    public static boolean isString(long entry) {
        return (flags(entry) & TYPE_MASK) == 0;
    }

    /** The type and encoding flags of a collection; 0 for a string. */
    public static int encodingFlags(long entry) {
        return flags(entry) & ~(HAS_DEADLINE | LARGE);
    }

    /** The flag bits of a type. */
    public static int encodingFlags(ValueType type) {
        return type.code() << TYPE_SHIFT;
    }

    /** Whether the entry has any of these flags, such as {@link #TREES}, {@link #HAS_FIELD_TTLS} or {@link #INTEGERS}. */
    public static boolean hasAnyFlag(long entry, int encodingFlags) {
        return (flags(entry) & encodingFlags) != 0;
    }

    /** The earliest field deadline. The entry must have the {@link #HAS_FIELD_TTLS} flag. */
    public static long firstFieldDeadline(long entry) {
        return RawMemory.getLong(value(entry) + valueLength(entry) - TTL_TRAILER_BYTES);
    }

    /** Writes the trailer of a {@link #HAS_FIELD_TTLS} value, and returns its length. */
    public static int putDeadlineTrailer(long target, long firstDeadline, long lastDeadline) {
        RawMemory.putLong(target, firstDeadline);
        RawMemory.putLong(target + Long.BYTES, lastDeadline);
        return TTL_TRAILER_BYTES;
    }

    public static int valueLength(long entry) {
        int length = RawMemory.getInt(entry + VALUE_LENGTH_OFFSET) & VALUE_LENGTH_MASK;
        return length == VALUE_LENGTH_MASK ? LargeValueAllocator.length(largeValueAddress(entry)) : length;
    }

    /** The shard's sequence when the key was last changed. */
    public static long version(long entry) {
        long upperBits = Integer.toUnsignedLong(RawMemory.getInt(entry + VALUE_LENGTH_OFFSET)) >>> VALUE_LENGTH_BITS;
        return upperBits << LOWER_VERSION_BITS | (RawMemory.getLong(entry) & LOWER_VERSION_MASK);
    }

    /** The key's deadline, in epoch milliseconds; 0 if it has none. */
    public static long deadline(long entry) {
        return hasDeadline(entry) ? RawMemory.getLong(entry + HEADER_BYTES) : 0;
    }

    /** Whether the value is stored in pieces. */
    public static boolean isLarge(long entry) {
        return (flags(entry) & LARGE) != 0;
    }

    /** Whether it is a string that is not large. */
    public static boolean isSmallString(long entry) {
        return !hasAnyFlag(entry, LARGE | TYPE_MASK);
    }

    /** The address of the value; only if it is not large. */
    public static long value(long entry) {
        return key(entry) + keyLength(entry);
    }

    /** Copies a part of the value, large or not. */
    public static void copyValue(long entry, int from, int length, long target) {
        if (isLarge(entry)) {
            LargeValueAllocator.copy(largeValueAddress(entry), from, length, target);
        } else {
            RawMemory.copy(value(entry) + from, target, length);
        }
    }

    /** Whether its value has exactly these bytes. */
    public static boolean valueEquals(long entry, long bytes, int length) {
        if (valueLength(entry) != length) {
            return false;
        }
        if (!isLarge(entry)) {
            return RawMemory.contentEquals(value(entry), bytes, length);
        }
        for (int offset = 0; offset < length; offset += LargeValueAllocator.CHUNK_BYTES) {
            int chunkBytes = Math.min(length - offset, LargeValueAllocator.CHUNK_BYTES);
            if (!RawMemory.contentEquals(
                    LargeValueAllocator.address(largeValueAddress(entry), offset), bytes + offset, chunkBytes)) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns the entry's logical size, which is charged to the memory budget: its blocks, plus its share of the
     * indexes.
     */
    public static long bytes(long entry) {
        long bytes = bytes(keyLength(entry), hasDeadline(entry), valueLength(entry));
        return hasAnyFlag(entry, TREES | HAS_FIELD_TTLS) ? bytes + collectionBytes(entry) : bytes;
    }

    private static long collectionBytes(long entry) {
        return (hasAnyFlag(entry, TREES) ? RawMemory.getLong(value(entry)) : 0)
                + (hasAnyFlag(entry, HAS_FIELD_TTLS) ? DEADLINE_INDEX_BYTES : 0);
    }

    /** The logical size of an entry with a key and a value of these lengths. */
    public static long bytes(int keyLength, boolean hasDeadline, int valueLength) {
        boolean large = valueLength > INLINE_VALUE_BYTES_MAX;
        return SizeClasses.blockBytes(blockBytes(keyLength, hasDeadline, large ? ADDRESS_BYTES : valueLength))
                + INDEX_BYTES
                + (hasDeadline ? DEADLINE_INDEX_BYTES : 0)
                + (large ? LargeValueAllocator.bytes(valueLength) : 0);
    }

    /** The access frequency, from 0 to 255 on a logarithmic scale; only with {@link LruLfuMode#LFU}. */
    public static int accessFrequency(long entry) {
        return LruLfuClock.counter(accessStats(entry));
    }

    /**
     * The time since the last access or, with {@link LruLfuMode#NONE}, since the last write. Meaningless in LFU mode.
     */
    public static long idleMillis(long entry, long now) {
        return LruLfuClock.idleMillis(accessStats(entry), now);
    }

    public static boolean hasDeadline(long entry) {
        return (flags(entry) & HAS_DEADLINE) != 0;
    }

    /** Whether the key has expired, or all fields of its hash have. */
    public static boolean isExpired(long entry, long now) {
        return hasAnyFlag(entry, HAS_DEADLINE | HAS_FIELD_TTLS)
                && ((hasDeadline(entry) && RawMemory.getLong(entry + HEADER_BYTES) <= now)
                        || (hasAnyFlag(entry, HAS_FIELD_TTLS) && lastFieldDeadline(entry) <= now));
    }

    private static long lastFieldDeadline(long entry) {
        return RawMemory.getLong(value(entry) + valueLength(entry) - Long.BYTES);
    }

    static boolean keyEquals(long entry, long key, int keyLength) {
        return keyLength(entry) == keyLength && RawMemory.contentEquals(key(entry), key, keyLength);
    }

    /** Returns the 24 bits of LRU or LFU statistics, which share an int with the flags. */
    public static int accessStats(long entry) {
        return RawMemory.getInt(entry + FLAGS_OFFSET) >>> 8;
    }

    public static void setAccessStats(long entry, int access) {
        RawMemory.putInt(entry + FLAGS_OFFSET, flags(entry) | access << 8);
    }

    /** The address of a large value's pieces. */
    public static long largeValueAddress(long entry) {
        return RawMemory.getLong(value(entry));
    }

    static void setLargeValueAddress(long entry, long pieces) {
        RawMemory.putLong(value(entry), pieces);
    }

    /** The used size of an entry's block. */
    static int blockBytes(long entry) {
        return blockBytes(keyLength(entry), hasDeadline(entry), isLarge(entry) ? ADDRESS_BYTES : valueLength(entry));
    }

    /** The size of a block with this content; a large value counts as the 8 bytes of its address. */
    static int blockBytes(int keyLength, boolean hasDeadline, int contentBytes) {
        return HEADER_BYTES + (hasDeadline ? 8 : 0) + keyLength + contentBytes;
    }

    /**
     * Writes the header of an entry without a key, for a value that is in no table; returns the address for the value,
     * {@link #KEYLESS_HEADER_BYTES} after the start.
     */
    public static long putKeylessHeader(long target, long version, int valueLength) {
        putHeader(
                target,
                version,
                /* keyLength= */ 0,
                /* deadline= */ 0,
                /* encodingFlags= */ 0,
                valueLength,
                /* access= */ 0);
        return target + HEADER_BYTES;
    }

    /** Writes everything except key and value. */
    static void putHeader(
            long entry, long version, int keyLength, long deadline, int encodingFlags, int valueLength, int access) {
        int flags = (deadline != 0 ? HAS_DEADLINE : 0) | encodingFlags;
        RawMemory.putLong(entry, (version & LOWER_VERSION_MASK) | (long) keyLength << LOWER_VERSION_BITS);
        RawMemory.putInt(entry + FLAGS_OFFSET, flags | access << 8);
        int upperVersionBits = (int) (version >>> LOWER_VERSION_BITS);
        RawMemory.putInt(
                entry + VALUE_LENGTH_OFFSET,
                Math.min(valueLength, VALUE_LENGTH_MASK) | upperVersionBits << VALUE_LENGTH_BITS);
        if (deadline != 0) {
            RawMemory.putLong(entry + HEADER_BYTES, deadline);
        }
    }

    /** A hash of key, value, deadline and version that does not depend on a seed. */
    static long digest(long entry, ShardDigestRange range) {
        long digest = KeyHash.hash(key(entry), keyLength(entry), 0);
        digest = KeyHash.mix(digest, version(entry));
        digest = KeyHash.mix(digest, deadline(entry));
        digest = isString(entry) ? digest : KeyHash.mix(digest, encodingFlags(entry));
        if (hasAnyFlag(entry, TREES)) {
            return CollectionCursor.digest(entry, digest, range);
        }
        return isLarge(entry)
                ? LargeValueAllocator.digest(largeValueAddress(entry), digest, range)
                : KeyHash.mix(digest, KeyHash.hash(value(entry), valueLength(entry), 0));
    }

    private static int flags(long entry) {
        return RawMemory.getUnsignedByte(entry + FLAGS_OFFSET);
    }
}
