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
    static final Duration CHECK_PAUSE = Duration.ofSeconds(1);

    /** After this time the other tails have their turn. A query can take long for each record. */
    static final Duration TURN = Duration.ofMillis(50);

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

    private final LiveTailService tails;
    private final String project;
    private final ObjectNode filters;
    private final Listener listener;
    private final Supplier<RecordFormat> forms;
    private RecordFormat form = RecordFormat.RECORDS;
    private @Nullable LiveTailBackfill past;
    private LiveTailCursor position;
    private @Nullable LogRecordQuery query;
    private LiveTailBuffer inbox;
    private @Nullable Future<?> checks;
    private long heldBytes;
    private boolean asked;
    private boolean closed;

    LiveTailSubscription(
            LiveTailService tails,
            String project,
            ObjectNode filters,
            LiveTailCursor start,
            Supplier<RecordFormat> forms,
            Listener listener) {
        this.forms = forms;
        this.tails = tails;
        this.project = project;
        this.filters = filters;
        this.position = start;
        this.listener = listener;
        this.inbox = newInbox();
    }

    private LiveTailBuffer newInbox() {
        return new LiveTailBuffer(tails.bufferedBytes, () -> later(this::read), reason -> later(() -> end(reason)));
    }

    /** Asks for the first updates, or for more when all earlier ones are sent. */
    public void next() {
        later(() -> {
            hold(0);
            asked = true;
            if (query == null) {
                start();
            }
            reopen();
            read();
        });
    }

    public void close() {
        later(this::release);
    }

    private void start() {
        query = new LogRecordQuery(tails.store(), project, filters);
        form = forms.get();
        past = form.pastRecordsMax() == 0
                ? null
                : new LiveTailBackfill(tails.store().rooms(project), query, form, position);
        checks = tails.repeat(CHECK_PAUSE, () -> run(this::check));
        follow();
    }

    private void follow() {
        LogProjectStore store = tails.store();
        store.client()
                .rooms(Codec.bytes())
                .follow(
                        store.rooms(project).records().name(),
                        FollowOptions.from(From.cursor(position.ofRoom())).buffer(1))
                .subscribe(inbox);
    }

    /** Also frees the batches that wait for a slow client. They are read again when it asks for more. */
    private void check() {
        var _ = tails.store().rooms(project);
        if (!asked && inbox.isFull()) {
            inbox.close();
        }
        reopen();
    }

    private void reopen() {
        if (asked && inbox.isClosed() && tails.bufferedBytes.get() < LiveTailBuffer.ALL_BYTES_MAX) {
            inbox = newInbox();
            follow();
        }
    }

    /** Emits what has arrived, as one list, so that small batches do not cost a turn of the client's thread each. */
    private void read() {
        if (!asked) {
            return;
        }
        List<Update> updates = new ArrayList<>();
        if (past != null) {
            boolean goesOn = past.step(tails.isFull());
            hold(past.bytes());
            if (goesOn) {
                later(this::read);
                return;
            }
            updates.addAll(past.updates());
            past = null;
        }
        long turnEndNanos = System.nanoTime() + TURN.toNanos();
        for (RoomItem<byte[]> item : inbox.items()) {
            if (item instanceof RoomItem.Gap<byte[]> gap) {
                skipTo(new LiveTailCursor(position.epoch(), gap.to() + 1, 0), updates);
            } else if (item instanceof RoomItem.NotRecovered<byte[]> lost) {
                skipTo(new LiveTailCursor(lost.epoch(), lost.offset(), 0), updates);
            } else if (item instanceof RoomItem.Event<byte[]> next && !add(next.event(), updates, turnEndNanos)) {
                break;
            }
            inbox.removeFirst();
            if (System.nanoTime() - turnEndNanos > 0) {
                break;
            }
        }
        if (!updates.isEmpty()) {
            asked = false;
            listener.updates(updates);
        } else if (!inbox.items().isEmpty()) {
            // After the other tails.
            later(this::read);
        }
    }

    private void skipTo(LiveTailCursor next, List<Update> updates) {
        position = next;
        updates.add(new Update(next, null));
    }

    /** Adds the records of an event from the position on; false if there was no capacity or no time for all of them. */
    private boolean add(RoomEvent<byte[]> event, List<Update> updates, long turnEndNanos) {
        int first = event.offset() == position.offset() ? position.index() : 0;
        List<LogRecordQuery.Found> found = Objects.requireNonNull(query).matching(event).stream()
                .filter(each -> each.index() >= first)
                .toList();
        for (int i = 0; i < found.size(); i++) {
            if (i > 0 && System.nanoTime() - turnEndNanos > 0) {
                position = new LiveTailCursor(
                        position.epoch(), event.offset(), found.get(i).index());
                return false;
            }
            byte[] json = form.json(found.get(i));
            if (json == null) {
                continue;
            }
            if (heldBytes > 0 && heldBytes + json.length > LiveTailService.SLICE_BYTES_MIN && tails.isFull()) {
                return false;
            }
            hold(heldBytes + json.length);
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

    private void hold(long bytes) {
        tails.held(bytes - heldBytes);
        heldBytes = bytes;
    }

    private void later(Runnable step) {
        tails.execute(() -> run(step));
    }

    private void run(Runnable step) {
        try {
            if (!closed) {
                step.run();
            }
        } catch (RuntimeException failure) {
            end(failure);
        }
    }

    private void end(Throwable failure) {
        release();
        listener.ended(
                switch (failure) {
                    case SynapException known -> known;
                    case SynapClientException gone
                    when gone.is(ErrorCode.ROOM_NOT_FOUND) -> LiveTailService.notFound(project);
                    case SynapClientException lost
                    when lost.is(ClientFault.CLIENT_CLOSED) -> new SynapException(ErrorCode.SHUTTING_DOWN);
                    case SynapClientException refused -> StorageErrorMapper.of(refused);
                    default -> {
                        LOG.error("a live tail of the project {} failed", project, failure);
                        yield new SynapException(ErrorCode.INTERNAL);
                    }
                });
    }

    private void release() {
        closed = true;
        hold(0);
        tails.closed();
        if (checks != null) {
            checks.cancel(false);
        }
        inbox.close();
    }
}
