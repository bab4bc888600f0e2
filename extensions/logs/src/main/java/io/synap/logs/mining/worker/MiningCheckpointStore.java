package io.synap.logs.mining.worker;

import io.synap.client.room.From;
import io.synap.client.room.NewEvent;
import io.synap.client.room.PublishedEvent;
import io.synap.client.room.RoomEvent;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.MiningCheckpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Loads and checkpoints a project's mining state. Confined to one thread at a time.
 *
 * <p>The state is a room (a stream) compacted by key, with one event per pattern and per source. The event of a removed
 * key is obsolete: the checkpoint lists its offset, so that readers skip it until it is deleted.
 *
 * <p>A checkpoint is appended atomically with the changed patterns and sources, under stream ids derived from its
 * number. This fences stale workers: if two have loaded the same checkpoint, only one can write the next, and the other
 * fails with EVENT_ID_TOO_SMALL.
 */
final class MiningCheckpointStore {
    private static final int SEQUENCE_BITS_PER_CHECKPOINT = 20;

    /** The most events per append command, including the checkpoint. */
    private static final int EVENTS_MAX = 1000;

    /**
     * The size limit for pending changes (2.5 MiB). Together with the changes of one more batch, they must fit in one
     * WebSocket message.
     */
    private static final long CHANGED_BYTES_MAX = 5 << 19;

    /** The size assumed for every changed value. Only larger values have their sizes tracked. */
    private static final int SMALL_BYTES = 2048;

    /** The heap of an entry of {@link #offsets}. */
    private static final int KEY_BYTES = 120;

    /**
     * With more obsolete offsets than this, neighbouring ranges are joined if no live event lies between them. This
     * keeps the checkpoint small after a mass eviction.
     */
    private static final int SINGLE_OFFSETS_MAX = 256;

    private record Change(String key, NewEvent<byte[]> event) {}

    private final LogProjectRooms rooms;
    /** The prefix of all stream ids. It is greater in a recreated project. */
    private final String streamIdPrefix;

    /** The event offset of each live key; -1 for a key that is staged but not yet written. */
    private final Map<String, Long> offsets = new HashMap<>();

    private final List<Change> changes = new ArrayList<>();
    private final List<Long> obsoleteOffsets = new ArrayList<>();
    private final MiningCheckpoint loadedCheckpoint;
    /** The sizes of the values larger than {@link #SMALL_BYTES}, by key. */
    private final Map<String, Integer> largeValueSizes = new HashMap<>();

    private long largeBytes;
    private int largestBytes;

    /** @param restore gets each pattern and source, the least recently written one first */
    MiningCheckpointStore(LogProjectRooms rooms, Consumer<RoomEvent<byte[]>> restore) {
        this.rooms = rooms;
        String last = rooms.state().info().lastStreamId();
        streamIdPrefix = last.substring(0, last.indexOf('-') + 1);
        // Read the checkpoint first. If another worker writes during the load, it is stale and the next write is fenced
        // off.
        loadedCheckpoint = rooms.checkpoint();
        rooms.state().events(From.first()).forEach(event -> {
            if (loadedCheckpoint.isObsolete(event.offset())) {
                obsoleteOffsets.add(event.offset());
            } else if (!event.type().orElse("").equals(LogProjectRooms.CHECKPOINT)) {
                offsets.put(event.key().orElse(""), event.offset());
                trackSize(event.key().orElse(""), event.value().length);
                restore.accept(event);
            }
        });
    }

    MiningCheckpoint loaded() {
        return loadedCheckpoint;
    }

    /** Stages an upsert for the next checkpoint. */
    void put(String type, String key, byte[] data) {
        changes.add(new Change(key, NewEvent.of(data).type(type)));
        offsets.putIfAbsent(key, -1L);
        trackSize(key, data.length);
    }

    private void trackSize(String key, int bytes) {
        Integer previousBytes = bytes > SMALL_BYTES ? largeValueSizes.put(key, bytes) : largeValueSizes.remove(key);
        largeBytes += (bytes > SMALL_BYTES ? bytes : 0) - (previousBytes == null ? 0 : previousBytes);
        largestBytes = Math.max(largestBytes, bytes);
    }

    /** Whether the changes of one more batch could overflow the append command. */
    boolean isFull(int changedCount, int nextLines) {
        // This is an upper estimate: every change counts as a small value, plus as many large values as could be among
        // the changes.
        long bytes = (long) changedCount * SMALL_BYTES + Math.min(largeBytes, (long) changedCount * largestBytes);
        // Each line can change one pattern. The two further events are the batch's source and the checkpoint.
        return changedCount + nextLines + 2 > EVENTS_MAX || bytes > CHANGED_BYTES_MAX;
    }

    /** Stages the removal of a key for the next checkpoint, if the key is stored. */
    void remove(String key) {
        trackSize(key, 0);
        if (!changes.isEmpty()) {
            changes.removeIf(change -> change.key().equals(key));
        }
        Long offset = offsets.remove(key);
        if (offset != null && offset >= 0) {
            obsoleteOffsets.add(offset);
        }
    }

    /** Returns the event offset of a loaded or written key. */
    long offset(String key) {
        return Objects.requireNonNull(offsets.get(key));
    }

    /** The next checkpoint's count of patterns and sources. */
    int size() {
        return offsets.size();
    }

    long bytes() {
        return (long) offsets.size() * KEY_BYTES;
    }

    /**
     * Returns the obsolete offsets as pairs of inclusive start and exclusive end, for
     * {@link MiningCheckpoint#obsolete}.
     */
    List<Long> obsoleteRanges() {
        obsoleteOffsets.sort(null);
        boolean spansGaps = obsoleteOffsets.size() > SINGLE_OFFSETS_MAX;
        long[] live = spansGaps
                ? offsets.values().stream().mapToLong(offset -> offset).sorted().toArray()
                : new long[0];
        List<Long> bounds = new ArrayList<>();
        for (long offset : obsoleteOffsets) {
            // Equal insertion points mean that no live offset lies between the last range and this offset.
            boolean extendsLast = !bounds.isEmpty()
                    && (bounds.getLast() == offset
                            || (spansGaps
                                    && Arrays.binarySearch(live, bounds.getLast() - 1)
                                            == Arrays.binarySearch(live, offset)));
            if (extendsLast) {
                bounds.removeLast();
            } else {
                bounds.add(offset);
            }
            bounds.add(offset + 1);
        }
        return bounds;
    }

    void write(MiningCheckpoint checkpoint) {
        changes.add(new Change(
                LogProjectRooms.CHECKPOINT,
                NewEvent.of(SnakeCaseJson.write(checkpoint)).type(LogProjectRooms.CHECKPOINT)));
        List<NewEvent<byte[]>> events = new ArrayList<>();
        for (Change change : changes) {
            // Each checkpoint number owns a block of sequence numbers, so a second writer of the same checkpoint
            // repeats its ids and is rejected.
            long sequence = (checkpoint.number() << SEQUENCE_BITS_PER_CHECKPOINT) + events.size();
            events.add(change.event().key(change.key()).streamId(streamIdPrefix + sequence));
        }
        List<PublishedEvent> written = rooms.state().publishAll(events);
        for (int i = 0; i < changes.size() - 1; i++) {
            offsets.put(changes.get(i).key(), written.get(i).offset());
        }
        changes.clear();
        removeObsolete();
    }

    /** Deletes obsolete events. The next checkpoint lists again any that a crash leaves behind. */
    private void removeObsolete() {
        // An event is already gone if its pattern was learned again, because an append replaces the event with the same
        // key.
        rooms.state().removeAllPresent(obsoleteOffsets.stream());
        obsoleteOffsets.clear();
    }
}
