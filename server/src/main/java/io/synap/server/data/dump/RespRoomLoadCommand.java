package io.synap.server.data.dump;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.RoomLoadState;
import io.synap.engine.stream.RoomPayloadDecoder;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.OperationWriter;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.core.node.InternalRoomRegistry;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.notify.KeyspaceEventType;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.collection.CollectionAccessor;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.codec.RespPrefixedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * SLOAD: creates a room in steps, with the offsets, times and groups of its original. Confined to one event loop.
 *
 * <p>The steps fill a staging room in the same shard, and the last one renames it. Readers of the name therefore never
 * see a part of the room. START returns the staging room's epoch, which the other steps repeat, so that two loads of one
 * name cannot mix. The payloads are those of {@link io.synap.engine.stream.RoomPayloadWriter}.
 *
 * <p>A key with the room's name is kept or replaced like a room. The modes {@code KEEPROOM} and {@code REPLACEROOM}
 * ignore it, for an original that also shares its name with a key.
 *
 * <pre>
 * SLOAD room START KEEP|REPLACE created trimmedTo nextOffset lastIdMillis lastIdNumber entriesAdded
 * SLOAD room EVENTS|GROUP epoch payload [rest of the payload ...]
 * SLOAD room SETTINGS epoch eventsMax bytesMax ageMax compacted memoryBytes
 * SLOAD room FINISH epoch KEEP|REPLACE maxDeletedIdMillis maxDeletedIdNumber deadline
 * SLOAD room ABORT epoch
 * </pre>
 */
public final class RespRoomLoadCommand {

    /** The message that refuses an internal room. */
    public static final String INTERNAL_ROOM = "this room belongs to the server";

    /** The message that keeps a room which has the original's creation time, and at least its next offset. */
    public static final String SAME_ROOM = "Target key name already exists, with this creation time.";

    /** The arbitrary digits keep the names of staging rooms apart from those that users choose. */
    private static final String STAGING_SUFFIX = ":loading-5f1c9e7a:";

    /** The TTL of a staging room, which removes it if its client never returns. */
    private static final long STAGING_TTL_MILLIS = TimeUnit.HOURS.toMillis(24);

    /** Bounds how long a step locks its shard. The request then also fits the default query buffer. */
    public static final int PAYLOAD_BYTES_MAX = 60 << 20;

    private static final int ROOM = 1;
    private static final int STEP = 2;
    private static final int EPOCH = 3;
    private static final int PAYLOAD = 4;

    private enum Mode {
        KEEP,
        REPLACE,
        KEEPROOM,
        REPLACEROOM
    }

    private final ShardAccessor accessor;
    private final StorageEngine engine;
    private final InternalRoomRegistry internalRooms;
    private final StreamLimits limits;
    private final StreamService streamService;
    private final OperationBatch batch = new OperationBatch();
    private final OperationWriter writer = new OperationWriter();
    private final NativeByteString targetName = new NativeByteString();
    private final NativeByteString stagingName = new NativeByteString();
    private final NativeByteString payload = new NativeByteString();

    // The names of the current command, and their shard.
    private Bytes target = Bytes.EMPTY;
    private Bytes staging = Bytes.EMPTY;
    private int shard;

    public RespRoomLoadCommand(RespEventLoop loop, StreamLimits limits) {
        accessor = loop.access();
        engine = loop.node().engine();
        internalRooms = loop.node().internalRooms();
        this.limits = limits;
        streamService = new StreamService(accessor, limits.eventBytesMax());
    }

    public void register(RespCommandTable table) {
        table.add(StreamDescriptors.SLOAD, this::execute);
    }

    private void execute(RespCommandContext call) {
        readNames(call);
        if (!CollectionAccessor.hasLogSpace(call)) {
            return;
        }
        try {
            if (call.is(STEP, "START") && call.count() == 10) {
                call.reply().integer(start(call));
                return;
            }
            if (call.is(STEP, "SETTINGS") && call.count() == 9) {
                configure(call);
                return;
            }
            if ((call.is(STEP, "EVENTS") || call.is(STEP, "GROUP")) && call.count() > PAYLOAD) {
                addPayload(call);
            } else if (call.is(STEP, "FINISH") && call.count() == 8) {
                finish(call);
            } else if (call.is(STEP, "ABORT") && call.count() == 4) {
                abort(call);
            } else {
                throw RespCommandContext.syntaxError();
            }
            call.reply().ok();
        } finally {
            batch.clear();
            var _ = payload.reserve(0);
        }
    }

    private void readNames(RespCommandContext call) {
        byte[] name = call.checkedName(ROOM).toArray();
        call.requirePermission(PermissionDomain.STREAM, Permission.WRITE, ROOM);
        StreamLimits.checkName(name.length);
        if (accessor.database() == 0 && internalRooms.isInternal(name)) {
            throw new SynapException(ErrorCode.NO_PERMISSION, INTERNAL_ROOM);
        }
        target = Bytes.of(name);
        targetName.set(name);
        shard = HashSlots.shardOf(name);
        byte[] candidate;
        int number = 0;
        do {
            byte[] suffix = (STAGING_SUFFIX + number++).getBytes(StandardCharsets.US_ASCII);
            candidate = ByteBuffer.allocate(name.length + suffix.length)
                    .put(name)
                    .put(suffix)
                    .array();
        } while (HashSlots.shardOf(candidate) != shard);
        staging = Bytes.of(candidate);
        stagingName.set(candidate);
    }

    private long start(RespCommandContext call) {
        Mode mode = readMode(call, 3);
        runLocked(() -> {
            StreamRoom live = find(target);
            if (live != null
                    && isKept(live, mode)
                    && accessor.toWall(live.createdMillis()) == call.integer(4)
                    && live.nextOffset() >= call.integer(6)) {
                throw new RespPrefixedException(ErrorCode.KEY_EXISTS, "BUSYKEY", SAME_ROOM);
            }
            var _ = replacedRoom(call, mode);
            var _ = replacesKey(call, mode);
        });
        try (RoomPayloadDecoder decoder = newDecoder()) {
            EventId lastId = new EventId(EventId.Kind.EXPLICIT, call.integer(7), call.integer(8));
            decoder.createRoom(staging, call.integer(4), call.integer(5), call.integer(6), lastId, call.integer(9));
            addExpiry(accessor.now() + STAGING_TTL_MILLIS);
            accessor.batches().admit(batch, decoder.growthBytes());
        }
        return locked(() -> {
            StreamRoom abandoned = find(staging);
            if (abandoned == null) {
                limits.checkCanCreateRoom(engine);
            } else if (!isStaging(abandoned)) {
                throw RespCommandContext.error("the room " + staging + " is in the way; rename or delete it");
            }
            apply(abandoned);
            return Objects.requireNonNull(find(staging)).epoch();
        });
    }

    /** Decodes the payload without the shard lock, so the room is checked again afterwards. */
    private void addPayload(RespCommandContext call) {
        if (call.isAtomic()) {
            throw RespCommandContext.error("SLOAD adds no events or groups in a transaction or script");
        }
        RoomLoadState state = locked(() -> RoomLoadState.of(stagingRoom(call)));
        joinPayload(call);
        try (RoomPayloadDecoder decoder = newDecoder()) {
            if (call.is(STEP, "EVENTS")) {
                decoder.addEvents(state, payload.address(), payload.length());
            } else {
                decoder.addGroup(state, payload.address(), payload.length());
                limits.checkCanCreateGroups(engine, 1);
                StreamLimits.checkHeapCapacity(decoder.heapBytes());
            }
            accessor.batches().admit(batch, decoder.growthBytes());
        }
        runLocked(() -> {
            if (!RoomLoadState.of(stagingRoom(call)).equals(state)) {
                throw stagingRoomLost();
            }
            apply(null);
        });
    }

    private void joinPayload(RespCommandContext call) {
        long length = 0;
        for (int i = PAYLOAD; i < call.count(); i++) {
            length += call.length(i);
        }
        if (length > PAYLOAD_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.LIMIT_REACHED, "SLOAD takes at most " + (PAYLOAD_BYTES_MAX >> 20) + " MiB in one step");
        }
        long at = payload.reserve((int) length);
        for (int i = PAYLOAD; i < call.count(); i++) {
            RawMemory.copy(call.address(i), at, call.length(i));
            at += call.length(i);
        }
    }

    private void configure(RespCommandContext call) {
        runLocked(() -> {
            var _ = stagingRoom(call);
        });
        var settings = new StreamOperation.Settings(
                call.integer(4), call.integer(5), call.integer(6), call.integer(7) != 0, call.integer(8));
        if (!call.replyIfRejected(streamService.configure(stagingName, StreamOperation.Mode.UPDATE, settings))) {
            call.reply().ok();
        }
    }

    private void finish(RespCommandContext call) {
        Mode mode = readMode(call, 4);
        long maxDeletedIdMillis = call.integer(5);
        long maxDeletedIdNumber = call.integer(6);
        long deadline = call.integer(7);
        runLocked(() -> {
            StreamRoom room = stagingRoom(call);
            StreamRoom replaced = replacedRoom(call, mode);
            boolean deletesKey = replacesKey(call, mode);
            boolean losesRoom = replaced != null && isKept(replaced, Mode.KEEP);
            if (EventId.compare(maxDeletedIdMillis, maxDeletedIdNumber, room.lastIdMillis(), room.lastIdNumber()) > 0) {
                throw new SynapException(ErrorCode.LAST_ID_BELOW_DELETED);
            }
            if (deletesKey) {
                batch.add(OperationType.DELETE, 0, targetName.address(), targetName.length(), 0, 0, 0, 0);
                batch.event(KeyspaceEventType.NONE);
            }
            batch.add(new StreamOperation.SetId(
                    staging, room.lastIdMillis(), room.lastIdNumber(), -1, maxDeletedIdMillis, maxDeletedIdNumber));
            batch.event(KeyspaceEventType.NONE);
            addExpiry(deadline == 0 ? 0 : accessor.ofWall(deadline));
            batch.add(writer.begin(OperationType.ROOM_MOVE, target)
                    .putByte(accessor.database())
                    .putBytes(staging)
                    .end());
            batch.event(KeyspaceEventType.RESTORE);
            addSilently(writer.begin(OperationType.ROOM_LEFT, staging).end());
            apply(replaced);
            if (losesRoom) {
                accessor.rooms().onRoomDeleted(target.toArray());
            }
        });
    }

    private void abort(RespCommandContext call) {
        runLocked(() -> {
            var _ = stagingRoom(call);
            addSilently(writer.begin(OperationType.ROOM_DELETE, staging).end());
            apply(null);
        });
    }

    private static Mode readMode(RespCommandContext call, int index) {
        for (Mode mode : Mode.values()) {
            if (call.is(index, mode.name())) {
                return mode;
            }
        }
        throw RespCommandContext.syntaxError();
    }

    /** Returns the room that has the target name, if there is one. It must be replaceable. */
    private @Nullable StreamRoom replacedRoom(RespCommandContext call, Mode mode) {
        StreamRoom room = find(target);
        if (room != null && isKept(room, mode)) {
            throw targetExists();
        }
        if (room != null && internalRooms.contains(room.database(), room.name()) && !isUnusedPartition(room)) {
            // The client resets the offsets of the topic's consumer groups, because they can be in other shard groups.
            // A group that is hidden from it would skip events.
            call.accessFilter().permissions().requireControlOfAllClientRooms();
        }
        return room;
    }

    private boolean isKept(StreamRoom room, Mode mode) {
        return (mode == Mode.KEEP || mode == Mode.KEEPROOM)
                && !room.isExpired(accessor.now())
                && !isUnusedPartition(room);
    }

    /** Returns whether the load deletes a key with the target name. A key that already shares it with a room stays. */
    private boolean replacesKey(RespCommandContext call, Mode mode) {
        StreamRoom room = find(target);
        if (mode == Mode.KEEPROOM
                || mode == Mode.REPLACEROOM
                || (room != null && !room.isExpired(accessor.now()))
                || !accessor.rooms().hasVisibleKey(accessor.shard(shard), targetName.address(), targetName.length())) {
            return false;
        }
        if (mode == Mode.KEEP) {
            throw targetExists();
        }
        call.requirePermission(PermissionDomain.KV, Permission.WRITE, ROOM);
        return true;
    }

    private static SynapException targetExists() {
        return new RespPrefixedException(ErrorCode.KEY_EXISTS, "BUSYKEY", "Target key name already exists.");
    }

    /** A room with the staging name belongs to a user if it has no TTL. */
    private static boolean isStaging(StreamRoom room) {
        return room.expiresAt() != 0;
    }

    /** A topic creates its partitions empty, so they exist before they can be loaded. */
    private boolean isUnusedPartition(StreamRoom room) {
        RoomConsumerGroups groups = room.groups();
        return room.entriesAdded() == 0
                && (groups == null || groups.size() == 0)
                && internalRooms.contains(room.database(), room.name());
    }

    private StreamRoom stagingRoom(RespCommandContext call) {
        StreamRoom room = find(staging);
        if (room == null || !isStaging(room) || room.epoch() != call.integer(EPOCH) || room.isExpired(accessor.now())) {
            throw stagingRoomLost();
        }
        return room;
    }

    private SynapException stagingRoomLost() {
        return RespCommandContext.error("the staging room " + staging + " was removed or changed by another client");
    }

    private @Nullable StreamRoom find(Bytes name) {
        return accessor.shard(shard)
                .streams()
                .roomIndex()
                .of(accessor.database())
                .find(name);
    }

    private RoomPayloadDecoder newDecoder() {
        var decoderLimits = new RoomPayloadDecoder.Limits(
                limits.eventBytesMax(),
                SharedGroupService.NAME_BYTES_MAX,
                limits.groups().consumersMax(),
                limits.groups().pendingMax());
        return new RoomPayloadDecoder(decoderLimits, accessor.now(), accessor::ofWall, this::addSilently);
    }

    /** Sets the staging room's deadline, or removes it for 0. */
    private void addExpiry(long deadline) {
        int flags = deadline == 0 ? 0 : OperationFlags.HAS_DEADLINE;
        addSilently(writer.begin(
                        OperationType.ROOM_EXPIRE,
                        flags,
                        stagingName.address(),
                        stagingName.length(),
                        deadline,
                        /* argument= */ 0)
                .end());
    }

    /** Adds an operation that causes no keyspace notification. */
    private void addSilently(long operation) {
        batch.add(operation);
        batch.event(KeyspaceEventType.NONE);
    }

    private void apply(@Nullable StreamRoom replaced) {
        accessor.requireCanLogWrite();
        accessor.batches().applyLocked(batch, replaced);
    }

    private void runLocked(Runnable work) {
        accessor.begin(1L << shard);
        try {
            work.run();
        } finally {
            accessor.commit();
        }
    }

    private <T> T locked(Supplier<T> work) {
        accessor.begin(1L << shard);
        try {
            return work.get();
        } finally {
            accessor.commit();
        }
    }
}
