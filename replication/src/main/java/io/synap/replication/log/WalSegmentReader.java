package io.synap.replication.log;

import io.synap.protocol.memory.RawMemory;
import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.FileHandle;
import io.synap.replication.files.FileIoBuffer;
import io.synap.replication.files.FileStore;
import io.synap.replication.segment.WalSegmentHeader;
import io.synap.replication.segment.WalSegmentNames;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Reads a write-ahead log segment record by record, through a buffered window of the file. Records are aligned to eight
 * bytes, and each starts with its length and checksum (four bytes each). Unused space is zero-filled. Confined to one
 * thread.
 */
final class WalSegmentReader implements Closeable {
    /** The result of a read at a file position. */
    enum Outcome {
        RECORD,
        /** Only zeros up to the end of the file. */
        END,
        /** Bytes that are not a valid record. */
        INVALID
    }

    private static final long WINDOW_BYTES = 1 << 20;
    /**
     * The most bytes that {@link #search} checksums in vain. After that it tries only candidates no larger than a
     * control record.
     */
    private static final long SEARCH_BYTES_MAX = 1 << 30;

    private final Path path;
    private final FileHandle file;

    /** The end of the readable part of the file. */
    private long size;

    private final WalSegmentHeader header;
    /** Grows to the size of the file, up to {@link #WINDOW_BYTES}. */
    private final FileIoBuffer window = new FileIoBuffer(WalSegmentHeader.BYTES);

    private long windowStart;
    private long windowBytes;
    private long offset = WalSegmentHeader.BYTES;

    /** The length of the current record; 0 if there is none. */
    private long length;

    WalSegmentReader(FileStore files, Path directory, long number) throws IOException {
        this(files, number, WalSegmentNames.path(directory, number));
    }

    /** Reads a segment that does not have its final name yet. */
    WalSegmentReader(FileStore files, long number, Path path) throws IOException {
        this.path = path;
        this.file = files.openForReading(path);
        try {
            this.size = file.size();
            this.header = WalSegmentHeader.read(path, file, number);
        } catch (IOException | RuntimeException e) {
            file.close();
            window.close();
            throw e;
        }
    }

    Path path() {
        return path;
    }

    WalSegmentHeader header() {
        return header;
    }

    /** Sets the end of the readable part while the segment is still being written. */
    void endAt(long end) {
        size = end;
    }

    /** Sets the end of the readable part to the end of the file, when the segment is complete. */
    void endWithFile() throws IOException {
        size = file.size();
    }

    /** Continues at the start of a record, which is known from an earlier pass. */
    void startAt(long recordOffset) {
        offset = recordOffset;
        length = 0;
    }

    /** Advances to the next record. The first call advances to the first record. */
    Outcome next() throws IOException {
        offset += length;
        length = 0;
        if (offset + 8 > size) {
            return isZeroFrom(offset) ? Outcome.END : Outcome.INVALID;
        }
        long declaredLength = Integer.toUnsignedLong(RawMemory.getInt(load(offset, 8)));
        if (declaredLength == 0) {
            return isZeroFrom(offset) ? Outcome.END : Outcome.INVALID;
        }
        if (!isRecord(declaredLength)) {
            return Outcome.INVALID;
        }
        length = declaredLength;
        return Outcome.RECORD;
    }

    /** Resynchronizes after damage: tries each later aligned offset until it finds a record with a valid checksum. */
    Outcome search() throws IOException {
        long checksumBudgetBytes = SEARCH_BYTES_MAX;
        length = 0;
        for (long scanOffset = offset + 8; scanOffset + WalRecordFormat.MARK_BYTES <= size; scanOffset += 8) {
            long declaredLength = Integer.toUnsignedLong(RawMemory.getInt(load(scanOffset, 8)));
            boolean isControlRecordSize = declaredLength <= WalRecordFormat.START_OR_CLOSE_BYTES;
            if (declaredLength == 0 || (!isControlRecordSize && checksumBudgetBytes < declaredLength)) {
                continue;
            }
            offset = scanOffset;
            if (isRecord(declaredLength)) {
                length = declaredLength;
                return Outcome.RECORD;
            }
            // Charge only plausible lengths. The others were rejected without computing a checksum.
            checksumBudgetBytes -= declaredLength % 8 == 0 && declaredLength <= size - scanOffset ? declaredLength : 0;
        }
        offset = size;
        return Outcome.END;
    }

    /**
     * Returns whether a record of this length, with a known type and a valid checksum, starts at the current offset.
     */
    private boolean isRecord(long declaredLength) throws IOException {
        if (declaredLength < WalRecordFormat.HEADER_BYTES
                || declaredLength % 8 != 0
                || declaredLength > WalRecordFormat.RECORD_BYTES_MAX
                || declaredLength > size - offset) {
            return false;
        }
        byte type = WalRecordFormat.type(load(offset, WalRecordFormat.HEADER_BYTES + 4));
        boolean plausible = switch (type) {
            case WalRecordFormat.OPERATIONS -> true;
            case WalRecordFormat.MARK -> declaredLength == WalRecordFormat.MARK_BYTES;
            case WalRecordFormat.START, WalRecordFormat.CLOSE -> declaredLength == WalRecordFormat.START_OR_CLOSE_BYTES;
            default -> false;
        };
        if (!plausible) {
            return false;
        }
        // Load the record before getting the checksum calculator, which is replaced when the window grows.
        long record = load(offset, declaredLength);
        return WalRecordFormat.hasValidChecksum(window.checksum(), record, declaredLength, header.salt(), offset);
    }

    /** The position of the current record, or of invalid bytes. */
    long offset() {
        return offset;
    }

    WalPosition position() {
        return new WalPosition(header.number(), offset);
    }

    /** The address of the current record, valid until the next move. */
    long record() throws IOException {
        return load(offset, length);
    }

    long length() {
        return length;
    }

    private boolean isZeroFrom(long from) throws IOException {
        return contentEnd(from) == from;
    }

    /** The position after the last byte that is not zero, but at least {@code from}. */
    long contentEnd(long from) throws IOException {
        long end = from;
        for (long scanOffset = from; scanOffset < size; scanOffset += WINDOW_BYTES) {
            long bytes = Math.min(WINDOW_BYTES, size - scanOffset);
            long address = load(scanOffset, bytes);
            for (long i = 0; i < bytes; i++) {
                // Skip zeros eight bytes at a time.
                if (i % 8 == 0 && i + 8 <= bytes && RawMemory.getLong(address + i) == 0) {
                    i += 7;
                } else if (RawMemory.getByte(address + i) != 0) {
                    end = scanOffset + i + 1;
                }
            }
        }
        return end;
    }

    /**
     * Reads a range of the file into the window if necessary, and returns its native address. The range must lie within
     * the file.
     */
    private long load(long from, long bytes) throws IOException {
        if (from < windowStart || from + bytes > windowStart + windowBytes) {
            window.grow(Math.max(bytes, Math.min(WINDOW_BYTES, size - from)), 0);
            windowStart = from;
            windowBytes = file.read(from, window.address(), Math.min(window.bytes(), size - from));
            if (windowBytes < bytes) {
                throw new CorruptDataException(path, from, "the segment was truncated while it was read");
            }
        }
        return window.address() + (from - windowStart);
    }

    @Override
    public void close() throws IOException {
        window.close();
        file.close();
    }
}
