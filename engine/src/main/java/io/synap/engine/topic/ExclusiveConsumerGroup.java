package io.synap.engine.topic;

import io.synap.engine.assignment.PartitionAssignor;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnit;
import io.synap.engine.image.ShardImageBuffer;
import io.synap.engine.image.ShardImageItemWriter;
import io.synap.engine.index.NameTableEntry;
import io.synap.engine.memory.KeyHash;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.TopicOperation.CreateGroup;
import io.synap.protocol.oplog.TopicOperation.PartitionOffset;
import io.synap.protocol.oplog.TopicOperation.Source;
import io.synap.protocol.oplog.TopicOperation.Strategy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive consumer group, as in Kafka: its members, the owner of each partition in the current generation, and the
 * committed offsets. Confined to its shard's lock.
 *
 * <p>A partition has no owner only if the group has no members. When a partition is revoked from a cooperative member,
 * that member remains its holder until it releases the partition. Meanwhile the next owner may not read the partition,
 * and the holder may still commit.
 */
final class ExclusiveConsumerGroup extends CopyOnWriteUnit implements NameTableEntry {
    /** The sizes of the fields that {@link #writeTo} writes once per group, in their order. */
    private static final int FIXED_BODY_BYTES = 1 + 4 + 4 + 1 + 8 + 8 + 8 + 8 + 4 + 1;

    private static final int MEMBER_BODY_BYTES = 4 + 8 + 8 + 8;
    private static final int PARTITION_BODY_BYTES = 4 + 8;
    private static final int OVERHEAD_BYTES = 352;
    private static final int MEMBER_OVERHEAD_BYTES = 224;
    private static final int PARTITION_BYTES = 16;

    private final byte[] name;
    private final Source source;
    private final Bytes sourceName;
    private final Strategy strategy;
    private final long sessionTimeoutMillis;
    private final long createdMillis;
    private final TreeMap<byte[], ConsumerGroupMember> members = new TreeMap<>(Arrays::compareUnsigned);
    private @Nullable ConsumerGroupMember[] owners;
    /** For each partition the member that lost it and has not released it yet. */
    private @Nullable ConsumerGroupMember[] holders;

    private long[] committedOffsets;
    private long generation;
    /**
     * Whether a crash may have lost the latest generations. The next assignment then skips ahead, so that their numbers
     * are not reused.
     */
    private boolean isGenerationSkipPending;
    /** When the generation started, in milliseconds since 1970; 0 before the first one. */
    private long assignedMillis;
    /** The logical size of the members. */
    private long memberBytes;

    /**
     * The members and the assignment of a group before a change. Committed offsets and session deadlines have their own
     * entries in the undo journal, because they change far more often.
     */
    final class BeforeImage {
        private final List<ConsumerGroupMember> savedMembers = List.copyOf(members.values());
        private final List<ConsumerGroupMember> cooperativeMembers =
                savedMembers.stream().filter(member -> member.cooperative).toList();
        private final @Nullable ConsumerGroupMember[] savedOwners = owners.clone();
        private final @Nullable ConsumerGroupMember[] savedHolders = holders.clone();
        private final long[] savedOffsets = committedOffsets;
        private final long savedGeneration = generation;
        private final boolean wasGenerationSkipPending = isGenerationSkipPending;
        private final long savedAssignedMillis = assignedMillis;

        /** The approximate size of the copied references. */
        long bytes() {
            return (long) Long.BYTES * (savedMembers.size() + savedOwners.length);
        }

        void restore() {
            members.clear();
            memberBytes = 0;
            savedMembers.forEach(ExclusiveConsumerGroup.this::put);
            // A member can stop cooperating, but never begins to.
            cooperativeMembers.forEach(member -> member.cooperative = true);
            owners = savedOwners;
            holders = savedHolders;
            committedOffsets = savedOffsets;
            generation = savedGeneration;
            isGenerationSkipPending = wasGenerationSkipPending;
            assignedMillis = savedAssignedMillis;
        }
    }

    private ExclusiveConsumerGroup(
            byte[] name,
            Source source,
            Bytes sourceName,
            int partitions,
            Strategy strategy,
            long sessionTimeoutMillis,
            long createdMillis) {
        this.name = name;
        this.source = source;
        this.sourceName = sourceName;
        this.strategy = strategy;
        this.sessionTimeoutMillis = sessionTimeoutMillis;
        this.createdMillis = createdMillis;
        this.owners = new ConsumerGroupMember[partitions];
        this.holders = new ConsumerGroupMember[partitions];
        this.committedOffsets = new long[partitions];
        Arrays.fill(committedOffsets, ExclusiveGroupState.NONE);
    }

    static ExclusiveConsumerGroup create(CreateGroup create, long now) {
        return new ExclusiveConsumerGroup(
                create.group().toArray(),
                create.source(),
                create.sourceName(),
                create.partitions(),
                create.strategy(),
                create.sessionTimeoutMillis(),
                now);
    }

    @Override
    public byte[] name() {
        return name;
    }

    Collection<ConsumerGroupMember> members() {
        return members.values();
    }

    @Nullable
    ConsumerGroupMember member(Bytes id) {
        return members.get(id.toArray());
    }

    long generation() {
        return generation;
    }

    /**
     * Adds a member; the caller must assign the partitions again.
     *
     * @param timeoutMillis the session timeout; 0 for the group's default
     * @param joinSequence the sequence number of the join, which distinguishes members that use the same id
     * @param cooperative whether the member keeps revoked partitions until it releases them
     */
    ConsumerGroupMember addMember(byte[] id, long timeoutMillis, long joinSequence, long now, boolean cooperative) {
        long timeout = timeoutMillis == 0 ? sessionTimeoutMillis : timeoutMillis;
        ConsumerGroupMember member = new ConsumerGroupMember(this, id, timeout, joinSequence, now + timeout);
        member.cooperative = cooperative;
        put(member);
        return member;
    }

    /** The size of a member with an id of this length. */
    static long memberBytes(int idLength) {
        return MEMBER_OVERHEAD_BYTES + (long) idLength;
    }

    /**
     * Transfers the partitions of a member to its successor with the same id, which {@link #addMember} has already stored in
     * its place.
     */
    void transferPartitions(ConsumerGroupMember previous, ConsumerGroupMember next) {
        memberBytes -= memberBytes(previous.id.length);
        for (int partition = 0; partition < owners.length; partition++) {
            owners[partition] = previous.equals(owners[partition]) ? next : owners[partition];
            holders[partition] = previous.equals(holders[partition]) ? next : holders[partition];
        }
    }

    /**
     * Releases the partitions that were revoked from a member, and returns whether there were any. They are left
     * without an owner, so the caller must assign the partitions again.
     */
    boolean releaseRevokedPartitions(ConsumerGroupMember member) {
        boolean released = false;
        for (int partition = 0; partition < holders.length; partition++) {
            if (member.equals(holders[partition])) {
                holders[partition] = null;
                owners[partition] = null;
                released = true;
            }
        }
        return released;
    }

    private void put(ConsumerGroupMember member) {
        members.put(member.id, member);
        memberBytes += memberBytes(member.id.length);
    }

    /** Removes a member; the caller must assign the partitions again. */
    void remove(ConsumerGroupMember member) {
        members.remove(member.id);
        memberBytes -= memberBytes(member.id.length);
        for (int partition = 0; partition < owners.length; partition++) {
            if (member.equals(owners[partition])) {
                owners[partition] = null;
            }
        }
        var _ = releaseRevokedPartitions(member);
    }

    int partitions() {
        return committedOffsets.length;
    }

    /** The size that {@link #grow} would add. */
    long growthBytes(int partitions) {
        return (long) PARTITION_BYTES * Math.max(0, partitions - partitions());
    }

    /** Adds partitions without owners and committed offsets; the caller must assign the partitions again. */
    void grow(int partitions) {
        int before = partitions();
        owners = Arrays.copyOf(owners, partitions);
        holders = Arrays.copyOf(holders, partitions);
        committedOffsets = Arrays.copyOf(committedOffsets, partitions);
        Arrays.fill(committedOffsets, before, partitions, ExclusiveGroupState.NONE);
    }

    void requestGenerationSkip() {
        isGenerationSkipPending = true;
    }

    /** Starts a new generation with a new assignment. */
    void rebalance(long now, ShardIncarnation incarnation) {
        generation = 1
                + (isGenerationSkipPending
                        ? incarnation.skipLost(generation)
                        : Math.max(generation, incarnation.start()));
        isGenerationSkipPending = false;
        assignedMillis = now;
        List<ConsumerGroupMember> sorted = indexMembers();
        int[] previous = memberIndexes(owners);
        int[] assignment = PartitionAssignor.assign(strategy, sorted.size(), previous);
        for (int partition = 0; partition < assignment.length; partition++) {
            setOwner(
                    partition,
                    assignment[partition] == PartitionAssignor.NO_OWNER ? null : sorted.get(assignment[partition]));
        }
    }

    /**
     * Assigns a partition. A cooperative previous owner becomes its holder; assigning it back to the holder cancels the
     * revocation.
     */
    private void setOwner(int partition, @Nullable ConsumerGroupMember next) {
        ConsumerGroupMember previousOwner = owners[partition];
        ConsumerGroupMember holder = holders[partition];
        if (holder == null && previousOwner != null && previousOwner.cooperative && !previousOwner.equals(next)) {
            holders[partition] = previousOwner;
        } else if (holder != null && holder.equals(next)) {
            holders[partition] = null;
        }
        owners[partition] = next;
    }

    /** The member that may commit offsets of a partition. */
    private @Nullable ConsumerGroupMember committingMember(int partition) {
        ConsumerGroupMember holder = holders[partition];
        return holder == null ? owners[partition] : holder;
    }

    /** Returns the members in id order, and stores each member's position in its {@code index} field. */
    private List<ConsumerGroupMember> indexMembers() {
        List<ConsumerGroupMember> sorted = new ArrayList<>(members.values());
        for (int index = 0; index < sorted.size(); index++) {
            sorted.get(index).index = index;
        }
        return sorted;
    }

    private static int[] memberIndexes(@Nullable ConsumerGroupMember[] byPartition) {
        int[] indexes = new int[byPartition.length];
        for (int partition = 0; partition < indexes.length; partition++) {
            ConsumerGroupMember member = byPartition[partition];
            indexes[partition] = member == null ? PartitionAssignor.NO_OWNER : member.index;
        }
        return indexes;
    }

    /** Why the member may not commit these offsets in this generation; null if it may. */
    @Nullable
    ErrorCode commitError(ConsumerGroupMember member, long memberGeneration, List<PartitionOffset> offsets) {
        if (memberGeneration != generation) {
            return ErrorCode.STALE_GENERATION;
        }
        ErrorCode error = offsetsError(offsets);
        if (error != null) {
            return error;
        }
        for (PartitionOffset offset : offsets) {
            if (!member.equals(committingMember(offset.partition()))) {
                return ErrorCode.PARTITION_NOT_ASSIGNED;
            }
        }
        return null;
    }

    /** Why these offsets may not be committed without a member; null if they may. */
    @Nullable
    ErrorCode commitError(List<PartitionOffset> offsets) {
        return members.isEmpty() ? offsetsError(offsets) : ErrorCode.MEMBER_NOT_FOUND;
    }

    /** Why these offsets are invalid for this group; null if they are valid. */
    @Nullable
    ErrorCode offsetsError(List<PartitionOffset> offsets) {
        for (PartitionOffset offset : offsets) {
            if (offset.partition() < 0 || offset.partition() >= committedOffsets.length) {
                return ErrorCode.PARTITION_NOT_FOUND;
            }
            if (offset.offset() < 0) {
                return ErrorCode.OFFSET_OUT_OF_RANGE;
            }
        }
        return offsets.isEmpty() ? ErrorCode.INVALID_ARGUMENT : null;
    }

    void commit(List<PartitionOffset> offsets, UndoJournal journal) {
        for (PartitionOffset offset : offsets) {
            int partition = offset.partition();
            if (journal.isOpen()) {
                long before = committedOffsets[partition];
                journal.add(() -> committedOffsets[partition] = before);
            }
            committedOffsets[partition] = offset.offset();
        }
    }

    long usedBytes() {
        return OVERHEAD_BYTES
                + (long) name.length
                + sourceName.length()
                + (long) PARTITION_BYTES * committedOffsets.length
                + memberBytes;
    }

    ExclusiveGroupState state() {
        Map<ConsumerGroupMember, List<Integer>> owned = new HashMap<>();
        Map<ConsumerGroupMember, List<Integer>> revoked = new HashMap<>();
        for (int partition = 0; partition < owners.length; partition++) {
            ConsumerGroupMember reader = committingMember(partition);
            if (reader != null) {
                Map<ConsumerGroupMember, List<Integer>> partitionsByMember =
                        holders[partition] == null ? owned : revoked;
                partitionsByMember
                        .computeIfAbsent(reader, first -> new ArrayList<>())
                        .add(partition);
            }
        }
        List<ExclusiveGroupState.MemberState> states = new ArrayList<>(members.size());
        for (ConsumerGroupMember member : members.values()) {
            states.add(new ExclusiveGroupState.MemberState(
                    Bytes.of(member.id),
                    member.sessionTimeoutMillis,
                    member.deadline,
                    member.cooperative ? member.number : 0,
                    List.copyOf(owned.getOrDefault(member, List.of())),
                    List.copyOf(revoked.getOrDefault(member, List.of()))));
        }
        return new ExclusiveGroupState(
                Bytes.of(name),
                source,
                sourceName,
                strategy,
                sessionTimeoutMillis,
                generation,
                assignedMillis,
                List.copyOf(states),
                Arrays.stream(committedOffsets).boxed().toList(),
                createdMillis);
    }

    boolean consumesAnyOf(Source kind, Set<Bytes> names) {
        return source == kind && names.contains(sourceName);
    }

    boolean readsRoom() {
        return source == Source.ROOM;
    }

    Bytes sourceName() {
        return sourceName;
    }

    long digest(long seed) {
        var _ = indexMembers();
        long digest = KeyHash.mix(KeyHash.mix(seed, name), sourceName.toArray());
        digest = KeyHash.mix(digest, source.code());
        digest = KeyHash.mix(digest, strategy.code());
        digest = KeyHash.mix(digest, sessionTimeoutMillis);
        digest = KeyHash.mix(digest, createdMillis);
        digest = KeyHash.mix(digest, generation);
        digest = KeyHash.mix(digest, isGenerationSkipPending ? 1 : 0);
        digest = KeyHash.mix(digest, assignedMillis);
        for (ConsumerGroupMember member : members.values()) {
            digest = KeyHash.mix(digest, member.id);
            digest = KeyHash.mix(digest, member.sessionTimeoutMillis);
            digest = KeyHash.mix(digest, member.number);
            digest = KeyHash.mix(digest, member.deadline);
            digest = KeyHash.mix(digest, member.cooperative ? 1 : 0);
        }
        int[] indexes = memberIndexes(owners);
        int[] holderIndexes = memberIndexes(holders);
        for (int partition = 0; partition < indexes.length; partition++) {
            digest = KeyHash.mix(digest, indexes[partition]);
            digest = KeyHash.mix(digest, holderIndexes[partition]);
            digest = KeyHash.mix(digest, committedOffsets[partition]);
        }
        return digest;
    }

    @Override
    protected long imageBytes() {
        long idBytes = 0;
        for (byte[] id : members.keySet()) {
            idBytes += id.length;
        }
        long body = FIXED_BODY_BYTES
                + (long) sourceName.length()
                + (long) MEMBER_BODY_BYTES * members.size()
                + idBytes
                + (long) PARTITION_BODY_BYTES * committedOffsets.length
                + (hasCooperativeMember() ? (long) members.size() + (long) Integer.BYTES * committedOffsets.length : 0);
        return ShardImageBuffer.itemBytes(0, name.length, body);
    }

    @Override
    protected void writeTo(ShardImageBuffer target) {
        ShardImageItemWriter body = target.begin(0, OperationType.TOPIC_GROUP_ITEM, name)
                .putByte(source.code())
                .putBytes(sourceName.toArray())
                .putInt(committedOffsets.length)
                .putByte(strategy.code())
                .putLong(sessionTimeoutMillis)
                .putLong(createdMillis)
                .putLong(generation)
                .putLong(assignedMillis)
                .putInt(members.size());
        for (ConsumerGroupMember member : indexMembers()) {
            body.putBytes(member.id)
                    .putLong(member.sessionTimeoutMillis)
                    .putLong(member.number)
                    .putLong(member.deadline);
        }
        int[] indexes = memberIndexes(owners);
        for (int partition = 0; partition < indexes.length; partition++) {
            body.putInt(indexes[partition]).putLong(committedOffsets[partition]);
        }
        body.putByte(isGenerationSkipPending ? 1 : 0);
        if (hasCooperativeMember()) {
            members.values().forEach(member -> body.putByte(member.cooperative ? 1 : 0));
            for (int holder : memberIndexes(holders)) {
                body.putInt(holder);
            }
        }
        target.end(body);
    }

    private boolean hasCooperativeMember() {
        return members.values().stream().anyMatch(member -> member.cooperative);
    }

    /** Reads a group from an item of an image. */
    static ExclusiveConsumerGroup read(byte[] name, OperationBodyReader body) {
        Source source = Source.of(body.getByte());
        Bytes sourceName = Bytes.of(body.getByteArray());
        int partitions = body.getInt();
        check(partitions > 0 && partitions <= TopicPartitioner.PARTITIONS_MAX, "it has " + partitions + " partitions");
        Strategy strategy = Strategy.of(body.getByte());
        // The next two values are the session timeout and the creation time.
        ExclusiveConsumerGroup group = new ExclusiveConsumerGroup(
                name, source, sourceName, partitions, strategy, body.getLong(), body.getLong());
        group.generation = body.getLong();
        group.assignedMillis = body.getLong();
        int count = body.getInt();
        for (int i = 0; i < count; i++) {
            // A member is stored as its id, session timeout, join sequence and session deadline.
            group.put(new ConsumerGroupMember(
                    group, body.getByteArray(), body.getLong(), body.getLong(), body.getLong()));
        }
        check(group.members.size() == count, "a member occurs twice");
        List<ConsumerGroupMember> sorted = group.indexMembers();
        for (int partition = 0; partition < partitions; partition++) {
            int owner = body.getInt();
            check(owner >= PartitionAssignor.NO_OWNER && owner < count, "the owner of a partition is not a member");
            group.owners[partition] = owner == PartitionAssignor.NO_OWNER ? null : sorted.get(owner);
            group.committedOffsets[partition] = body.getLong();
        }
        // Images of earlier versions end here.
        group.isGenerationSkipPending = body.hasMore() && body.getByte() != 0;
        if (body.hasMore()) {
            group.readCooperativeState(sorted, body);
        }
        return group;
    }

    private void readCooperativeState(List<ConsumerGroupMember> sorted, OperationBodyReader body) {
        sorted.forEach(member -> member.cooperative = body.getByte() != 0);
        for (int partition = 0; partition < holders.length; partition++) {
            int holder = body.getInt();
            check(
                    holder >= PartitionAssignor.NO_OWNER && holder < sorted.size(),
                    "the holder of a partition is not a member");
            holders[partition] = holder == PartitionAssignor.NO_OWNER ? null : sorted.get(holder);
        }
    }

    private static void check(boolean condition, String message) {
        if (!condition) {
            throw new IllegalStateException("invalid consumer group in a shard image: " + message);
        }
    }
}
