package io.synap.engine.stream;

import io.synap.engine.family.Family;
import io.synap.engine.family.Outcome;
import io.synap.engine.family.ValueSink;
import io.synap.engine.image.ImageUnits;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.Memory;
import io.synap.protocol.operation.BodyReader;
import io.synap.protocol.operation.EncodedOperation;
import io.synap.protocol.operation.GroupCodec;
import io.synap.protocol.operation.GroupOperation.Config;
import io.synap.protocol.operation.Numbering;
import io.synap.protocol.operation.OperationType;
import io.synap.protocol.state.Sample;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The shared groups of a shard's rooms. Confined to its shard's lock.
 *
 * <p>Groups are numbered in the order of their creation, and numbers are not reused while the shard is loaded. So
 * things that are due at the same time are processed in the same order on every copy.
 */
final class GroupSpace {
    private static final int FREED_PER_TIDY = 64;

    private final StreamSpace rooms;
    private final ImageUnits units;
    private final long hashSeed;
    private final GroupMemory memory;
    /** (deadline, number) of the groups where something will be due. */
    private final OrderedIndex schedule;

    private final TreeMap<Integer, Group> groups = new TreeMap<>();
    /** A removed group, and the last image that contains it. */
    private record Gone(Group group, long lastImage) {}

    /** Removed groups that are not freed yet, in the order of their removal. */
    private final ArrayDeque<Gone> freed = new ArrayDeque<>();

    private volatile int count;
    private int lastNumber;
    /** Only while an image is restored: blocks by the number of their group. */
    private final Map<Integer, GroupRestore> restored = new HashMap<>();

    private final BodyReader body = new BodyReader();
    private final GroupAdmin admin;
    private final GroupReads reads;
    private final GroupClaims claims;
    private final GroupSettlement settlement;
    private final GroupDeadLetters deadLetters;

    /**
     * @param usage receives the change of the logical size
     */
    GroupSpace(Family.Parts parts, StreamSpace rooms, LongConsumer usage) {
        this.rooms = rooms;
        this.units = parts.units();
        this.hashSeed = parts.hashSeed();
        this.memory = new GroupMemory(parts.pool(), usage);
        this.schedule = new OrderedIndex(memory.indexes);
        this.settlement = new GroupSettlement(rooms, body);
        this.admin = new GroupAdmin(this, rooms, body);
        this.reads = new GroupReads(this, settlement, body);
        this.claims = new GroupClaims(this, settlement, body);
        this.deadLetters = new GroupDeadLetters(rooms, body);
    }

    /** The number of groups. From any thread. */
    int count() {
        return count;
    }

    /** Executes an operation on a group. */
    void execute(long operation, long sequence, long now, Outcome outcome, ValueSink sink) {
        Room room = rooms.find(EncodedOperation.key(operation), EncodedOperation.keyLength(operation));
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
        RoomGroups itsGroups = room.groups;
        Group group = itsGroups == null ? null : itsGroups.find(name, length);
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

    /** See {@link Family#growth}. Events that become pending are not included, because they have a separate limit. */
    long growth(long operation) {
        int roomLength = EncodedOperation.keyLength(operation);
        Room room = rooms.find(EncodedOperation.key(operation), roomLength);
        body.of(operation);
        long name = body.bytes();
        int length = body.bytesLength();
        if (EncodedOperation.type(operation) == OperationType.SHARED_CREATE) {
            long growth = admin.growth(room, name, length);
            return room != null || growth == 0 ? growth : growth + Room.OVERHEAD_BYTES + roomLength;
        }
        RoomGroups itsGroups = room == null ? null : room.groups;
        Group group = itsGroups == null ? null : itsGroups.find(name, length);
        boolean makesConsumer = EncodedOperation.type(operation) == OperationType.SHARED_CREATE_CONSUMER
                && group != null
                && group.consumer(body.bytes(), body.bytesLength()) == null;
        return makesConsumer ? Group.CONSUMER_OVERHEAD_BYTES + (long) body.bytesLength() : 0;
    }

    /** Returns whether anything changed. */
    private boolean execute(byte type, Group group, long now, Outcome outcome, ValueSink sink) {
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

    private void changed(Group group, long protectedBefore) {
        reschedule(group);
        if (group.protectedOffset() != protectedBefore) {
            rooms.protectionChanged(group.room);
        }
    }

    private void reschedule(Group group) {
        long deadline = group.deadline();
        if (deadline != group.scheduled) {
            unschedule(group);
            group.scheduled = deadline;
            if (deadline != Long.MAX_VALUE) {
                schedule.insert(deadline, group.number, 0);
            }
        }
    }

    private void unschedule(Group group) {
        if (group.scheduled != Long.MAX_VALUE) {
            var _ = schedule.remove(group.scheduled, group.number);
            group.scheduled = Long.MAX_VALUE;
        }
    }

    /** Skips numbers, so that a receipt that may have been lost is not used again. */
    void skip(Group group) {
        units.beforeChange(group);
        group.deliveryCounter += Numbering.SKIPPED;
    }

    long nextDeadline() {
        return schedule.firstMajor();
    }

    /** Processes at most this many due things; returns how many. */
    long advance(long most, long now) {
        long done = 0;
        while (done < most && schedule.firstMajor() <= now) {
            Group group = groups.get((int) schedule.firstMinor());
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
    Group create(Room room, byte[] name, Config config) {
        Group group = newGroup(room, name, ++lastNumber, config);
        groups.put(group.number, group);
        count = groups.size();
        units.add(group);
        groupsOf(room).add(group);
        memory.used(Group.OVERHEAD_BYTES + (long) name.length);
        return group;
    }

    private Group newGroup(Room room, byte[] name, int number, Config config) {
        return new Group(room, name, number, config, memory, units, hashSeed);
    }

    RoomGroups groupsOf(Room room) {
        RoomGroups present = room.groups;
        if (present == null) {
            present = new RoomGroups(room, hashSeed);
            room.groups = present;
        }
        return present;
    }

    GroupConsumer createConsumer(Group group, byte[] name, long now) {
        GroupConsumer consumer = new GroupConsumer(name, ++group.lastConsumer, now);
        group.addConsumer(consumer);
        memory.used(Group.CONSUMER_OVERHEAD_BYTES + (long) name.length);
        return consumer;
    }

    /**
     * The consumer with this name, which is created if it does not exist.
     *
     * @return null if there are too many consumers; then the outcome contains the error
     */
    @Nullable
    GroupConsumer consumer(Group group, long name, int length, int consumersMax, long now, Outcome outcome) {
        GroupConsumer consumer = group.consumer(name, length);
        if (consumer == null) {
            if (group.consumerCount() >= consumersMax) {
                outcome.rejected(ErrorCode.LIMIT_REACHED, 0);
                return null;
            }
            consumer = createConsumer(group, Memory.toArray(name, length), now);
        }
        consumer.seen(now);
        return consumer;
    }

    void removeConsumer(Group group, GroupConsumer consumer) {
        group.removeConsumer(consumer);
        memory.used(-Group.CONSUMER_OVERHEAD_BYTES - (long) consumer.name().length);
    }

    private void delete(Group group) {
        RoomGroups present = groupsOf(group.room);
        remove(group);
        present.remove(group);
        if (group.config.protectsEvents()) {
            rooms.protectionChanged(group.room);
        }
        // Clients that wait for the group must learn that it was removed.
        rooms.ready(group.room);
    }

    /** Removes the groups of a room that is removed. */
    void roomRemoved(Room room) {
        RoomGroups present = room.groups;
        if (present != null) {
            present.all().forEach(this::remove);
            present.clear();
            room.groups = null;
        }
    }

    /** Removes a group from the state; its pending events are freed in small steps. */
    private void remove(Group group) {
        units.beforeChange(group);
        units.remove(group);
        unschedule(group);
        groups.remove(group.number);
        count = groups.size();
        memory.used(-group.usedBytes());
        freed.add(new Gone(group, group.ledger.retire()));
    }

    /** The number for the copy of a group. */
    int nextNumber() {
        return ++lastNumber;
    }

    /** @param given 0 for the number in the item */
    private int number(long item, int given) {
        int own = body.of(item).getInt();
        return given == 0 ? own : given;
    }

    /** Restores a group's description, see {@link #number}. */
    void restoreGroup(Room room, long item, int given) {
        int number = number(item, given);
        byte[] name = body.array();
        GroupRestore parts = restored.computeIfAbsent(number, _ -> new GroupRestore());
        Group group = newGroup(room, name, number, GroupCodec.readConfig(body));
        if (parts.group != null || number <= 0) {
            throw new IllegalStateException("image: a group occurs twice");
        }
        parts.group = group;
        GroupImage.read(group, body);
    }

    /** Restores pending events or dead letters. */
    void restoreEntries(long item, int given) {
        int number = number(item, given);
        GroupRestore parts = restored.computeIfAbsent(number, _ -> new GroupRestore());
        while (body.hasMore()) {
            parts.add(GroupImage.readEntry(body, number, memory));
        }
    }

    void restoreEnd() {
        for (GroupRestore parts : restored.values()) {
            Group group = parts.group;
            if (group == null) {
                throw new IllegalStateException("image: pending events of a group that does not exist");
            }
            groups.put(group.number, group);
            units.add(group);
            groupsOf(group.room).add(group);
            lastNumber = Math.max(lastNumber, group.number);
            memory.used(Group.OVERHEAD_BYTES + (long) group.name().length);
            for (GroupConsumer consumer : group.consumers()) {
                memory.used(Group.CONSUMER_OVERHEAD_BYTES + (long) consumer.name().length);
            }
            parts.attach(group);
            reschedule(group);
        }
        restored.clear();
        count = groups.size();
    }

    /** Does a small part of the housekeeping; returns true if there is more to do. */
    boolean tidy() {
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
        Group group = groups.get(Pending.group(block));
        for (Gone gone : freed) {
            group = gone.group().number == Pending.group(block) ? gone.group() : group;
        }
        if (group == null || !group.ledger.has(block)) {
            return;
        }
        long target = memory.blocks.allocate(Pending.BYTES);
        Memory.copy(block, target, Pending.BYTES);
        group.ledger.moved(target);
        memory.blocks.free(block);
    }

    long digest(Sample sample) {
        long digest = 0;
        for (Group group : groups.values()) {
            digest = KeyHash.mix(digest, GroupDigest.of(group, sample));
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
        lastNumber = 0;
    }

    /** The physical bytes of blocks and nodes. */
    long slabBytes() {
        return memory.blocks.pageBytes() + memory.failures.pageBytes() + memory.indexes.pageBytes();
    }
}
