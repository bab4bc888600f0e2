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
 *     zeros up to 512
 * 512 a copy of these 512 bytes
 * </pre>
 */
public record WalSegmentHeader(long number, ReplicationHistoryId history, int salt) {
    public static final int BYTES = 1024;

    private static final int COPY_BYTES = 512;

    private static final long MAGIC = 0x474f4c50414e5953L;
    private static final int VERSION = 1;
    private static final int CHECKED_BYTES = 40;

    void write(FileHandle file) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(BYTES)) {
            long at = buffer.address();
            RawMemory.putLong(at, MAGIC);
            RawMemory.putInt(at + 8, VERSION);
            RawMemory.putInt(at + 12, salt);
            RawMemory.putLong(at + 16, number);
            RawMemory.putLong(at + 24, history.high());
            RawMemory.putLong(at + 32, history.low());
            RawMemory.putInt(at + CHECKED_BYTES, buffer.checksum().of(at, CHECKED_BYTES));
            RawMemory.copy(at, at + COPY_BYTES, COPY_BYTES);
            file.write(0, at, BYTES);
        }
    }

    public static WalSegmentHeader read(Path path, FileHandle file, long number) throws IOException {
        try (FileIoBuffer buffer = new FileIoBuffer(BYTES)) {
            long at = buffer.address();
            if (file.read(0, at, BYTES) < BYTES) {
                throw new CorruptDataException(path, 0, "the segment is shorter than its header");
            }
            for (long copy = at; copy < at + BYTES; copy += COPY_BYTES) {
                int checksum = buffer.checksum().of(copy, CHECKED_BYTES);
                if (RawMemory.getLong(copy) == MAGIC && RawMemory.getInt(copy + CHECKED_BYTES) == checksum) {
                    return read(path, copy, number);
                }
            }
            throw new CorruptDataException(path, 0, "the checksum of the segment's header does not match");
        }
    }

    private static WalSegmentHeader read(Path path, long at, long number) throws IOException {
        int version = RawMemory.getInt(at + 8);
        if (version != VERSION) {
            throw new NewerFormatException(path, version, VERSION);
        }
        if (RawMemory.getLong(at + 16) != number) {
            throw new CorruptDataException(path, 16, "the segment has the number " + RawMemory.getLong(at + 16));
        }
        ReplicationHistoryId history = new ReplicationHistoryId(RawMemory.getLong(at + 24), RawMemory.getLong(at + 32));
        return new WalSegmentHeader(number, history, RawMemory.getInt(at + 12));
    }
}
