package io.synap.logs.query.records;

import static io.synap.extension.command.ExtensionCommandFields.ORDER_BY;
import static io.synap.logs.descriptor.LogCommandFields.COUNT;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.extension.command.ExtensionCommandFields;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.storage.RoomHandle;
import io.synap.extension.storage.StreamIds;
import io.synap.logs.store.LogProjectStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads one page of log records, in ingestion order. Each project stores its records in a room (a stream), where one
 * event holds a batch of records. Several projects are combined by a k-way merge that keeps only the position of each
 * room's next event.
 *
 * <p>Once the page is full, the scan continues in order to count the total matches. Confined to one thread; methods may
 * block.
 */
public final class LogRecordPager {
    /** A record of an event. */
    public interface Row {
        /** The record's index in its event. */
        int index();

        /** Whether it passes the filters. */
        boolean matches();

        ObjectNode json();

        /** The approximate total length of the record's strings. */
        long chars();
    }

    /** Returns an event's candidate records for one project, in order. */
    public interface CandidateExtractor {
        List<? extends Row> candidates(RoomEvent<byte[]> event);
    }

    /** A sentinel index that sorts after every record of an event. */
    private static final int END_INDEX = 1_000_000;

    /** After this time the page ends, and its cursor continues the search. */
    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(2);
    /** Without {@code count}, the most records examined past a full page to compute the total. */
    private static final int EXAMINED_AFTER_PAGE_MAX = 2000;

    /** The page size limit in characters, which ends a page of long records early. */
    private static final long PAGE_CHARS_MAX = 2 << 20;

    private static final int EVENTS_PER_READ = 16;

    /** The cursor format: direction, stream id milliseconds, stream id sequence, record index and project. */
    private static final Pattern CURSOR =
            Pattern.compile("(asc|desc)\\.(\\d{1,18})\\.(\\d{1,18})\\.(\\d{1,9})\\.([A-Za-z0-9._-]{1,64})");

    /** A record's position: its event's stream id, its project, and its index in the event. */
    private record Position(long millis, long sequence, String project, int index) {
        static final Comparator<Position> ASCENDING = Comparator.comparingLong(Position::millis)
                .thenComparingLong(Position::sequence)
                .thenComparing(Position::project)
                .thenComparingInt(Position::index);

        static Position of(String project, RoomEvent<byte[]> event) {
            return new Position(StreamIds.millis(event.streamId()), StreamIds.sequence(event.streamId()), project, 0);
        }

        Position withIndex(int newIndex) {
            return new Position(millis, sequence, project, newIndex);
        }

        From toReadStart() {
            return From.streamId(millis + "-" + sequence);
        }
    }

    private final LogProjectStore store;
    private final ExtensionRequest request;
    private final String roomPrefix;
    private final Function<String, CandidateExtractor> readerFactory;
    private final boolean descending;
    private final boolean countsTotal;
    private final int limit;
    private final int offset;
    private final Comparator<Position> order;

    /** The position in the request's cursor; null for the first page. */
    private final @Nullable Position requestCursor;
    /** The next event of each project. */
    private final Queue<Position> heads;

    private final Map<String, CandidateExtractor> readers = new HashMap<>();
    private final List<ObjectNode> page = new ArrayList<>();
    private long pageChars;
    private long matchCount;
    private long examinedAfterPage;
    /** The position after which the next page resumes. */
    private @Nullable Position nextCursor;

    /** @param roomPrefix the name of a room without the id of its project */
    public LogRecordPager(
            LogProjectStore store,
            ExtensionRequest request,
            String roomPrefix,
            Function<String, CandidateExtractor> readerFactory) {
        this.roomPrefix = roomPrefix;
        this.readerFactory = readerFactory;
        this.store = store;
        this.request = request;
        if (!request.text(ORDER_BY, "received_ms").equals("received_ms")) {
            throw ExtensionRequest.invalid("records can only be ordered by received_ms");
        }
        descending = ListQuerySchema.isDescending(request, /* defaultValue= */ true);
        countsTotal = request.flag(COUNT);
        limit = ListQuerySchema.limit(request);
        offset = ListQuerySchema.offset(request);
        order = descending ? Position.ASCENDING.reversed() : Position.ASCENDING;
        heads = new PriorityQueue<>(order);
        requestCursor = request.has(ExtensionCommandFields.CURSOR)
                ? parseCursor(request.text(ExtensionCommandFields.CURSOR), descending)
                : null;
        nextCursor = requestCursor;
    }

    private static Position parseCursor(String cursor, boolean descending) {
        Matcher parts = CURSOR.matcher(cursor);
        if (!parts.matches() || parts.group(1).equals("desc") != descending) {
            throw ListQuerySchema.invalidCursor();
        }
        return new Position(
                Long.parseLong(parts.group(2)),
                Long.parseLong(parts.group(3)),
                parts.group(5),
                Integer.parseInt(parts.group(4)));
    }

    private String encodeCursor(Position position) {
        return (descending ? "desc." : "asc.") + position.millis() + "." + position.sequence() + "." + position.index()
                + "." + position.project();
    }

    public ExtensionReply readPage(List<String> projects) {
        From start = requestCursor != null ? requestCursor.toReadStart() : descending ? From.last() : From.first();
        for (String project : projects) {
            read(project, start, 1).events().forEach(event -> heads.add(Position.of(project, event)));
        }
        long deadline = System.nanoTime() + PAGE_TIMEOUT.toNanos();
        // The timeout applies only once the cursor has moved, so that every request makes progress.
        BooleanSupplier isTimedOut =
                () -> System.nanoTime() - deadline > 0 && !Objects.equals(nextCursor, requestCursor);
        BooleanSupplier shouldContinue = () -> !isTimedOut.getAsBoolean() && !isCountLimitReached();
        while (!heads.isEmpty() && shouldContinue.getAsBoolean()) {
            scanProject(heads.remove(), shouldContinue);
        }
        boolean isComplete = heads.isEmpty();
        if (!isComplete && matchCount < offset) {
            throw ExtensionRequest.invalid("the search did not reach the offset in time; page with the cursor");
        }
        boolean hasMore = !isComplete || matchCount > offset + page.size();
        // The total is known only if the scan began at the first record and reached the end.
        ExtensionReply.Value reply = ListQuerySchema.pageReply(
                request,
                page,
                isComplete && requestCursor == null ? matchCount : null,
                hasMore && nextCursor != null ? encodeCursor(nextCursor) : null);
        reply.metadata().put("timed_out", !isComplete && !isPageFull());
        return reply;
    }

    private boolean isPageFull() {
        return page.size() == limit || pageChars > PAGE_CHARS_MAX;
    }

    /**
     * Whether to stop counting matches beyond the full page. Only a first page with {@code count} ignores
     * {@link #EXAMINED_AFTER_PAGE_MAX}.
     */
    private boolean isCountLimitReached() {
        return examinedAfterPage > EXAMINED_AFTER_PAGE_MAX && (!countsTotal || requestCursor != null);
    }

    /** Examines the events of one project until another project has an earlier one. */
    private void scanProject(Position head, BooleanSupplier shouldContinue) {
        CandidateExtractor reader = readers.computeIfAbsent(head.project(), readerFactory);
        EventPage<byte[]> eventPage = read(head.project(), head.toReadStart(), EVENTS_PER_READ);
        List<RoomEvent<byte[]>> events = eventPage.events();
        for (int i = 0; i < events.size(); i++) {
            Position position = Position.of(head.project(), events.get(i));
            boolean isOtherProjectNext = !heads.isEmpty() && order.compare(heads.element(), position) < 0;
            // If the room has more events, leave the last one of this read unexamined and queue it as the start of the
            // next read.
            boolean isNextHead = i > 0 && i == events.size() - 1 && eventPage.more();
            if (isNextHead || isOtherProjectNext || !collectMatches(reader, events.get(i), position, shouldContinue)) {
                heads.add(position);
                return;
            }
        }
    }

    /**
     * Counts an event's matching records and adds them to the page. Returns false if the scan stopped before the end of
     * the event.
     */
    private boolean collectMatches(
            CandidateExtractor reader, RoomEvent<byte[]> event, Position position, BooleanSupplier shouldContinue) {
        List<? extends Row> records = reader.candidates(event);
        // Move the cursor past an event without candidates.
        if (records.isEmpty()) {
            markExaminedIfAfterCursor(position.withIndex(descending ? 0 : END_INDEX));
        }
        for (Row record : descending ? records.reversed() : records) {
            if (!shouldContinue.getAsBoolean()) {
                return false;
            }
            if (markExaminedIfAfterCursor(position.withIndex(record.index()))
                    && record.matches()
                    && ++matchCount > offset
                    && !isPageFull()) {
                page.add(record.json());
                pageChars += record.chars();
            }
        }
        return true;
    }

    /**
     * Moves the next page's cursor to this position or, once the page is full, counts the position as examined. Returns
     * false if an earlier page already covered it.
     */
    private boolean markExaminedIfAfterCursor(Position position) {
        if (requestCursor != null && order.compare(position, requestCursor) <= 0) {
            return false;
        }
        if (isPageFull()) {
            examinedAfterPage++;
        } else {
            nextCursor = position;
        }
        return true;
    }

    /** Reads events; returns none if the project has since been removed. */
    private EventPage<byte[]> read(String project, From from, int eventLimit) {
        return new RoomHandle(store.client(), roomPrefix + project)
                .readIfExists(new ReadOptions(from, eventLimit, Duration.ZERO, descending));
    }
}
