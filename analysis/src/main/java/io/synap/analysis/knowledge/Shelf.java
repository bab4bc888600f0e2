package io.synap.analysis.knowledge;

import io.synap.analysis.store.Catalogue;
import io.synap.analysis.store.Json;
import io.synap.analysis.store.LogStore;
import io.synap.analysis.store.ProjectRooms;
import io.synap.client.codec.Codec;
import io.synap.client.room.BlockingRooms;
import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.RoomEvent;
import io.synap.client.room.RoomInfo;
import io.synap.client.room.RoomSettings;
import io.synap.client.transport.Durability;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entries of all projects: a compacted room, and a {@link Card} of each on the heap. Its methods wait for the server.
 * Thread-safe.
 *
 * <p>Each change is one event, so it is never half done. The versions of an entry take {@link #VERSIONS_MAX} keys in turn, and
 * compaction drops the oldest. A vote or a soft deletion replaces the event of the present version.
 */
final class Shelf {
    static final String ROOM = ProjectRooms.KNOWLEDGE;
    static final int VERSIONS_MAX = 20;

    private static final int PROJECT_BYTES_MAX = 32 << 20;
    private static final int BATCH_EVENTS = 20;
    /** Of a reading that changes overtake. */
    private static final int ATTEMPTS_MAX = 3;

    private final LogStore store;
    private final BlockingRooms<byte[]> rooms;
    private final BlockingRooms<byte[]> durable;
    /** Readers do not need it, so they wait for the disk only during a removal. */
    private final Object writing = new Object();

    /** By project and id, and in {@link #published} by the public id. */
    private final Map<String, Card> cards = new HashMap<>();

    private final Map<String, Card> published = new HashMap<>();
    private long epoch;
    private long nextOffset;
    private long events;

    Shelf(LogStore store) {
        this.store = store;
        rooms = store.client().rooms(Codec.bytes()).blocking();
        durable = store.client().durable(Durability.DISK).rooms(Codec.bytes()).blocking();
    }

    /** Those of a project, also the deleted ones. */
    List<Card> of(String project) {
        return select(card -> card.project.equals(project));
    }

    /** Those of a project and the public ones, if neither they nor their project are deleted. */
    List<Card> visibleTo(String project) {
        Map<String, Boolean> exists = new HashMap<>();
        return select(card -> !card.isDeleted && (card.isPublic || card.project.equals(project))).stream()
                .filter(card -> exists.computeIfAbsent(card.project, this::exists))
                .toList();
    }

    private boolean exists(String project) {
        return store.catalogue()
                .find(Catalogue.PROJECTS, project, "")
                .filter(found -> found.deletedMillis() == 0)
                .isPresent();
    }

    private synchronized List<Card> select(Predicate<Card> wanted) {
        refresh();
        return cards.values().stream().filter(wanted).toList();
    }

    /** Also a deleted one. */
    synchronized Optional<Card> find(String project, String id) {
        refresh();
        return Optional.ofNullable(cards.get(project + "/" + id));
    }

    Optional<Card> findPublic(String publicId) {
        Card card;
        synchronized (this) {
            refresh();
            card = published.get(publicId);
        }
        return Optional.ofNullable(card).filter(found -> exists(found.project));
    }

    /** The entry as it was when the summary was made, or with later votes. Empty if it was hidden or removed since. */
    Optional<Entry> read(Card card) {
        Optional<Card> latest = Optional.of(card);
        for (int attempt = 0; attempt < ATTEMPTS_MAX && latest.isPresent(); attempt++) {
            Optional<Entry> entry = at(latest.get().offset());
            if (entry.isPresent()) {
                return entry;
            }
            latest = find(card.project, card.id)
                    .filter(now -> now.isPublic == card.isPublic && now.isDeleted == card.isDeleted);
        }
        return Optional.empty();
    }

    /** The oldest first. */
    Stream<Entry> versions(Card card) {
        Stream<Optional<Entry>> former =
                Arrays.stream(card.offsets, 0, card.offsets.length - 1).mapToObj(this::at);
        return Stream.concat(former, Stream.of(read(card))).flatMap(Optional::stream);
    }

    private Optional<Entry> at(long offset) {
        List<Entry> found = new ArrayList<>();
        ProjectRooms.unless(ErrorCode.EVENT_NOT_FOUND, () -> found.add(entryOf(rooms.get(ROOM, offset))));
        return found.stream().findFirst();
    }

    private static Entry entryOf(RoomEvent<byte[]> event) {
        return Json.read(event.value(), Entry.class);
    }

    /**
     * Runs calls that read and write, without other changes between them.
     *
     * @throws SynapException PROJECT_NOT_FOUND
     */
    <T> T change(String project, Supplier<T> calls) {
        synchronized (writing) {
            // Under the lock, so that the removal of a project leaves no entry behind.
            var _ = store.catalogue().project(project);
            return calls.get();
        }
    }

    /**
     * Stores entries of one project within a {@link #change}, and returns when they are on disk.
     *
     * @throws SynapException LIMIT_REACHED, before it stores any
     */
    void put(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        checkRoomFor(entries);
        rooms.getOrCreate(ROOM, RoomSettings.unchanged().compactByKey(true));
        entries.stream()
                .map(entry -> NewEvent.of(Json.write(entry))
                        .key(entry.project() + "/" + entry.id() + "/" + entry.version() % VERSIONS_MAX))
                .gather(Gatherers.windowFixed(BATCH_EVENTS))
                .forEach(batch -> durable.publishAll(ROOM, batch));
    }

    private synchronized void checkRoomFor(List<Entry> entries) {
        List<Card> own = of(entries.getFirst().project());
        long added = 0;
        long addedBytes = 0;
        for (Entry entry : entries) {
            Card before = cards.get(entry.project() + "/" + entry.id());
            added += before == null ? 1 : 0;
            if (before == null || before.version != entry.version()) {
                int dropped = before != null && before.sizes.length == VERSIONS_MAX ? before.sizes[0] : 0;
                addedBytes += Json.write(entry).length - dropped;
            }
        }
        int entriesMax = store.settings().meaning().knowledgeEntriesMax();
        int ownMax = Math.ceilDiv(entriesMax, 2);
        if (added > 0 && (cards.size() + added > entriesMax || own.size() + added > ownMax)) {
            throw full("a server keeps at most " + entriesMax + " entries (logs.knowledge_entries_max), and " + ownMax
                    + " of one project");
        }
        long bytes =
                own.stream().mapToLong(card -> Arrays.stream(card.sizes).sum()).sum();
        if (addedBytes > 0 && bytes + addedBytes > PROJECT_BYTES_MAX) {
            throw full(
                    "the entries of a project have at most " + (PROJECT_BYTES_MAX >> 20) + " MiB with their versions");
        }
    }

    private static SynapException full(String limit) {
        return new SynapException(ErrorCode.LIMIT_REACHED, limit + "; delete some with hard=true");
    }

    /** Removes an entry within a {@link #change}. Its present version goes last, so a former one never takes its place. */
    void remove(Card card) {
        remove(card, durable);
    }

    /** Under the lock, because a reader that finds an entry half removed reads the whole room again. */
    private synchronized void remove(Card card, BlockingRooms<byte[]> last) {
        for (long offset : card.offsets) {
            ProjectRooms.unless(
                    ErrorCode.EVENT_NOT_FOUND, () -> (offset == card.offset() ? last : rooms).remove(ROOM, offset));
        }
        drop(cards.remove(card.project + "/" + card.id));
    }

    /** The next durable write of log analysis brings the removal to the disk. */
    void removeAll(String project) {
        synchronized (writing) {
            of(project).forEach(card -> remove(card, rooms));
        }
    }

    /**
     * Reads the further events. It reads all again if some were removed by another server, or with an unknown outcome.
     * If changes overtake each attempt, a summary of a removed entry can stay until the next call; {@link #read} finds
     * nothing for it.
     */
    private void refresh() {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            List<RoomInfo> found = new ArrayList<>();
            if (!ProjectRooms.unless(ErrorCode.ROOM_NOT_FOUND, () -> found.add(rooms.info(ROOM)))) {
                clear(0);
                return;
            }
            RoomInfo room = found.getFirst();
            if (room.epoch() == epoch && room.nextOffset() == nextOffset && room.length() == events) {
                return;
            }
            Map<String, Card> before = Map.of();
            if (room.epoch() != epoch || room.nextOffset() <= nextOffset) {
                before = Map.copyOf(cards);
                clear(room.epoch());
            }
            From from = nextOffset == 0 ? From.first() : From.offset(nextOffset);
            ProjectRooms.events(rooms, ROOM, from).forEach(this::add);
            nextOffset = Math.max(nextOffset, room.nextOffset());
            before.forEach((key, card) -> keepVectors(card, cards.get(key)));
        }
    }

    private void clear(long nextEpoch) {
        cards.clear();
        published.clear();
        epoch = nextEpoch;
        nextOffset = 0;
        events = 0;
    }

    private void add(RoomEvent<byte[]> event) {
        Entry entry = entryOf(event);
        String key = entry.project() + "/" + entry.id();
        Card before = cards.get(key);
        long[] offsets = {0};
        int[] sizes = {0};
        if (before != null && before.publicId.equals(entry.publicId())) {
            int end = before.offsets.length + (before.version == entry.version() ? 0 : 1);
            offsets = Arrays.copyOfRange(before.offsets, Math.max(0, end - VERSIONS_MAX), end);
            sizes = Arrays.copyOfRange(before.sizes, end - offsets.length, end);
        }
        offsets[offsets.length - 1] = event.offset();
        sizes[sizes.length - 1] = event.value().length;
        Card card = new Card(entry, offsets, sizes);
        if (before != null) {
            keepVectors(before, card);
        }
        drop(cards.put(key, card));
        if (card.isPublic && !card.isDeleted) {
            published.put(card.publicId, card);
        }
        events += offsets.length;
        nextOffset = event.offset() + 1;
    }

    private void drop(@Nullable Card card) {
        if (card != null) {
            published.remove(card.publicId);
            events -= card.offsets.length;
        }
    }

    private static void keepVectors(Card before, @Nullable Card after) {
        if (after != null && after.version == before.version && after.publicId.equals(before.publicId)) {
            after.words = before.words;
            after.meaning = before.meaning;
        }
    }
}
