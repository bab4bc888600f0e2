package io.synap.logs.query.index;

import io.synap.client.room.RoomEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The offset range of a project's room (its record stream) that one index partition covers. It is stored atomically
 * with the documents in the Lucene commit. Immutable.
 *
 * @param events the event count of the range when it was last indexed or compared with the room; a lower bound if
 *     unknown
 * @param marks the offsets and checksums of sampled events, newest last. A crash or restore can roll back events
 *     and reuse their offsets; the index is valid up to the last mark that still matches the room
 */
record LogIndexCheckpoint(BatchRange range, long events, List<Mark> marks) {
    record Mark(long offset, long checksum) {
        static Mark of(RoomEvent<byte[]> event) {
            CRC32C sum = new CRC32C();
            sum.update(event.streamId().getBytes(StandardCharsets.UTF_8));
            sum.update(event.data().orElse(new byte[0]));
            return new Mark(event.offset(), sum.getValue());
        }
    }

    static LogIndexCheckpoint emptyAt(long offset) {
        return new LogIndexCheckpoint(BatchRange.emptyAt(offset), 0, List.of());
    }

    long first() {
        return range.first();
    }

    long next() {
        return range.next();
    }

    /**
     * Returns the checkpoint after indexing an event. Marks are thinned out with age, so few are kept.
     *
     * @param times the time range of all records, including this event's
     */
    LogIndexCheckpoint after(RoomEvent<byte[]> event, BatchRange times) {
        List<Mark> retainedMarks = new ArrayList<>(marks);
        retainedMarks.add(Mark.of(event));
        for (int i = retainedMarks.size() - 2; i > 0; i--) {
            long later = retainedMarks.get(i + 1).offset();
            // Drop a mark if the resulting gap is at most four times its distance from the newest event. Gaps then grow
            // geometrically, so the mark count is logarithmic.
            if (later - retainedMarks.get(i - 1).offset() <= 4 * (event.offset() - later)) {
                retainedMarks.remove(i);
            }
        }
        return new LogIndexCheckpoint(
                times.withOffsets(first(), event.offset() + 1), events + 1, List.copyOf(retainedMarks));
    }

    /** Rolls back to the previous mark. */
    LogIndexCheckpoint rollBackOneMark() {
        List<Mark> retainedMarks = List.copyOf(marks.subList(0, marks.size() - 1));
        long next = retainedMarks.isEmpty() ? first() : retainedMarks.getLast().offset() + 1;
        return new LogIndexCheckpoint(range.withOffsets(first(), next), 0, retainedMarks);
    }

    LogIndexCheckpoint withOffsets(long otherFirst, long otherNext) {
        return new LogIndexCheckpoint(
                range.withOffsets(otherFirst, otherNext),
                events,
                marks.stream().filter(mark -> mark.offset() >= otherFirst).toList());
    }

    LogIndexCheckpoint withEvents(long count) {
        return new LogIndexCheckpoint(range, count, marks);
    }

    LogIndexCheckpoint withLastMarkOnly() {
        return marks.size() < 2 ? this : new LogIndexCheckpoint(range, events, List.of(marks.getLast()));
    }
}
