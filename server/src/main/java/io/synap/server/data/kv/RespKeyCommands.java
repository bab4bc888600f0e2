package io.synap.server.data.kv;

import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.RoomTable;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.data.kv.KeyMoveService.Kind;
import io.synap.server.data.kv.KeyMoveService.MoveRequest;
import io.synap.server.data.kv.KvService.MoveResult;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandEntry;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.ResumableCommand;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.function.Consumer;

/**
 * The Redis commands on keys and their TTLs. A room (a stream) counts as a key unless a key has the same name, but has
 * permissions of its own. Confined to one event loop.
 */
final class RespKeyCommands {
    private final KvService kv;
    private final StreamLimits streamLimits;

    RespKeyCommands(KvService kv, StreamLimits streamLimits) {
        this.kv = kv;
        this.streamLimits = streamLimits;
    }

    void register(RespCommandTable table) {
        table.add(KeyDescriptors.DEL, this::delete);
        table.add(KeyDescriptors.UNLINK, this::delete);
        table.add(KeyDescriptors.EXISTS, call -> countPresent(call, /* touches= */ false));
        table.add(KeyDescriptors.TOUCH, call -> countPresent(call, /* touches= */ true));
        table.add(KeyDescriptors.KEY_TYPE, call -> call.reply().simple(RespKeyReader.type(call, 1)));
        table.add(KeyDescriptors.KEY_RENAME, call -> rename(call, /* onlyIfAbsent= */ false));
        table.add(KeyDescriptors.KEY_RENAMENX, call -> rename(call, /* onlyIfAbsent= */ true));
        table.add(KeyDescriptors.KEY_COPY, this::copy);
        table.add(
                KeyDescriptors.MOVE,
                call -> copyOrMove(call, Kind.MOVE, 1, RespKeyArguments.database(call.int32(2)), /* replace= */ false));
        table.add(KeyDescriptors.EXPIRE, call -> expire(call, ExpiryOption.EX));
        table.add(KeyDescriptors.PEXPIRE, call -> expire(call, ExpiryOption.PX));
        table.add(KeyDescriptors.EXPIREAT, call -> expire(call, ExpiryOption.EXAT));
        table.add(KeyDescriptors.PEXPIREAT, call -> expire(call, ExpiryOption.PXAT));
        table.add(KeyDescriptors.EXPIRETIME, call -> replyTtlOrExpireTime(call, /* remaining= */ false, 1000));
        table.add(KeyDescriptors.PEXPIRETIME, call -> replyTtlOrExpireTime(call, /* remaining= */ false, 1));
        table.add(KeyDescriptors.TTL, call -> replyTtlOrExpireTime(call, /* remaining= */ true, 1000));
        table.add(KeyDescriptors.PTTL, call -> replyTtlOrExpireTime(call, /* remaining= */ true, 1));
        table.add(
                KeyDescriptors.PERSIST,
                call -> call.reply().integer(kv.persist(call.checkedName(1)).applied()));
    }

    /** DEL and UNLINK. A name that is not a key deletes the room of that name. */
    private void delete(RespCommandContext call) {
        int keyCount = call.count() - 1;
        if (keyCount == 1) {
            boolean removed = deleteKeyAt(call, 1);
            if (!removed) {
                checkPermissionIfRoom(call, 1);
            }
            call.reply().integer(removed);
        } else {
            deleteAtomically(call, keyCount);
        }
    }

    private boolean deleteKeyAt(RespCommandContext call, int keyIndex) {
        return kv.delete(call.checkedName(keyIndex), 0, 0, ShardAccessor.noSink())
                .applied();
    }

    private void deleteAtomically(RespCommandContext call, int keyCount) {
        ShardAccessor accessor = call.access();
        accessor.begin(call.shardMaskOf(1, keyCount));
        try {
            checkMayDeleteRooms(call);
            accessor.batches().requireRecordCapacity(keyCount, RespCommandEntry.logBytes(call.arguments()));
            // Deleting a room also involves its exclusive consumer groups, so lock their shards before the first write.
            // A transaction or script has already done so.
            if (!call.loop().atomicExecutor().isExecuting()
                    && !accessor.transaction().hasWritten()) {
                accessor.rooms().lockExclusiveGroupShards();
            }
            int removed = 0;
            for (int keyIndex = 1; keyIndex <= keyCount; keyIndex++) {
                removed += deleteKeyAt(call, keyIndex) ? 1 : 0;
            }
            call.reply().integer(removed);
        } finally {
            accessor.commit();
        }
    }

    /** Checks that the client may delete the rooms among the keys, before anything is deleted. */
    private static void checkMayDeleteRooms(RespCommandContext call) {
        boolean mayRemoveRooms =
                call.accessFilter().permissions().allowsAll(PermissionDomain.STREAM, Permission.CONFIGURE);
        // Examine each shard only once for rooms that need a check, and skip the keys of shards without any. Bit i of
        // these masks is shard i.
        long examinedShards = 0;
        long shardsWithRooms = 0;
        for (int i = 1; i < call.count(); i++) {
            long key = call.checkedKeyAddress(i);
            if (examinedShards == -1L && shardsWithRooms == 0) {
                continue;
            }
            int shard = HashSlots.shardOf(key, call.length(i));
            if ((examinedShards >>> shard & 1) == 0) {
                examinedShards |= 1L << shard;
                RoomTable rooms = call.loop()
                        .node()
                        .engine()
                        .shard(shard)
                        .streams()
                        .roomIndex()
                        .of(call.access().database());
                // A client that may delete any room still needs a check for marked rooms: internal rooms and topic
                // partitions.
                shardsWithRooms |=
                        (mayRemoveRooms ? rooms.marked().iterator().hasNext() : rooms.count() > 0) ? 1L << shard : 0;
            }
            if ((shardsWithRooms >>> shard & 1) != 0) {
                checkPermissionIfRoom(call, i);
            }
        }
    }

    /** @throws SynapException NO_PERMISSION if only a room has the name, and the client may not remove it as a key */
    private static void checkPermissionIfRoom(RespCommandContext call, int index) {
        ShardAccessor accessor = call.access();
        StreamRoom room = accessor.openRoom(call.checkedKeyAddress(index), call.length(index));
        try {
            if (room != null
                    && accessor.lockedShard().peek(call.checkedKeyAddress(index), call.length(index), accessor.now())
                            == 0) {
                accessor.rooms().requireRoomPermission(Permission.CONFIGURE, room.database(), room.name());
            }
        } finally {
            accessor.close();
        }
    }

    private static void countPresent(RespCommandContext call, boolean touches) {
        int keyCount = call.count() - 1;
        if (keyCount == 1) {
            call.reply().integer(RespKeyReader.exists(call, 1, touches));
        } else {
            countAtomically(call, keyCount, touches);
        }
    }

    private static void countAtomically(RespCommandContext call, int keyCount, boolean touches) {
        call.access().begin(call.shardMaskOf(1, keyCount));
        try {
            int present = 0;
            for (int keyIndex = 1; keyIndex <= keyCount; keyIndex++) {
                present += RespKeyReader.exists(call, keyIndex, touches) ? 1 : 0;
            }
            call.reply().integer(present);
        } finally {
            call.access().commit(/* onlyReadKeys= */ true);
        }
    }

    private void rename(RespCommandContext call, boolean onlyIfAbsent) {
        MoveRequest moveRequest = new MoveRequest(
                Kind.RENAME,
                call.checkedName(1),
                call.checkedName(2),
                call.access().database(),
                !onlyIfAbsent);
        executeMove(call, moveRequest, result -> replyRenamed(call, result, onlyIfAbsent));
    }

    private static void replyRenamed(RespCommandContext call, MoveResult result, boolean onlyIfAbsent) {
        if (result == MoveResult.SOURCE_ABSENT) {
            throw new SynapException(ErrorCode.KEY_NOT_FOUND);
        }
        if (onlyIfAbsent) {
            call.reply().integer(result == MoveResult.DONE);
        } else {
            call.reply().ok();
        }
    }

    private void copy(RespCommandContext call) {
        boolean replace = false;
        int database = call.access().database();
        for (int i = 3; i < call.count(); i++) {
            if (call.is(i, "REPLACE")) {
                replace = true;
            } else if (call.is(i, "DB") && i + 1 < call.count()) {
                database = RespKeyArguments.database(call.int32(++i));
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        copyOrMove(call, Kind.COPY, 2, database, replace);
    }

    private void copyOrMove(RespCommandContext call, Kind kind, int targetArgument, int database, boolean replace) {
        if (call.argumentsEqual(1, targetArgument) && database == call.access().database()) {
            throw RespCommandContext.error("source and destination objects are the same");
        }
        if (kind == Kind.COPY) {
            ensureRoomCanBeCopied(call);
        }
        MoveRequest moveRequest =
                new MoveRequest(kind, call.checkedName(1), call.checkedName(targetArgument), database, replace);
        executeMove(call, moveRequest, result -> call.reply().integer(result == MoveResult.DONE));
    }

    private void ensureRoomCanBeCopied(RespCommandContext call) {
        StreamRoom room = call.access().openRoom(call.checkedKeyAddress(1), call.length(1));
        RoomConsumerGroups groups = room == null ? null : room.groups();
        int groupCount = groups == null ? 0 : groups.size();
        call.access().close();
        if (room != null) {
            streamLimits.checkCanCreateRoom(call.loop().node().engine());
            streamLimits.checkCanCreateGroups(call.loop().node().engine(), groupCount);
        }
    }

    /**
     * Runs a rename, copy or move. A large collection is first copied in time slices (staged). If the log is full, the
     * command is retried later.
     */
    private void executeMove(RespCommandContext call, MoveRequest moveRequest, Consumer<MoveResult> reply) {
        KeyMoveService moveService = kv.moves();
        KeyMoveService.StagedMove staged = moveService.beginStagingIfLarge(moveRequest);
        if (staged == null) {
            if (call.ensureLogSpaceOrPostpone(moveService.estimateLogBytes(moveRequest))) {
                reply.accept(moveService.execute(moveRequest));
            }
            return;
        }
        call.runResumable(new ResumableCommand() {
            @Override
            public boolean step(RespCommandContext request) {
                boolean isReadyToApply = staged.stageNextChunk()
                        && request.ensureLogSpaceOrPostpone(moveService.estimateLogBytes(moveRequest));
                if (isReadyToApply) {
                    reply.accept(staged.execute());
                }
                return isReadyToApply;
            }

            @Override
            public boolean isRetryable() {
                return true;
            }

            @Override
            public void close() {
                staged.close();
            }
        });
    }

    private void expire(RespCommandContext call, ExpiryOption unit) {
        int conditions = parseExpireConditions(call);
        long deadline = unit.deadlineAllowingPast(call, 2);
        call.reply()
                .integer(kv.expire(call.checkedName(1), deadline, conditions).number());
    }

    private static int parseExpireConditions(RespCommandContext call) {
        int conditions = 0;
        for (int i = 3; i < call.count(); i++) {
            if (call.is(i, "NX")) {
                conditions |= OperationFlags.IF_ABSENT;
            } else if (call.is(i, "XX")) {
                conditions |= OperationFlags.IF_PRESENT;
            } else if (call.is(i, "GT")) {
                conditions |= OperationFlags.IF_LATER;
            } else if (call.is(i, "LT")) {
                conditions |= OperationFlags.IF_EARLIER;
            } else {
                throw RespCommandContext.error("Unsupported option " + call.text(i));
            }
        }
        boolean hasNx = (conditions & OperationFlags.IF_ABSENT) != 0;
        if (hasNx && conditions != OperationFlags.IF_ABSENT) {
            throw RespCommandContext.error("NX and XX, GT or LT options at the same time are not compatible");
        }
        int gtAndLt = OperationFlags.IF_LATER | OperationFlags.IF_EARLIER;
        if ((conditions & gtAndLt) == gtAndLt) {
            throw RespCommandContext.error("GT and LT options at the same time are not compatible");
        }
        return conditions;
    }

    /**
     * Replies with the TTL if {@code remaining} is set, otherwise with the Unix expiry time; -1 if the key has no
     * expiry, -2 if it is absent.
     *
     * @param unitMillis 1 for milliseconds, 1000 for rounded seconds
     */
    private static void replyTtlOrExpireTime(RespCommandContext call, boolean remaining, int unitMillis) {
        long deadline = RespKeyReader.deadline(call, 1);
        if (deadline < 0) {
            call.recordMiss();
        }
        if (deadline <= 0) {
            call.reply().integer(deadline == 0 ? -1 : -2);
            return;
        }
        ShardAccessor accessor = call.access();
        long millis = remaining ? Math.max(0, deadline - accessor.now()) : accessor.toWall(deadline);
        call.reply().integer(unitMillis == 1 ? millis : millis / 1000 + (millis % 1000 + 500) / 1000);
    }
}
