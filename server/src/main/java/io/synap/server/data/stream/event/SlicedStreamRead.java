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
import io.synap.server.transport.resp.stats.SlowLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads many events in slices and sends them as one reply. The event loop serves other connections between two slices; events
 * that are removed during that time are missing in the reply. A short read is not sliced, so it is atomic.
 * Confined to one event loop.
 */
final class SlicedStreamRead {
    private static final int SLICE_EVENTS = 128;
    private static final long SLICE_BYTES = 64 * 1024;
    private static final int TRANSACTION_SLICE_FACTOR = 64;

    private static final int ATOMIC_EVENTS_MAX = 1024;
    private static final long ATOMIC_BYTES_MAX = 2L << 20;

    /** What each separate range of sealed events counts in addition, because a read that misses it starts again. */
    private static final long SEALED_RANGE_BYTES = 64 * 1024;

    /** Shorter than other slices, because a consumer of history sends such reads for hours. */
    private static final long HISTORY_TURN_NANOS = EventLoopTimeSlices.SLICE_NANOS / 20;

    /** The events of one room. */
    private static final class Part {
        final byte[] room;
        final long epoch;
        final boolean back;
        final long last;
        final RespReplyEncoder written;
        long next;
        long left;
        int count;

        Part(byte[] room, long epoch, boolean back, long first, long last, long most, RespReplyEncoder written) {
            this.room = room;
            this.epoch = epoch;
            this.back = back;
            this.next = first;
            this.last = last;
            this.left = most;
            this.written = written;
        }
    }

    private final RespEventLoop loop;
    private final RespCaller connection;
    private final RespStreamReader reader;
    private final boolean resp3;
    /** Whether the reply contains the names of the rooms. */
    private final boolean named;

    private final List<Part> parts = new ArrayList<>(1);
    private final List<byte[]> arguments;
    private @Nullable SuspendedCommand suspension;
    private long turnNanos = EventLoopTimeSlices.SLICE_NANOS;
    private long nanos;
    private int position;
    private long memory;

    // The events of all parts. They are counted only until the read is known to be long.
    private int events;
    private long fieldBytes;

    /** The log position that must be synced before the reply is sent. */
    private long awaited;

    SlicedStreamRead(RespCommandContext call, RespStreamReader reader, boolean named) {
        this.loop = call.loop();
        this.connection = call.caller();
        this.reader = reader;
        this.resp3 = call.reply().isResp3();
        this.named = named;
        this.arguments = SlowLog.cut(call.arguments());
    }

    /** Adds the events of a room between two offsets, inclusive; for {@code back}, the first offset is the greater one. */
    SlicedStreamRead add(StreamRoom room, boolean back, long first, long last, long most) {
        parts.add(new Part(room.name(), room.epoch(), back, first, last, most, loop.newReply(resp3)));
        if (room.sealedLength() > 0) {
            turnNanos = HISTORY_TURN_NANOS;
        }
        measure(room, back, first, last, most);
        return this;
    }

    private void measure(StreamRoom room, boolean back, long first, long last, long most) {
        long offset = first;
        long adjacent = -1;
        for (long left = most;
                left > 0 && offset >= 0 && (back ? offset >= last : offset <= last) && isShort();
                left--) {
            long event = room.event(offset);
            boolean beginsRange = offset != adjacent && StoredStreamEvent.isSealed(event);
            events++;
            fieldBytes += StoredStreamEvent.fieldsLength(event) + (beginsRange ? SEALED_RANGE_BYTES : 0);
            adjacent = back ? offset - 1 : offset + 1;
            offset = back ? room.floor(adjacent) : room.ceiling(adjacent);
        }
    }

    private boolean isShort() {
        return events <= ATOMIC_EVENTS_MAX && fieldBytes <= ATOMIC_BYTES_MAX;
    }

    /**
     * Replies at once if the read is short or the command is atomic, and otherwise suspends the connection until the reply is sent. The
     * caller's shard transaction has held the rooms since {@link #add}. No shard may be open.
     */
    void start(RespCommandContext call) {
        if (call.isAtomic() || isShort()) {
            readAtOnce();
            return;
        }
        suspension = connection.suspend();
        EventLoopTimeSlices.next(loop.eventLoop(), this::turn);
    }

    private void readAtOnce() {
        try {
            while (position < parts.size()) {
                slice(parts.get(position));
            }
            write(loop.call().reply());
        } finally {
            discard();
        }
    }

    private void turn() {
        if (connection.isClosing()) {
            discard();
            return;
        }
        long began = System.nanoTime();
        Runnable next;
        try (var _ = loop.scope().enter(connection.client())) {
            loop.access().tick();
            loop.call().reply().beginSlice();
            next = slices(began);
            awaited = Math.max(awaited, loop.access().takeAwaited());
            connection.gathered(position == parts.size() ? 0 : bytes());
        } catch (SynapException refused) {
            if (refused instanceof ShardBusyException busy && !busy.isOverdue()) {
                awaited = Math.max(awaited, loop.access().takeAwaited());
                busy.retry(loop.eventLoop(), this::turn);
                return;
            }
            SynapException error = refused instanceof ShardNotServedException moved
                    ? moved.withSlotOf(parts.stream().map(part -> part.room))
                    : refused;
            discard();
            connection.gathered(0);
            Objects.requireNonNull(suspension).complete(0, reply -> reply.error(error));
            return;
        } catch (Throwable fault) {
            discard();
            connection.failed(fault);
            return;
        }
        nanos += System.nanoTime() - began;
        if (position < parts.size()) {
            connection.nextSlice(next);
        } else {
            finish();
        }
    }

    /** Reads until the turn is over or sealed events are missing; returns what starts the next turn. */
    private Runnable slices(long began) {
        try {
            while (position < parts.size()) {
                slice(parts.get(position));
                if (System.nanoTime() - began >= turnNanos) {
                    break;
                }
            }
            return this::turn;
        } catch (HistoryMissException miss) {
            return () -> miss.whenFree(loop.eventLoop(), this::turn);
        }
    }

    private void slice(Part part) {
        long next = -1;
        long before = part.written.memory();
        try {
            StreamRoom room = reader.open(part.room);
            if (room != null && room.epoch() == part.epoch) {
                // A miss loads one slice, and repeats a whole transaction.
                int factor = room.sealedLength() > 0 && loop.access().isInTransaction() ? TRANSACTION_SLICE_FACTOR : 1;
                int most = (int) Math.min(part.left, (long) factor * SLICE_EVENTS);
                reader.resetCount();
                next = reader.readSlice(
                        part.written, room, part.back, part.next, part.last, most, factor * SLICE_BYTES);
                part.count += reader.counted();
                part.left -= reader.counted();
            }
        } finally {
            reader.close();
        }
        memory += part.written.memory() - before;
        if (memory > part.written.limit()) {
            part.written.guard.exceeded();
        }
        part.next = next;
        if (next < 0 || part.left == 0) {
            position++;
        }
    }

    private void finish() {
        loop.slow().ended(connection, nanos, arguments);
        SuspendedCommand waiting = suspension;
        if (waiting != null) {
            waiting.complete(awaited, this::write);
        }
    }

    private void write(RespReplyEncoder reply) {
        if (named) {
            RespStreamReader.beginRooms(reply, parts.size());
        }
        for (Part part : parts) {
            if (named) {
                RespStreamReader.beginRoom(reply);
                reply.bulk(part.room);
            }
            reply.array(part.count);
            reply.append(part.written);
        }
    }

    private long bytes() {
        long bytes = 0;
        for (Part part : parts) {
            bytes += part.written.bytes();
        }
        return bytes;
    }

    private void discard() {
        parts.forEach(part -> part.written.discard());
    }
}
