package io.synap.server.resp;

import io.synap.engine.stream.Group;
import io.synap.engine.stream.Room;
import io.synap.engine.stream.RoomGroups;
import io.synap.engine.stream.StreamSpace;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.server.stream.DeliveryBatch;
import io.synap.server.stream.GroupCommands;
import org.jspecify.annotations.Nullable;

/** The shared state of consumer group commands. Confined to one event loop. */
final class GroupScope {
    private final GroupCommands commands;
    private final RoomReader reader;
    private final RespShared shared;
    private final DeliveryBatch batch;

    GroupScope(GroupCommands commands, RoomReader reader, RespShared shared) {
        this.commands = commands;
        this.batch = new DeliveryBatch(commands.access());
        this.reader = reader;
        this.shared = shared;
    }

    GroupCommands commands() {
        return commands;
    }

    RoomReader reader() {
        return reader;
    }

    RespShared shared() {
        return shared;
    }

    /** Returns the empty batch, with memory for deliveries of a room's events. */
    DeliveryBatch batch(NativeRange room, int countMax) {
        int shard = Slots.shardOf(room.address(), room.length());
        StreamSpace space = shared.node().engine().shard(shard).streams();
        batch.begin(space, countMax, commands.limits().readBytesMax());
        return batch;
    }

    /** A group of the open room; null when there is none. */
    static @Nullable Group find(@Nullable Room room, NativeRange group) {
        RoomGroups groups = room == null ? null : room.groups();
        return groups == null ? null : groups.find(group.address(), group.length());
    }

    boolean exists(Call call, int room, int group) {
        Room found = reader.openToRead(call.nameAt(room));
        boolean exists = find(found, call.argument(group)) != null;
        reader.close();
        return exists;
    }

    /** @throws SynapException GROUP_NOT_FOUND */
    void require(Call call, int room, int group) {
        if (!exists(call, room, group)) {
            throw missing(call, room, group, "");
        }
    }

    static SynapException missing(Call call, int room, int group, String where) {
        return new SynapException(
                ErrorCode.GROUP_NOT_FOUND,
                "No such key '" + text(call, room) + "' or consumer group '" + text(call, group) + "'" + where);
    }

    /** The error of XGROUP and XINFO, whose text differs from that of {@link #missing}. */
    static SynapException missingInRoom(Call call, int room, int group) {
        return new SynapException(
                ErrorCode.GROUP_NOT_FOUND,
                "No such consumer group '" + text(call, group) + "' for key name '" + text(call, room) + "'");
    }

    static SynapException wrongForm(Call call, String container) {
        return Call.error("unknown subcommand or wrong number of arguments for '"
                + CommandTable.cText(call.arguments(), 1, 128) + "'. Try " + container + " HELP.");
    }

    private static String text(Call call, int argument) {
        return CommandTable.cText(call.arguments(), argument, call.length(argument));
    }
}
