package io.synap.replication.log;

import io.synap.protocol.HashSlots;
import io.synap.protocol.memory.RawMemory;
import io.synap.replication.files.Crc32cChecksum;

/**
 * The format of a log record, which is the same in the ring and on disk. No state.
 *
 * <pre>
 *  0  u32  length          the whole record, a multiple of 8
 *  4  u32  checksum        CRC32C, see below
 *  8  i64  time            milliseconds since 1970
 * 16  u8   type            operations, mark, start, close
 * 17  u24  part count      operations only
 * 20  parts, each: u11 shard | u5 upper bits of the sequence | u48 its lower bits, then the encoded operation
 *     zeros up to the length
 * </pre>
 *
 * <p>Mark, start and close contain at 24 and 32 the segment and offset before which everything is known to be synced.
 * Start and close contain at 40 the sequences of the 64 shards.
 *
 * <p>The checksum covers the whole record; for the calculation, the checksum field contains the segment's random salt
 * plus the record's position (offset / 8). So a record is valid only where it was written, and a value that looks like
 * a record cannot be mistaken for one when the end of a log is searched for marks.
 */
final class WalRecordFormat {
    private static final int CHECKSUM_OFFSET = 4;
    static final byte OPERATIONS = 1;
    /** A record with the position up to which the log is known to be synced. */
    static final byte MARK = 2;
    /** The first record of a segment in use. */
    static final byte START = 3;
    /** The last record of a log that was closed. */
    static final byte CLOSE = 4;
    /** A record with a {@link ShardDigest}. It is only sent between the members of a cluster. */
    static final byte DIGEST = 5;

    static final int TIME_OFFSET = 8;
    static final int TYPE_AND_COUNT_OFFSET = 16;
    static final int HEADER_BYTES = 20;
    static final int PART_HEADER_BYTES = 8;
    static final int PARTS_MAX = 0xff_ffff;
    static final int MARK_BYTES = 40;
    /** The size of a start or close record, which has the sequence of each shard. */
    static final int START_OR_CLOSE_BYTES = MARK_BYTES + 8 * HashSlots.SHARDS;
    /** The size of the largest record, which a reader must be able to hold in memory. */
    static final int RECORD_BYTES_MAX = 1 << 30;

    /** The offset of the synced position's segment number in a control record; its file offset follows. */
    private static final int SYNCED_SEGMENT = 24;

    private static final int SYNCED_OFFSET = 32;
    private static final int SHARD_BITS = 11;

    private WalRecordFormat() {}

    /** The size of a record with one operation. */
    static long singleBytes(int operationLength) {
        return align(HEADER_BYTES + PART_HEADER_BYTES + (long) operationLength);
    }

    static long align(long bytes) {
        return bytes + 7 & ~7L;
    }

    static int typeAndCount(byte type, int count) {
        return type | count << 8;
    }

    static byte type(long record) {
        return RawMemory.getByte(record + TYPE_AND_COUNT_OFFSET);
    }

    static int partCount(long record) {
        return RawMemory.getInt(record + TYPE_AND_COUNT_OFFSET) >>> 8;
    }

    static long time(long record) {
        return RawMemory.getLong(record + TIME_OFFSET);
    }

    /** Packs a shard and a sequence into the header of one part of a record. */
    static long part(int shard, long sequence) {
        return shard | sequence >>> 48 << SHARD_BITS | sequence << 16;
    }

    static int shard(long part) {
        return (int) part & (1 << SHARD_BITS) - 1;
    }

    static long sequence(long part) {
        return (part & 0xffff) >>> SHARD_BITS << 48 | part >>> 16;
    }

    /**
     * Writes a mark, start or close record without its checksum, at the native address {@code record}. Returns its
     * length.
     */
    static int putControl(long record, byte type, long time, WalPosition synced, long[] sequences) {
        int length = type == MARK ? MARK_BYTES : START_OR_CLOSE_BYTES;
        RawMemory.putLong(record, length);
        RawMemory.putLong(record + TIME_OFFSET, time);
        RawMemory.putLong(record + TYPE_AND_COUNT_OFFSET, typeAndCount(type, 0));
        RawMemory.putLong(record + SYNCED_SEGMENT, synced.segment());
        RawMemory.putLong(record + SYNCED_OFFSET, synced.offset());
        if (type != MARK) {
            for (int shard = 0; shard < sequences.length; shard++) {
                RawMemory.putLong(record + MARK_BYTES + 8L * shard, sequences[shard]);
            }
        }
        return length;
    }

    /** Reads the synced position from a mark, start or close record. */
    static WalPosition synced(long record) {
        return new WalPosition(RawMemory.getLong(record + SYNCED_SEGMENT), RawMemory.getLong(record + SYNCED_OFFSET));
    }

    static long[] sequences(long record) {
        long[] sequences = new long[HashSlots.SHARDS];
        for (int shard = 0; shard < sequences.length; shard++) {
            sequences[shard] = RawMemory.getLong(record + MARK_BYTES + 8L * shard);
        }
        return sequences;
    }

    /** Writes the checksum for the record's position. */
    static void writeChecksum(Crc32cChecksum checksum, long record, long length, int salt, long fileOffset) {
        RawMemory.putInt(record + CHECKSUM_OFFSET, seed(salt, fileOffset));
        RawMemory.putInt(record + CHECKSUM_OFFSET, checksum.of(record, length));
    }

    /** Whether the checksum is valid; does not change the record. */
    static boolean hasValidChecksum(Crc32cChecksum checksum, long record, long length, int salt, long fileOffset) {
        int stored = RawMemory.getInt(record + CHECKSUM_OFFSET);
        RawMemory.putInt(record + CHECKSUM_OFFSET, seed(salt, fileOffset));
        boolean matches = checksum.of(record, length) == stored;
        RawMemory.putInt(record + CHECKSUM_OFFSET, stored);
        return matches;
    }

    private static int seed(int salt, long fileOffset) {
        return salt + (int) (fileOffset >>> 3);
    }
}
