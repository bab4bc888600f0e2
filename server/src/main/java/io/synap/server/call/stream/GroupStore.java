package io.synap.server.call.stream;

import io.synap.engine.family.Outcome;
import io.synap.engine.stream.Group;
import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.call.CommandCall;
import io.synap.server.node.ShardAwayException;
import io.synap.server.stream.DeliveryBatch;
import io.synap.server.stream.GroupCommands;
import io.synap.server.value.NativeText;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the shared group service for HTTP and WebSocket: calls apply to {@link RoomStore#room} and {@link #group}, and
 * throw errors. Confined to one event loop.
 */
final class GroupStore {
    final RoomStore rooms;
    final NativeText group = new NativeText();
    final NativeText consumer = new NativeText();

    private final GroupCommands commands;
    private final ExclusiveRoomGroups exclusive;
    private final DeliveryBatch batch;

    GroupStore(RoomStore rooms, GroupCommands commands, ExclusiveRoomGroups exclusive) {
        this.rooms = rooms;
        this.commands = commands;
        this.batch = new DeliveryBatch(commands.access());
        this.exclusive = exclusive;
    }

    ExclusiveRoomGroups exclusive() {
        return exclusive;
    }

    GroupCommands commands() {
        return commands;
    }

    NativeText room() {
        return rooms.room;
    }

    private void checkName() {
        if (group.length() > GroupCommands.NAME_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT, "the group's name exceeds " + GroupCommands.NAME_BYTES_MAX + " bytes");
        }
    }

    private void checkShared() {
        if (isExclusive()) {
            throw new SynapException(
                    ErrorCode.WRONG_TYPE,
                    "the group is exclusive: its members read the room's events and commit offsets, see members and"
                            + " offsets below it");
        }
    }

    /** Whether the name belongs to an exclusive group and not to a shared one. */
    boolean isExclusive() {
        if (exists()) {
            return false;
        }
        try {
            return exclusive.has(room(), group);
        } catch (ShardAwayException away) {
            // An exclusive group is always served together with its room.
            return false;
        }
    }

    /** Sets the room and the group that a command names. */
    void names(CommandCall call) {
        rooms.room(call);
        call.name(1, group, "group");
        checkName();
    }

    /**
     * Sets the room and the group that a command for shared groups names.
     *
     * @throws SynapException WRONG_TYPE when the group is exclusive
     */
    void shared(CommandCall call) {
        names(call);
        checkShared();
    }

    /** As {@link RoomStore#room(long)}, for an operation of this size without its names. */
    void room(long bytes) {
        rooms.room(bytes + group.length() + consumer.length());
    }

    /**
     * Reads the group's state while its shard is locked.
     *
     * @throws SynapException ROOM_NOT_FOUND, GROUP_NOT_FOUND
     */
    <T extends @Nullable Object> T with(Function<Group, T> use) {
        return commands.inspect(room(), group, use);
    }

    boolean exists() {
        return commands.inspectAll(
                room(), groups -> groups != null && groups.find(group.address(), group.length()) != null);
    }

    /** Returns the empty batch, with memory for deliveries of the room's events. */
    DeliveryBatch batch(int countMax) {
        int shard = Slots.shardOf(room().address(), room().length());
        batch.begin(
                rooms.engine().shard(shard).streams(),
                countMax,
                commands.limits().readBytesMax());
        return batch;
    }

    static Outcome checked(Outcome outcome) {
        return RoomStore.checked(outcome);
    }
}
