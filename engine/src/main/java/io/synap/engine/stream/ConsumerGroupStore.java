package io.synap.engine.stream;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.DeletedGroupDeliveries;
import io.synap.engine.retry.RedriveJob;
import io.synap.engine.stream.ConsumerGroupImageCodec.PartlyRestoredGroup;
import io.synap.engine.stream.SharedConsumerGroup.DeliveryThrottle;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.EpochSequenceNumbers;
import io.synap.protocol.operation.OperationBodyReader;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.operation.SharedGroupOperation.Config;
import io.synap.protocol.operation.SharedGroupOperationCodec;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The shared groups of a shard's rooms. Confined to its shard's lock.
 *
 * <p>A group's number depends only on the groups that exist at its creation. So timers that are due at the same time
 * are processed in the same order on every copy. A removed group that is not freed yet can have the same number.
 */
final class ConsumerGroupStore {
    private static final int FREED_PER_TIDY = 64;

    private final ShardStreamStore rooms;
    private final CopyOnWriteUnitRegistry units;
    private final long hashSeed;
    private final ConsumerGroupMemory memory;
    /** (deadline, number) of the groups where something will be due. */
    private final OrderedIndex schedule;

    private final TreeMap<Integer, SharedConsumerGroup> groups = new TreeMap<>();
    /** A removed group, and the last image that contains it. */
    private record Gone(SharedConsumerGroup group, long lastImage) {}

    /** Removed groups that are not freed yet, in the order of their removal. */
    private final ArrayDeque<Gone> freed = new ArrayDeque<>();

    final DeletedGroupDeliveries deleted = new DeletedGroupDeliveries();

    private volatile int count;
    /** Only while an image is restored: blocks by the number of their group. */
    private final Map<Integer, PartlyRestoredGroup> restored = new HashMap<>();

    private final OperationBodyReader body = new OperationBodyReader();
    private final GroupAdminExecutor admin;
    private final GroupReadExecutor reads;
    private final GroupClaimExecutor claims;
    private final GroupAckExecutor settlement;
    private final GroupDeadLetterExecutor deadLetters;

    /**
     * @param usage receives the change of the logical size
     */
    ConsumerGroupStore(DataTypeStore.Parts parts, ShardStreamStore rooms, LongConsumer usage) {
        this.rooms = rooms;
        this.units = parts.units();
        this.hashSeed = parts.hashSeed();
        this.memory = new ConsumerGroupMemory(parts.pool(), usage);
        this.schedule = new OrderedIndex(memory.indexes);
        this.settlement = new GroupAckExecutor(rooms, body);
        this.admin = new GroupAdminExecutor(this, rooms, body);
        this.reads = new GroupReadExecutor(this, settlement, body);
        this.claims = new GroupClaimExecutor(this, settlement, body);
        this.deadLetters = new GroupDeadLetterExecutor(rooms, body);
    }

    /** The number of groups. From any thread. */
    int count() {
        return count;
    }

    /** Executes an operation on a group. */
    void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        StreamRoom room = rooms.find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        body.of(operation);
        long name = body.bytes();
        int length = body.bytesLength();
        byte type = EncodedOperation.type(operation);
        if (type == OperationType.SHARED_CREATE) {
            admin.create(operation, room, name, length, sequence, now, outcome);
            return;
        }
        if (room == null) {
            outcome.rejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        SharedConsumerGroup group = find(room, name, length);
        if (group == null) {
            outcome.rejected(ErrorCode.GROUP_NOT_FOUND, 0);
            return;
        }
        if (type == OperationType.SHARED_DELETE) {
            delete(group);
            outcome.applied(sequence);
            return;
        }
        units.beforeChange(group);
        long protectedBefore = group.protectedOffset();
        if (execute(type, group, now, outcome, sink)) {
            outcome.applied(sequence);
            changed(group, protectedBefore);
        }
    }

    /** See {@link DataTypeStore#growth}. Events that become pending are not included, see {@link #throttle}. */
    long growth(long operation) {
        int roomLength = EncodedOperation.keyLength(operation);
        StreamRoom room = rooms.find(EncodedOperation.key(operation), roomLength);
        body.of(operation);
        long name = body.bytes();
        int length = body.bytesLength();
        if (EncodedOperation.type(operation) == OperationType.SHARED_CREATE) {
            long growth = admin.growth(room, name, length);
            return room != null || growth == 0 ? growth : growth + StreamRoom.OVERHEAD_BYTES + roomLength;
        }
        SharedConsumerGroup group = find(room, name, length);
        boolean makesConsumer = EncodedOperation.type(operation) == OperationType.SHARED_CREATE_CONSUMER
                && group != null
                && group.consumer(body.bytes(), body.bytesLength()) == null;
        return makesConsumer ? SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + (long) body.bytesLength() : 0;
    }

    /** See {@link ShardStreamStore#throttle}. */
    boolean throttle(long operation, long period) {
        StreamRoom room = rooms.find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
        SharedConsumerGroup group = find(room, body.of(operation).bytes(), body.bytesLength());
        if (group == null) {
            return true;
        }
        DeliveryThrottle throttle = group.throttle;
        if (throttle == null || throttle.period != period) {
            throttle = new DeliveryThrottle(group, period);
            group.throttle = throttle;
        }
        return throttle.admits(EncodedOperation.type(operation), body);
    }

    private static @Nullable SharedConsumerGroup find(@Nullable StreamRoom room, long name, int length) {
        RoomConsumerGroups itsGroups = room == null ? null : room.groups;
        return itsGroups == null ? null : itsGroups.find(name, length);
    }

    /** Returns whether anything changed. */
    private boolean execute(
            byte type, SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        return switch (type) {
            case OperationType.SHARED_SET_POSITION -> admin.setPosition(group, outcome);
            case OperationType.SHARED_CONFIGURE -> admin.configure(group);
            case OperationType.SHARED_CREATE_CONSUMER -> admin.createConsumer(group, now, outcome);
            case OperationType.SHARED_DELETE_CONSUMER -> admin.deleteConsumer(group, outcome);
            case OperationType.SHARED_READ -> reads.read(group, now, outcome, sink);
            case OperationType.SHARED_REREAD -> reads.reread(group, now, outcome, sink);
            case OperationType.SHARED_CLAIM -> claims.claim(group, now, outcome, sink);
            case OperationType.SHARED_AUTO_CLAIM -> claims.autoClaim(group, now, outcome, sink);
            case OperationType.SHARED_ACK -> settlement.ack(group, now, outcome, sink);
            case OperationType.SHARED_NACK -> settlement.nack(group, now, outcome);
            case OperationType.SHARED_EXTEND -> settlement.extend(group, now, outcome);
            case OperationType.SHARED_REDRIVE -> deadLetters.redrive(group, now, outcome);
            case OperationType.SHARED_CONTROL_REDRIVE -> deadLetters.control(group, now);
            case OperationType.SHARED_PURGE -> deadLetters.purge(group, outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + type);
        };
    }

    /** An event for a delivery: with its fields if it is sealed and was {@linkplain ShardHistory#stage staged}. */
    long staged(long event) {
        return rooms.runs.fields.staged(event);
    }

    private void changed(SharedConsumerGroup group, long protectedBefore) {
        reschedule(group);
        DeliveryThrottle throttle = group.throttle;
        if (throttle != null && throttle.resumes()) {
            rooms.ready(group.room);
        }
        if (group.protectedOffset() != protectedBefore) {
            rooms.protectionChanged(group.room);
        }
    }

    private void reschedule(SharedConsumerGroup group) {
        long deadline = group.deadline();
        if (deadline != group.scheduled) {
            unschedule(group);
            group.scheduled = deadline;
            if (deadline != Long.MAX_VALUE) {
                schedule.insert(deadline, group.number, 0);
            }
        }
    }

    private void unschedule(SharedConsumerGroup group) {
        if (group.scheduled != Long.MAX_VALUE) {
            var _ = schedule.remove(group.scheduled, group.number);
            group.scheduled = Long.MAX_VALUE;
        }
    }

    /** Skips numbers, so that a receipt that may have been lost is not used again. */
    void skip(SharedConsumerGroup group) {
        units.beforeChange(group);
        group.deliveryCounter += EpochSequenceNumbers.SKIPPED;
    }

    long nextDeadline() {
        return schedule.firstMajor();
    }

    /** Processes at most this many due timers; returns how many. */
    long advance(long most, long now) {
        long done = 0;
        while (done < most && schedule.firstMajor() <= now) {
            SharedConsumerGroup group = groups.get((int) schedule.firstMinor());
            if (group == null) {
                throw new IllegalStateException("something is due in a group that does not exist");
            }
            units.beforeChange(group);
            long protectedBefore = group.protectedOffset();
            RedriveJob job = group.redrive;
            if (job != null && job.due() <= group.ledger.firstDeadline()) {
                done += deadLetters.step(group, job, now);
            } else {
                settlement.due(group, now);
                done++;
            }
            changed(group, protectedBefore);
        }
        return done;
    }

    /** Creates a group without a position. */
    SharedConsumerGroup create(StreamRoom room, byte[] name, Config config) {
        SharedConsumerGroup group = newGroup(room, name, nextNumber(), config);
        groups.put(group.number, group);
        count = groups.size();
        units.add(group);
        groupsOf(room).add(group);
        memory.used(SharedConsumerGroup.OVERHEAD_BYTES + (long) name.length);
        return group;
    }

    private SharedConsumerGroup newGroup(StreamRoom room, byte[] name, int number, Config config) {
        return new SharedConsumerGroup(room, name, number, config, memory, units, hashSeed);
    }

    RoomConsumerGroups groupsOf(StreamRoom room) {
        RoomConsumerGroups present = room.groups;
        if (present == null) {
            present = new RoomConsumerGroups(room, hashSeed);
            room.groups = present;
        }
        return present;
    }

    GroupConsumer createConsumer(SharedConsumerGroup group, byte[] name, long now) {
        // After an overflow, 0 is left out: in an image it stands for no consumer.
        group.lastConsumer += group.lastConsumer == -1 ? 2 : 1;
        GroupConsumer consumer = new GroupConsumer(name, group.lastConsumer, now);
        group.addConsumer(consumer);
        memory.used(SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + (long) name.length);
        return consumer;
    }

    /**
     * The consumer with this name, which is created if it does not exist.
     *
     * @return null if there are too many consumers; then the outcome contains the error
     */
    @Nullable
    GroupConsumer consumer(
            SharedConsumerGroup group, long name, int length, int consumersMax, long now, OperationOutcome outcome) {
        GroupConsumer consumer = group.consumer(name, length);
        if (consumer == null) {
            if (group.consumerCount() >= consumersMax) {
                outcome.rejected(ErrorCode.LIMIT_REACHED, 0);
                return null;
            }
            consumer = createConsumer(group, RawMemory.toArray(name, length), now);
        }
        consumer.seen(now);
        return consumer;
    }

    void removeConsumer(SharedConsumerGroup group, GroupConsumer consumer) {
        group.removeConsumer(consumer);
        memory.used(-SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES - (long) consumer.name().length);
    }

    private void delete(SharedConsumerGroup group) {
        RoomConsumerGroups present = groupsOf(group.room);
        remove(group);
        present.remove(group);
        if (group.config.protectsEvents()) {
            rooms.protectionChanged(group.room);
        }
        // Clients that wait for the group must learn that it was removed.
        rooms.ready(group.room);
    }

    /** Removes the groups of a room that is removed. */
    void roomRemoved(StreamRoom room) {
        RoomConsumerGroups present = room.groups;
        if (present != null) {
            present.all().forEach(this::remove);
            present.clear();
            room.groups = null;
        }
    }

    /** Removes a group from the state; its pending events are freed in small steps. */
    private void remove(SharedConsumerGroup group) {
        units.beforeChange(group);
        units.remove(group);
        unschedule(group);
        groups.remove(group.number);
        deleted.add(group.room.name(), group.name(), group.deliveryCounter);
        count = groups.size();
        memory.used(-group.usedBytes());
        freed.add(new Gone(group, group.ledger.retire()));
    }

    /** The number for a group: the one after the highest, or the lowest free one if there is none after it. */
    int nextNumber() {
        int highest = groups.isEmpty() ? 0 : groups.lastKey();
        if (highest < Integer.MAX_VALUE) {
            return highest + 1;
        }
        int free = 1;
        while (groups.containsKey(free)) {
            free++;
        }
        return free;
    }

    /** @param given 0 for the number in the item */
    private int number(long item, int given) {
        int own = body.of(item).getInt();
        return given == 0 ? own : given;
    }

    /** Restores a group's description, see {@link #number}. */
    void restoreGroup(StreamRoom room, long item, int given) {
        int number = number(item, given);
        byte[] name = body.array();
        PartlyRestoredGroup parts = restored.computeIfAbsent(number, _ -> new PartlyRestoredGroup());
        SharedConsumerGroup group = newGroup(room, name, number, SharedGroupOperationCodec.readConfig(body));
        if (parts.group != null || number <= 0) {
            throw new IllegalStateException("image: a group occurs twice");
        }
        parts.group = group;
        ConsumerGroupImageCodec.read(group, body);
    }

    /** Restores pending events or dead letters. */
    void restoreEntries(long item, int given) {
        int number = number(item, given);
        PartlyRestoredGroup parts = restored.computeIfAbsent(number, _ -> new PartlyRestoredGroup());
        while (body.hasMore()) {
            parts.add(ConsumerGroupImageCodec.readEntry(body, number, memory));
        }
    }

    void restoreEnd() {
        for (PartlyRestoredGroup parts : restored.values()) {
            SharedConsumerGroup group = parts.group;
            if (group == null) {
                throw new IllegalStateException("image: pending events of a group that does not exist");
            }
            groups.put(group.number, group);
            units.add(group);
            groupsOf(group.room).add(group);
            memory.used(SharedConsumerGroup.OVERHEAD_BYTES + (long) group.name().length);
            for (GroupConsumer consumer : group.consumers()) {
                memory.used(SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + (long) consumer.name().length);
            }
            parts.attach(group);
            reschedule(group);
        }
        restored.clear();
        count = groups.size();
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean reclaimMemory() {
        boolean more = freeSome();
        return memory.blocks.empty(this::move) || more;
    }

    /** Returns true if more can be freed now; data that an image still has to read is kept. */
    private boolean freeSome() {
        Gone first = freed.peek();
        if (first == null || units.isRead(first.lastImage())) {
            return false;
        }
        if (!first.group().ledger.freeSlice(FREED_PER_TIDY)) {
            freed.remove();
        }
        return !freed.isEmpty();
    }

    private void move(long block) {
        SharedConsumerGroup group = groups.get(PendingStreamEntry.group(block));
        for (Gone gone : freed) {
            SharedConsumerGroup removed = gone.group();
            if (removed.number == PendingStreamEntry.group(block) && removed.ledger.has(block)) {
                group = removed;
            }
        }
        if (group == null || !group.ledger.has(block)) {
            return;
        }
        long target = memory.blocks.allocate(PendingStreamEntry.BYTES);
        RawMemory.copy(block, target, PendingStreamEntry.BYTES);
        group.ledger.moved(target);
        memory.blocks.free(block);
    }

    long digest(ShardDigestRange sample) {
        long digest = 0;
        for (SharedConsumerGroup group : groups.values()) {
            digest = KeyHash.mix(digest, ConsumerGroupDigest.of(group, sample));
        }
        return digest;
    }

    void reset() {
        groups.clear();
        count = 0;
        freed.clear();
        restored.clear();
        schedule.forget();
        memory.freeAll();
    }

    /** The physical bytes of blocks and nodes. */
    long slabBytes() {
        return memory.blocks.pageBytes() + memory.failures.pageBytes() + memory.indexes.pageBytes();
    }
}
