package io.synap.engine.stream;

import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.SlabAllocator;
import io.synap.engine.tiering.RoomRuns;
import io.synap.engine.tiering.SealedRun;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.StreamOperation.Trim;

/**
 * Removes the oldest events, as requested by an operation or by the room's settings. Confined to its shard's lock.
 *
 * <p>Retention by the room's settings keeps events that its groups protect; retention by size also keeps the newest
 * event. A request removes events without these exceptions.
 */
final class RoomRetentionEnforcer {
    private final ShardStreamStore space;
    private final StreamChunkAllocator chunks;
    /** (deadline, epoch) with the room's number, for rooms whose oldest event will become too old. */
    private final OrderedIndex deadlines;

    // The current trim.
    private Trim.By by = Trim.By.NOTHING;
    private boolean approximate;
    private long bound;
    private long number;
    private long limit;
    /** Whether the current trim comes from the room's settings, not from a request. */
    private boolean own;

    RoomRetentionEnforcer(ShardStreamStore space, StreamChunkAllocator chunks, SlabAllocator nodes) {
        this.space = space;
        this.chunks = chunks;
        this.deadlines = new OrderedIndex(nodes);
    }

    /** Reads the trim from a request. */
    void read(OperationBodyReader body) {
        by = Trim.By.of(body.getByte());
        if (by != Trim.By.NOTHING) {
            approximate = body.getByte() != 0;
            bound = body.getLong();
            number = body.getLong();
            limit = body.getLong();
        }
    }

    /** Executes the trim that was read; returns how many events were removed. */
    long trimAsRead(StreamRoom room) {
        own = false;
        return by == Trim.By.NOTHING ? 0 : trim(room, Long.MAX_VALUE);
    }

    /**
     * Applies the room's settings, except the age, which {@link #advance} applies; returns how many events were
     * removed.
     */
    long retain(StreamRoom room) {
        long removed = 0;
        StreamRoom.Config config = room.config;
        if (config.eventsMax() > 0 && room.length > config.eventsMax()) {
            removed += trim(room, Trim.By.LENGTH, config.eventsMax(), 0, protectedOffset(room));
        }
        if (config.bytesMax() > 0 && room.bytes > config.bytesMax()) {
            long spared = Math.min(protectedOffset(room), room.nextOffset - 1);
            removed += trim(room, Trim.By.BYTES, config.bytesMax(), 0, spared);
        }
        return removed;
    }

    /**
     * The bytes that would be removed if this many events were added, at most the size of these events. This includes
     * the trim that was read and the room's settings.
     */
    long freedBy(StreamRoom room, int added, long addedBytes) {
        RoomConsumerGroups groups = room.groups;
        // Removing sealed events frees almost no memory.
        if (room.runs != null || (groups != null && groups.nextProtectedDead(0) >= 0)) {
            return 0;
        }
        StreamRoom.Config config = room.config;
        long eventsMax = config.eventsMax() > 0 ? config.eventsMax() : Long.MAX_VALUE;
        if (by == Trim.By.LENGTH && !approximate && limit == 0) {
            eventsMax = Math.min(eventsMax, bound);
        }
        long bytesMax = config.bytesMax() > 0 ? config.bytesMax() : Long.MAX_VALUE;
        long spared = protectedOffset(room);
        long events = room.length + added;
        long freed = 0;
        for (int at = 0; at < room.chunkCount(); at++) {
            StreamEventChunk chunk = room.chunk(at);
            for (int place = 0; place < chunk.count(); place++) {
                long event = chunk.event(place);
                boolean fits = events <= eventsMax && room.bytes + addedBytes - freed <= bytesMax;
                if (fits || freed >= addedBytes || StoredStreamEvent.offset(event) >= spared) {
                    return Math.min(freed, addedBytes);
                }
                freed += StoredStreamEvent.bytes(event);
                events--;
            }
        }
        return Math.min(freed, addedBytes);
    }

    private static long protectedOffset(StreamRoom room) {
        RoomConsumerGroups groups = room.groups;
        return groups == null ? Long.MAX_VALUE : groups.protectedOffset();
    }

    private long trim(StreamRoom room, Trim.By what, long newBound, long most, long spared) {
        by = what;
        approximate = false;
        bound = newBound;
        number = 0;
        limit = most;
        own = true;
        return trim(room, spared);
    }

    private long trim(StreamRoom room, long spared) {
        long removed = 0;
        while (room.chunkCount() > 0) {
            int whole = room.runs == null ? 0 : trimRun(room, room.runs, spared, removed);
            if (whole > 0) {
                removed += whole;
                continue;
            }
            StreamEventChunk chunk = room.chunk(0);
            int due = due(room, chunk);
            if (limit > 0) {
                due = (int) Math.min(due, limit - removed);
            }
            if (due > 0 && spared != Long.MAX_VALUE) {
                due = Math.min(due, chunk.ceiling(spared));
            }
            if (own && due > 0) {
                leaveDeadLetters(room, chunk, due);
            }
            if (due < chunk.count()) {
                if (!approximate && due > 0) {
                    trimmed(room, StoredStreamEvent.offset(chunk.event(due - 1)));
                    space.removeFirst(room, due);
                    removed += due;
                }
                return removed;
            }
            removed += due;
            trimmed(room, StoredStreamEvent.offset(chunk.lastEvent()));
            space.dropChunk(room, 0);
        }
        return removed;
    }

    /** Removes the first run if all of its events are due, without decoding them; returns how many events were removed. */
    private int trimRun(StreamRoom room, RoomRuns runs, long spared, long removed) {
        SealedRun run = runs.get(0);
        if (limit > 0 && limit - removed < run.count()) {
            return 0;
        }
        boolean due = switch (by) {
            case NOTHING -> false;
            case LENGTH -> room.length - bound >= run.count();
            case BYTES -> room.bytes - bound >= run.bytes();
            case OFFSET -> lastOffset(room, run) < bound;
            case ID, TIME -> {
                StreamEventChunk last = room.chunk(run.chunkCount() - 1);
                yield due(room, last) == last.count();
            }
        };
        if (!due) {
            return 0;
        }

        RoomConsumerGroups groups = room.groups;
        long dead = own && groups != null ? groups.nextProtectedDead(run.baseOffset(0)) : -1;
        long offset = lastOffset(room, run);
        if (offset >= spared || (dead >= 0 && dead <= offset)) {
            return 0;
        }
        trimmed(room, offset);
        space.runs.remove(room, run);
        return run.count();
    }

    private static long lastOffset(StreamRoom room, SealedRun first) {
        long known = first.intactLastOffset();
        return known >= 0
                ? known
                : StoredStreamEvent.offset(room.chunk(first.chunkCount() - 1).lastEvent());
    }

    /** Keeps the dead letters of groups that protect their events, before the first events of a chunk are removed. */
    private static void leaveDeadLetters(StreamRoom room, StreamEventChunk chunk, int due) {
        RoomConsumerGroups groups = room.groups;
        if (groups == null) {
            return;
        }
        long last = StoredStreamEvent.offset(chunk.event(due - 1));
        long offset = groups.nextProtectedDead(StoredStreamEvent.offset(chunk.firstEvent()));
        while (offset >= 0 && offset <= last) {
            long event = chunk.find(offset);
            if (event != 0) {
                groups.kept().keep(event);
            }
            offset = groups.nextProtectedDead(offset + 1);
        }
    }

    /** Events up to this offset were removed. */
    private void trimmed(StreamRoom room, long last) {
        chunks.units.beforeChange(room);
        room.trimmedTo = last + 1;
    }

    /** The number of events to trim from the first chunk. */
    private int due(StreamRoom room, StreamEventChunk chunk) {
        return switch (by) {
            case NOTHING -> 0;
            case LENGTH -> (int) Math.max(0, Math.min(chunk.count(), room.length - bound));
            case ID -> chunk.ceilingOfId(bound, number);
            case OFFSET -> chunk.ceiling(bound);
            case TIME -> chunk.ceilingOfTime(bound);
            case BYTES -> dueByBytes(room.bytes - bound, chunk);
        };
    }

    private static int dueByBytes(long excess, StreamEventChunk chunk) {
        if (excess >= chunk.bytes) {
            return chunk.count();
        }
        long rest = excess;
        int due = 0;
        for (; rest > 0; due++) {
            rest -= StoredStreamEvent.bytes(chunk.event(due));
        }
        return due;
    }

    /** Updates the room's deadline; must be called after each change of its oldest event or its settings. */
    void schedule(StreamRoom room) {
        long deadline = deadlineOf(room);
        if (deadline != room.deadline) {
            unschedule(room);
            room.deadline = deadline;
            if (deadline != Long.MAX_VALUE) {
                deadlines.insert(deadline, room.epoch, room.number);
            }
        }
    }

    void unschedule(StreamRoom room) {
        if (room.deadline != Long.MAX_VALUE) {
            var _ = deadlines.remove(room.deadline, room.epoch);
            room.deadline = Long.MAX_VALUE;
        }
    }

    private static long deadlineOf(StreamRoom room) {
        long age = room.config.ageMillisMax();
        if (age == 0 || room.length == 0 || room.firstOffset() >= protectedOffset(room)) {
            return Long.MAX_VALUE;
        }
        long deadline = StoredStreamEvent.time(room.firstEvent()) + age;
        return deadline < 0 ? Long.MAX_VALUE : deadline;
    }

    long nextDeadline() {
        return deadlines.firstMajor();
    }

    /** Removes at most this many events that are too old; returns how many. */
    long advance(long most, long now) {
        long done = 0;
        while (done < most && deadlines.firstMajor() <= now) {
            StreamRoom room = space.roomByNumber(deadlines.firstPayload());
            long before = now - room.config.ageMillisMax() + 1;
            done += trim(room, Trim.By.TIME, before, most - done, protectedOffset(room));
            schedule(room);
        }
        chunks.freeDropped();
        return done;
    }

    /** Removes everything, after its nodes were freed. */
    void forget() {
        deadlines.forget();
    }
}
