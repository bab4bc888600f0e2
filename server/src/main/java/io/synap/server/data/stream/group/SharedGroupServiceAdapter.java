package io.synap.server.data.stream.group;

import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.topology.ShardNotServedException;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.event.StreamServiceAdapter;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the shared group service for HTTP and WebSocket handlers. Calls apply to the names in
 * {@link StreamServiceAdapter#room} and {@link #group}, and report failures as exceptions. Confined to one event loop.
 */
public final class SharedGroupServiceAdapter {
    final StreamServiceAdapter rooms;
    final NativeByteString group = new NativeByteString();
    final NativeByteString consumer = new NativeByteString();

    private final SharedGroupService groupService;
    private final ExclusiveGroupDelegate exclusive;
    private final GroupDeliveryCopyBuffer batch;

    public SharedGroupServiceAdapter(
            StreamServiceAdapter rooms, SharedGroupService groupService, ExclusiveGroupDelegate exclusive) {
        this.rooms = rooms;
        this.groupService = groupService;
        this.batch = new GroupDeliveryCopyBuffer(groupService.access());
        this.exclusive = exclusive;
    }

    ExclusiveGroupDelegate exclusive() {
        return exclusive;
    }

    SharedGroupService groupService() {
        return groupService;
    }

    NativeByteString room() {
        return rooms.room;
    }

    private void checkName() {
        if (group.length() > SharedGroupService.NAME_BYTES_MAX) {
            throw new SynapException(
                    ErrorCode.INVALID_ARGUMENT,
                    "the group's name exceeds " + SharedGroupService.NAME_BYTES_MAX + " bytes");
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

    /**
     * Whether the name belongs to an exclusive group (which assigns partitions, as in Kafka) and not to a shared one
     * (as in Redis Streams).
     */
    boolean isExclusive() {
        if (exists()) {
            return false;
        }
        try {
            return exclusive.has(room(), group);
        } catch (ShardNotServedException e) {
            // An exclusive group is always in the same shard group as its room, so a name that is served elsewhere is
            // not a group of this room.
            return false;
        }
    }

    /** Reads the command's room and group names, and makes them the current ones. */
    void selectGroup(CommandCall call) {
        rooms.selectRoom(call);
        call.name(1, group, SharedGroupDescriptors.GROUP.name());
        checkName();
    }

    /**
     * Like {@link #selectGroup}, for a command that requires a shared group.
     *
     * @throws SynapException WRONG_TYPE when the group is exclusive
     */
    void selectSharedGroup(CommandCall call) {
        selectGroup(call);
        checkShared();
    }

    /** Like {@link StreamServiceAdapter#requireLogCapacity(long)}, and also counts the group and consumer names. */
    void requireLogCapacity(long bytes) {
        rooms.requireLogCapacity(bytes + group.length() + consumer.length());
    }

    /**
     * Reads the group's state while its shard is locked.
     *
     * @throws SynapException ROOM_NOT_FOUND, GROUP_NOT_FOUND
     */
    <T extends @Nullable Object> T withGroup(Function<SharedConsumerGroup, T> reader) {
        return groupService.withLockedGroup(room(), group, reader);
    }

    boolean exists() {
        return groupService.withLockedGroups(
                room(), groups -> groups != null && groups.find(group.address(), group.length()) != null);
    }

    /** Returns the empty batch, with memory for deliveries of the room's events. */
    GroupDeliveryCopyBuffer beginBatch(int countMax) {
        int shard = HashSlots.shardOf(room().address(), room().length());
        batch.begin(
                rooms.engine().shard(shard).streams(),
                countMax,
                groupService.limits().readBytesMax());
        return batch;
    }
}
