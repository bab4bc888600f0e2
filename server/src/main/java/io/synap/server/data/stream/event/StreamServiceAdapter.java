package io.synap.server.data.stream.event;

import static io.synap.server.core.dispatch.OperationOutcomes.checked;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.StreamOperation.Mode;
import io.synap.protocol.oplog.StreamOperation.Settings;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.dispatch.NamespaceAuthorizer;
import io.synap.server.core.dispatch.WalFullException;
import io.synap.server.core.node.InternalRoomRegistry;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.security.Namespace;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.core.value.RequestParameters;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.data.topic.TopicService;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the stream service for HTTP and WebSocket handlers. Calls apply to the current room, whose name is in
 * {@link #room}, and rejections become exceptions. Confined to one event loop.
 */
public final class StreamServiceAdapter {
    /** The log space to allow for the arguments of a configure or trim operation. */
    private static final int FIXED_OPERATION_BYTES = 64;

    private static final int LOG_OVERHEAD_BYTES = EncodedOperation.PREFIX_BYTES_MAX + 64;

    /** The policy for a client that may read a partition only through a grant on its topic: events, but no presence. */
    private static final NamespaceAuthorizer.NamespacePolicy PARTITION_POLICY =
            new NamespaceAuthorizer.NamespacePolicy(Namespace.Presence.OFF, null, null);

    public final NativeByteString room = new NativeByteString();

    private final StreamService streamService;
    private final TopicService topics;
    private final StreamLimits streamLimits;
    private final CommandLimits limits;
    private final StorageEngine engine;
    private final EventJsonWriter json = new EventJsonWriter();
    private final StreamEventCopyBuffer batch;
    private final NativeByteString scratchName = new NativeByteString();

    /**
     * Creates the adapter.
     *
     * @param topics used to delete a room together with the exclusive (Kafka-style) consumer groups that read it
     */
    public StreamServiceAdapter(
            StreamService streamService,
            TopicService topics,
            StreamLimits streamLimits,
            CommandLimits limits,
            StorageEngine engine) {
        this.streamService = streamService;
        this.batch = new StreamEventCopyBuffer(streamService.access());
        this.topics = topics;
        this.streamLimits = streamLimits;
        this.limits = limits;
        this.engine = engine;
    }

    public StreamService streamService() {
        return streamService;
    }

    public ShardAccessor access() {
        return streamService.access();
    }

    public StorageEngine engine() {
        return engine;
    }

    public EventJsonWriter json() {
        return json;
    }

    /**
     * Returns the current room's statistics.
     *
     * @throws SynapException ROOM_NOT_FOUND
     */
    public RoomStatsSnapshot roomStats() {
        return withRoom(lockedRoom -> RoomStatsSnapshot.of(lockedRoom, access()));
    }

    /** The events that were read last; the caller clears the batch after it has written them. */
    StreamEventCopyBuffer batch() {
        return batch;
    }

    /** Reads and authorizes the command's room name, and makes it the current room. */
    public void selectRoom(CommandCall call) {
        call.key(room, StreamDescriptors.ROOM.name());
        checkNameLength();
        call.setMetricSubject(room);
    }

    /**
     * Like {@link #selectRoom}, for a read that a subscribe hook or a topic grant can also allow. Returns the policy
     * that applies.
     */
    public NamespaceAuthorizer.NamespacePolicy selectRoomToRead(CommandCall call) {
        call.name(0, room, StreamDescriptors.ROOM.name());
        checkNameLength();
        NamespaceAuthorizer.NamespacePolicy policy =
                isGrantedByTopic(call) ? PARTITION_POLICY : call.authorizer().authorizeRead(call, room);
        call.setMetricSubject(room);
        return policy;
    }

    /** Whether the client has no grant on the room, but may read the topic of which it is a partition. */
    private boolean isGrantedByTopic(CommandCall call) {
        // unguarded() checks the granted permissions alone, without the rules of namespaces.
        if (call.accessFilter().unguarded().contains(room)) {
            return false;
        }
        byte[] name = room.toArray();
        if (TopicPartitioner.partitionOfRoom(name) < 0
                || !call.accessFilter().contains(scratchName.set(TopicPartitioner.topicOfRoom(name)))) {
            return false;
        }
        // Require that this node serves the partition's shard, because other shard groups may not know the topic.
        access().requireShardsServed(1L << HashSlots.shardOf(name));
        // Records the topic for the renewal of the token.
        call.accessFilter().require(scratchName);
        return access().isPartitionRoom(name);
    }

    /**
     * Like {@link #selectRoom}, for a publish. Returns the payload as approved by
     * {@link NamespaceAuthorizer#authorizePublish}.
     *
     * @param isBatch tests whether a payload holds several events
     */
    public JsonObjectReader selectRoomToPublish(CommandCall call, Predicate<JsonObjectReader> isBatch) {
        call.name(0, room, StreamDescriptors.ROOM.name());
        checkNameLength();
        JsonObjectReader payload = call.authorizer().authorizePublish(call, room, isBatch);
        call.setMetricSubject(room);
        return payload;
    }

    private void checkNameLength() {
        if (room.length() > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.KEY_TOO_LARGE, "the room's name exceeds " + EncodedOperation.KEY_BYTES_MAX + " bytes");
        }
    }

    /** The maximum number of items of a page, from the argument {@code limit}. */
    public int pageLimit(RequestParameters arguments) {
        return ListPagination.limit(arguments, limits);
    }

    public int pageLimit(RequestParameters arguments, int defaultLimit) {
        return ListPagination.limit(arguments, defaultLimit, limits);
    }

    /** Maximum number of events in one request. */
    public int batchMax() {
        return Math.min(limits.batchMax(), StreamService.BATCH_MAX);
    }

    /** Creates the room or changes its settings; returns whether it was created. */
    public boolean configure(Mode mode, Settings settings) {
        requireLogCapacity(FIXED_OPERATION_BYTES);
        if (mode != Mode.UPDATE && !exists()) {
            streamLimits.checkCanCreateRoom(engine);
        }
        return checked(streamService.configure(room, mode, settings)).number() == 1;
    }

    /** Deletes the room and the exclusive groups that read it. */
    public void delete(boolean force) {
        Bytes name = Bytes.of(room);
        access().requireUnreservedRoom(name);
        if (!force && access().isInternalRoom(name.toArray())) {
            throw InternalRoomRegistry.forceRequiredError("room");
        }
        requireLogCapacity(TopicService.bytesMax(topics.roomConsumerGroupCount(name)));
        if (!topics.deleteRoom(name)) {
            throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
        }
    }

    /**
     * Checks that the log has capacity for an operation of this size plus the room's name.
     *
     * @throws WalFullException if not; the command is then retried later
     */
    public void requireLogCapacity(long bytes) {
        if (!access().hasLogSpace(bytes + room.length() + LOG_OVERHEAD_BYTES)) {
            throw new WalFullException();
        }
    }

    public boolean exists() {
        boolean found = streamService.lockAndFindRoom(room) != null;
        streamService.unlock();
        return found;
    }

    public interface RoomReader<T extends @Nullable Object> {
        T read(StreamRoom lockedRoom);
    }

    /**
     * Reads the room's state while its shard is locked.
     *
     * @throws SynapException ROOM_NOT_FOUND
     */
    public <T extends @Nullable Object> T withRoom(RoomReader<T> reader) {
        StreamRoom lockedRoom = streamService.lockAndFindRoom(room);
        try {
            if (lockedRoom == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            return reader.read(lockedRoom);
        } finally {
            streamService.unlock();
        }
    }

    /**
     * Reads events between two offsets, inclusive, into {@link #batch}. With {@code reverse}, the first offset is the
     * greater one.
     *
     * @param expectedEpoch the expected epoch of the room; nothing is read if the room was deleted or recreated
     * @return the offset at which the next read continues; -1 when there are no more events
     */
    long readRangeIntoBatch(
            byte[] name,
            long expectedEpoch,
            boolean reverse,
            long firstOffset,
            long lastOffset,
            int countMax,
            int bytesMax) {
        @Nullable StreamRoom lockedRoom = streamService.lockAndFindRoom(scratchName.set(name));
        try {
            batch.begin(access().lockedShard().streams(), countMax, bytesMax);
            if (lockedRoom == null || lockedRoom.epoch() != expectedEpoch) {
                return -1;
            }
            return access().historyReader()
                    .readSlice(lockedRoom, reverse, firstOffset, lastOffset, countMax, bytesMax, batch);
        } finally {
            streamService.unlock();
        }
    }

    /**
     * Reads the event with this offset into {@link #batch}.
     *
     * @throws SynapException ROOM_NOT_FOUND or EVENT_NOT_FOUND
     */
    RoomIdentity readEventIntoBatch(long offset) {
        return withRoom(lockedRoom -> {
            long event = lockedRoom.event(offset);
            if (event == 0) {
                throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
            }
            batch.begin(access().lockedShard().streams(), 1, 0);
            // If the event was moved to disk, withFields supplies a loaded copy.
            batch.value(access().historyReader().readEventWithFields(lockedRoom, event));
            return RoomIdentity.of(lockedRoom);
        });
    }

    /** Removes the oldest events and returns how many. */
    public long trim(Trim trim) {
        requireLogCapacity(FIXED_OPERATION_BYTES);
        return checked(streamService.trim(room, trim)).number();
    }
}
