package io.synap.logs.query.index;

import io.synap.client.room.RoomInfo;
import io.synap.protocol.oplog.EpochSequenceNumbers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Maps the offsets of a project's room (its record stream) to search index partitions. A <em>slice</em> is the range
 * that one partition has indexed. Events after the last slice are the <em>tail</em>. Other unindexed ranges are
 * <em>gaps</em>, which exist while earlier days are backfilled. A gap is <em>surveyed</em> once the time ranges of its
 * records have been read. Immutable.
 *
 * @param slices sorted by offset and non-overlapping; at most one per partition
 * @param surveyed the known record time ranges within the gaps, sorted by offset
 */
record ProjectCoverage(RoomState room, List<Slice> slices, List<SurveyedDay> surveyed) {
    static final ProjectCoverage NONE =
            new ProjectCoverage(new RoomState(/* epoch= */ -1, /* first= */ 0, /* holes= */ 0), List.of(), List.of());

    /**
     * The room's state when it was last compared with the index.
     *
     * @param epoch distinguishes this room from an earlier one with the same name; the creation time cannot,
     *     because it moves with the wall clock
     * @param first the offset of the oldest event
     * @param holes the number of events removed between the first and the last, plus the gaps of recoveries
     */
    record RoomState(long epoch, long first, long holes) {
        static RoomState of(RoomInfo room) {
            long first = room.length() == 0 ? room.nextOffset() : room.firstOffset();
            return new RoomState(
                    room.epoch(), first, EpochSequenceNumbers.count(first, room.nextOffset()) - room.length());
        }

        /**
         * Returns false if the room was recreated, or if a crash or restore may have brought back purged events.
         * Expired events that reappear are just a gap.
         */
        boolean canBecome(RoomState later) {
            return epoch == later.epoch
                    && (holes == 0 || later.first > first || (later.first == first && later.holes >= holes));
        }
    }

    record Slice(LogIndexPartition partition, LogIndexCheckpoint checkpoint) {
        BatchRange range() {
            return checkpoint.range();
        }

        Slice with(LogIndexCheckpoint other) {
            return new Slice(partition, other);
        }
    }

    /** Events of a gap that were ingested on one day. */
    record SurveyedDay(long day, BatchRange range) {}

    /** The offset at which the tail starts. */
    long next() {
        return slices.isEmpty() ? 0 : slices.getLast().range().next();
    }

    Optional<Slice> in(LogIndexPartition partition) {
        return slices.stream().filter(each -> each.partition.equals(partition)).findFirst();
    }

    /** The gaps of a room that starts at this offset. */
    List<BatchRange> gaps(long first) {
        return BatchRange.gaps(first, next(), slices.stream().map(Slice::range).toList());
    }

    /** The parts of a gap whose record times are not known. */
    List<BatchRange> unsurveyed(BatchRange gap) {
        return BatchRange.gaps(
                gap.first(),
                gap.next(),
                surveyed.stream().map(SurveyedDay::range).toList());
    }

    /** Whether a gap may contain records in [fromNanos, toNanos). */
    boolean hasGapAt(RoomInfo currentRoom, long fromNanos, long toNanos) {
        return gaps(RoomState.of(currentRoom).first).stream()
                .anyMatch(gap -> !unsurveyed(gap).isEmpty()
                        || surveyed.stream()
                                .anyMatch(day ->
                                        day.range.overlapsOffsets(gap) && day.range.overlapsTimes(fromNanos, toNanos)));
    }

    /** Advances the offset past slices that have no records in [fromNanos, toNanos). */
    long skip(long offset, long fromNanos, long toNanos) {
        long next = offset;
        for (Slice each : slices) {
            BatchRange range = each.range();
            if (range.first() <= next && next < range.next() && !range.overlapsTimes(fromNanos, toNanos)) {
                next = range.next();
            }
        }
        return next;
    }

    /**
     * The number of events in the tail. Offsets jump after a crash; a tail of only such unused offsets still counts as
     * 1, so that the indexer advances past it.
     */
    long tailEventCount(RoomInfo currentRoom) {
        return count(Math.max(next(), RoomState.of(currentRoom).first), currentRoom.nextOffset(), currentRoom);
    }

    /** The number of events in the gaps and the tail. */
    long unindexedEventCount(RoomInfo currentRoom) {
        long inGaps = gaps(RoomState.of(currentRoom).first).stream()
                .mapToLong(gap -> count(gap.first(), gap.next(), currentRoom))
                .sum();
        return Math.min(tailEventCount(currentRoom) + inGaps, currentRoom.length());
    }

    private static long count(long from, long to, RoomInfo currentRoom) {
        return from >= to ? 0 : Math.min(Math.max(1, EpochSequenceNumbers.count(from, to)), currentRoom.length());
    }

    /** Whether the index can have events that the room has removed from its middle. */
    boolean mayContainPurgedEvents(RoomInfo currentRoom) {
        return room.holes < RoomState.of(currentRoom).holes && !slices.isEmpty();
    }

    /** Whether the index has exactly the events that the room had. */
    boolean isCaughtUpWith(RoomInfo currentRoom) {
        return unindexedEventCount(currentRoom) == 0 && !mayContainPurgedEvents(currentRoom);
    }

    ProjectCoverage with(RoomState other) {
        return new ProjectCoverage(other, slices, surveyed);
    }

    ProjectCoverage withSurveyed(List<SurveyedDay> days) {
        return new ProjectCoverage(room, slices, List.copyOf(days));
    }

    /**
     * Adds or replaces the slice of its partition. All slices but the newest keep only their last mark (an event
     * checksum used to detect rollbacks), because a crash rolls back only the newest events.
     */
    ProjectCoverage with(Slice slice) {
        List<Slice> all = new ArrayList<>(without(slice.partition).slices);
        all.add(slice);
        all.sort(Comparator.comparingLong(each -> each.range().first()));
        all.subList(0, all.size() - 1).replaceAll(each -> each.with(each.checkpoint.withLastMarkOnly()));
        return new ProjectCoverage(room, List.copyOf(all), surveyed);
    }

    ProjectCoverage without(LogIndexPartition partition) {
        return new ProjectCoverage(
                room,
                slices.stream()
                        .filter(each -> !each.partition.equals(partition))
                        .toList(),
                surveyed);
    }
}
