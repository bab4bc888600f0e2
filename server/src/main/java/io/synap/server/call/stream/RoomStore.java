package io.synap.server.call.stream;

import io.synap.engine.Engine;
import io.synap.engine.family.Outcome;
import io.synap.engine.stream.Room;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.StreamOperation.Mode;
import io.synap.protocol.operation.StreamOperation.Settings;
import io.synap.protocol.operation.StreamOperation.Trim;
import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandCall;
import io.synap.server.call.Door;
import io.synap.server.call.ListPage;
import io.synap.server.call.LogFull;
import io.synap.server.node.Access;
import io.synap.server.node.ServerRooms;
import io.synap.server.stream.EventBatch;
import io.synap.server.stream.StreamCommands;
import io.synap.server.stream.StreamLimits;
import io.synap.server.topic.TopicCommands;
import io.synap.server.value.Fields;
import io.synap.server.value.NativeText;
import io.synap.server.value.Parameters;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the stream service for HTTP and WebSocket: calls apply to the room that {@link #room} names, and throw errors.
 * Confined to one event loop.
 */
final class RoomStore {
    private static final int OVERHEAD_BYTES = EncodedOperation.PREFIX_BYTES_MAX + 64;

    final NativeText room = new NativeText();

    private final StreamCommands commands;
    private final TopicCommands topics;
    private final StreamLimits bounds;
    private final CallLimits limits;
    private final Engine engine;
    private final EventJson json = new EventJson();
    private final EventBatch batch;
    private final NativeText other = new NativeText();

    /** @param topics deletes exclusive groups with their room */
    RoomStore(StreamCommands commands, TopicCommands topics, StreamLimits bounds, CallLimits limits, Engine engine) {
        this.commands = commands;
        this.batch = new EventBatch(commands.access());
        this.topics = topics;
        this.bounds = bounds;
        this.limits = limits;
        this.engine = engine;
    }

    StreamCommands commands() {
        return commands;
    }

    Access access() {
        return commands.access();
    }

    Engine engine() {
        return engine;
    }

    EventJson json() {
        return json;
    }

    /** @throws SynapException ROOM_NOT_FOUND */
    RoomFacts facts() {
        return with(present -> RoomFacts.of(present, access()));
    }

    /** The events that were read last; the caller clears the batch after it has written them. */
    EventBatch batch() {
        return batch;
    }

    /** Sets the room that a command names. */
    void room(CommandCall call) {
        call.key(room, "room", "name", "key");
        check();
        call.about(room);
    }

    /** As {@link #room(CommandCall)}, for a command that a subscribe hook can allow. */
    Door.Terms roomToRead(CommandCall call) {
        call.name(0, room, "room", "name", "key");
        check();
        Door.Terms terms = call.door().read(call, room);
        call.about(room);
        return terms;
    }

    /** As {@link #room(CommandCall)}; returns the payload, see {@link Door#publish}. */
    Fields roomToPublish(CommandCall call, Predicate<Fields> isBatch) {
        call.name(0, room, "room", "name", "key");
        check();
        Fields payload = call.door().publish(call, room, isBatch);
        call.about(room);
        return payload;
    }

    private void check() {
        if (room.length() > EncodedOperation.KEY_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.KEY_TOO_LARGE, "the room's name exceeds " + EncodedOperation.KEY_BYTES_MAX + " bytes");
        }
    }

    /** The maximum number of items of a page, from the argument {@code limit}. */
    int limit(Parameters arguments) {
        return ListPage.limit(arguments, limits);
    }

    int limit(Parameters arguments, int defaultLimit) {
        return ListPage.limit(arguments, defaultLimit, limits);
    }

    /** How long a command waits for events, from the argument {@code wait_ms}. */
    static long waitMillis(Parameters arguments) {
        long wait = arguments.integer("wait_ms", 0);
        if (wait < 0) {
            throw Fields.invalid("'wait_ms' is negative");
        }
        return wait;
    }

    /** Maximum number of events in one request. */
    int batchMax() {
        return Math.min(limits.batchMax(), StreamCommands.BATCH_MAX);
    }

    /** Creates the room or changes its settings; returns whether it was created. */
    boolean configure(Mode mode, Settings settings) {
        room(64);
        if (mode != Mode.UPDATE && !exists()) {
            bounds.ensureRoom(engine);
        }
        return checked(commands.configure(room, mode, settings)).number() == 1;
    }

    /** Deletes the room and the exclusive groups that read it. */
    void delete(boolean force) {
        Bytes name = Bytes.of(room);
        access().ensureWritable(name);
        if (!force && access().isInternalRoom(name.toArray())) {
            throw ServerRooms.needsForce("room");
        }
        room(TopicCommands.bytesMax(topics.roomReaderCount(name)));
        if (!topics.deleteRoom(name)) {
            throw new SynapException(ErrorCode.ROOM_NOT_FOUND);
        }
    }

    /**
     * Checks that the log has capacity for an operation of this size, without the room's name.
     *
     * @throws LogFull to repeat the command when it has
     */
    void room(long bytes) {
        if (!access().hasLogSpace(bytes + room.length() + OVERHEAD_BYTES)) {
            throw new LogFull();
        }
    }

    static Outcome checked(Outcome outcome) {
        ErrorCode rejection = outcome.rejection();
        if (rejection != null) {
            throw new SynapException(rejection);
        }
        return outcome;
    }

    boolean exists() {
        boolean found = commands.open(room) != null;
        commands.close();
        return found;
    }

    interface RoomUse<T extends @Nullable Object> {
        T use(Room open);
    }

    /**
     * Reads the room's state while its shard is locked.
     *
     * @throws SynapException ROOM_NOT_FOUND
     */
    <T extends @Nullable Object> T with(RoomUse<T> use) {
        Room open = commands.open(room);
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
        @Nullable Room open = commands.open(other.set(name));
        try {
            batch.begin(access().openShard().streams(), most, bytesMost);
            if (open == null || open.epoch() != epoch) {
                return -1;
            }
            return back
                    ? open.readBack(first, last, most, bytesMost, batch)
                    : open.read(first, last, most, bytesMost, batch);
        } finally {
            commands.close();
        }
    }

    /**
     * Reads the event with this offset into {@link #batch}.
     *
     * @throws SynapException ROOM_NOT_FOUND or EVENT_NOT_FOUND
     */
    RoomLabel readOne(long offset) {
        return with(open -> {
            long event = open.event(offset);
            if (event == 0) {
                throw new SynapException(ErrorCode.EVENT_NOT_FOUND);
            }
            batch.begin(access().openShard().streams(), 1, 0);
            batch.value(event);
            return RoomLabel.of(open);
        });
    }

    /** Removes the oldest events and returns how many. */
    long trim(Trim trim) {
        room(64);
        return checked(commands.trim(room, trim)).number();
    }
}
