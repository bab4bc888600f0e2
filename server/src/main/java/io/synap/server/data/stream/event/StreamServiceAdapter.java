package io.synap.server.data.stream.event;

import static io.synap.server.core.dispatch.OperationOutcomes.checked;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.StreamOperation.Mode;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.protocol.operation.StreamOperation.Trim;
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
 * Adapts the stream service for HTTP and WebSocket: calls apply to the room that {@link #room} names, and throw errors.
 * Confined to one event loop.
 */
public final class StreamServiceAdapter {
    private static final int OVERHEAD_BYTES = EncodedOperation.PREFIX_BYTES_MAX + 64;

    /** A grant on a topic shows the events of its partitions, but not their presence. */
    private static final NamespaceAuthorizer.NamespacePolicy PARTITION =
            new NamespaceAuthorizer.NamespacePolicy(Namespace.Presence.OFF, null, null);

    public final NativeByteString room = new NativeByteString();

    private final StreamService commands;
    private final TopicService topics;
    private final StreamLimits bounds;
    private final CommandLimits limits;
    private final StorageEngine engine;
    private final EventJsonWriter json = new EventJsonWriter();
    private final StreamEventCopyBuffer batch;
    private final NativeByteString other = new NativeByteString();

    /** @param topics deletes exclusive groups with their room */
    public StreamServiceAdapter(
            StreamService commands,
            TopicService topics,
            StreamLimits bounds,
            CommandLimits limits,
            StorageEngine engine) {
        this.commands = commands;
        this.batch = new StreamEventCopyBuffer(commands.access());
        this.topics = topics;
        this.bounds = bounds;
        this.limits = limits;
        this.engine = engine;
    }

    public StreamService commands() {
        return commands;
    }

    public ShardAccessor access() {
        return commands.access();
    }

    public StorageEngine engine() {
        return engine;
    }

    public EventJsonWriter json() {
        return json;
    }

    /** @throws SynapException ROOM_NOT_FOUND */
    public RoomStatsSnapshot snapshot() {
        return with(present -> RoomStatsSnapshot.of(present, access()));
    }

    /** The events that were read last; the caller clears the batch after it has written them. */
    StreamEventCopyBuffer batch() {
        return batch;
    }

    /** Sets the room that a command names. */
    public void room(CommandCall call) {
        call.key(room, StreamDescriptors.ROOM.name(), "name", StreamDescriptors.KEY.name());
        check();
        call.setMetricSubject(room);
    }

    /** As {@link #room(CommandCall)}, for a command that a subscribe hook can allow. */
    public NamespaceAuthorizer.NamespacePolicy roomToRead(CommandCall call) {
        call.name(0, room, StreamDescriptors.ROOM.name(), "name", StreamDescriptors.KEY.name());
        check();
        NamespaceAuthorizer.NamespacePolicy terms =
                isGrantedByTopic(call) ? PARTITION : call.authorizer().read(call, room);
        call.setMetricSubject(room);
        return terms;
    }

    /** Whether the client has no grant on the room, but may read the topic of which it is a partition. */
    private boolean isGrantedByTopic(CommandCall call) {
        if (call.allowed().unguarded().contains(room)) {
            return false;
        }
        byte[] name = room.toArray();
        if (TopicPartitioner.partitionOfRoom(name) < 0
                || !call.allowed().contains(other.set(TopicPartitioner.topicOfRoom(name)))) {
            return false;
        }
        // Only the shard group of a partition is sure to know its topic.
        access().ensureServed(1L << HashSlots.shardOf(name));
        return access().isPartitionRoom(name);
    }

    /** As {@link #room(CommandCall)}; returns the payload, see {@link NamespaceAuthorizer#publish}. */
    public JsonObjectReader roomToPublish(CommandCall call, Predicate<JsonObjectReader> isBatch) {
        call.name(0, room, StreamDescriptors.ROOM.name(), "name", StreamDescriptors.KEY.name());
        check();
        JsonObjectReader payload = call.authorizer().publish(call, room, isBatch);
        call.setMetricSubject(room);
        return payload;
    }

    private void check() {
        if (room.length() > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.KEY_TOO_LARGE, "the room's name exceeds " + EncodedOperation.KEY_BYTES_MAX + " bytes");
        }
    }

    /** The maximum number of items of a page, from the argument {@code limit}. */
    public int limit(RequestParameters arguments) {
        return ListPagination.limit(arguments, limits);
    }

    public int limit(RequestParameters arguments, int defaultLimit) {
        return ListPagination.limit(arguments, defaultLimit, limits);
    }

    /** Maximum number of events in one request. */
    public int batchMax() {
        return Math.min(limits.batchMax(), StreamService.BATCH_MAX);
    }

    /** Creates the room or changes its settings; returns whether it was created. */
    public boolean configure(Mode mode, Settings settings) {
        requireLogCapacity(64);
        if (mode != Mode.UPDATE && !exists()) {
            bounds.ensureRoom(engine);
        }
        return checked(commands.configure(room, mode, settings)).number() == 1;
    }

    /** Deletes the room and the exclusive groups that read it. */
    public void delete(boolean force) {
        Bytes name = Bytes.of(room);
        access().ensureWritable(name);
        if (!force && access().isInternalRoom(name.toArray())) {
            throw InternalRoomRegistry.needsForce("room");
        }
        requireLogCapacity(TopicService.bytesMax(topics.roomReaderCount(name)));
        if (!topics.deleteRoom(name)) {
            throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
        }
    }

    /**
     * Checks that the log has capacity for an operation of this size, without the room's name.
     *
     * @throws WalFullException to repeat the command when it has
     */
    public void requireLogCapacity(long bytes) {
        if (!access().hasLogSpace(bytes + room.length() + OVERHEAD_BYTES)) {
            throw new WalFullException();
        }
    }

    public boolean exists() {
        boolean found = commands.open(room) != null;
        commands.close();
        return found;
    }

    public interface RoomUse<T extends @Nullable Object> {
        T use(StreamRoom open);
    }

    /**
     * Reads the room's state while its shard is locked.
     *
     * @throws SynapException ROOM_NOT_FOUND
     */
    public <T extends @Nullable Object> T with(RoomUse<T> use) {
        StreamRoom open = commands.open(room);
        try {
            if (open == null) {
                throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
            }
            return use.use(open);
        } finally {
            commands.close();
        }
    }

    /**
     * Reads events between two offsets, inclusive, into {@link #batch}. For {@code back}, the first offset is the greater one.
     *
     * @param epoch of the room; a room that was deleted and created again has another one
     * @return the offset at which the next read continues; -1 when there are no more events
     */
    long read(byte[] name, long epoch, boolean back, long first, long last, int most, int bytesMost) {
        @Nullable StreamRoom open = commands.open(other.set(name));
        try {
            batch.begin(access().openShard().streams(), most, bytesMost);
            if (open == null || open.epoch() != epoch) {
                return -1;
            }
            return access().historyReader().readSlice(open, back, first, last, most, bytesMost, batch);
        } finally {
            commands.close();
        }
    }

    /**
     * Reads the event with this offset into {@link #batch}.
     *
     * @throws SynapException ROOM_NOT_FOUND or EVENT_NOT_FOUND
     */
    RoomIdentity readOne(long offset) {
        return with(open -> {
            long event = open.event(offset);
            if (event == 0) {
                throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
            }
            batch.begin(access().openShard().streams(), 1, 0);
            batch.value(access().historyReader().withFields(open, event));
            return RoomIdentity.of(open);
        });
    }

    /** Removes the oldest events and returns how many. */
    public long trim(Trim trim) {
        requireLogCapacity(64);
        return checked(commands.trim(room, trim)).number();
    }
}
