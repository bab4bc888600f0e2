package io.synap.extension.storage;

import io.synap.client.SynapClient;
import io.synap.client.codec.Codec;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.EventPage;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.PublishedEvent;
import io.synap.client.room.ReadOptions;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomHistory;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.room.Trim;
import io.synap.client.transaction.Transaction;
import io.synap.client.transport.Caller;
import io.synap.client.transport.Durability;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * A blocking client for one room (an event stream). Its methods throw ROOM_NOT_FOUND unless they say otherwise.
 * Immutable, thread-safe.
 */
public sealed class RoomHandle permits CompactedTable {
    private static final int REMOVALS_IN_FLIGHT_MAX = 512;

    private static final int PAGE_EVENTS = 200;

    final SynapClient client;
    private final BlockingRooms<byte[]> rooms;
    private final String name;

    public RoomHandle(SynapClient client, String name) {
        this.client = client;
        this.rooms = client.rooms(Codec.bytes()).blocking();
        this.name = name;
    }

    public String name() {
        return name;
    }

    /** Returns a handle whose writes block until they and all earlier writes to the shard are on disk. */
    public RoomHandle durable() {
        return new RoomHandle(client.durable(Durability.DISK), name);
    }

    /** Creates the room or changes its settings. Returns whether it was created. */
    public boolean getOrCreate(RoomSettings settings) {
        return rooms.getOrCreate(name, settings);
    }

    /**
     * Like {@link #getOrCreate(RoomSettings)}, with on-disk history, which must be
     * {@linkplain ExtensionHistory#isAvailable available}.
     */
    public boolean getOrCreate(RoomSettings settings, long memoryBytes) {
        return rooms.getOrCreate(name, settings, memoryBytes);
    }

    public RoomHistory history() {
        return rooms.history(name);
    }

    public void deleteIfExists() {
        StorageCalls.runIgnoring(ErrorCode.ROOM_NOT_FOUND, () -> rooms.delete(name));
    }

    public RoomInfo info() {
        return rooms.info(name);
    }

    public Optional<RoomInfo> infoIfExists() {
        return StorageCalls.find(ErrorCode.ROOM_NOT_FOUND, this::info);
    }

    public PublishedEvent publish(NewEvent<byte[]> event) {
        return rooms.publish(name, event);
    }

    /** Appends the events atomically. */
    public List<PublishedEvent> publishAll(List<NewEvent<byte[]>> events) {
        return rooms.publishAll(name, events);
    }

    public RoomEvent<byte[]> get(long offset) {
        return rooms.get(name, offset);
    }

    public EventPage<byte[]> read(ReadOptions options) {
        return rooms.read(name, options);
    }

    /** Like {@link #read}, but returns an empty page if the room does not exist. */
    public EventPage<byte[]> readIfExists(ReadOptions options) {
        return StorageCalls.find(ErrorCode.ROOM_NOT_FOUND, () -> read(options))
                .orElseGet(() -> new EventPage<>(List.of(), OptionalLong.empty(), /* more= */ false));
    }

    /** Returns the first event at or after a position. */
    public Optional<RoomEvent<byte[]>> first(From from) {
        return read(ReadOptions.from(from).limit(1)).events().stream().findFirst();
    }

    /**
     * Like {@link #first}, but skips events whose history file on disk is corrupt or missing, using exponential search.
     */
    public Optional<RoomEvent<byte[]>> firstReadable(long offset) {
        long unreadable = offset - 1;
        long step = 1;
        for (; !isReadable(unreadable + step); step *= 2) {
            unreadable += step;
        }
        long readable = unreadable + step;
        while (readable - unreadable > 1) {
            long middle = (unreadable + readable) >>> 1;
            if (isReadable(middle)) {
                readable = middle;
            } else {
                unreadable = middle;
            }
        }
        return firstUpToEnd(readable);
    }

    private boolean isReadable(long offset) {
        return StorageCalls.runIgnoring(ErrorCode.HISTORY_UNREADABLE, () -> firstUpToEnd(offset));
    }

    private Optional<RoomEvent<byte[]>> firstUpToEnd(long offset) {
        return offset < info().nextOffset() ? first(From.offset(offset)) : Optional.empty();
    }

    /**
     * Streams all events, or none if the room does not exist. A concurrently written key can appear again; its last
     * event wins.
     */
    public Stream<RoomEvent<byte[]>> scan() {
        return scan(ReadOptions.from(From.first()).limit(PAGE_EVENTS), PAGE_EVENTS);
    }

    /** Like {@link #scan()}, with the start and direction of {@code first}. Holds one page on the heap at a time. */
    public Stream<RoomEvent<byte[]>> scan(ReadOptions first, int pageEvents) {
        return paged(this::readIfExists, first, pageEvents);
    }

    /** The events from a position to the end. */
    public Stream<RoomEvent<byte[]>> events(From from) {
        return paged(this::read, ReadOptions.from(from).limit(PAGE_EVENTS), PAGE_EVENTS);
    }

    private static Stream<RoomEvent<byte[]>> paged(
            Function<ReadOptions, EventPage<byte[]>> reader, ReadOptions first, int pageEvents) {
        Function<EventPage<byte[]>, EventPage<byte[]>> next = page -> reader.apply(new ReadOptions(
                From.offset(page.nextOffset().orElseThrow()), pageEvents, Duration.ZERO, first.backwards()));
        return StorageCalls.pages(
                        reader.apply(first),
                        page -> Optional.of(page).filter(EventPage::more).map(next))
                .flatMap(page -> page.events().stream());
    }

    public void remove(long offset) {
        rooms.remove(name, offset);
    }

    /** Returns false if the event does not exist. */
    public boolean removeIfPresent(long offset) {
        return StorageCalls.runIgnoring(ErrorCode.EVENT_NOT_FOUND, () -> remove(offset));
    }

    /** Removes the events that still exist, and returns their number. The removals are pipelined to share fsyncs. */
    public long removeAllPresent(Stream<Long> offsets) {
        return pipelineRemovals(offsets, this::removeAsync);
    }

    /**
     * Removes the events that still exist, each in one transaction with the append of its replacement. If there is no
     * space for both, the event stays and the call fails.
     */
    public void replaceAllPresent(
            List<RoomEvent<byte[]>> events, Function<RoomEvent<byte[]>, NewEvent<byte[]>> replacement) {
        var _ = pipelineRemovals(events.stream(), event -> replaceAsync(event.offset(), replacement.apply(event)));
    }

    private CompletionStage<Void> replaceAsync(long offset, NewEvent<byte[]> replacement) {
        Transaction transaction = client.transaction();
        // The removal comes first, so that a full room does not drop its oldest event.
        var unusedRemoval = transaction.rooms(Codec.bytes()).remove(name, offset);
        var unusedAppend = transaction.rooms(Codec.bytes()).publish(name, replacement);
        return transaction.commit();
    }

    private static <T> long pipelineRemovals(Stream<T> items, Function<T, CompletionStage<Void>> remove) {
        return items.gather(Gatherers.windowFixed(REMOVALS_IN_FLIGHT_MAX))
                .flatMap(batch -> batch.stream().map(remove).toList().stream())
                .filter(removal -> StorageCalls.runIgnoring(ErrorCode.EVENT_NOT_FOUND, () -> Caller.await(removal)))
                .count();
    }

    /** Removes an event without blocking, so that removals can be pipelined. */
    public CompletionStage<Void> removeAsync(long offset) {
        return rooms.async().remove(name, offset);
    }

    public long trim(Trim trim) {
        return rooms.trim(name, trim);
    }
}
