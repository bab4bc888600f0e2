package io.synap.logs.query.tail;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.codec.Codec;
import io.synap.client.error.ClientFault;
import io.synap.client.error.SynapClientException;
import io.synap.client.room.FollowOptions;
import io.synap.client.room.From;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomItem;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of a project that pass a filter, from a position on. It reads only when its client asks for more, so the records for
 * a slow client stay in the room. Its public methods are thread-safe and do not wait; its state is confined to the thread of {@link LiveTailService}.
 */
public final class LiveTailSubscription {
    private static final Logger LOG = LoggerFactory.getLogger(LiveTailSubscription.class);

    /** A soft delete does not change the room. */
    static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /** After this time the other tails have their turn. A query can take long for each record. */
    static final Duration TIME_SLICE = Duration.ofMillis(50);

    /**
     * A record, or a gap.
     *
     * @param cursor the position after it
     * @param json the record; null if the retention has removed records before they were read
     */
    @SuppressWarnings("ArrayRecordComponent") // Updates are sent, not compared.
    public record Update(LiveTailCursor cursor, byte @Nullable [] json) {}

    /** Is called on the thread of all tails, so it must not wait. */
    public interface Listener {
        /** At least one, once for each call of {@link LiveTailSubscription#next}. */
        void updates(List<Update> updates);

        /** Nothing follows. */
        void ended(SynapException reason);
    }

    /** A client's record format. Confined to the thread of all tails. */
    public interface RecordFormat {
        /** The JSON of {@link LogRecordQuery}, and no records from before the start. */
        RecordFormat RECORDS = record -> SnakeCaseJson.write(LogRecordQuery.json(record));

        /** Null to leave the record out. */
        byte @Nullable [] json(LogRecordQuery.Found record);

        /** The maximum number of records to backfill. */
        default int pastRecordsMax() {
            return 0;
        }

        /** Those records have this time at least, and were received since then. */
        default long pastFromNanos() {
            return 0;
        }
    }

    private final LiveTailService service;
    private final String project;
    private final ObjectNode filters;
    private final Listener listener;
    private final Supplier<RecordFormat> formatSupplier;
    private RecordFormat format = RecordFormat.RECORDS;
    private @Nullable LiveTailBackfill backfill;
    private LiveTailCursor position;
    private @Nullable LogRecordQuery query;
    private LiveTailBuffer buffer;
    private @Nullable Future<?> periodicCheck;
    private long heldBytes;
    private boolean hasDemand;
    private boolean closed;

    LiveTailSubscription(
            LiveTailService service,
            String project,
            ObjectNode filters,
            LiveTailCursor start,
            Supplier<RecordFormat> formatSupplier,
            Listener listener) {
        this.formatSupplier = formatSupplier;
        this.service = service;
        this.project = project;
        this.filters = filters;
        this.position = start;
        this.listener = listener;
        this.buffer = newBuffer();
    }

    private LiveTailBuffer newBuffer() {
        return new LiveTailBuffer(service.bufferedBytes, () -> schedule(this::read), reason -> schedule(() -> end(reason)));
    }

    /** Asks for the first updates, or for more when all earlier ones are sent. */
    public void next() {
        schedule(() -> {
            setHeldBytes(0);
            hasDemand = true;
            if (query == null) {
                start();
            }
            resubscribeIfNeeded();
            read();
        });
    }

    public void close() {
        schedule(this::release);
    }

    private void start() {
        query = new LogRecordQuery(service.store(), project, filters);
        format = formatSupplier.get();
        backfill = format.pastRecordsMax() == 0
                ? null
                : new LiveTailBackfill(service.store().rooms(project), query, format, position);
        periodicCheck = service.schedulePeriodically(CHECK_INTERVAL, () -> run(this::check));
        follow();
    }

    private void follow() {
        LogProjectStore store = service.store();
        store.client()
                .rooms(Codec.bytes())
                .follow(
                        store.rooms(project).records().name(),
                        FollowOptions.from(From.cursor(position.roomCursor())).buffer(1))
                .subscribe(buffer);
    }

    /** Also frees the batches that wait for a slow client. They are read again when it asks for more. */
    private void check() {
        var _ = service.store().rooms(project);
        if (!hasDemand && buffer.isFull()) {
            buffer.close();
        }
        resubscribeIfNeeded();
    }

    private void resubscribeIfNeeded() {
        if (hasDemand && buffer.isClosed() && service.bufferedBytes.get() < LiveTailBuffer.TOTAL_BYTES_MAX) {
            buffer = newBuffer();
            follow();
        }
    }

    /** Emits what has arrived, as one list, so that small batches do not cost a turn of the client's thread each. */
    private void read() {
        if (!hasDemand) {
            return;
        }
        List<Update> updates = new ArrayList<>();
        if (backfill != null) {
            boolean hasMore = backfill.step(service.isFull());
            setHeldBytes(backfill.bytes());
            if (hasMore) {
                schedule(this::read);
                return;
            }
            updates.addAll(backfill.updates());
            backfill = null;
        }
        long sliceEndNanos = System.nanoTime() + TIME_SLICE.toNanos();
        for (RoomItem<byte[]> item : buffer.items()) {
            if (item instanceof RoomItem.Gap<byte[]> gap) {
                skipTo(new LiveTailCursor(position.epoch(), gap.to() + 1, 0), updates);
            } else if (item instanceof RoomItem.NotRecovered<byte[]> lost) {
                skipTo(new LiveTailCursor(lost.epoch(), lost.offset(), 0), updates);
            } else if (item instanceof RoomItem.Event<byte[]> next && !add(next.event(), updates, sliceEndNanos)) {
                break;
            }
            buffer.removeFirst();
            if (System.nanoTime() - sliceEndNanos > 0) {
                break;
            }
        }
        if (!updates.isEmpty()) {
            hasDemand = false;
            listener.updates(updates);
        } else if (!buffer.items().isEmpty()) {
            // After the other tails.
            schedule(this::read);
        }
    }

    private void skipTo(LiveTailCursor next, List<Update> updates) {
        position = next;
        updates.add(new Update(next, null));
    }

    /** Adds the records of an event from the position on; false if there was no capacity or no time for all of them. */
    private boolean add(RoomEvent<byte[]> event, List<Update> updates, long sliceEndNanos) {
        int first = event.offset() == position.offset() ? position.index() : 0;
        List<LogRecordQuery.Found> found = Objects.requireNonNull(query).matching(event).stream()
                .filter(record -> record.index() >= first)
                .toList();
        for (int i = 0; i < found.size(); i++) {
            if (i > 0 && System.nanoTime() - sliceEndNanos > 0) {
                position = new LiveTailCursor(
                        position.epoch(), event.offset(), found.get(i).index());
                return false;
            }
            byte[] json = format.json(found.get(i));
            if (json == null) {
                continue;
            }
            if (heldBytes > 0 && heldBytes + json.length > LiveTailService.GUARANTEED_BYTES && service.isFull()) {
                return false;
            }
            setHeldBytes(heldBytes + json.length);
            // A cursor behind the whole event stays valid when the retention removes that.
            position = i + 1 == found.size()
                    ? new LiveTailCursor(position.epoch(), event.offset() + 1, 0)
                    : new LiveTailCursor(
                            position.epoch(), event.offset(), found.get(i).index() + 1);
            updates.add(new Update(position, json));
        }
        position = new LiveTailCursor(position.epoch(), event.offset() + 1, 0);
        return true;
    }

    private void setHeldBytes(long bytes) {
        service.addHeldBytes(bytes - heldBytes);
        heldBytes = bytes;
    }

    private void schedule(Runnable step) {
        service.execute(() -> run(step));
    }

    private void run(Runnable step) {
        try {
            if (!closed) {
                step.run();
            }
        } catch (RuntimeException e) {
            end(e);
        }
    }

    private void end(Throwable failure) {
        release();
        listener.ended(
                switch (failure) {
                    case SynapException e -> e;
                    case SynapClientException e
                    when e.is(ErrorCode.ROOM_NOT_FOUND) -> LiveTailService.notFound(project);
                    case SynapClientException lost
                    when lost.is(ClientFault.CLIENT_CLOSED) -> new SynapException(ErrorCode.SHUTTING_DOWN);
                    case SynapClientException e -> StorageErrorMapper.of(e);
                    default -> {
                        LOG.error("a live tail of the project {} failed", project, failure);
                        yield new SynapException(ErrorCode.INTERNAL);
                    }
                });
    }

    private void release() {
        closed = true;
        setHeldBytes(0);
        service.onTailClosed();
        if (periodicCheck != null) {
            periodicCheck.cancel(false);
        }
        buffer.close();
    }
}
