package io.synap.protocol;

import io.synap.protocol.memory.RawMemory;
import java.lang.foreign.Arena;

/**
 * Maps names to hash slots, and slots to shards. Thread-safe, no state.
 *
 * <p>The slot of a name is its CRC16 (XMODEM) modulo 16,384, as in Redis Cluster. If the name has a hash tag, which is
 * a non-empty part between the first <code>{</code> and the next <code>}</code>, only the tag is hashed. Names with the
 * same tag are therefore always in the same shard.
 *
 * <p>Each of the 64 shards owns 256 consecutive slots. The shard is the unit of ordering, locking, memory and
 * snapshots. Stored data depends on this mapping, so it must never change.
 *
 * <p>The overloads that take an address read native memory and do not allocate. They process eight bytes per step, and
 * detect an opening brace in the same pass.
 *
 * <p>Source: the Redis Cluster specification, "Key distribution model" and "Hash tags".
 */
public final class HashSlots {
    private static final int XMODEM_POLYNOMIAL = 0x1021;
    public static final int SLOTS = 16_384;
    public static final int SHARDS = 64;
    private static final int SLOTS_PER_SHARD_BITS = 8;
    private static final long ONES = 0x0101_0101_0101_0101L;
    private static final long HIGH_BITS = 0x8080_8080_8080_8080L;
    private static final char[] CRC16_TABLES = buildCrcTables();

    private HashSlots() {}

    public static int shardOf(long name, int length) {
        return slotOf(name, length) >>> SLOTS_PER_SHARD_BITS;
    }

    public static int shardOf(byte[] name) {
        return shardOfSlot(slotOf(name));
    }

    public static int slotOf(byte[] name) {
        try (Arena arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, name.length)).address();
            RawMemory.copy(name, 0, address, name.length);
            return slotOf(address, name.length);
        }
    }

    public static int shardOfSlot(int slot) {
        return slot >>> SLOTS_PER_SHARD_BITS;
    }

    public static int firstSlot(int shard) {
        return shard << SLOTS_PER_SHARD_BITS;
    }

    public static int slotOf(long name, int length) {
        int crc = crc16WithBraceFlag(name, length);
        // A negative CRC signals that the name has an opening brace, so it may have a hash tag.
        return (crc < 0 ? crc16OfTag(name, length, crc) : crc) & (SLOTS - 1);
    }

    /** Returns the CRC of the name's hash tag, or {@code wholeNameCrc} if it has none. */
    private static int crc16OfTag(long name, int length, int wholeNameCrc) {
        int open = indexOf(name, 0, length, '{');
        int close = indexOf(name, open + 1, length, '}');
        return close > open + 1 ? crc16WithBraceFlag(name + open + 1, close - open - 1) : wholeNameCrc;
    }

    private static int indexOf(long name, int from, int length, char character) {
        int i = from;
        for (; i + 8 <= length; i += 8) {
            long matchMask = matchingByteMask(RawMemory.getLong(name + i), character);
            if (matchMask != 0) {
                return i + (Long.numberOfTrailingZeros(matchMask) >>> 3);
            }
        }
        for (; i < length; i++) {
            if (RawMemory.getByte(name + i) == character) {
                return i;
            }
        }
        return -1;
    }

    /**
     * Searches eight bytes for a character at once (SWAR): XOR turns matching bytes into zero, and the subtraction
     * detects them. Returns 0 if it is absent; otherwise the lowest set bit lies in the first matching byte.
     */
    private static long matchingByteMask(long bytes, char character) {
        long differing = bytes ^ (character * ONES);
        return (differing - ONES) & ~differing & HIGH_BITS;
    }

    /**
     * Returns the CRC in the lower 16 bits, with the sign bit set if the text has an opening brace. Leading zero bytes
     * do not change this CRC, so the first word is padded with them, and all other words are complete.
     */
    private static int crc16WithBraceFlag(long address, int length) {
        int firstWordBytes = ((length - 1) & 7) + 1;
        long bytes = (length >= 8 ? RawMemory.getLong(address) : RawMemory.getPartialLong(address, length))
                << (64 - 8 * firstWordBytes);
        long braces = matchingByteMask(bytes, '{');
        int crc = crc16OfEight(0, bytes);
        for (long at = address + firstWordBytes, end = address + length; at < end; at += 8) {
            bytes = RawMemory.getLong(at);
            braces |= matchingByteMask(bytes, '{');
            crc = crc16OfEight(crc, bytes);
        }
        return braces == 0 ? crc : crc | Integer.MIN_VALUE;
    }

    /**
     * Processes eight bytes in one step (slicing-by-8). Each byte has its own table, so the lookups are independent.
     */
    private static int crc16OfEight(int crc, long bytes) {
        return CRC16_TABLES[(7 << 8) + (int) ((bytes ^ (crc >>> 8)) & 0xff)]
                ^ CRC16_TABLES[(6 << 8) + (int) (((bytes >>> 8) ^ crc) & 0xff)]
                ^ CRC16_TABLES[(5 << 8) + (int) ((bytes >>> 16) & 0xff)]
                ^ CRC16_TABLES[(4 << 8) + (int) ((bytes >>> 24) & 0xff)]
                ^ CRC16_TABLES[(3 << 8) + (int) ((bytes >>> 32) & 0xff)]
                ^ CRC16_TABLES[(2 << 8) + (int) ((bytes >>> 40) & 0xff)]
                ^ CRC16_TABLES[(1 << 8) + (int) ((bytes >>> 48) & 0xff)]
                ^ CRC16_TABLES[(int) (bytes >>> 56)];
    }

    /** Table k contains at b the remainder of byte b followed by k zero bytes. */
    private static char[] buildCrcTables() {
        char[] tables = new char[8 << 8];
        for (int i = 0; i < 256; i++) {
            int crc = i << 8;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ XMODEM_POLYNOMIAL : crc << 1;
            }
            tables[i] = (char) crc;
        }
        for (int i = 256; i < tables.length; i++) {
            int previous = tables[i - 256];
            tables[i] = (char) ((previous << 8) ^ tables[previous >>> 8]);
        }
        return tables;
    }
}
