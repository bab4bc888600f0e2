package io.synap.server.data.stream.event;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.HistoryMissException;
import io.synap.server.core.node.ShardBusyException;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes a large XRANGE or XREAD in slices and sends the events as one reply. The event loop serves other connections
 * between two slices; events that are removed during that time are missing in the reply. A short read is not sliced, so
 * it is atomic. Confined to one event loop.
 *
 * <p>A room is a stream. Its sealed events are those that were moved to history files on disk. They are read through a
 * cache, and a miss pauses the read until they are loaded.
 */
final class SlicedStreamRead {
    private static final int SLICE_EVENTS = 128;
    private static final long SLICE_BYTES = 64 * 1024;
    private static final int TRANSACTION_SLICE_FACTOR = 64;

    private static final int ATOMIC_EVENTS_MAX = 1024;
    private static final long ATOMIC_BYTES_MAX = 2L << 20;

    /**
     * A size penalty for each contiguous range of sealed events, used to decide whether a read is short. Each range can
     * cause a cache miss, which restarts an atomic read.
     */
    private static final long SEALED_RANGE_PENALTY_BYTES = 64 * 1024;

    /**
     * The time budget of an iteration for rooms with sealed events. It is shorter than usual, because a consumer that
     * replays history sends such reads for hours.
     */
    private static final long HISTORY_ITERATION_NANOS = EventLoopTimeSlices.SLICE_NANOS / 20;

    /** The range, the progress and the encoded events of one room. */
    private static final class RoomRead {
        final byte[] room;
        final long epoch;
        final boolean reverse;
        final long lastOffset;
        final RespReplyEncoder buffer;
        long nextOffset;
        long remaining;
        int count;

        RoomRead(
                byte[] room,
                long epoch,
                boolean reverse,
                long firstOffset,
                long lastOffset,
                long countMax,
                RespReplyEncoder buffer) {
            this.room = room;
            this.epoch = epoch;
            this.reverse = reverse;
            this.nextOffset = firstOffset;
            this.lastOffset = lastOffset;
            this.remaining = countMax;
            this.buffer = buffer;
        }
    }

    private final RespEventLoop loop;
    private final RespCaller connection;
    private final RespStreamReader reader;
    private final boolean resp3;
    /** Whether the reply contains the names of the rooms. */
    private final boolean withRoomNames;

    private final List<RoomRead> roomReads = new ArrayList<>(1);

    private @Nullable SuspendedCommand suspension;
    private long iterationBudgetNanos = EventLoopTimeSlices.SLICE_NANOS;
    private int roomIndex;
    private long bufferedBytes;

    // The number and size of the events in all rooms. They are counted only until the read is known to be long.
    private int estimatedEventCount;
    private long estimatedBytes;

    /** The log position that must be synced before the reply is sent. */
    private long requiredPosition;

    SlicedStreamRead(RespCommandContext call, RespStreamReader reader, boolean withRoomNames) {
        this(call.caller(), call.reply().isResp3(), reader, withRoomNames);
    }

    SlicedStreamRead(RespCaller caller, boolean resp3, RespStreamReader reader, boolean withRoomNames) {
        this.loop = caller.loop();
        this.connection = caller;
        this.reader = reader;
        this.resp3 = resp3;
        this.withRoomNames = withRoomNames;
    }

    /**
     * Adds the events of a room between two offsets, inclusive. With {@code reverse}, the first offset is the greater
     * one.
     */
    SlicedStreamRead addRange(StreamRoom room, boolean reverse, long firstOffset, long lastOffset, long countMax) {
        roomReads.add(new RoomRead(
                room.name(), room.epoch(), reverse, firstOffset, lastOffset, countMax, loop.newReply(resp3)));
        if (room.sealedLength() > 0) {
            iterationBudgetNanos = HISTORY_ITERATION_NANOS;
        }
        addToSizeEstimate(room, reverse, firstOffset, lastOffset, countMax);
        return this;
    }

    /**
     * Adds the range's events to the totals that {@link #fitsAtomicRead} checks, and stops once the read is known to be long.
     */
    private void addToSizeEstimate(StreamRoom room, boolean reverse, long firstOffset, long lastOffset, long countMax) {
        long offset = firstOffset;
        long adjacentOffset = -1;
        for (long remaining = countMax;
                remaining > 0
                        && offset >= 0
                        && (reverse ? offset >= lastOffset : offset <= lastOffset)
                        && fitsAtomicRead();
                remaining--) {
            long event = room.event(offset);
            boolean beginsRange = offset != adjacentOffset && StoredStreamEvent.isSealed(event);
            estimatedEventCount++;
            estimatedBytes += StoredStreamEvent.fieldsLength(event) + (beginsRange ? SEALED_RANGE_PENALTY_BYTES : 0);
            adjacentOffset = reverse ? offset - 1 : offset + 1;
            offset = reverse ? room.floor(adjacentOffset) : room.ceiling(adjacentOffset);
        }
    }

    /** Whether the read is small enough to run at once, without yielding. */
    private boolean fitsAtomicRead() {
        return estimatedEventCount <= ATOMIC_EVENTS_MAX && estimatedBytes <= ATOMIC_BYTES_MAX;
    }

    /**
     * Replies at once if the read is short or the command is atomic, and otherwise suspends the connection until the reply is sent. The
     * caller's shard transaction has held the rooms since {@link #addRange}. No shard may be open.
     */
    void replyOrSuspend(RespCommandContext call) {
        if (call.isAtomic() || fitsAtomicRead()) {
            readAtOnce();
            return;
        }
        readInSlices(connection.suspend());
    }

    /**
     * Like {@link #replyOrSuspend}, for a blocked command that was woken. Returns whether it has replied; a long read
     * completes the command later.
     */
    boolean replyOrContinue(SuspendedCommand blocked) {
        if (fitsAtomicRead()) {
            readAtOnce();
            return true;
        }
        blocked.endWait();
        readInSlices(blocked);
        return false;
    }

    private void readInSlices(SuspendedCommand suspended) {
        suspension = suspended;
        EventLoopTimeSlices.scheduleNext(loop.eventLoop(), this::runIteration);
    }

    private void readAtOnce() {
        try {
            while (roomIndex < roomReads.size()) {
                readSlice(roomReads.get(roomIndex));
            }
            writeReply(loop.commandContext().reply());
        } finally {
            discard();
        }
    }

    private void runIteration() {
        Objects.requireNonNull(suspension).runTimed(this::readAndScheduleNext);
    }

    private void readAndScheduleNext() {
        if (connection.isClosing()) {
            discard();
            return;
        }
        long startNanos = System.nanoTime();
        Runnable continuation;
        try (var _ = loop.scope().enter(connection.client())) {
            loop.access().refreshClockAndBudget();
            loop.commandContext().reply().beginSlice();
            continuation = readSlices(startNanos);
            requiredPosition = Math.max(requiredPosition, loop.access().takeAwaitedPosition());
            connection.setPartialReplyBytes(roomIndex == roomReads.size() ? 0 : encodedReplyBytes());
        } catch (SynapException e) {
            // The shard is temporarily unavailable. Retry later, unless the wait has timed out.
            if (e instanceof ShardBusyException busy && !busy.isOverdue()) {
                requiredPosition = Math.max(requiredPosition, loop.access().takeAwaitedPosition());
                busy.retry(loop.eventLoop(), this::runIteration);
                return;
            }
            // If the shard has moved, add the hash slot for the client's redirection.
            SynapException error = e instanceof ShardNotServedException moved
                    ? moved.withSlotOf(roomReads.stream().map(roomRead -> roomRead.room))
                            .withAddress(connection.client().memberAddresses())
                    : e;
            discard();
            connection.setPartialReplyBytes(0);
            Objects.requireNonNull(suspension).complete(0, reply -> reply.error(error));
            return;
        } catch (Throwable e) {
            discard();
            connection.failed(e);
            return;
        }
        if (roomIndex < roomReads.size()) {
            connection.nextSlice(continuation);
        } else {
            Objects.requireNonNull(suspension).complete(requiredPosition, this::writeReply);
        }
    }

    /**
     * Reads until the time budget is used up or sealed events miss the cache. Returns the task that continues the read.
     */
    private Runnable readSlices(long startNanos) {
        try {
            while (roomIndex < roomReads.size()) {
                readSlice(roomReads.get(roomIndex));
                if (System.nanoTime() - startNanos >= iterationBudgetNanos) {
                    break;
                }
            }
            return this::runIteration;
        } catch (HistoryMissException e) {
            return () -> e.whenFree(loop.eventLoop(), this::runIteration);
        }
    }

    private void readSlice(RoomRead roomRead) {
        long nextOffset = -1;
        long bytesBefore = roomRead.buffer.finishedPartsMemoryBytes();
        try {
            StreamRoom room = reader.open(roomRead.room);
            // A different epoch means that the room was deleted and recreated, which ends its read.
            if (room != null && room.epoch() == roomRead.epoch) {
                // A cache miss loads only one slice but restarts the whole transaction, so transactions use larger
                // slices.
                int factor = room.sealedLength() > 0 && loop.access().isInTransaction() ? TRANSACTION_SLICE_FACTOR : 1;
                int countMax = (int) Math.min(roomRead.remaining, (long) factor * SLICE_EVENTS);
                reader.resetCount();
                nextOffset = reader.readSlice(
                        roomRead.buffer,
                        room,
                        roomRead.reverse,
                        roomRead.nextOffset,
                        roomRead.lastOffset,
                        countMax,
                        factor * SLICE_BYTES);
                roomRead.count += reader.counted();
                roomRead.remaining -= reader.counted();
            }
        } finally {
            reader.close();
        }
        bufferedBytes += roomRead.buffer.finishedPartsMemoryBytes() - bytesBefore;
        if (bufferedBytes > roomRead.buffer.limit()) {
            roomRead.buffer.sizeLimit.onExceeded();
        }
        roomRead.nextOffset = nextOffset;
        if (nextOffset < 0 || roomRead.remaining == 0) {
            roomIndex++;
        }
    }

    private void writeReply(RespReplyEncoder reply) {
        if (withRoomNames) {
            RespStreamReader.beginRooms(reply, roomReads.size());
        }
        for (RoomRead roomRead : roomReads) {
            if (withRoomNames) {
                RespStreamReader.beginRoom(reply);
                reply.bulk(roomRead.room);
            }
            reply.array(roomRead.count);
            reply.append(roomRead.buffer);
        }
    }

    private long encodedReplyBytes() {
        long bytes = 0;
        for (RoomRead roomRead : roomReads) {
            bytes += roomRead.buffer.bytes();
        }
        return bytes;
    }

    private void discard() {
        roomReads.forEach(roomRead -> roomRead.buffer.discard());
    }
}
