package io.synap.server.data.completion;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamEventFieldCursor;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.operation.StreamOperation;
import io.synap.protocol.operation.StreamOperation.EventId;
import io.synap.protocol.operation.StreamOperation.Mode;
import io.synap.protocol.operation.StreamOperation.Trim;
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
 * Writes to the rooms of requesters and deletes rooms that are no longer needed. Confined to one thread.
 *
 * <p>Clients can append their own events to such a room, and a retention would remove those too. So this class removes old completion
 * events itself. It removes nothing from a room that a client has created explicitly or has given a retention.
 */
final class CompletionRoomWriter {
    private static final String VERSION = "1";
    /** Rooms that are checked while a shard is locked once. */
    private static final int SLICE_ROOMS = 128;
    /** Events that one sweep removes from a room. */
    private static final int SLICE_EVENTS = 1024;

    private final DataNode node;
    private final ShardAccessor access;
    private final StreamService streams;
    private final InternalRoomWriter events;
    private final TopicService topics;
    private final StreamLimits limits;
    private final CompletionRoomSettings settings;
    private final RoomSubscriberCounts audience;
    private final NativeByteString name = new NativeByteString();
    private final StreamEventFieldCursor fields = new StreamEventFieldCursor();
    private final OperationBatch batch = new OperationBatch();

    CompletionRoomWriter(
            DataNode node,
            StreamLimits limits,
            CompletionRoomSettings settings,
            RoomSubscriberCounts audience,
            LongConsumer appended) {
        this.node = node;
        this.access = node.newAccess();
        this.streams = new StreamService(access, limits.eventBytesMax()).onAppended(appended);
        this.events = new InternalRoomWriter(streams);
        this.topics = new TopicService(access, new TopicLimits(1, limits.roomsMax(), limits.groupsMax(), 1));
        this.limits = limits;
        this.settings = settings;
        this.audience = audience;
    }

    ShardAccessor access() {
        return access;
    }

    /**
     * Creates a room of a requester if it is missing.
     *
     * @throws SynapException as {@link #write}
     */
    void open(Bytes room) throws InterruptedException {
        events.execute(() -> make(room.toArray()));
    }

    /**
     * Appends the event to a room of its requester, which is created if it is missing.
     *
     * @throws SynapException LIMIT_REACHED, OUT_OF_MEMORY, OVERLOADED, STORAGE_FAILED; a {@link ShardNotServedException}
     */
    void write(Bytes room, OperationCompletionEvent event) throws InterruptedException {
        events.execute(() -> {
            make(room.toArray());
            // The append is last, because the whole task is repeated if the shard moves.
            var _ = change(room, this::displace);
            append(room.toArray(), event);
        });
    }

    private void make(byte[] room) throws InterruptedException {
        boolean there = streams.open(name.set(room)) != null;
        streams.close();
        if (!there) {
            limits.ensureRoom(node.engine());
            events.configure(room, Mode.CREATE, CompletionRoomSettings.OF_ROOMS);
        }
    }

    private void append(byte[] room, OperationCompletionEvent event) throws InterruptedException {
        OperationRequester by = event.by();
        Map<String, Object> data = new LinkedHashMap<>(event.data());
        if (event.error() != null) {
            data.put("error", event.error());
        }
        events.begin(room, event.event(), data)
                .field(StreamEventFieldFormat.AGGREGATE_TYPE, event.aggregateType())
                .field(StreamEventFieldFormat.AGGREGATE_ID, event.aggregateId())
                .field(StreamEventFieldFormat.USER_ID, by.userId())
                .field(StreamEventFieldFormat.REQUEST_ID, by.requestId())
                .field(StreamEventFieldFormat.CORRELATION_ID, by.requestId())
                .field(StreamEventFieldFormat.CAUSATION_ID, by.requestId())
                .field(StreamEventFieldFormat.VERSION, VERSION)
                .append();
    }

    /** Removes the completion event that the next append pushes out of the room's latest events. */
    private @Nullable StreamOperation displace(StreamRoom room) {
        long offset = room.nextOffset() - settings.eventsMax();
        if (!isTrimmable(room) || offset < room.firstOffset() || !isCompletion(room, offset)) {
            return null;
        }
        if (offset == room.firstOffset()) {
            return trim(room, 1);
        }
        long event = room.event(offset);
        EventId id = new EventId(
                EventId.Kind.EXPLICIT, StoredStreamEvent.idMillis(event), StoredStreamEvent.idNumber(event));
        return new StreamOperation.Remove(Bytes.of(room.name()), List.of(id));
    }

    /** Removes the expired completion events at the start of a room. */
    private @Nullable StreamOperation expire(StreamRoom room) {
        int count = 0;
        for (long offset = room.firstOffset();
                count < SLICE_EVENTS && isExpired(room, offset);
                offset = room.ceiling(offset + 1)) {
            count++;
        }
        return count == 0 ? null : trim(room, count);
    }

    private static StreamOperation trim(StreamRoom room, int count) {
        return new StreamOperation.TrimRoom(
                Bytes.of(room.name()), new Trim(Trim.By.LENGTH, false, room.length() - count, 0, 0));
    }

    private boolean isCompletionRoom(StreamRoom room) {
        return OperationRequester.isRoom(room.name()) && settings.areOf(room);
    }

    private boolean isTrimmable(StreamRoom room) {
        return isCompletionRoom(room) && room.length() > 0 && room.sealedLength() == 0 && !room.hasProtectedEvents();
    }

    private boolean isExpired(StreamRoom room, long offset) {
        return offset >= 0
                && isTrimmable(room)
                && StoredStreamEvent.time(room.event(offset)) < access.now() - settings.ageMillis()
                && isCompletion(room, offset);
    }

    /** Whether the server has written the event for the request or the user that the room is named after. */
    private boolean isCompletion(StreamRoom room, long offset) {
        long event = room.event(offset);
        return event != 0
                && text(event, StreamEventFieldFormat.SOURCE).equals(InternalRoomWriter.SOURCE)
                && new OperationRequester(
                                text(event, StreamEventFieldFormat.REQUEST_ID),
                                text(event, StreamEventFieldFormat.USER_ID))
                        .rooms()
                        .contains(Bytes.of(room.name()));
    }

    /** Empty if the event lacks the field, or if its value is not contiguous in memory. */
    private String text(long event, int code) {
        return fields.of(event).seek(code) && fields.valueAddress() != 0
                ? new String(RawMemory.toArray(fields.valueAddress(), fields.valueLength()), StandardCharsets.UTF_8)
                : "";
    }

    /** Removes expired completion events, deletes idle rooms, and returns the number of those rooms. */
    int sweep() throws InterruptedException {
        int removed = 0;
        access.tick();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            for (Bytes room : access.shard(shard).isServed() ? candidates(shard) : List.<Bytes>of()) {
                var _ = change(room, this::expire);
                if (topics.roomReaderCount(room) == 0
                        && change(room, open -> isIdle(open) ? new StreamOperation.Delete(room) : null)) {
                    removed++;
                }
            }
        }
        access.endBatch();
        var _ = access.takeAwaited();
        return removed;
    }

    private List<Bytes> candidates(int shard) {
        List<Bytes> found = new ArrayList<>();
        byte @Nullable [] after = null;
        int looked;
        do {
            looked = 0;
            try {
                for (StreamRoom room : access.openAt(shard).streams().after(after)) {
                    if (looked == SLICE_ROOMS) {
                        break;
                    }
                    looked++;
                    after = room.name();
                    if (isIdle(room) || isExpired(room, room.firstOffset())) {
                        found.add(Bytes.of(room.name()));
                    }
                }
            } finally {
                access.close();
            }
        } while (looked == SLICE_ROOMS);
        return found;
    }

    private boolean isIdle(StreamRoom room) {
        return room.length() == 0
                && isCompletionRoom(room)
                && room.groups() == null
                && Math.max(room.created(), access.ofWall(room.lastIdMillis())) < access.now() - settings.idleMillis()
                && audience.count(Bytes.of(room.name())) == 0;
    }

    /** Applies the operation that is chosen under the shard's lock, and returns whether there was one. */
    private boolean change(Bytes changed, Function<StreamRoom, @Nullable StreamOperation> choice)
            throws InterruptedException {
        int shard = HashSlots.shardOf(changed.toArray());
        access.awaitLogSpace(changed.length() + InternalRoomWriter.OVERHEAD_BYTES);
        access.ensureServing();
        access.begin(1L << shard);
        try {
            StreamRoom room = access.shard(shard)
                    .streams()
                    .find(name.set(changed.toArray()).address(), name.length());
            StreamOperation operation = room == null ? null : choice.apply(room);
            if (operation == null) {
                return false;
            }
            batch.clear();
            batch.add(operation);
            access.batches().applyLocked(batch);
            return true;
        } finally {
            access.commit();
        }
    }
}
