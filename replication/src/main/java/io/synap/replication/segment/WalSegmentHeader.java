package io.synap.replication.segment;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.corruption.NewerFormatException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.history.ReplicationHistoryId;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The first block of a segment file. Immutable. It is durable before the file gets its name, so an invalid header is
 * always damage, never an incomplete write. It is stored twice, because without it nothing in the segment can be
 * verified.
 *
 * <pre>
 *  0  8 bytes  "SYNAPLOG"
 *  8  u32      format version
 * 12  u32      salt of the checksums
 * 16  i64      segment number
 * 24  2 × i64  history id
 * 40  u32      CRC32C of the 40 bytes before
 * 44  u32      the complement of that CRC if the fsync policy is "always", otherwise 0
 *     zeros up to 512
 * 512 a copy of these 512 bytes
 * </pre>
 *
 * @param syncsBeforeReply whether the server that wrote the segment showed only synced data to its clients. A damaged
 *     marker reads as false, which is the safe assumption
 */
public record WalSegmentHeader(long number, ReplicationHistoryId history, int salt, boolean syncsBeforeReply) {
    private static final int VERSION_OFFSET = 8;
    private static final int SALT_OFFSET = 12;
    private static final int NUMBER_OFFSET = 16;
    private static final int HISTORY_HIGH_OFFSET = 24;
    private static final int HISTORY_LOW_OFFSET = 32;
    private static final int POLICY_MARKER_OFFSET = 44;
    public static final int BYTES = 1024;

    private static final int COPY_BYTES = 512;

    private static final long MAGIC = 0x474f4c50414e5953L;
    private static final int VERSION = 1;
    private static final int CHECKSUMMED_BYTES = 40;

    void write(FileHandle file) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(BYTES)) {
            long address = buffer.address();
            RawMemory.putLong(address, MAGIC);
            RawMemory.putInt(address + VERSION_OFFSET, VERSION);
            RawMemory.putInt(address + SALT_OFFSET, salt);
            RawMemory.putLong(address + NUMBER_OFFSET, number);
            RawMemory.putLong(address + HISTORY_HIGH_OFFSET, history.high());
            RawMemory.putLong(address + HISTORY_LOW_OFFSET, history.low());
            int checksum = buffer.checksum().of(address, CHECKSUMMED_BYTES);
            RawMemory.putInt(address + CHECKSUMMED_BYTES, checksum);
            RawMemory.putInt(address + POLICY_MARKER_OFFSET, syncsBeforeReply ? ~checksum : 0);
            RawMemory.copy(address, address + COPY_BYTES, COPY_BYTES);
            file.write(0, address, BYTES);
        }
    }

    public static WalSegmentHeader read(Path path, FileHandle file, long number) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(BYTES)) {
            long address = buffer.address();
            if (file.read(0, address, BYTES) < BYTES) {
                throw new CorruptDataException(path, 0, "the segment is shorter than its header");
            }
            for (long copy = address; copy < address + BYTES; copy += COPY_BYTES) {
                int checksum = buffer.checksum().of(copy, CHECKSUMMED_BYTES);
                if (RawMemory.getLong(copy) == MAGIC && RawMemory.getInt(copy + CHECKSUMMED_BYTES) == checksum) {
                    return read(path, copy, number);
                }
            }
            throw new CorruptDataException(path, 0, "the checksum of the segment's header does not match");
        }
    }

    private static WalSegmentHeader read(Path path, long address, long number) throws IOException {
        int version = RawMemory.getInt(address + VERSION_OFFSET);
        if (version != VERSION) {
            throw new NewerFormatException(path, version, VERSION);
        }
        if (RawMemory.getLong(address + NUMBER_OFFSET) != number) {
            throw new CorruptDataException(
                    path, NUMBER_OFFSET, "the segment has the number " + RawMemory.getLong(address + NUMBER_OFFSET));
        }
        ReplicationHistoryId history = new ReplicationHistoryId(
                RawMemory.getLong(address + HISTORY_HIGH_OFFSET), RawMemory.getLong(address + HISTORY_LOW_OFFSET));
        int marker = RawMemory.getInt(address + POLICY_MARKER_OFFSET);
        boolean syncsBeforeReply = marker != 0 && marker == ~RawMemory.getInt(address + CHECKSUMMED_BYTES);
        return new WalSegmentHeader(number, history, RawMemory.getInt(address + SALT_OFFSET), syncsBeforeReply);
    }
}
