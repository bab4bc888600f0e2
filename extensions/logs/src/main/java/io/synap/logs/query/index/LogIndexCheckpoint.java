package io.synap.logs.query.index;

import io.synap.client.room.RoomEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The events of a project that one partition has indexed. It is stored in the commit of Lucene, with the documents. Immutable.
 *
 * @param events how many the range had when it was indexed or compared with the room; less if that is not known
 * @param marks some of the indexed events, the newest last. A crash or a restore can take events back, and later ones get their
 *     offsets; the index is right up to the last mark that the room still has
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
     * After this event. The distances between the marks grow with their age, so there are few.
     *
     * @param times of all records, with those of the event
     */
    LogIndexCheckpoint after(RoomEvent<byte[]> event, BatchRange times) {
        List<Mark> kept = new ArrayList<>(marks);
        kept.add(Mark.of(event));
        for (int i = kept.size() - 2; i > 0; i--) {
            long later = kept.get(i + 1).offset();
            if (later - kept.get(i - 1).offset() <= 4 * (event.offset() - later)) {
                kept.remove(i);
            }
        }
        return new LogIndexCheckpoint(times.withOffsets(first(), event.offset() + 1), events + 1, List.copyOf(kept));
    }

    /** Without the last mark, and the events since the one before it. */
    LogIndexCheckpoint back() {
        List<Mark> kept = List.copyOf(marks.subList(0, marks.size() - 1));
        long next = kept.isEmpty() ? first() : kept.getLast().offset() + 1;
        return new LogIndexCheckpoint(range.withOffsets(first(), next), 0, kept);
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
