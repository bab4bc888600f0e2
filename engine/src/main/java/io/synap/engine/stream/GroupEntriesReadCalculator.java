package io.synap.engine.stream;

import io.synap.protocol.oplog.StreamOperation.EventId;

/**
 * Calculates a group's entries-read counter as Redis 7 does. The value is known only while no event in the range was
 * deleted. Stateless.
 *
 * <p>Source: Redis 7.0, t_stream.c, streamEstimateDistanceFromFirstEverEntry and streamRangeHasTombstones.
 */
final class GroupEntriesReadCalculator {
    static final long UNKNOWN = -1;

    private GroupEntriesReadCalculator() {}

    /** The group's entries-read count after it received the event with this id. */
    static long after(StreamRoom room, long entriesRead, long millis, long number) {
        if (entriesRead != UNKNOWN && !hasTombstonesFrom(room, millis, number)) {
            return entriesRead + 1;
        }
        return room.entriesAdded() == 0 ? entriesRead : entriesUpTo(room, millis, number);
    }

    /** Whether an event from this id on was removed individually. */
    private static boolean hasTombstonesFrom(StreamRoom room, long millis, long number) {
        if (room.length() == 0 || hasNoTombstones(room)) {
            return false;
        }
        if (StoredStreamEvent.compareId(room.firstEvent(), room.maxDeletedIdMillis(), room.maxDeletedIdNumber()) > 0) {
            return false;
        }
        return EventId.compare(millis, number, room.maxDeletedIdMillis(), room.maxDeletedIdNumber()) <= 0;
    }

    /** The number of events ever added with an id up to this one; {@link #UNKNOWN} if that is not known. */
    private static long entriesUpTo(StreamRoom room, long millis, long number) {
        long added = room.entriesAdded();
        if (added == 0) {
            return 0;
        }
        int toLast = EventId.compare(millis, number, room.lastIdMillis(), room.lastIdNumber());
        if (toLast == 0 || (room.length() == 0 && toLast < 0)) {
            return added;
        }
        if (toLast > 0 || room.length() == 0) {
            return UNKNOWN;
        }
        long first = room.firstEvent();
        if (hasNoTombstones(room)
                || StoredStreamEvent.compareId(first, room.maxDeletedIdMillis(), room.maxDeletedIdNumber()) > 0) {
            int toFirst = -StoredStreamEvent.compareId(first, millis, number);
            if (toFirst < 0) {
                return added - room.length();
            }
            if (toFirst == 0) {
                return added - room.length() + 1;
            }
        }
        return UNKNOWN;
    }

    private static boolean hasNoTombstones(StreamRoom room) {
        return room.maxDeletedIdMillis() == 0 && room.maxDeletedIdNumber() == 0;
    }
}
