package io.synap.client.room;

import io.synap.client.transport.Call;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Exclusive consumer groups: each partition of a topic, or a room as a single partition, is read by one member, in
 * order. The member commits its offsets. Immutable and thread-safe. {@link Rooms#orderedWorker} does everything that a
 * member has to do.
 *
 * {@snippet :
 * BlockingGroups groups = client.groups().blocking();
 * groups.create("audit", GroupSettings.ofTopic("orders"));
 * Assignment mine = groups.join("audit", "a1");
 * for (int partition : mine.partitions()) {
 *     var page = client.rooms().blocking().read(mine.room(partition), From.first());
 *     groups.commit(mine, Map.of(partition, page.nextOffset().getAsLong()));
 * }
 * groups.leave("audit", "a1");
 * }
 */
public final class Groups {
    private static final Call.Decoder<Assignment> ASSIGNMENT_DECODER = payload -> Assignment.read(payload.tree());

    private final Caller caller;

    public Groups(Caller caller) {
        this.caller = caller;
    }

    Caller caller() {
        return caller;
    }

    /** The blocking version. */
    public BlockingGroups blocking() {
        caller.ensureNoTransaction("a blocking call");
        return new BlockingGroups(this);
    }

    /** Creates a group. Fails with GROUP_EXISTS if it exists. */
    public CompletionStage<Void> create(String group, GroupSettings settings) {
        Arguments arguments = groupArguments(group)
                .text(settings.ofRoom() ? "room" : "topic", settings.source())
                .text("strategy", settings.strategy().text());
        settings.sessionTimeout().ifPresent(timeout -> arguments.integer("session_timeout_ms", timeout.toMillis()));
        return caller.call(ClientRoomCommands.GROUP_CREATE, arguments, ClientRoomCommands.DONE);
    }

    /** Creates a group if it does not exist; returns whether it was created. An existing group stays as it is. */
    public CompletionStage<Boolean> getOrCreate(String group, GroupSettings settings) {
        return Caller.created(ErrorCode.GROUP_EXISTS, create(group, settings));
    }

    /** Removes a group with its offsets. Fails with GROUP_NOT_FOUND if it does not exist. */
    public CompletionStage<Void> delete(String group) {
        return caller.call(ClientRoomCommands.GROUP_DELETE, groupArguments(group), ClientRoomCommands.DONE);
    }

    /** The names of all groups, up to the server's limit for one answer. */
    public CompletionStage<List<String>> list() {
        return caller.call(
                ClientRoomCommands.GROUP_LIST,
                Arguments.none(),
                payload -> RoomResponseDecoder.list(payload.tree().get("groups"), Value::text));
    }

    public CompletionStage<GroupInfo> info(String group) {
        return caller.call(
                ClientRoomCommands.GROUP_STATS, groupArguments(group), payload -> GroupInfo.read(payload.tree()));
    }

    /** Joins a group, or renews the session of a member. Partitions may be assigned to other members. */
    public CompletionStage<Assignment> join(String group, String member) {
        return join(group, member, Optional.empty());
    }

    /**
     * Joins a group, or renews the session of a member.
     *
     * @param sessionTimeout overrides the group's timeout
     */
    public CompletionStage<Assignment> join(String group, String member, Optional<Duration> sessionTimeout) {
        Arguments arguments = groupArguments(group, member);
        sessionTimeout.ifPresent(timeout ->
                arguments.integer("session_timeout_ms", RoomArgumentChecks.positiveMillis("sessionTimeout", timeout)));
        return caller.call(ClientRoomCommands.GROUP_JOIN, arguments, ASSIGNMENT_DECODER);
    }

    /**
     * Joins with cooperative rebalancing: a revoked partition is reassigned only after this member has rejoined with
     * the generation that revoked it. The initial join uses generation 0 and replaces an existing member of the same
     * name.
     */
    CompletionStage<MemberAssignment> joinCooperatively(
            String group, String member, Optional<Duration> sessionTimeout, long generation) {
        Arguments arguments = groupArguments(group, member).integer("generation", generation);
        sessionTimeout.ifPresent(timeout -> arguments.integer("session_timeout_ms", timeout.toMillis()));
        return caller.call(ClientRoomCommands.GROUP_JOIN, arguments, payload -> MemberAssignment.read(payload.tree()));
    }

    /** Like {@link #assignment}, with the epoch, which distinguishes this member from a later one of the same name. */
    CompletionStage<MemberAssignment> memberAssignment(String group, String member) {
        return caller.call(
                ClientRoomCommands.GROUP_ASSIGNMENT,
                groupArguments(group, member),
                payload -> MemberAssignment.read(payload.tree()));
    }

    boolean isConnected() {
        return caller.transport().isConnected();
    }

    /** The member's partitions in the current generation. Fails with MEMBER_NOT_FOUND if it is no longer a member. */
    public CompletionStage<Assignment> assignment(String group, String member) {
        return caller.call(ClientRoomCommands.GROUP_ASSIGNMENT, groupArguments(group, member), ASSIGNMENT_DECODER);
    }

    /**
     * Renews a member's session; returns the current generation. Fails with MEMBER_NOT_FOUND if the session has
     * expired.
     */
    public CompletionStage<Long> heartbeat(String group, String member) {
        return caller.call(
                ClientRoomCommands.GROUP_HEARTBEAT,
                groupArguments(group, member),
                payload -> payload.get("generation").tree().integer());
    }

    /** Leaves a group. Fails with MEMBER_NOT_FOUND if it is not a member. */
    public CompletionStage<Void> leave(String group, String member) {
        return caller.call(ClientRoomCommands.GROUP_LEAVE, groupArguments(group, member), ClientRoomCommands.DONE);
    }

    /**
     * Commits a member's offsets. Fails with STALE_GENERATION if partitions were assigned again since.
     *
     * @param nextOffsets for each partition the next event to read
     */
    public CompletionStage<Void> commit(Assignment assignment, Map<Integer, Long> nextOffsets) {
        return caller.call(
                ClientRoomCommands.GROUP_COMMIT,
                groupArguments(assignment.group(), assignment.member())
                        .integer("generation", assignment.generation())
                        .objects("offsets", encodeOffsets(nextOffsets)),
                ClientRoomCommands.DONE);
    }

    public CompletionStage<List<CommittedOffset>> offsets(String group) {
        return caller.call(
                ClientRoomCommands.GROUP_OFFSETS,
                groupArguments(group),
                payload -> RoomResponseDecoder.list(payload.tree().get("offsets"), CommittedOffset::read));
    }

    /** Sets offsets, whichever member owns the partitions. This starts a new generation. */
    public CompletionStage<Void> reset(String group, Map<Integer, Long> nextOffsets) {
        return caller.call(
                ClientRoomCommands.GROUP_RESET,
                groupArguments(group).objects("offsets", encodeOffsets(nextOffsets)),
                ClientRoomCommands.DONE);
    }

    /** Sets all offsets to the oldest existing events. */
    public CompletionStage<Void> resetToFirst(String group) {
        return caller.call(
                ClientRoomCommands.GROUP_RESET, groupArguments(group).text("to", "earliest"), ClientRoomCommands.DONE);
    }

    /** Sets all offsets to the end, so only new events are read. */
    public CompletionStage<Void> resetToNext(String group) {
        return caller.call(
                ClientRoomCommands.GROUP_RESET, groupArguments(group).text("to", "latest"), ClientRoomCommands.DONE);
    }

    private static List<Arguments> encodeOffsets(Map<Integer, Long> nextOffsets) {
        if (Objects.requireNonNull(nextOffsets, "nextOffsets").isEmpty()) {
            throw new IllegalArgumentException("the list of offsets is empty");
        }
        List<Arguments> offsets = new ArrayList<>();
        nextOffsets.forEach((partition, offset) -> offsets.add(Arguments.none()
                .integer("partition_id", RoomArgumentChecks.notNegative("partition", partition))
                .integer("offset", RoomArgumentChecks.notNegative("offset", offset))));
        return offsets;
    }

    private static Arguments groupArguments(String group) {
        return Arguments.none().text("group", RoomArgumentChecks.requireNonEmpty("group", group));
    }

    private static Arguments groupArguments(String group, String member) {
        return groupArguments(group).text("member_id", RoomArgumentChecks.requireNonEmpty("member", member));
    }
}
