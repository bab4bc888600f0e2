package io.synap.replication.tiering;

/**
 * The format of a history file. No state.
 *
 * <pre>
 * header: "SYNAPRUN" | u32 version | u32 length of the content | 2 × i64 id
 *         | for each block: u32 stored bytes | u32 CRC32C of them
 *         | u32 CRC32C of the header before
 * the blocks, one after another
 * only in version 2: u32 count | for each lost range: u32 position | u32 length | u32 CRC32C of this list
 * </pre>
 *
 * <p>Each block holds 64 KiB of the content; the last block holds the rest. A block is LZ4-compressed if its stored
 * size is smaller than that. A stored size of 0 means that the block was unreadable in the source from which this file
 * was rewritten. A block of a merged file can be unreadable in part. It then has zeros there, and the file lists these
 * lost ranges. Only such a file has version 2.
 */
final class HistoryFileFormat {
    static final long MAGIC = 0x4e555250414e5953L;
    static final int VERSION = 1;
    static final int LOST_RANGES_VERSION = 2;
    static final int LOST_RANGE_BYTES = 8;
    static final int BLOCK_BYTES = 64 << 10;

    static final int VERSION_OFFSET = 8;
    static final int LENGTH_OFFSET = 12;
    static final int ID_OFFSET = 16;
    static final int BLOCK_INDEX_OFFSET = 32;

    private HistoryFileFormat() {}

    static int blockCount(int length) {
        return Math.ceilDiv(length, BLOCK_BYTES);
    }

    /** The uncompressed size of a block. */
    static int blockLength(int length, int block) {
        return Math.min(BLOCK_BYTES, length - block * BLOCK_BYTES);
    }

    /**
     * The offset of a block's entry in the header. Passing the block count gives the offset of the header's checksum.
     */
    static int entryOffset(int block) {
        return BLOCK_INDEX_OFFSET + 8 * block;
    }

    static int headerBytes(int length) {
        return entryOffset(blockCount(length)) + Integer.BYTES;
    }
}
