package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileErrors;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.segment.WalSegmentNames;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file with the position up to which the write-ahead log was fsynced. The log also stores this position in its own
 * control records, but damage to its tail destroys those too. A separate file lets recovery tell such damage from a
 * torn write. Thread-safe.
 *
 * <p>The file is written after each fsync of the log, and is never synced itself. So it is exact after a process crash,
 * and a lower bound after a power cut. The segment's random salt ties it to one particular log.
 */
public final class WalWatermark implements Closeable {
    /** The name of the file. */
    public static final String NAME = "LOG_END";

    private static final Logger LOG = LoggerFactory.getLogger(WalWatermark.class);
    private static final int OFFSET_AT = 8;
    private static final int SALT_AT = 16;
    private static final int CHECKSUM_AT = 20;
    private static final int BYTES = 24;

    private final FileStore files;
    private final Path path;

    // Guarded by this.
    private final FileIoBuffer buffer = new FileIoBuffer(BYTES);
    private @Nullable FileHandle file;

    WalWatermark(FileStore files, Path directory) {
        this.files = files;
        this.path = directory.resolve(NAME);
    }

    /** The stored position; the start of the log if the file is missing, is damaged, or belongs to a log that was replaced. */
    static WalPosition read(FileStore files, Path directory) throws IOException {
        if (!files.exists(directory.resolve(NAME))) {
            return WalPosition.START;
        }
        try (FileHandle stored = files.openForReading(directory.resolve(NAME));
                FileIoBuffer content = new FileIoBuffer(BYTES)) {
            long address = content.address();
            if (stored.read(0, address, BYTES) < BYTES
                    || content.checksum().of(address, CHECKSUM_AT) != RawMemory.getInt(address + CHECKSUM_AT)) {
                return WalPosition.START;
            }
            WalPosition synced = new WalPosition(RawMemory.getLong(address), RawMemory.getLong(address + OFFSET_AT));
            return hasSegment(files, directory, synced.segment(), RawMemory.getInt(address + SALT_AT))
                    ? synced
                    : WalPosition.START;
        }
    }

    private static boolean hasSegment(FileStore files, Path directory, long number, int salt) throws IOException {
        if (!files.exists(WalSegmentNames.path(directory, number))) {
            return false;
        }
        try (WalSegmentReader reader = new WalSegmentReader(files, directory, number)) {
            return reader.header().salt() == salt;
        } catch (CorruptDataException _) {
            // The scan reports a damaged header if it needs the segment.
            return false;
        }
    }

    /** Deletes the file durably, so that recovery accepts a log that a repair has truncated. */
    public static void delete(FileStore files, Path directory) throws IOException {
        if (files.exists(directory.resolve(NAME))) {
            files.delete(directory.resolve(NAME));
            files.syncDirectory(directory);
        }
    }

    /**
     * Stores the synced position.
     *
     * @param salt the salt of the segment that contains the position
     */
    synchronized void write(WalPosition synced, int salt) throws IOException {
        long address = buffer.address();
        RawMemory.putLong(address, synced.segment());
        RawMemory.putLong(address + OFFSET_AT, synced.offset());
        RawMemory.putInt(address + SALT_AT, salt);
        RawMemory.putInt(address + CHECKSUM_AT, buffer.checksum().of(address, CHECKSUM_AT));
        try {
            if (file == null) {
                file = files.exists(path) ? files.open(path) : files.create(path);
            }
            file.write(0, address, BYTES);
        } catch (IOException e) {
            if (!FileErrors.isFull(e)) {
                throw e;
            }
            // A full disk must not fail the log, which has reserved its own space and must still accept removals.
            LOG.debug("{} keeps an earlier position, because the disk is full", path, e);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        try (FileHandle _ = file) {
            buffer.close();
        }
    }
}
