package io.synap.server.call.topic;

import io.synap.engine.topic.GroupState;
import io.synap.engine.topic.GroupState.MemberState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.protocol.operation.TopicOperation;
import io.synap.protocol.operation.TopicOperation.PartitionOffset;
import io.synap.protocol.operation.TopicOperation.Source;
import io.synap.protocol.operation.TopicOperation.Strategy;
import io.synap.server.call.CommandCall;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.ListPage;
import io.synap.server.node.Access;
import io.synap.server.topic.ExclusiveGroups;
import io.synap.server.topic.PartitionState;
import io.synap.server.value.Fields;
import io.synap.server.value.ValueOutput;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Handles the commands {@code group.*} on exclusive consumer groups. Confined to one event loop. */
final class GroupCalls {
    private static final long SESSION_MILLIS_DEFAULT = 30_000;

    private final TopicStore store;
    private final ExclusiveGroups groups;
    private final RandomGenerator random;

    /** @param random generates the ids of members */
    GroupCalls(TopicStore store, RandomGenerator random) {
        this.store = store;
        this.groups = store.commands().groups();
        this.random = random;
    }

    void register(CommandRegistry registry) {
        registry.add("group.create", this::create)
                .add("group.delete", this::delete)
                .add("group.list", this::list)
                .add("group.stats", this::stats)
                .add("group.join", this::join)
                .add("group.leave", this::leave)
                .add("group.heartbeat", this::heartbeat)
                .add("group.assignment", this::assignment)
                .add("group.commit", this::commit)
                .add("group.offset", this::offset)
                .add("group.offsets", this::offsets)
                .add("group.reset", this::reset);
    }

    /**
     * Reads the name of a group. A client needs the command's permission on what the group reads, too.
     *
     * @throws SynapException NO_PERMISSION
     */
    private Bytes group(CommandCall call) {
        Bytes name = store.group(call);
        GroupState group = call.allowed().isAll() ? null : groups.find(name);
        if (group != null) {
            store.require(call, group.sourceName());
        }
        return name;
    }

    private void create(CommandCall call) {
        Bytes group = store.group(call);
        Fields fields = call.payload();
        boolean ofRoom = fields.has("room");
        if (ofRoom == fields.has("topic")) {
            throw Fields.invalid("a group reads either a 'topic' or a 'room'");
        }
        Bytes source = Bytes.utf8(fields.text(ofRoom ? "room" : "topic"));
        store.require(call, source);
        Strategy strategy = strategy(fields);
        int partitions = TopicStore.count(fields, "partition_count", 0);
        long session = sessionMillis(fields);
        store.room(0);
        groups.create(group, ofRoom ? Source.ROOM : Source.TOPIC, source, partitions, strategy, session);
        GroupState state = groups.get(group);
        ValueOutput out = call.out().beginObject().name("success").flag(true);
        out.name("group_id").text(TopicStore.shown(group));
        GroupJson.source(out, state).name("partition_count").number(state.partitions());
        out.name("strategy").text(GroupJson.shown(state.strategy()));
        out.name("session_timeout_ms").number(state.sessionTimeoutMillis());
        out.endObject();
    }

    /** The session timeout of a new group. */
    static long sessionMillis(Fields fields) {
        return TopicStore.millis(fields, "session_timeout", SESSION_MILLIS_DEFAULT);
    }

    /** The strategy by which a new group assigns partitions. */
    static Strategy strategy(Fields fields) {
        return switch (fields.textOrNull("strategy")) {
            case null -> Strategy.ROUND_ROBIN;
            case "round_robin" -> Strategy.ROUND_ROBIN;
            case "range" -> Strategy.RANGE;
            case "sticky" -> Strategy.STICKY;
            default -> throw Fields.invalid("'strategy' must be round_robin, range or sticky");
        };
    }

    private void delete(CommandCall call) {
        Bytes group = group(call);
        store.room(0);
        groups.delete(group);
        call.out().beginObject().name("success").flag(true);
        call.out().name("deleted").text(TopicStore.shown(group)).endObject();
    }

    private void list(CommandCall call) {
        Bytes after = TopicStore.cursor(call.arguments());
        Access access = store.commands().access();
        BiConsumer<List<Bytes>, @Nullable String> reply =
                (names, cursor) -> TopicLists.names(call, "groups", names, cursor);
        if (access.groups().servesAll()) {
            List<Bytes> names =
                    groups.names(after, store.listMax(), call.allowed().filter());
            reply.accept(names, TopicStore.cursorAfter(names, store.listMax()));
        } else {
            TopicLists.GROUPS.names(call, access, after, store.listMax(), reply);
        }
    }

    void page(CommandCall call) {
        int limit = store.limit(call.arguments());
        Bytes after = TopicStore.cursor(call.arguments());
        Access access = store.commands().access();
        if (!access.groups().servesAll()) {
            TopicLists.GROUPS.page(call, access, after, limit);
            return;
        }
        List<Bytes> names = groups.names(after, limit, call.allowed().filter());
        ValueOutput out = ListPage.begin(call);
        for (Bytes name : names) {
            GroupState group = groups.find(name);
            if (group != null) {
                GroupJson.line(out, group);
            }
        }
        TopicStore.endPage(out, names, limit);
    }

    private void stats(CommandCall call) {
        GroupState group = groups.get(group(call));
        GroupJson.stats(call.out(), group, groups, store.commands().access());
    }

    private void join(CommandCall call) {
        Bytes group = group(call);
        Fields fields = call.payload();
        String wanted = fields.textOrNull("member_id");
        Bytes member = Bytes.utf8(wanted == null ? newMember() : wanted);
        long session = TopicStore.millis(fields, "session_timeout", 0);
        long generation = fields.integer("generation", TopicOperation.Join.NO_RELEASE);
        if (generation < 0 && fields.has("generation")) {
            throw Fields.invalid("'generation' must be 0 or more");
        }
        store.room(0);
        groups.join(group, member, session, generation);
        writeAssignment(call, group, member);
    }

    private String newMember() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private void assignment(CommandCall call) {
        writeAssignment(call, group(call), store.member(call));
    }

    private void writeAssignment(CommandCall call, Bytes name, Bytes id) {
        GroupState group = groups.get(name);
        MemberState member = group.member(id);
        if (member == null) {
            throw new SynapException(ErrorCode.MEMBER_NOT_FOUND);
        }
        GroupJson.assignment(call.out(), group, member);
    }

    private void leave(CommandCall call) {
        Bytes group = group(call);
        Bytes member = store.member(call);
        store.room(0);
        groups.leave(group, member);
        call.out().beginObject().name("success").flag(true);
        call.out().name("member_id").text(TopicStore.shown(member)).endObject();
    }

    private void heartbeat(CommandCall call) {
        Bytes group = group(call);
        Bytes member = store.member(call);
        Fields fields = call.payload();
        long known = fields.integer("generation", -1);
        store.room(0);
        long generation = groups.heartbeat(group, member);
        ValueOutput out = call.out().beginObject().name("success").flag(true);
        out.name("generation").number(generation);
        if (known >= 0) {
            out.name("rebalanced").flag(known != generation);
        }
        out.endObject();
    }

    private void commit(CommandCall call) {
        Bytes group = group(call);
        Fields fields = call.payload();
        String member = fields.textOrNull("member_id");
        if ((member == null) != !fields.has("generation")) {
            throw Fields.invalid("a member commits with 'member_id' and 'generation'");
        }
        if (member != null && member.isEmpty()) {
            throw Fields.invalid("field 'member_id' is empty");
        }
        List<PartitionOffset> offsets = store.offsets(fields);
        store.room(offsets.size());
        long generation = groups.commit(
                group, member == null ? Bytes.EMPTY : Bytes.utf8(member), fields.integer("generation", 0), offsets);
        ValueOutput out = call.out().beginObject().name("success").flag(true);
        if (fields.has("offsets")) {
            GroupJson.offsets(out, offsets);
        } else {
            out.name("partition_id").number(offsets.getFirst().partition());
            out.name("offset").number(offsets.getFirst().offset());
        }
        out.name("generation").number(generation).endObject();
    }

    private void offset(CommandCall call) {
        GroupState group = groups.get(group(call));
        int partition = store.partition(call);
        if (partition < 0 || partition >= group.partitions()) {
            throw new SynapException(ErrorCode.PARTITION_NOT_FOUND);
        }
        ValueOutput out = call.out().beginObject();
        out.name("group_id").text(TopicStore.shown(group.name()));
        out.name("partition_id").number(partition);
        GroupJson.offset(out, group.committed().get(partition), groups.findPartition(group, partition));
        out.endObject();
    }

    private void offsets(CommandCall call) {
        GroupState group = groups.get(group(call));
        ValueOutput out = call.out().beginObject();
        out.name("group_id").text(TopicStore.shown(group.name()));
        out.name("generation").number(group.generation());
        out.name("offsets").beginArray();
        for (int partition = 0; partition < group.partitions(); partition++) {
            out.beginObject().name("partition_id").number(partition);
            GroupJson.offset(out, group.committed().get(partition), groups.findPartition(group, partition));
            out.endObject();
        }
        out.endArray().endObject();
    }

    /** Sets offsets to numbers, or to the earliest or latest offset of one partition or of all. */
    private void reset(CommandCall call) {
        Bytes name = group(call);
        Fields fields = call.payload();
        List<PartitionOffset> offsets = fields.has("to") ? offsets(groups.get(name), fields) : store.offsets(fields);
        store.room(offsets.size());
        long generation = groups.reset(name, offsets);
        ValueOutput out = call.out().beginObject().name("success").flag(true);
        out.name("group_id").text(TopicStore.shown(name));
        out.name("generation").number(generation);
        GroupJson.offsets(out, offsets);
        out.endObject();
    }

    private List<PartitionOffset> offsets(GroupState group, Fields fields) {
        String to = fields.text("to");
        if (fields.has("offset") || fields.has("offsets")) {
            throw Fields.invalid("'to' excludes 'offset' and 'offsets'");
        }
        if (!to.equals("earliest") && !to.equals("latest")) {
            throw Fields.invalid("'to' must be earliest or latest");
        }
        boolean one = fields.has("partition_id");
        int first = one ? TopicStore.partition(fields.integer("partition_id")) : 0;
        int end = one ? first + 1 : group.partitions();
        List<PartitionOffset> offsets = new ArrayList<>();
        for (int partition = first; partition < end; partition++) {
            PartitionState state = groups.partition(group, partition);
            offsets.add(
                    new PartitionOffset(partition, to.equals("earliest") ? state.firstOffset() : state.nextOffset()));
        }
        return offsets;
    }
}
