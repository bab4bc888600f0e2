package io.synap.server.data.completion;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.StreamEventFieldFormat;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.OperationRequester;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.InternalRoomWriter;
import io.synap.server.data.stream.RoomSubscriberCounts;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.topic.TopicLimits;
import io.synap.server.data.topic.TopicService;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and cleans up completion rooms: the streams, named after a request ID or user ID, in which the server reports
 * the results of long operations. Confined to one thread.
 *
 * <p>Clients can append their own events to such a room, and a retention policy would remove those too. So this class
 * removes old completion events itself. It removes nothing from a room that a client has created explicitly or has
 * given a retention policy.
 */
final class CompletionRoomWriter {
    private static final String EVENT_SCHEMA_VERSION = "1";
    /** The number of rooms that are scanned per acquisition of the shard's lock. */
    private static final int ROOMS_PER_LOCK_MAX = 128;

    /** The maximum number of events that one sweep removes from a room. */
    private static final int EVENTS_PER_SWEEP_MAX = 1024;

    private final DataNode node;
    private final ShardAccessor accessor;
    private final StreamService streams;
    private final InternalRoomWriter roomWriter;
    private final TopicService topics;
    private final StreamLimits limits;
    private final CompletionRoomSettings settings;
    private final RoomSubscriberCounts subscriberCounts;
    private final NativeByteString name = new NativeByteString();
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();
    private final OperationBatch batch = new OperationBatch();

    CompletionRoomWriter(
            DataNode node,
            StreamLimits limits,
            CompletionRoomSettings settings,
            RoomSubscriberCounts subscriberCounts,
            LongConsumer appendListener) {
        this.node = node;
        this.accessor = node.newAccessor();
        this.streams = new StreamService(accessor, limits.eventBytesMax()).withAppendListener(appendListener);
        this.roomWriter = new InternalRoomWriter(streams);
        this.topics = new TopicService(accessor, new TopicLimits(1, limits.roomsMax(), limits.groupsMax(), 1));
        this.limits = limits;
        this.settings = settings;
        this.subscriberCounts = subscriberCounts;
    }

    ShardAccessor accessor() {
        return accessor;
    }

    /**
     * Creates a completion room if it is missing.
     *
     * @throws SynapException for the same reasons as {@link #write}
     */
    void ensureRoomExists(Bytes room) throws InterruptedException {
        roomWriter.execute(() -> createIfMissing(room.toArray()));
    }

    /**
     * Appends the event to a room of its requester, which is created if it is missing.
     *
     * @throws SynapException LIMIT_REACHED, OUT_OF_MEMORY, OVERLOADED, STORAGE_FAILED; a {@link ShardNotServedException}
     */
    void write(Bytes room, OperationCompletionEvent event) throws InterruptedException {
        roomWriter.execute(() -> {
            createIfMissing(room.toArray());
            // The append comes last, because the whole task is retried if the shard migrates.
            var _ = applyUnderLock(room, this::evictionOperation);
            append(room.toArray(), event);
        });
    }

    private void createIfMissing(byte[] room) throws InterruptedException {
        boolean exists = streams.lockAndFindRoom(name.set(room)) != null;
        streams.unlock();
        if (!exists) {
            limits.checkCanCreateRoom(node.engine());
            roomWriter.configure(room, Mode.CREATE, CompletionRoomSettings.ROOM_SETTINGS);
        }
    }

    private void append(byte[] room, OperationCompletionEvent event) throws InterruptedException {
        OperationRequester requester = event.requester();
        Map<String, Object> data = new LinkedHashMap<>(event.data());
        if (event.error() != null) {
            data.put("error", event.error());
        }
        roomWriter
                .begin(room, event.eventName(), data)
                .field(StreamEventFieldFormat.AGGREGATE_TYPE, event.aggregateType())
                .field(StreamEventFieldFormat.AGGREGATE_ID, event.aggregateId())
                .field(StreamEventFieldFormat.USER_ID, requester.userId())
                .field(StreamEventFieldFormat.REQUEST_ID, requester.requestId())
                .field(StreamEventFieldFormat.CORRELATION_ID, requester.requestId())
                .field(StreamEventFieldFormat.CAUSATION_ID, requester.requestId())
                .field(StreamEventFieldFormat.VERSION, EVENT_SCHEMA_VERSION)
                .append();
    }

    /**
     * Returns the operation that removes the completion event which the next append pushes beyond the event limit; null
     * if there is none.
     */
    private @Nullable StreamOperation evictionOperation(StreamRoom room) {
        long offset = room.nextOffset() - settings.eventsMax();
        if (!isTrimmable(room) || offset < room.firstOffset() || !isCompletionEvent(room, offset)) {
            return null;
        }
        if (offset == room.firstOffset()) {
            return trimOperation(room, 1);
        }
        long event = room.event(offset);
        EventId id = new EventId(
                EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        return new StreamOperation.Remove(Bytes.of(room.name()), List.of(id));
    }

    /**
     * Returns the operation that removes the expired completion events at the start of a room; null if there are none.
     */
    private @Nullable StreamOperation expiryOperation(StreamRoom room) {
        int count = 0;
        for (long offset = room.firstOffset();
                count < EVENTS_PER_SWEEP_MAX && isExpiredCompletionEvent(room, offset);
                offset = room.ceiling(offset + 1)) {
            count++;
        }
        return count == 0 ? null : trimOperation(room, count);
    }

    /** Returns the operation that removes the oldest {@code count} events. */
    private static StreamOperation trimOperation(StreamRoom room, int count) {
        return new StreamOperation.TrimRoom(
                Bytes.of(room.name()),
                new Trim(
                        Trim.By.LENGTH,
                        /* approximate= */ false,
                        room.length() - count,
                        /* number= */ 0,
                        /* limit= */ 0));
    }

    private boolean isCompletionRoom(StreamRoom room) {
        return OperationRequester.isResultRoom(room.name()) && settings.matches(room);
    }

    /**
     * Whether events may be removed: this is a non-empty completion room, and none of its events is sealed (moved to
     * disk) or protected from trimming.
     */
    private boolean isTrimmable(StreamRoom room) {
        return isCompletionRoom(room) && room.length() > 0 && room.sealedLength() == 0 && !room.hasProtectedEvents();
    }

    private boolean isExpiredCompletionEvent(StreamRoom room, long offset) {
        return offset >= 0
                && isTrimmable(room)
                && StoredStreamEvent.appendTimeMillis(room.event(offset)) < accessor.now() - settings.ageMillis()
                && isCompletionEvent(room, offset);
    }

    /** Whether the server has written the event for the request or the user that the room is named after. */
    private boolean isCompletionEvent(StreamRoom room, long offset) {
        long event = room.event(offset);
        return event != 0
                && fieldText(event, StreamEventFieldFormat.SOURCE).equals(InternalRoomWriter.SOURCE)
                && new OperationRequester(
                                fieldText(event, StreamEventFieldFormat.REQUEST_ID),
                                fieldText(event, StreamEventFieldFormat.USER_ID))
                        .rooms()
                        .contains(Bytes.of(room.name()));
    }

    /**
     * Returns a field of the event at this address; empty if the field is missing, or if its value is not contiguous in
     * memory.
     */
    private String fieldText(long event, int code) {
        return fields.of(event).seek(code) && fields.valueAddress() != 0
                ? new String(RawMemory.toArray(fields.valueAddress(), fields.valueLength()), StandardCharsets.UTF_8)
                : "";
    }

    /** Removes expired completion events, deletes idle rooms, and returns the number of those rooms. */
    int removeExpiredEventsAndIdleRooms() throws InterruptedException {
        int removed = 0;
        accessor.refreshClockAndBudget();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            for (Bytes room : accessor.shard(shard).isServed() ? findSweepCandidates(shard) : List.<Bytes>of()) {
                var _ = applyUnderLock(room, this::expiryOperation);
                if (topics.roomConsumerGroupCount(room) == 0
                        && applyUnderLock(
                                room,
                                lockedRoom -> isDeletable(lockedRoom) ? new StreamOperation.Delete(room) : null)) {
                    removed++;
                }
            }
        }
        accessor.endBatch();
        // Discard the log position to wait for, because no client reply depends on these writes.
        accessor.discardAwaitedPosition();
        return removed;
    }

    /** Returns the rooms of a shard that are idle or start with an expired completion event. */
    private List<Bytes> findSweepCandidates(int shard) {
        List<Bytes> candidates = new ArrayList<>();
        byte @Nullable [] lastScannedName = null;
        int scanned;
        do {
            scanned = 0;
            try {
                for (StreamRoom room :
                        accessor.openShardOrPlaceholder(shard).streams().roomsAfter(lastScannedName)) {
                    if (scanned == ROOMS_PER_LOCK_MAX) {
                        break;
                    }
                    scanned++;
                    lastScannedName = room.name();
                    if (isDeletable(room) || isExpiredCompletionEvent(room, room.firstOffset())) {
                        candidates.add(Bytes.of(room.name()));
                    }
                }
            } finally {
                accessor.close();
            }
        } while (scanned == ROOMS_PER_LOCK_MAX);
        return candidates;
    }

    /**
     * Whether a completion room can be deleted: it is empty, has no consumer groups or subscribers, and was not written
     * to within the idle time.
     */
    private boolean isDeletable(StreamRoom room) {
        // ofWall converts the Unix time in the last event ID to the node's clock.
        return room.length() == 0
                && isCompletionRoom(room)
                && room.groups() == null
                && Math.max(room.createdMillis(), accessor.ofWall(room.lastIdMillis()))
                        < accessor.now() - settings.idleMillis()
                && subscriberCounts.count(Bytes.of(room.name())) == 0;
    }

    /** Applies the operation that is chosen under the shard's lock, and returns whether there was one. */
    private boolean applyUnderLock(Bytes roomName, Function<StreamRoom, @Nullable StreamOperation> chooseOperation)
            throws InterruptedException {
        int shard = HashSlots.shardOf(roomName.toArray());
        accessor.awaitLogSpace(roomName.length() + InternalRoomWriter.OVERHEAD_BYTES);
        accessor.requireCanLogWrite();
        accessor.begin(1L << shard);
        try {
            StreamRoom room = accessor.shard(shard)
                    .streams()
                    .find(name.set(roomName.toArray()).address(), name.length());
            StreamOperation operation = room == null ? null : chooseOperation.apply(room);
            if (operation == null) {
                return false;
            }
            batch.clear();
            batch.add(operation);
            accessor.batches().applyLocked(batch);
            return true;
        } finally {
            accessor.commit();
        }
    }
}
