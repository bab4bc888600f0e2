package io.synap.server.data.kv;

import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.RoomTable;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.OperationFlags;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.data.kv.KeyMoveService.Kind;
import io.synap.server.data.kv.KeyMoveService.Order;
import io.synap.server.data.kv.KvService.Move;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.ResumableCommand;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.key.RespKeyArguments;
import java.util.function.Consumer;

/** Commands on keys and their deadlines. Confined to one event loop. */
final class RespKeyCommands {
    private final KvService kv;
    private final StreamLimits streams;

    RespKeyCommands(KvService kv, StreamLimits streams) {
        this.kv = kv;
        this.streams = streams;
    }

    void register(RespCommandTable table) {
        table.add(KeyDescriptors.DEL, this::delete);
        table.add(KeyDescriptors.UNLINK, this::delete);
        table.add(KeyDescriptors.EXISTS, call -> countPresent(call, false));
        table.add(KeyDescriptors.TOUCH, call -> countPresent(call, true));
        table.add(KeyDescriptors.KEY_TYPE, call -> call.reply().simple(RespKeyReader.type(call, 1)));
        table.add(KeyDescriptors.KEY_RENAME, call -> rename(call, false));
        table.add(KeyDescriptors.KEY_RENAMENX, call -> rename(call, true));
        table.add(KeyDescriptors.KEY_COPY, this::copy);
        table.add(
                KeyDescriptors.MOVE,
                call -> transfer(call, Kind.MOVE, 1, RespKeyArguments.database(call.smallInteger(2)), false));
        table.add(KeyDescriptors.EXPIRE, call -> expire(call, ExpiryOption.EX));
        table.add(KeyDescriptors.PEXPIRE, call -> expire(call, ExpiryOption.PX));
        table.add(KeyDescriptors.EXPIREAT, call -> expire(call, ExpiryOption.EXAT));
        table.add(KeyDescriptors.PEXPIREAT, call -> expire(call, ExpiryOption.PXAT));
        table.add(KeyDescriptors.EXPIRETIME, call -> replyDeadline(call, false, 1000));
        table.add(KeyDescriptors.PEXPIRETIME, call -> replyDeadline(call, false, 1));
        table.add(KeyDescriptors.TTL, call -> replyDeadline(call, true, 1000));
        table.add(KeyDescriptors.PTTL, call -> replyDeadline(call, true, 1));
        table.add(
                KeyDescriptors.PERSIST,
                call -> call.reply().integer(kv.persist(call.nameAt(1)).applied()));
    }

    /** Deletes keys; if a key is absent, the room with its name. */
    private void delete(RespCommandContext call) {
        int keys = call.count() - 1;
        // A dry run ends at the deletion, so it needs the path that checks the rights first.
        if (keys == 1 && call.access().transaction().dryRun() == null) {
            boolean removed = delete(call, 1);
            if (!removed) {
                requireIfRoom(call, 1);
            }
            call.reply().integer(removed);
        } else if (keys <= ShardTransaction.ATOMIC_KEYS_MAX) {
            deleteAtomically(call, keys);
        } else {
            deleteInSlices(call);
        }
    }

    private boolean delete(RespCommandContext call, int key) {
        return kv.delete(call.nameAt(key), 0, 0, ShardAccessor.noSink()).applied();
    }

    private void deleteAtomically(RespCommandContext call, int keys) {
        ShardAccessor access = call.access();
        access.begin(call.shardsOf(1, keys));
        try {
            requireAll(call);
            // A transaction or script has done this before its first write.
            if (!call.loop().atomic().isExecuting() && !access.transaction().hasWritten()) {
                access.rooms().lockExclusiveGroups();
            }
            int removed = 0;
            for (int key = 1; key <= keys; key++) {
                removed += delete(call, key) ? 1 : 0;
            }
            call.reply().integer(removed);
        } finally {
            access.commit();
        }
    }

    private void deleteInSlices(RespCommandContext call) {
        SlicedCommandProgress progress = call.progress();
        if (progress.next() == 1) {
            requireAll(call);
        }
        while (progress.next() < call.count()) {
            int key = progress.next();
            if (call.isSliceOver(1) || !call.hasLogSpace(call.length(key))) {
                return;
            }
            progress.addResults(delete(call, key) ? 1 : 0);
        }
        call.reply().integer(progress.total());
    }

    /** Refuses the command before it has removed anything. */
    private static void requireAll(RespCommandContext call) {
        boolean mayRemoveRooms = call.allowed().rights().allowAll(PermissionDomain.STREAM, Permission.CONFIGURE);
        // With many keys it is faster to examine each shard once.
        long examined = 0;
        long withRooms = 0;
        for (int i = 1; i < call.count(); i++) {
            long key = call.key(i);
            if (examined == -1L && withRooms == 0) {
                continue;
            }
            int shard = HashSlots.shardOf(key, call.length(i));
            if ((examined >>> shard & 1) == 0) {
                examined |= 1L << shard;
                RoomTable rooms = call.loop()
                        .node()
                        .engine()
                        .shard(shard)
                        .streams()
                        .tables()
                        .of(call.access().database());
                withRooms |=
                        (mayRemoveRooms ? rooms.marked().iterator().hasNext() : rooms.count() > 0) ? 1L << shard : 0;
            }
            if ((withRooms >>> shard & 1) != 0) {
                requireIfRoom(call, i);
            }
        }
    }

    /** @throws SynapException NO_PERMISSION if only a room has the name, and the client may not remove it as a key */
    private static void requireIfRoom(RespCommandContext call, int index) {
        ShardAccessor access = call.access();
        StreamRoom room = access.openRoom(call.key(index), call.length(index));
        try {
            if (room != null && access.openShard().peek(call.key(index), call.length(index), access.now()) == 0) {
                access.rooms().require(Permission.CONFIGURE, room.database(), room.name());
            }
        } finally {
            access.close();
        }
    }

    private static void countPresent(RespCommandContext call, boolean use) {
        int keys = call.count() - 1;
        if (keys == 1) {
            call.reply().integer(RespKeyReader.exists(call, 1, use));
        } else if (keys <= ShardTransaction.ATOMIC_KEYS_MAX) {
            countAtomically(call, keys, use);
        } else {
            countInSlices(call, use);
        }
    }

    private static void countAtomically(RespCommandContext call, int keys, boolean use) {
        call.access().begin(call.shardsOf(1, keys));
        try {
            int present = 0;
            for (int key = 1; key <= keys; key++) {
                present += RespKeyReader.exists(call, key, use) ? 1 : 0;
            }
            call.reply().integer(present);
        } finally {
            call.access().commit();
        }
    }

    private static void countInSlices(RespCommandContext call, boolean use) {
        SlicedCommandProgress progress = call.progress();
        while (progress.next() < call.count()) {
            if (call.isSliceOver(1)) {
                return;
            }
            progress.addResults(RespKeyReader.exists(call, progress.next(), use) ? 1 : 0);
        }
        call.reply().integer(progress.total());
    }

    private void rename(RespCommandContext call, boolean onlyIfAbsent) {
        Order order = new Order(
                Kind.RENAME, call.nameAt(1), call.nameAt(2), call.access().database(), !onlyIfAbsent);
        execute(call, order, move -> renamed(call, move, onlyIfAbsent));
    }

    private static void renamed(RespCommandContext call, Move move, boolean onlyIfAbsent) {
        if (move == Move.SOURCE_ABSENT) {
            throw new SynapException(ErrorCode.KEY_NOT_FOUND);
        }
        if (onlyIfAbsent) {
            call.reply().integer(move == Move.DONE);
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
                database = RespKeyArguments.database(call.smallInteger(++i));
            } else {
                throw RespCommandContext.syntax();
            }
        }
        transfer(call, Kind.COPY, 2, database, replace);
    }

    private void transfer(RespCommandContext call, Kind kind, int target, int database, boolean replace) {
        if (call.same(1, target) && database == call.access().database()) {
            throw RespCommandContext.error("source and destination objects are the same");
        }
        if (kind == Kind.COPY) {
            ensureRoomCanBeCopied(call);
        }
        Order order = new Order(kind, call.nameAt(1), call.nameAt(target), database, replace);
        execute(call, order, move -> call.reply().integer(move == Move.DONE));
    }

    private void ensureRoomCanBeCopied(RespCommandContext call) {
        StreamRoom room = call.access().openRoom(call.key(1), call.length(1));
        RoomConsumerGroups groups = room == null ? null : room.groups();
        int groupCount = groups == null ? 0 : groups.size();
        call.access().close();
        if (room != null) {
            streams.ensureRoom(call.loop().node().engine());
            streams.ensureGroups(call.loop().node().engine(), groupCount);
        }
    }

    private void execute(RespCommandContext call, Order order, Consumer<Move> reply) {
        KeyMoveService moves = kv.moves();
        KeyMoveService.StagedMove staged = moves.stage(order);
        if (staged == null) {
            if (call.hasLogSpace(moves.logBytes(order))) {
                reply.accept(moves.execute(order));
            }
            return;
        }
        call.run(new ResumableCommand() {
            @Override
            public boolean step(RespCommandContext request) {
                boolean isLast = staged.step() && request.hasLogSpace(moves.logBytes(order));
                if (isLast) {
                    reply.accept(staged.execute());
                }
                return isLast;
            }

            @Override
            public boolean isRepeatable() {
                return true;
            }

            @Override
            public void close() {
                staged.close();
            }
        });
    }

    private void expire(RespCommandContext call, ExpiryOption unit) {
        int rule = expireRule(call);
        long deadline = unit.anyDeadline(call, 2);
        call.reply().integer(kv.expire(call.nameAt(1), deadline, rule).number());
    }

    private static int expireRule(RespCommandContext call) {
        int rule = 0;
        for (int i = 3; i < call.count(); i++) {
            if (call.is(i, "NX")) {
                rule |= OperationFlags.IF_ABSENT;
            } else if (call.is(i, "XX")) {
                rule |= OperationFlags.IF_PRESENT;
            } else if (call.is(i, "GT")) {
                rule |= OperationFlags.IF_LATER;
            } else if (call.is(i, "LT")) {
                rule |= OperationFlags.IF_EARLIER;
            } else {
                throw RespCommandContext.error("Unsupported option " + call.text(i));
            }
        }
        boolean absent = (rule & OperationFlags.IF_ABSENT) != 0;
        if (absent && rule != OperationFlags.IF_ABSENT) {
            throw RespCommandContext.error("NX and XX, GT or LT options at the same time are not compatible");
        }
        int both = OperationFlags.IF_LATER | OperationFlags.IF_EARLIER;
        if ((rule & both) == both) {
            throw RespCommandContext.error("GT and LT options at the same time are not compatible");
        }
        return rule;
    }

    /**
     * Replies with a deadline or the time until it, in a unit and rounded as in Redis; -1 without a deadline, -2 without a
     * key.
     */
    private static void replyDeadline(RespCommandContext call, boolean remaining, int unitMillis) {
        long deadline = RespKeyReader.deadline(call, 1);
        if (deadline < 0) {
            call.missed();
        }
        if (deadline <= 0) {
            call.reply().integer(deadline == 0 ? -1 : -2);
            return;
        }
        ShardAccessor access = call.access();
        long millis = remaining ? Math.max(0, deadline - access.now()) : access.toWall(deadline);
        call.reply().integer(unitMillis == 1 ? millis : millis / 1000 + (millis % 1000 + 500) / 1000);
    }
}
