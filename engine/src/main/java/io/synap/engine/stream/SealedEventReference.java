package io.synap.engine.stream;

import io.synap.engine.tiering.HistoryFileRangeCollector;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.tiering.HistoryFileId;

/**
 * The location of a sealed event's fields, stored in place of the fields in the {@link StoredStreamEvent}.
 * Stateless flyweight over the event's address.
 *
 * <pre>
 *  0  i64  history file id, high half
 *  8  i64  history file id, low half
 * 16  i32  length of the file's content
 * 20  i32  position of the fields in the content
 * 24  i32  length of the fields
 * 28  i32  the event's index in the file. For a retained dead letter, any value
 *          but {@link #ISOLATED} makes a reseal due
 * </pre>
 */
final class SealedEventReference {
    private static final int FILE_ID_LOW_OFFSET = 8;
    private static final int CONTENT_LENGTH_OFFSET = 16;
    private static final int POSITION_OFFSET = 20;
    private static final int LENGTH_OFFSET = 24;
    private static final int INDEX_OFFSET = 28;
    static final int BYTES = 32;
    /**
     * The index of a retained dead letter whose history file was already resealed (rewritten) to contain only dead
     * letters, so that nothing is left to erase.
     */
    static final int ISOLATED = -1;

    private SealedEventReference() {}

    static void write(long event, SealedHistoryFile file, int position, int length, int index) {
        long at = StoredStreamEvent.body(event);
        moveTo(event, file.id(), index);
        RawMemory.putInt(at + CONTENT_LENGTH_OFFSET, file.contentLength());
        RawMemory.putInt(at + POSITION_OFFSET, position);
        RawMemory.putInt(at + LENGTH_OFFSET, length);
    }

    /** Points the event to the same range of another history file. */
    static void moveTo(long event, HistoryFileId fileId, int index) {
        long at = StoredStreamEvent.body(event);
        RawMemory.putLong(at, fileId.high());
        RawMemory.putLong(at + FILE_ID_LOW_OFFSET, fileId.low());
        setIndex(event, index);
    }

    static HistoryFileId fileId(long event) {
        long at = StoredStreamEvent.body(event);
        return new HistoryFileId(RawMemory.getLong(at), RawMemory.getLong(at + FILE_ID_LOW_OFFSET));
    }

    static int contentLength(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + CONTENT_LENGTH_OFFSET);
    }

    static int position(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + POSITION_OFFSET);
    }

    static int length(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + LENGTH_OFFSET);
    }

    /** Adds the fields of an event to the ranges if it is sealed. */
    static void collect(long event, HistoryFileRangeCollector ranges) {
        if (StoredStreamEvent.isSealed(event)) {
            ranges.add(fileId(event), position(event), length(event));
        }
    }

    static void setIndex(long event, int index) {
        RawMemory.putInt(StoredStreamEvent.body(event) + INDEX_OFFSET, index);
    }

    static int index(long event) {
        return RawMemory.getInt(StoredStreamEvent.body(event) + INDEX_OFFSET);
    }
}
