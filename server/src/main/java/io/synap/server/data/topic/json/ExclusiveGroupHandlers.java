package io.synap.server.data.topic.json;

import io.synap.engine.topic.ExclusiveGroupState;
import io.synap.engine.topic.ExclusiveGroupState.MemberState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.ListPagination;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.topic.ExclusiveGroupService;
import io.synap.server.data.topic.PartitionStats;
import io.synap.server.data.topic.SharedTopicClient;
import io.synap.server.data.topic.TopicDescriptors;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Handles the commands {@code group.*} on exclusive consumer groups, which assign each partition to one member, as in
 * Kafka. Confined to one event loop.
 */
final class ExclusiveGroupHandlers {
    private static final long SESSION_MILLIS_DEFAULT = 30_000;

    private final TopicArgumentReader argumentReader;
    private final ExclusiveGroupService groups;
    private final SharedTopicClient sharedTopicClient;
    private final RandomGenerator random;

    /**
     * Creates the handlers.
     *
     * @param random generates the ids of members
     */
    ExclusiveGroupHandlers(
            TopicArgumentReader argumentReader, SharedTopicClient sharedTopicClient, RandomGenerator random) {
        this.argumentReader = argumentReader;
        this.sharedTopicClient = sharedTopicClient;
        this.groups = argumentReader.topicService().consumerGroups();
        this.random = random;
    }

    void register(CommandRegistry registry) {
        registry.add(TopicDescriptors.GROUP_CREATE, this::create)
                .add(TopicDescriptors.GROUP_DELETE, this::delete)
                .add(TopicDescriptors.GROUP_LIST, this::listNames)
                .add(TopicDescriptors.GROUP_STATS, this::stats)
                .add(TopicDescriptors.GROUP_JOIN, this::join)
                .add(TopicDescriptors.GROUP_LEAVE, this::leave)
                .add(TopicDescriptors.GROUP_HEARTBEAT, this::heartbeat)
                .add(TopicDescriptors.GROUP_ASSIGNMENT, this::getAssignment)
                .add(TopicDescriptors.GROUP_COMMIT, this::commitOffsets)
                .add(TopicDescriptors.GROUP_OFFSET, this::getCommittedOffset)
                .add(TopicDescriptors.GROUP_OFFSETS, this::getCommittedOffsets)
                .add(TopicDescriptors.GROUP_RESET, this::resetOffsets)
                .add(TopicDescriptors.LIST_GROUPS_ROUTE, this::listSummaries);
    }

    /**
     * Reads the name of a group. The client also needs the command's permission on the group's topic or room.
     *
     * @throws SynapException NO_PERMISSION
     */
    private Bytes readAuthorizedGroupName(CommandCall call) {
        Bytes name = argumentReader.group(call);
        ExclusiveGroupState group = call.accessFilter().allowsAllNames() ? null : groups.find(name);
        if (group != null) {
            argumentReader.authorize(call, group.sourceName());
        }
        return name;
    }

    private void create(CommandCall call) {
        Bytes group = argumentReader.group(call);
        JsonObjectReader fields = call.payload();
        boolean isRoomGroup = fields.has(StreamDescriptors.ROOM);
        if (isRoomGroup == fields.has(TopicDescriptors.TOPIC)) {
            throw JsonObjectReader.invalid("a group reads either a 'topic' or a 'room'");
        }
        Bytes source = Bytes.utf8(fields.text(isRoomGroup ? "room" : "topic"));
        argumentReader.authorize(call, source);
        Strategy strategy = readStrategy(fields);
        int partitions = TopicArgumentReader.count(fields, SharedGroupDescriptors.PARTITION_COUNT.name(), 0);
        long sessionTimeoutMillis = readSessionTimeoutMillis(fields);
        if (!isRoomGroup) {
            // If the topic is in another shard group, its metadata is first copied to all shard groups. That suspends
            // this handler, which then runs again.
            sharedTopicClient.shareFor(group, source);
        }
        argumentReader.ensureLogCapacity(0);
        groups.create(
                group, isRoomGroup ? Source.ROOM : Source.TOPIC, source, partitions, strategy, sessionTimeoutMillis);
        ExclusiveGroupState state = groups.get(group);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("group_id").text(TopicArgumentReader.displayName(group));
        ExclusiveGroupJsonWriter.writeSource(out, state).name("partition_count").number(state.partitions());
        out.name("strategy").text(ExclusiveGroupJsonWriter.strategyName(state.strategy()));
        out.name("session_timeout_ms").number(state.sessionTimeoutMillis());
        out.endObject();
    }

    /** The session timeout of a new group. */
    static long readSessionTimeoutMillis(JsonObjectReader fields) {
        return TopicArgumentReader.millis(fields, "session_timeout", SESSION_MILLIS_DEFAULT);
    }

    /** The strategy by which a new group assigns partitions. */
    static Strategy readStrategy(JsonObjectReader fields) {
        return switch (fields.textOrNull(SharedGroupDescriptors.STRATEGY)) {
            case null -> Strategy.ROUND_ROBIN;
            case "round_robin" -> Strategy.ROUND_ROBIN;
            case "range" -> Strategy.RANGE;
            case "sticky" -> Strategy.STICKY;
            default -> throw JsonObjectReader.invalid("'strategy' must be round_robin, range or sticky");
        };
    }

    private void delete(CommandCall call) {
        Bytes group = readAuthorizedGroupName(call);
        argumentReader.ensureLogCapacity(0);
        groups.delete(group);
        call.out().beginObject().name("success").flag(true);
        call.out().name("deleted").text(TopicArgumentReader.displayName(group)).endObject();
    }

    private void listNames(CommandCall call) {
        Bytes after = TopicArgumentReader.cursor(call.arguments());
        ShardAccessor access = argumentReader.topicService().access();
        BiConsumer<List<Bytes>, @Nullable String> reply =
                (names, cursor) -> TopicListScatterGather.names(call, "groups", names, cursor);
        if (access.groups().servesAll()) {
            List<Bytes> names = groups.names(
                    after, argumentReader.listMax(), call.accessFilter().filter());
            reply.accept(names, TopicArgumentReader.cursorAfter(names, argumentReader.listMax()));
        } else {
            TopicListScatterGather.GROUPS.respondWithNames(call, access, after, argumentReader.listMax(), reply);
        }
    }

    private void listSummaries(CommandCall call) {
        int limit = argumentReader.limit(call.arguments());
        Bytes after = TopicArgumentReader.cursor(call.arguments());
        ShardAccessor access = argumentReader.topicService().access();
        if (!access.groups().servesAll()) {
            TopicListScatterGather.GROUPS.respondWithPage(call, access, after, limit);
            return;
        }
        List<Bytes> names = groups.names(after, limit, call.accessFilter().filter());
        ResultEncoder out = ListPagination.begin(call);
        for (Bytes name : names) {
            ExclusiveGroupState group = groups.find(name);
            if (group != null) {
                ExclusiveGroupJsonWriter.writeSummary(out, group);
            }
        }
        TopicArgumentReader.endPage(out, names, limit);
    }

    private void stats(CommandCall call) {
        ExclusiveGroupState group = groups.get(readAuthorizedGroupName(call));
        ExclusiveGroupJsonWriter.writeStats(
                call, group, groups, argumentReader.topicService().access());
    }

    private void join(CommandCall call) {
        Bytes group = readAuthorizedGroupName(call);
        JsonObjectReader fields = call.payload();
        String requestedId = fields.textOrNull(SharedGroupDescriptors.MEMBER_ID);
        Bytes member = Bytes.utf8(requestedId == null ? newMemberId() : requestedId);
        long sessionTimeoutMillis = TopicArgumentReader.millis(fields, "session_timeout", 0);
        // Without a generation the member does not rebalance cooperatively, so its revoked partitions are reassigned at
        // once.
        long generation = fields.integer(StreamDescriptors.GENERATION, TopicOperation.Join.NON_COOPERATIVE);
        if (generation < 0 && fields.has(StreamDescriptors.GENERATION)) {
            throw JsonObjectReader.invalid("'generation' must be 0 or more");
        }
        argumentReader.ensureLogCapacity(0);
        groups.join(group, member, sessionTimeoutMillis, generation);
        writeAssignment(call, group, member);
    }

    private String newMemberId() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private void getAssignment(CommandCall call) {
        writeAssignment(call, readAuthorizedGroupName(call), argumentReader.member(call));
    }

    private void writeAssignment(CommandCall call, Bytes name, Bytes id) {
        ExclusiveGroupState group = groups.get(name);
        MemberState member = group.member(id);
        if (member == null) {
            throw new SynapException(ErrorCode.MEMBER_NOT_FOUND);
        }
        ExclusiveGroupJsonWriter.writeAssignment(call.out(), group, member);
    }

    private void leave(CommandCall call) {
        Bytes group = readAuthorizedGroupName(call);
        Bytes member = argumentReader.member(call);
        argumentReader.ensureLogCapacity(0);
        groups.leave(group, member);
        call.out().beginObject().name("success").flag(true);
        call.out()
                .name("member_id")
                .text(TopicArgumentReader.displayName(member))
                .endObject();
    }

    private void heartbeat(CommandCall call) {
        Bytes group = readAuthorizedGroupName(call);
        Bytes member = argumentReader.member(call);
        JsonObjectReader fields = call.payload();
        long clientGeneration = fields.integer(StreamDescriptors.GENERATION, -1);
        argumentReader.ensureLogCapacity(0);
        long generation = groups.heartbeat(group, member);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("generation").number(generation);
        if (clientGeneration >= 0) {
            out.name("rebalanced").flag(clientGeneration != generation);
        }
        out.endObject();
    }

    private void commitOffsets(CommandCall call) {
        Bytes group = readAuthorizedGroupName(call);
        JsonObjectReader fields = call.payload();
        String member = fields.textOrNull(SharedGroupDescriptors.MEMBER_ID);
        // Either both fields are given, or neither.
        if ((member == null) != !fields.has(StreamDescriptors.GENERATION)) {
            throw JsonObjectReader.invalid("a member commits with 'member_id' and 'generation'");
        }
        if (member != null && member.isEmpty()) {
            throw JsonObjectReader.invalid("field 'member_id' is empty");
        }
        List<PartitionOffset> offsets = argumentReader.offsets(fields);
        argumentReader.ensureLogCapacity(offsets.size());
        long generation = groups.commitOffsets(
                group,
                member == null ? Bytes.EMPTY : Bytes.utf8(member),
                fields.integer(StreamDescriptors.GENERATION, 0),
                offsets);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        if (fields.has(TopicDescriptors.COMMIT_OFFSETS)) {
            ExclusiveGroupJsonWriter.writeOffsets(out, offsets);
        } else {
            out.name("partition_id").number(offsets.getFirst().partition());
            out.name("offset").number(offsets.getFirst().offset());
        }
        out.name("generation").number(generation).endObject();
    }

    private void getCommittedOffset(CommandCall call) {
        ExclusiveGroupState group = groups.get(readAuthorizedGroupName(call));
        int partition = argumentReader.partition(call);
        PartitionStats partitionStats =
                groups.findPartitionStats(group, List.of(partition)).getFirst();
        ResultEncoder out = call.out().beginObject();
        out.name("group_id").text(TopicArgumentReader.displayName(group.name()));
        out.name("partition_id").number(partition);
        ExclusiveGroupJsonWriter.writeOffset(out, group.committed().get(partition), partitionStats);
        out.endObject();
    }

    private void getCommittedOffsets(CommandCall call) {
        ExclusiveGroupState group = groups.get(readAuthorizedGroupName(call));
        List<@Nullable PartitionStats> partitions = groups.findAllPartitionStats(group);
        ResultEncoder out = call.out().beginObject();
        out.name("group_id").text(TopicArgumentReader.displayName(group.name()));
        out.name("generation").number(group.generation());
        out.name("offsets").beginArray();
        for (int partition = 0; partition < group.partitions(); partition++) {
            out.beginObject().name("partition_id").number(partition);
            ExclusiveGroupJsonWriter.writeOffset(out, group.committed().get(partition), partitions.get(partition));
            out.endObject();
        }
        out.endArray().endObject();
    }

    /** Sets offsets to numbers, or to the earliest or latest offset of one partition or of all. */
    private void resetOffsets(CommandCall call) {
        Bytes name = readAuthorizedGroupName(call);
        JsonObjectReader fields = call.payload();
        List<PartitionOffset> offsets = fields.has(TopicDescriptors.RESET_TO)
                ? resolveResetOffsets(groups.get(name), fields)
                : argumentReader.offsets(fields);
        argumentReader.ensureLogCapacity(offsets.size());
        long generation = groups.resetOffsets(name, offsets);
        ResultEncoder out = call.out().beginObject().name("success").flag(true);
        out.name("group_id").text(TopicArgumentReader.displayName(name));
        out.name("generation").number(generation);
        ExclusiveGroupJsonWriter.writeOffsets(out, offsets);
        out.endObject();
    }

    private List<PartitionOffset> resolveResetOffsets(ExclusiveGroupState group, JsonObjectReader fields) {
        String to = fields.text(TopicDescriptors.RESET_TO);
        if (fields.has(StreamDescriptors.OFFSET) || fields.has(TopicDescriptors.COMMIT_OFFSETS)) {
            throw JsonObjectReader.invalid("'to' excludes 'offset' and 'offsets'");
        }
        if (!to.equals("earliest") && !to.equals("latest")) {
            throw JsonObjectReader.invalid("'to' must be earliest or latest");
        }
        List<Integer> partitionIds = fields.has(StreamDescriptors.PARTITION_ID)
                ? List.of(TopicArgumentReader.narrowPartition(fields.integer(StreamDescriptors.PARTITION_ID)))
                : IntStream.range(0, group.partitions()).boxed().toList();
        List<PartitionStats> partitions = groups.requirePartitionStats(group, partitionIds);
        List<PartitionOffset> offsets = new ArrayList<>();
        for (int i = 0; i < partitionIds.size(); i++) {
            PartitionStats partitionStats = partitions.get(i);
            offsets.add(new PartitionOffset(
                    partitionIds.get(i),
                    to.equals("earliest") ? partitionStats.firstOffset() : partitionStats.nextOffset()));
        }
        return offsets;
    }
}
