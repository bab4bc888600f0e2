package io.synap.engine.stream;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.tiering.RoomHistoryFiles;
import io.synap.engine.tiering.SealedHistoryFile;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.StreamOperation.Trim;

/**
 * Trims the oldest events of rooms (streams), on request or by the rooms' retention settings. Confined to its shard's
 * lock.
 *
 * <p>A consumer group can protect the events that it has not acknowledged. Retention keeps those, and retention by size
 * also keeps the newest event. A requested trim has neither exception.
 *
 * <p>Events are stored in chunks, of which the oldest may be in history files on disk. The parameters of a trim are
 * held in fields, which {@link #loadTrimRequest} or {@link #trimForRetention} sets.
 */
final class RoomRetentionEnforcer {
    final RoomCompactor compactor;

    private final ShardStreamStore store;
    private final StreamChunkAllocator chunks;
    /** The rooms whose oldest event will exceed the age limit. Maps the key (deadline, epoch) to the room's number. */
    private final OrderedIndex deadlines;

    // The parameters of the current trim.
    private Trim.By trimBy = Trim.By.NOTHING;

    /** Whether only whole chunks are removed, as with the ~ of XTRIM. */
    private boolean approximate;

    /** The threshold for {@link #trimBy}: a length, a byte size, an offset, a time, or the milliseconds of an id. */
    private long threshold;

    private long thresholdIdNumber;

    /** The maximum number of events to remove; 0 for no limit. */
    private long removedEventsMax;
    /** Whether the current trim comes from the room's settings, not from a request. */
    private boolean isRetention;

    RoomRetentionEnforcer(ShardStreamStore store, StreamChunkAllocator chunks, SlabAllocator nodes) {
        this.store = store;
        this.chunks = chunks;
        this.compactor = new RoomCompactor(store);
        this.deadlines = new OrderedIndex(nodes);
    }

    /** Reads the trim from a request. */
    void loadTrimRequest(OperationBodyReader body) {
        trimBy = Trim.By.of(body.getByte());
        if (trimBy != Trim.By.NOTHING) {
            approximate = body.getByte() != 0;
            threshold = body.getLong();
            thresholdIdNumber = body.getLong();
            removedEventsMax = body.getLong();
        }
    }

    /** Executes the trim from {@link #loadTrimRequest}, and returns the number of removed events. */
    long applyRequestedTrim(StreamRoom room) {
        isRetention = false;
        return trimBy == Trim.By.NOTHING ? 0 : executeTrim(room, Long.MAX_VALUE);
    }

    /**
     * Applies the room's settings, except the age, which {@link #trimExpiredEvents} applies; returns how many events were
     * removed.
     */
    long enforceSizeLimits(StreamRoom room) {
        if (room.isCompactionPending) {
            // Superseded events must not displace the only event of another key.
            return 0;
        }
        long removed = 0;
        StreamRoom.Config config = room.config;
        if (config.eventsMax() > 0 && room.length > config.eventsMax()) {
            removed += trimForRetention(room, Trim.By.LENGTH, config.eventsMax(), 0, protectedOffset(room));
        }
        if (config.bytesMax() > 0 && room.bytes > config.bytesMax()) {
            long protectedFrom = Math.min(protectedOffset(room), room.nextOffset - 1);
            removed += trimForRetention(room, Trim.By.BYTES, config.bytesMax(), 0, protectedFrom);
        }
        return removed;
    }

    /**
     * Estimates the bytes that trimming would free after an append of this many events, capped at {@code addedBytes}.
     * It considers the room's settings and the request from {@link #loadTrimRequest}.
     */
    long estimateTrimmedBytes(StreamRoom room, int addedEvents, long addedBytes) {
        RoomConsumerGroups groups = room.groups;
        // Assume no gain if the oldest events are in history files, which take almost no memory, or may be retained as
        // dead letters. A pending compaction suspends the size limits.
        if (room.historyFiles != null
                || room.isCompactionPending
                || (groups != null && groups.nextProtectedDeadLetter(0) >= 0)) {
            return 0;
        }
        StreamRoom.Config config = room.config;
        long eventsMax = config.eventsMax() > 0 ? config.eventsMax() : Long.MAX_VALUE;
        if (trimBy == Trim.By.LENGTH && !approximate && removedEventsMax == 0) {
            eventsMax = Math.min(eventsMax, threshold);
        }
        long bytesMax = config.bytesMax() > 0 ? config.bytesMax() : Long.MAX_VALUE;
        long protectedFrom = protectedOffset(room);
        long events = room.length + addedEvents;
        long freed = 0;
        for (int chunkIndex = 0; chunkIndex < room.chunkCount(); chunkIndex++) {
            StreamEventChunk chunk = room.chunk(chunkIndex);
            for (int index = 0; index < chunk.count(); index++) {
                long event = chunk.event(index);
                boolean fits = events <= eventsMax && room.bytes + addedBytes - freed <= bytesMax;
                if (fits || freed >= addedBytes || StoredStreamEvent.offset(event) >= protectedFrom) {
                    return Math.min(freed, addedBytes);
                }
                freed += StoredStreamEvent.bytes(event);
                events--;
            }
        }
        return Math.min(freed, addedBytes);
    }

    /** Returns the lowest offset that a consumer group protects from retention, or Long.MAX_VALUE if there is none. */
    private static long protectedOffset(StreamRoom room) {
        RoomConsumerGroups groups = room.groups;
        return groups == null ? Long.MAX_VALUE : groups.protectedOffset();
    }

    private long trimForRetention(
            StreamRoom room, Trim.By criterion, long newThreshold, long eventsMax, long protectedFrom) {
        trimBy = criterion;
        approximate = false;
        threshold = newThreshold;
        thresholdIdNumber = 0;
        removedEventsMax = eventsMax;
        isRetention = true;
        return executeTrim(room, protectedFrom);
    }

    private long executeTrim(StreamRoom room, long protectedFrom) {
        long removed = 0;
        while (room.chunkCount() > 0) {
            int fileEvents =
                    room.historyFiles == null ? 0 : trimFirstFile(room, room.historyFiles, protectedFrom, removed);
            if (fileEvents > 0) {
                removed += fileEvents;
                continue;
            }
            StreamEventChunk chunk = room.chunk(0);
            int trimCount = trimCount(room, chunk);
            if (removedEventsMax > 0) {
                trimCount = (int) Math.min(trimCount, removedEventsMax - removed);
            }
            if (trimCount > 0 && protectedFrom != Long.MAX_VALUE) {
                trimCount = Math.min(trimCount, chunk.ceilingIndex(protectedFrom));
            }
            if (isRetention && trimCount > 0) {
                retainDeadLetters(room, chunk, trimCount);
            }
            if (trimCount < chunk.count()) {
                if (!approximate && trimCount > 0) {
                    markTrimmed(room, StoredStreamEvent.offset(chunk.event(trimCount - 1)));
                    store.removeOldestEvents(room, trimCount);
                    removed += trimCount;
                }
                return removed;
            }
            removed += trimCount;
            markTrimmed(room, StoredStreamEvent.offset(chunk.lastEvent()));
            store.dropChunk(room, 0);
        }
        return removed;
    }

    /**
     * Removes the first history file as a whole if the trim covers all of its events. Returns the number of removed
     * events.
     */
    private int trimFirstFile(StreamRoom room, RoomHistoryFiles files, long protectedFrom, long removed) {
        SealedHistoryFile file = files.get(0);
        if (removedEventsMax > 0 && removedEventsMax - removed < file.count()) {
            return 0;
        }
        boolean trimsAll = switch (trimBy) {
            case NOTHING -> false;
            case LENGTH -> room.length - threshold >= file.count();
            case BYTES -> room.bytes - threshold >= file.bytes();
            case OFFSET -> lastOffset(room, file) < threshold;
            case ID, TIME -> {
                StreamEventChunk last = room.chunk(file.chunkCount() - 1);
                yield trimCount(room, last) == last.count();
            }
        };
        if (!trimsAll) {
            return 0;
        }

        RoomConsumerGroups groups = room.groups;
        long deadLetterOffset = isRetention && groups != null ? groups.nextProtectedDeadLetter(file.baseOffset(0)) : -1;
        long offset = lastOffset(room, file);
        if (offset >= protectedFrom || (deadLetterOffset >= 0 && deadLetterOffset <= offset)) {
            return 0;
        }
        markTrimmed(room, offset);
        store.historyFiles.remove(room, file);
        return file.count();
    }

    /**
     * Returns the offset of the last event in the room's first history file. It decodes the last chunk only if the file
     * cannot report that offset itself.
     */
    private static long lastOffset(StreamRoom room, SealedHistoryFile first) {
        long intactOffset = first.lastOffsetIfIntact();
        return intactOffset >= 0
                ? intactOffset
                : StoredStreamEvent.offset(room.chunk(first.chunkCount() - 1).lastEvent());
    }

    /** Keeps the dead letters of groups that protect their events, before the first events of a chunk are removed. */
    private static void retainDeadLetters(StreamRoom room, StreamEventChunk chunk, int trimCount) {
        RoomConsumerGroups groups = room.groups;
        if (groups == null) {
            return;
        }
        long last = StoredStreamEvent.offset(chunk.event(trimCount - 1));
        long offset = groups.nextProtectedDeadLetter(StoredStreamEvent.offset(chunk.firstEvent()));
        while (offset >= 0 && offset <= last) {
            long event = chunk.find(offset);
            if (event != 0) {
                groups.retainedEvents().retain(event);
            }
            offset = groups.nextProtectedDeadLetter(offset + 1);
        }
    }

    /** Records that the events up to this offset were trimmed. */
    private void markTrimmed(StreamRoom room, long last) {
        store.beforeChange(room);
        room.trimmedTo = last + 1;
    }

    /** The number of events to trim from the first chunk. */
    private int trimCount(StreamRoom room, StreamEventChunk chunk) {
        return switch (trimBy) {
            case NOTHING -> 0;
            case LENGTH -> (int) Math.max(0, Math.min(chunk.count(), room.length - threshold));
            case ID -> chunk.ceilingIndexOfId(threshold, thresholdIdNumber);
            case OFFSET -> chunk.ceilingIndex(threshold);
            case TIME -> chunk.ceilingIndexOfTime(threshold);
            case BYTES -> trimCountByBytes(room.bytes - threshold, chunk);
        };
    }

    private static int trimCountByBytes(long excess, StreamEventChunk chunk) {
        if (excess >= chunk.bytes) {
            return chunk.count();
        }
        long rest = excess;
        int trimCount = 0;
        for (; rest > 0; trimCount++) {
            rest -= StoredStreamEvent.bytes(chunk.event(trimCount));
        }
        return trimCount;
    }

    /** Updates the room's deadline; must be called after each change of its oldest event or its settings. */
    void rescheduleAgeTrim(StreamRoom room) {
        scheduleAgeTrim(room, deadlineOf(room));
    }

    /** Sets the room's deadline; Long.MAX_VALUE for none. */
    void scheduleAgeTrim(StreamRoom room, long deadline) {
        if (deadline == room.retentionDeadline) {
            return;
        }
        store.saveForRollback(room);
        if (room.retentionDeadline != Long.MAX_VALUE) {
            var _ = deadlines.remove(room.retentionDeadline, room.epoch);
        }
        room.retentionDeadline = deadline;
        if (deadline != Long.MAX_VALUE) {
            deadlines.insert(deadline, room.epoch, room.number);
        }
    }

    private static long deadlineOf(StreamRoom room) {
        long age = room.config.ageMillisMax();
        if (age == 0 || room.isCompactionPending || room.length == 0 || room.firstOffset() >= protectedOffset(room)) {
            return Long.MAX_VALUE;
        }
        long deadline = StoredStreamEvent.appendTimeMillis(room.firstEvent()) + age;
        // A negative deadline means that the sum has overflowed.
        return deadline < 0 ? Long.MAX_VALUE : deadline;
    }

    long nextDeadline() {
        StreamRoom room = compactor.nextRoom();
        // A room's creation time has passed, so its compaction is due at once.
        return Math.min(deadlines.firstMajor(), room == null ? Long.MAX_VALUE : room.createdMillis);
    }

    /** Removes at most this many events that are too old; returns how many. */
    long trimExpiredEvents(long eventsMax, long now) {
        long removed = 0;
        while (removed < eventsMax && deadlines.firstMajor() <= now) {
            StreamRoom room = store.roomByNumber(deadlines.firstPayload());
            long cutoffMillis = now - room.config.ageMillisMax() + 1;
            removed += trimForRetention(room, Trim.By.TIME, cutoffMillis, eventsMax - removed, protectedOffset(room));
            rescheduleAgeTrim(room);
            store.historyFiles.candidates.onRoomChanged(room);
        }
        chunks.freeDropped();
        return removed;
    }

    /** Takes at most this many steps of pending compactions; returns how many. */
    long advanceCompactions(long stepsMax) {
        long steps = 0;
        for (StreamRoom room = compactor.nextRoom(); room != null && steps < stepsMax; room = compactor.nextRoom()) {
            steps += compactor.advance(room, stepsMax - steps);
            store.reapplyRetention(room);
        }
        return steps;
    }

    /** Resets the deadline index. Its nodes must already be freed. */
    void reset() {
        deadlines.clearWithoutFreeing();
        compactor.reset();
    }
}
