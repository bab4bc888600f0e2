package io.synap.engine.topic;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.SingleWriterCounter;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.NameTable;
import io.synap.engine.index.NameTableEntry;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.TopicOperation;
import io.synap.protocol.oplog.TopicOperation.Commit;
import io.synap.protocol.oplog.TopicOperation.CreateGroup;
import io.synap.protocol.oplog.TopicOperation.CreateTopic;
import io.synap.protocol.oplog.TopicOperation.Join;
import io.synap.protocol.oplog.TopicOperation.ResetOffsets;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperationCodec;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The topics and exclusive consumer groups of a shard. Confined to its shard's lock, except the counts.
 *
 * <p>Topics and groups are small objects on the heap, so their number is limited when they are created. A group belongs
 * to the hash slot of its own name, not of its topic's, so creating a group requires the locks of both shards.
 *
 * <p>A member's session ends only when time is advanced past its deadline. Until then the member may commit, because no
 * other member has received its partitions.
 */
public final class ShardTopicStore implements DataTypeStore {
    /** The registry through which open snapshots copy a topic or group before it changes. */
    private final CopyOnWriteUnitRegistry units;

    private final UndoJournal journal;
    private final ShardIncarnation incarnation;

    private final NameTable<TopicMetadata> topics;
    private final NameTable<ExclusiveConsumerGroup> groups;
    /** All members of all groups, ordered by the end of their sessions. */
    private final TreeSet<ConsumerGroupMember> membersByDeadline = new TreeSet<>(ConsumerGroupMember.BY_DEADLINE);

    private final Map<Bytes, Integer> partitionCounts = new ConcurrentHashMap<>();
    private final SingleWriterCounter usedBytes = new SingleWriterCounter();
    private final SingleWriterCounter topicCount = new SingleWriterCounter();
    private final ExclusiveGroupCounts groupCounts = new ExclusiveGroupCounts();

    public ShardTopicStore(ShardResources resources) {
        units = resources.units();
        journal = resources.journal();
        incarnation = resources.incarnation();
        topics = new NameTable<>(resources.hashSeed());
        groups = new NameTable<>(resources.hashSeed());
    }

    /** The number of topics. From any thread. */
    public long topicCount() {
        return topicCount.get();
    }

    /** The number of partitions of a topic; 0 if there is no such topic. From any thread. */
    public int partitionCount(Bytes topic) {
        return partitionCounts.getOrDefault(topic, 0);
    }

    /** The number of groups. From any thread. */
    public long groupCount() {
        return groupCounts.total();
    }

    /** The shards of the rooms that groups read; bit i is shard i. From any thread. */
    public long consumedRoomShardMask() {
        return groupCounts.roomShards();
    }

    /** The topic with this name, null if there is none. */
    public @Nullable TopicState topic(long name, int length) {
        TopicMetadata topic = topics.find(name, length);
        return topic == null ? null : topic.state();
    }

    /** The group with this name, null if there is none. */
    public @Nullable ExclusiveGroupState group(long name, int length) {
        ExclusiveConsumerGroup group = groups.find(name, length);
        return group == null ? null : group.state();
    }

    /**
     * At most this many names of topics that follow a name, in the unsigned order of names; null starts with the first.
     */
    public List<Bytes> topicNames(byte @Nullable [] after, int limit) {
        return topicNames(after, limit, name -> true);
    }

    /** Like {@link #topicNames(byte[], int)}, but returns only the names that pass the filter. */
    public List<Bytes> topicNames(byte @Nullable [] after, int limit, Predicate<byte[]> filter) {
        return firstNames(topics.after(after), limit, topic -> filter.test(topic.name()));
    }

    /**
     * At most this many names of groups that follow a name, in the unsigned order of names; null starts with the first.
     */
    public List<Bytes> groupNames(byte @Nullable [] after, int limit) {
        return groupNames(after, limit, name -> true);
    }

    /**
     * Like {@link #groupNames(byte[], int)}, but both the group's name and the name of its topic or room must pass the
     * filter.
     */
    public List<Bytes> groupNames(byte @Nullable [] after, int limit, Predicate<byte[]> filter) {
        return firstNames(
                groups.after(after),
                limit,
                group -> filter.test(group.name())
                        && filter.test(group.sourceName().toArray()));
    }

    /** The names of groups that read one of these topics or rooms, in the unsigned order of names. */
    public List<Bytes> groupsConsuming(Source source, Set<Bytes> names) {
        List<Bytes> readers = new ArrayList<>();
        for (ExclusiveConsumerGroup group : groups.all()) {
            if (group.consumesAnyOf(source, names)) {
                readers.add(Bytes.of(group.name()));
            }
        }
        return readers;
    }

    /** The names of the rooms that groups read. */
    public List<Bytes> consumedRoomNames() {
        return StreamSupport.stream(groups.all().spliterator(), false)
                .filter(ExclusiveConsumerGroup::readsRoom)
                .map(ExclusiveConsumerGroup::sourceName)
                .toList();
    }

    private static <T extends NameTableEntry> List<Bytes> firstNames(
            Iterable<T> entries, int limit, Predicate<T> filter) {
        List<Bytes> names = new ArrayList<>();
        for (T entry : entries) {
            if (names.size() == limit) {
                break;
            }
            if (filter.test(entry)) {
                names.add(Bytes.of(entry.name()));
            }
        }
        return names;
    }

    /**
     * Executes an operation. For operations on a group, the outcome's number is the group's generation afterwards. The
     * sink receives nothing.
     */
    @Override
    public void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        long name = EncodedOperation.keyAddress(operation);
        int length = EncodedOperation.keyLength(operation);
        TopicOperation decoded = TopicOperationCodec.decode(operation);
        if (decoded instanceof TopicOperation.ResumeSessions && membersByDeadline.isEmpty()) {
            return;
        }
        ErrorCode error = switch (decoded) {
            case CreateTopic create -> createTopic(create, name, length, now);
            case TopicOperation.DeleteTopic ignored -> deleteTopic(name, length);
            case TopicOperation.GrowTopic grow -> growTopic(grow, name, length);
            case TopicOperation.GrowGroup grow ->
                executeOnGroup(name, length, outcome, group -> growGroup(group, grow.partitions(), now));
            case CreateGroup create -> createGroup(create, name, length, now);
            case TopicOperation.DeleteGroup ignored -> deleteGroup(name, length);
            case Join join -> executeOnGroup(name, length, outcome, group -> join(group, join, sequence, now));
            case TopicOperation.Leave leave ->
                executeOnGroup(name, length, outcome, group -> leave(group, leave.member(), now));
            case TopicOperation.Heartbeat heartbeat ->
                executeOnGroup(name, length, outcome, group -> heartbeat(group, heartbeat.member(), now));
            case Commit commit -> executeOnGroup(name, length, outcome, group -> commit(group, commit, now));
            case ResetOffsets reset -> executeOnGroup(name, length, outcome, group -> resetOffsets(group, reset, now));
            case TopicOperation.ResumeSessions ignored -> renewAllSessions(now);
        };
        if (error == null) {
            outcome.markApplied(0);
        } else {
            outcome.markRejected(error, 0);
        }
    }

    @Override
    public long growth(long operation, long now) {
        long name = EncodedOperation.keyAddress(operation);
        int length = EncodedOperation.keyLength(operation);
        return switch (TopicOperationCodec.decode(operation)) {
            case CreateTopic create ->
                topics.find(name, length) != null
                        ? 0
                        : new TopicMetadata(create.topic().toArray(), create.partitions(), now).usedBytes();
            case CreateGroup create ->
                groups.find(name, length) != null
                        ? 0
                        : ExclusiveConsumerGroup.create(create, now).usedBytes();
            case Join join -> {
                ExclusiveConsumerGroup group = groups.find(name, length);
                yield group == null || group.member(join.member()) != null
                        ? 0
                        : ExclusiveConsumerGroup.memberBytes(join.member().length());
            }
            case TopicOperation.GrowGroup grow -> {
                ExclusiveConsumerGroup group = groups.find(name, length);
                yield group == null ? 0 : group.growthBytes(grow.partitions());
            }
            case TopicOperation.GrowTopic ignored -> 0;
            case TopicOperation.DeleteTopic ignored -> 0;
            case TopicOperation.DeleteGroup ignored -> 0;
            case TopicOperation.Leave ignored -> 0;
            case TopicOperation.Heartbeat ignored -> 0;
            case Commit ignored -> 0;
            case ResetOffsets ignored -> 0;
            case TopicOperation.ResumeSessions ignored -> 0;
        };
    }

    private interface GroupAction {
        /** Executes the operation, and returns null or the error that refuses it. */
        @Nullable
        ErrorCode execute(ExclusiveConsumerGroup group);
    }

    private @Nullable ErrorCode executeOnGroup(long name, int length, OperationOutcome outcome, GroupAction action) {
        ExclusiveConsumerGroup group = groups.find(name, length);
        if (group == null) {
            return ErrorCode.GROUP_NOT_FOUND;
        }
        long usedBytesBefore = group.usedBytes();
        ErrorCode error = action.execute(group);
        if (error == null) {
            usedBytes.add(group.usedBytes() - usedBytesBefore);
            outcome.setNumber(group.generation());
        }
        return error;
    }

    private @Nullable ErrorCode createTopic(CreateTopic create, long name, int length, long now) {
        if (topics.find(name, length) != null) {
            return ErrorCode.TOPIC_EXISTS;
        }
        addTopic(new TopicMetadata(create.topic().toArray(), create.partitions(), now));
        return null;
    }

    private @Nullable ErrorCode growTopic(TopicOperation.GrowTopic grow, long name, int length) {
        TopicMetadata topic = topics.find(name, length);
        if (topic == null) {
            return ErrorCode.TOPIC_NOT_FOUND;
        }
        if (grow.partitions() <= topic.partitions) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        setPartitions(topic, grow.partitions());
        return null;
    }

    private void setPartitions(TopicMetadata topic, int partitions) {
        units.beforeChange(topic);
        if (journal.isOpen()) {
            int before = topic.partitions;
            journal.add(() -> setPartitions(topic, before));
        }
        topic.partitions = partitions;
        partitionCounts.put(Bytes.of(topic.name), partitions);
    }

    /** Saves a group to the open images and to the undo journal, before its members or its assignment change. */
    private void beforeRebalance(ExclusiveConsumerGroup group) {
        units.beforeChange(group);
        if (journal.isOpen()) {
            ExclusiveConsumerGroup.BeforeImage before = group.new BeforeImage();
            journal.add(() -> rollBack(group, before), before.bytes());
        }
    }

    private void rollBack(ExclusiveConsumerGroup group, ExclusiveConsumerGroup.BeforeImage before) {
        long usedBytesBefore = group.usedBytes();
        group.members().forEach(membersByDeadline::remove);
        before.restore();
        membersByDeadline.addAll(group.members());
        usedBytes.add(group.usedBytes() - usedBytesBefore);
    }

    private @Nullable ErrorCode growGroup(ExclusiveConsumerGroup group, int partitions, long now) {
        if (partitions <= group.partitions()) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        beforeRebalance(group);
        group.grow(partitions);
        if (!group.members().isEmpty()) {
            group.rebalance(now, incarnation);
        }
        return null;
    }

    private void addTopic(TopicMetadata topic) {
        topics.add(topic);
        partitionCounts.put(Bytes.of(topic.name), topic.partitions);
        units.add(topic);
        topicCount.add(1);
        usedBytes.add(topic.usedBytes());
        if (journal.isOpen()) {
            journal.add(() -> removeTopic(topic));
        }
    }

    private @Nullable ErrorCode deleteTopic(long name, int length) {
        TopicMetadata topic = topics.find(name, length);
        if (topic == null) {
            return ErrorCode.TOPIC_NOT_FOUND;
        }
        removeTopic(topic);
        return null;
    }

    private void removeTopic(TopicMetadata topic) {
        units.beforeChange(topic);
        units.remove(topic);
        topics.remove(topic);
        partitionCounts.remove(Bytes.of(topic.name));
        topicCount.add(-1);
        usedBytes.add(-topic.usedBytes());
        if (journal.isOpen()) {
            journal.add(() -> addTopic(topic));
        }
    }

    private @Nullable ErrorCode createGroup(CreateGroup create, long name, int length, long now) {
        if (groups.find(name, length) != null) {
            return ErrorCode.GROUP_EXISTS;
        }
        addGroup(ExclusiveConsumerGroup.create(create, now));
        return null;
    }

    private void addGroup(ExclusiveConsumerGroup group) {
        groups.add(group);
        units.add(group);
        membersByDeadline.addAll(group.members());
        groupCounts.add(group, 1);
        usedBytes.add(group.usedBytes());
        if (journal.isOpen()) {
            journal.add(() -> removeGroup(group));
        }
    }

    private @Nullable ErrorCode deleteGroup(long name, int length) {
        ExclusiveConsumerGroup group = groups.find(name, length);
        if (group == null) {
            return ErrorCode.GROUP_NOT_FOUND;
        }
        removeGroup(group);
        return null;
    }

    private void removeGroup(ExclusiveConsumerGroup group) {
        units.beforeChange(group);
        units.remove(group);
        group.members().forEach(membersByDeadline::remove);
        groups.remove(group);
        groupCounts.add(group, -1);
        usedBytes.add(-group.usedBytes());
        if (journal.isOpen()) {
            journal.add(() -> addGroup(group));
        }
    }

    /**
     * Adds, renews or replaces a member, depending on the generation in the {@link Join}.
     *
     * <p>Generation 0 joins as a cooperative member, and replaces any member with the same id. A positive generation
     * renews an existing member and, if it is the current one, releases the partitions revoked from it. A negative
     * generation renews the member, or adds it as a non-cooperative one; {@link Join#NON_COOPERATIVE} also makes an existing
     * member non-cooperative.
     */
    private @Nullable ErrorCode join(ExclusiveConsumerGroup group, Join join, long sequence, long now) {
        beforeRebalance(group);
        ConsumerGroupMember existing = group.member(join.member());
        if (existing != null && join.generation() != 0) {
            renewSession(existing, now);
            boolean stopsCooperating = join.generation() == Join.NON_COOPERATIVE && existing.cooperative;
            if (stopsCooperating) {
                existing.cooperative = false;
            }
            if ((stopsCooperating || join.generation() == group.generation())
                    && group.releaseRevokedPartitions(existing)) {
                group.rebalance(now, incarnation);
            }
            return null;
        }
        if (join.generation() > 0) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        // A cooperative member keeps a revoked partition until it releases it, as in Kafka's incremental rebalancing.
        boolean cooperative = join.generation() >= 0;
        ConsumerGroupMember added =
                group.addMember(join.member().toArray(), join.sessionTimeoutMillis(), sequence, now, cooperative);
        if (existing != null) {
            membersByDeadline.remove(existing);
            group.transferPartitions(existing, added);
        }
        membersByDeadline.add(added);
        group.rebalance(now, incarnation);
        return null;
    }

    private @Nullable ErrorCode leave(ExclusiveConsumerGroup group, Bytes id, long now) {
        ConsumerGroupMember member = group.member(id);
        if (member == null) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        beforeRebalance(group);
        membersByDeadline.remove(member);
        group.remove(member);
        group.rebalance(now, incarnation);
        return null;
    }

    private @Nullable ErrorCode heartbeat(ExclusiveConsumerGroup group, Bytes id, long now) {
        ConsumerGroupMember member = group.member(id);
        if (member == null) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        units.beforeChange(group);
        renewSession(member, now);
        return null;
    }

    private void renewSession(ConsumerGroupMember member, long now) {
        setDeadline(member, Math.max(member.deadline, now + member.sessionTimeoutMillis));
    }

    private void setDeadline(ConsumerGroupMember member, long deadline) {
        if (journal.isOpen()) {
            long before = member.deadline;
            journal.add(() -> setDeadline(member, before));
        }
        membersByDeadline.remove(member);
        member.deadline = deadline;
        membersByDeadline.add(member);
    }

    private @Nullable ErrorCode commit(ExclusiveConsumerGroup group, Commit commit, long now) {
        boolean withoutMember = commit.member().length() == 0;
        ConsumerGroupMember member = group.member(commit.member());
        if (member == null && !withoutMember) {
            return ErrorCode.MEMBER_NOT_FOUND;
        }
        ErrorCode error = member == null
                ? group.commitError(commit.offsets())
                : group.commitError(member, commit.generation(), commit.offsets());
        if (error != null) {
            return error;
        }
        units.beforeChange(group);
        group.commit(commit.offsets(), journal);
        if (member != null) {
            renewSession(member, now);
        }
        return null;
    }

    private @Nullable ErrorCode resetOffsets(ExclusiveConsumerGroup group, ResetOffsets reset, long now) {
        ErrorCode error = group.offsetsError(reset.offsets());
        if (error != null) {
            return error;
        }
        beforeRebalance(group);
        group.commit(reset.offsets(), journal);
        // Starting another generation fences commits that are based on the old offsets.
        if (!group.members().isEmpty()) {
            group.rebalance(now, incarnation);
        }
        return null;
    }

    private @Nullable ErrorCode renewAllSessions(long now) {
        for (ConsumerGroupMember member : List.copyOf(membersByDeadline)) {
            units.beforeChange(member.group);
            renewSession(member, now);
        }
        return null;
    }

    /** Makes all groups skip the generation numbers that assignments lost in a crash may have used. */
    @Override
    public void skipPossiblyLostIds() {
        for (ExclusiveConsumerGroup group : groups.all()) {
            units.beforeChange(group);
            group.requestGenerationSkip();
        }
    }

    @Override
    public long nextDeadline() {
        return membersByDeadline.isEmpty() ? Long.MAX_VALUE : membersByDeadline.getFirst().deadline;
    }

    /** Ends expired sessions. If several members of a group expire together, the group gets only one new generation. */
    @Override
    public long fireDueTimers(long limit, long sequence, long now) {
        Set<ExclusiveConsumerGroup> changed = new LinkedHashSet<>();
        long expired = 0;
        while (expired < limit && nextDeadline() <= now) {
            ConsumerGroupMember member = membersByDeadline.removeFirst();
            ExclusiveConsumerGroup group = member.group;
            if (changed.add(group)) {
                beforeRebalance(group);
                usedBytes.add(-group.usedBytes());
            }
            group.remove(member);
            expired++;
        }
        for (ExclusiveConsumerGroup group : changed) {
            group.rebalance(now, incarnation);
            usedBytes.add(group.usedBytes());
        }
        return expired;
    }

    @Override
    public void restore(long item, int length) {
        byte[] name = RawMemory.toArray(EncodedOperation.keyAddress(item), EncodedOperation.keyLength(item));
        OperationBodyReader body = new OperationBodyReader().wrap(item);
        switch (EncodedOperation.type(item)) {
            case OperationType.TOPIC_ITEM -> {
                check(topics.find(EncodedOperation.keyAddress(item), name.length) == null, "a topic occurs twice");
                addTopic(TopicMetadata.read(name, body));
            }
            case OperationType.TOPIC_GROUP_ITEM -> {
                check(groups.find(EncodedOperation.keyAddress(item), name.length) == null, "a group occurs twice");
                addGroup(ExclusiveConsumerGroup.read(name, body));
            }
            default -> check(/* condition= */ false, "it has the unknown type " + EncodedOperation.type(item));
        }
        check(!body.hasMore(), "it is too long");
    }

    private static void check(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException("invalid topic item in a shard image: " + message);
        }
    }

    @Override
    public void restoreEnd() {
        // Items do not depend on each other.
    }

    @Override
    public long usedBytes() {
        return usedBytes.get();
    }

    @Override
    public boolean reclaimMemory() {
        return false;
    }

    @Override
    public long digest(ShardDigestRange range) {
        long digest = topics.size();
        for (TopicMetadata topic : topics.all()) {
            digest = topic.digest(digest);
        }
        for (ExclusiveConsumerGroup group : groups.all()) {
            digest = group.digest(digest);
        }
        return digest;
    }

    @Override
    public void reset() {
        topics.clear();
        partitionCounts.clear();
        groups.clear();
        membersByDeadline.clear();
        usedBytes.reset();
        topicCount.reset();
        groupCounts.reset();
    }
}
