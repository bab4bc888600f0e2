package io.synap.server.data.completion;

import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.StreamEventFieldFormat;
import io.synap.protocol.operation.StreamOperation;
import io.synap.protocol.operation.StreamOperation.Mode;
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
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Writes to the rooms of requesters and deletes rooms that are no longer needed. Confined to one thread. */
final class CompletionRoomWriter {
    private static final String VERSION = "1";
    /** Rooms that are checked while a shard is locked once. */
    private static final int SLICE_ROOMS = 128;

    private final DataNode node;
    private final ShardAccessor access;
    private final StreamService streams;
    private final InternalRoomWriter events;
    private final TopicService topics;
    private final StreamLimits limits;
    private final CompletionRoomSettings settings;
    private final RoomSubscriberCounts audience;
    private final NativeByteString name = new NativeByteString();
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
            append(room.toArray(), event);
        });
    }

    private void make(byte[] room) throws InterruptedException {
        boolean there = streams.open(name.set(room)) != null;
        streams.close();
        if (!there) {
            limits.ensureRoom(node.engine());
            events.configure(room, Mode.CREATE, settings.ofRooms());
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

    /** Deletes idle rooms and returns their number. */
    int sweep() throws InterruptedException {
        int removed = 0;
        access.tick();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            for (Bytes room : access.shard(shard).isServed() ? idle(shard) : List.<Bytes>of()) {
                removed += remove(shard, room) ? 1 : 0;
            }
        }
        access.endBatch();
        var _ = access.takeAwaited();
        return removed;
    }

    private List<Bytes> idle(int shard) {
        List<Bytes> idle = new ArrayList<>();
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
                    if (isIdle(room)) {
                        idle.add(Bytes.of(room.name()));
                    }
                }
            } finally {
                access.close();
            }
        } while (looked == SLICE_ROOMS);
        return idle;
    }

    private boolean isIdle(StreamRoom room) {
        return room.length() == 0
                && OperationRequester.isRoom(room.name())
                && settings.areOf(room)
                && room.groups() == null
                && Math.max(room.created(), access.ofWall(room.lastIdMillis())) < access.now() - settings.idleMillis()
                && audience.count(Bytes.of(room.name())) == 0;
    }

    /** Deletes a room if it is still idle. */
    private boolean remove(int shard, Bytes removed) throws InterruptedException {
        if (topics.roomReaderCount(removed) > 0) {
            return false;
        }
        access.awaitLogSpace(removed.length() + InternalRoomWriter.OVERHEAD_BYTES);
        batch.clear();
        batch.add(new StreamOperation.Delete(removed));
        access.ensureServing();
        access.begin(1L << shard);
        try {
            StreamRoom room = access.shard(shard)
                    .streams()
                    .find(name.set(removed.toArray()).address(), name.length());
            if (room == null || !isIdle(room)) {
                return false;
            }
            access.batches().applyLocked(batch);
            return true;
        } finally {
            access.commit();
        }
    }
}
