package io.synap.replication.tiering;

/**
 * The format of a run's file. No state.
 *
 * <pre>
 * header: "SYNAPRUN" | u32 version | u32 length of the content | 2 × i64 id
 *         | for each block: u32 stored bytes | u32 CRC32C of them
 *         | u32 CRC32C of the header before
 * the blocks, one after another
 * </pre>
 *
 * <p>A block has 64 KiB of the content, the last one the rest. It is compressed with LZ4 if its stored bytes are fewer. A block without
 * stored bytes was unreadable in the run from which this one was rewritten.
 */
final class RunFormat {
    static final long MAGIC = 0x4e555250414e5953L;
    static final int VERSION = 1;
    static final int BLOCK_BYTES = 64 << 10;

    static final int VERSION_AT = 8;
    static final int LENGTH_AT = 12;
    static final int ID_AT = 16;
    static final int DIRECTORY_AT = 32;

    private RunFormat() {}

    static int blocks(int length) {
        return Math.ceilDiv(length, BLOCK_BYTES);
    }

    /** The bytes of the content in a block. */
    static int blockLength(int length, int block) {
        return Math.min(BLOCK_BYTES, length - block * BLOCK_BYTES);
    }

    /** The position of a block's entry; for the number of blocks, that of the header's checksum. */
    static int entryAt(int block) {
        return DIRECTORY_AT + 8 * block;
    }

    static int headerBytes(int length) {
        return entryAt(blocks(length)) + Integer.BYTES;
    }
}
