package io.synap.engine.stream;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.family.ShardIncarnation;
import io.synap.engine.family.UndoJournal;
import io.synap.engine.image.CopyOnWriteUnitRegistry;
import io.synap.engine.index.OrderedIndex;
import io.synap.engine.memory.KeyHash;
import io.synap.engine.retry.DeletedGroupDeliveries;
import io.synap.engine.retry.RedriveJob;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.oplog.OperationBodyReader;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperationCodec;
import io.synap.protocol.state.ShardDigestRange;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state machine for the shared consumer groups of a shard's rooms, the counterpart of Redis Streams consumer
 * groups. Confined to its shard's lock.
 *
 * <p>An operation names a room and a group. The store finds the {@link SharedConsumerGroup}, lets an open shard image
 * save it, and dispatches to the admin, read, claim, ack or dead letter executor. The executors share one body reader,
 * positioned after the group name. After a change, the store reschedules the group's deadline, and notifies the room if
 * the offset that the group protects from retention has moved.
 *
 * <p>{@link #fireDueTimers} expires leases, ends redelivery delays and continues redrives. A group's number depends only on
 * the groups that exist at its creation, so timers with equal deadlines fire in the same order on every replica.
 *
 * <p>A removed group leaves the state at once. Its pending entries are freed incrementally when no shard image reads
 * them. Until then, it can have the same number as a live group.
 */
final class ConsumerGroupStore {
    private static final int FREED_PER_SLICE = 64;

    private final ShardStreamStore rooms;
    private final CopyOnWriteUnitRegistry units;
    private final UndoJournal journal;
    private final long hashSeed;
    private final ConsumerGroupMemory memory;
    /** The groups with a pending timer, keyed by (deadline, group number). */
    private final OrderedIndex schedule;

    private final TreeMap<Integer, SharedConsumerGroup> groups = new TreeMap<>();
    /** A removed group, and the last image that contains it. */
    private record RetiredGroup(SharedConsumerGroup group, long lastImage) {}

    /** Removed groups that are not freed yet, in the order of their removal. */
    private final ArrayDeque<RetiredGroup> retiredGroups = new ArrayDeque<>();

    /** The last delivery numbers of deleted groups, so that a recreated group does not accept their receipts. */
    final DeletedGroupDeliveries deletedDeliveries = new DeletedGroupDeliveries();

    private volatile int count;
    /** The partly restored groups by number. Empty except during a restore. */
    private final Map<Integer, PartlyRestoredGroup> restoring = new HashMap<>();

    private final OperationBodyReader body = new OperationBodyReader();
    private final GroupAdminExecutor adminExecutor;
    private final GroupReadExecutor readExecutor;
    private final GroupClaimExecutor claimExecutor;
    private final GroupAckExecutor ackExecutor;
    private final GroupDeadLetterExecutor deadLetterExecutor;

    /**
     * Creates an empty store.
     *
     * @param usedBytesListener receives each change of the used bytes
     */
    ConsumerGroupStore(DataTypeStore.ShardResources resources, ShardStreamStore rooms, LongConsumer usedBytesListener) {
        this.rooms = rooms;
        this.units = resources.units();
        this.journal = resources.journal();
        this.hashSeed = resources.hashSeed();
        this.memory = new ConsumerGroupMemory(resources.pool(), journal, usedBytesListener);
        this.schedule = new OrderedIndex(memory.indexes);
        this.ackExecutor = new GroupAckExecutor(rooms, body);
        this.adminExecutor = new GroupAdminExecutor(this, rooms, body);
        this.readExecutor = new GroupReadExecutor(this, ackExecutor, body);
        this.claimExecutor = new GroupClaimExecutor(this, ackExecutor, body);
        this.deadLetterExecutor = new GroupDeadLetterExecutor(rooms, body);
    }

    /** The number of groups. From any thread. */
    int count() {
        return count;
    }

    /** Executes an operation on a group. */
    void execute(long operation, long sequence, long now, OperationOutcome outcome, OperationResultSink sink) {
        StreamRoom room = rooms.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        body.wrap(operation);
        long name = body.nextBytesAddress();
        int nameLength = body.lastBytesLength();
        byte type = EncodedOperation.type(operation);
        if (type == OperationType.SHARED_CREATE) {
            adminExecutor.create(operation, room, name, nameLength, sequence, now, outcome);
            return;
        }
        if (room == null) {
            outcome.markRejected(ErrorCode.ROOM_NOT_FOUND, 0);
            return;
        }
        SharedConsumerGroup group = find(room, name, nameLength);
        if (group == null) {
            outcome.markRejected(ErrorCode.GROUP_NOT_FOUND, 0);
            return;
        }
        if (type == OperationType.SHARED_DELETE) {
            delete(group);
            outcome.markApplied(sequence);
            return;
        }
        beforeChange(group);
        long previousProtectedOffset = group.protectedOffset();
        if (dispatch(type, group, now, outcome, sink)) {
            outcome.markApplied(sequence);
            afterChange(group, previousProtectedOffset);
        }
    }

    /**
     * Returns the bytes that creating a group or consumer would add; 0 for other operations. Pending entries are not
     * counted, because {@link #throttleAndAdmit} limits them.
     */
    long growth(long operation) {
        int roomLength = EncodedOperation.keyLength(operation);
        StreamRoom room = rooms.find(EncodedOperation.keyAddress(operation), roomLength);
        body.wrap(operation);
        long name = body.nextBytesAddress();
        int nameLength = body.lastBytesLength();
        if (EncodedOperation.type(operation) == OperationType.SHARED_CREATE) {
            long growth = adminExecutor.growth(room, name, nameLength);
            return room != null || growth == 0 ? growth : growth + StreamRoom.OVERHEAD_BYTES + roomLength;
        }
        SharedConsumerGroup group = find(room, name, nameLength);
        boolean createsConsumer = EncodedOperation.type(operation) == OperationType.SHARED_CREATE_CONSUMER
                && group != null
                && group.consumer(body.nextBytesAddress(), body.lastBytesLength()) == null;
        return createsConsumer ? SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + (long) body.lastBytesLength() : 0;
    }

    /**
     * Limits a read or claim under memory pressure, by lowering the count in the encoded operation. Returns false if
     * the operation must not be applied.
     *
     * @param period identifies the period of memory pressure; each period gets its own throttle
     */
    boolean throttleAndAdmit(long operation, long period) {
        StreamRoom room = rooms.find(EncodedOperation.keyAddress(operation), EncodedOperation.keyLength(operation));
        SharedConsumerGroup group = find(room, body.wrap(operation).nextBytesAddress(), body.lastBytesLength());
        if (group == null) {
            return true;
        }
        saveForRollback(group);
        GroupDeliveryThrottle throttle = group.throttle;
        if (throttle == null || throttle.period != period) {
            throttle = new GroupDeliveryThrottle(group, period);
            group.throttle = throttle;
        }
        return throttle.admits(EncodedOperation.type(operation), body);
    }

    private static @Nullable SharedConsumerGroup find(@Nullable StreamRoom room, long name, int nameLength) {
        RoomConsumerGroups roomGroups = room == null ? null : room.groups;
        return roomGroups == null ? null : roomGroups.find(name, nameLength);
    }

    /** Returns whether anything changed. */
    private boolean dispatch(
            byte type, SharedConsumerGroup group, long now, OperationOutcome outcome, OperationResultSink sink) {
        return switch (type) {
            case OperationType.SHARED_SET_POSITION -> adminExecutor.setPosition(group, outcome);
            case OperationType.SHARED_CONFIGURE -> adminExecutor.configure(group);
            case OperationType.SHARED_CREATE_CONSUMER -> adminExecutor.createConsumer(group, now, outcome);
            case OperationType.SHARED_DELETE_CONSUMER -> adminExecutor.deleteConsumer(group, outcome);
            case OperationType.SHARED_READ -> readExecutor.read(group, now, outcome, sink);
            case OperationType.SHARED_REREAD -> readExecutor.rereadOwnPending(group, now, outcome, sink);
            case OperationType.SHARED_CLAIM -> claimExecutor.claim(group, now, outcome, sink);
            case OperationType.SHARED_AUTO_CLAIM -> claimExecutor.autoClaim(group, now, outcome, sink);
            case OperationType.SHARED_ACK -> ackExecutor.executeAck(group, now, outcome, sink);
            case OperationType.SHARED_NACK -> ackExecutor.executeNack(group, now, outcome);
            case OperationType.SHARED_EXTEND -> ackExecutor.executeExtend(group, now, outcome);
            case OperationType.SHARED_REDRIVE -> deadLetterExecutor.redrive(group, now, outcome);
            case OperationType.SHARED_CONTROL_REDRIVE -> deadLetterExecutor.control(group, now);
            case OperationType.SHARED_PURGE -> deadLetterExecutor.purge(group, outcome);
            default -> throw new IllegalArgumentException("unknown operation type " + type);
        };
    }

    /**
     * Returns the event to deliver. If the event is sealed (its fields were moved to a history file), this is the
     * complete copy that was {@linkplain ShardHistory#stage staged} in memory before the operation.
     */
    long eventWithFields(long event) {
        return rooms.historyFiles.fieldReader.staged(event);
    }

    /**
     * Reschedules the group, wakes throttled readers that may resume, and reapplies retention if the lowest offset that
     * the group needs has changed.
     */
    private void afterChange(SharedConsumerGroup group, long previousProtectedOffset) {
        reschedule(group);
        GroupDeliveryThrottle throttle = group.throttle;
        if (throttle != null && throttle.tryResume()) {
            rooms.notifyReady(group.room);
        }
        if (group.protectedOffset() != previousProtectedOffset) {
            rooms.reapplyRetention(group.room);
        }
    }

    /** Saves a group's fields for the open images and the undo journal. */
    private void beforeChange(SharedConsumerGroup group) {
        units.beforeChange(group);
        saveForRollback(group);
    }

    private void saveForRollback(SharedConsumerGroup group) {
        if (journal.isOpen() && group.journalSerial != journal.serial()) {
            group.journalSerial = journal.serial();
            journal.add(new GroupBeforeImage(this, group), GroupBeforeImage.BYTES);
        }
    }

    private void reschedule(SharedConsumerGroup group) {
        schedule(group, group.nextDeadline());
    }

    /** Sets the group's deadline; Long.MAX_VALUE for none. */
    void schedule(SharedConsumerGroup group, long deadline) {
        if (deadline == group.scheduledDeadline) {
            return;
        }
        if (group.scheduledDeadline != Long.MAX_VALUE) {
            var _ = schedule.remove(group.scheduledDeadline, group.number);
        }
        group.scheduledDeadline = deadline;
        if (deadline != Long.MAX_VALUE) {
            schedule.insert(deadline, group.number, 0);
        }
    }

    /**
     * Skips a range of delivery numbers. A crash may have lost deliveries whose receipts consumers still hold, and
     * these must not match later deliveries.
     */
    void skipDeliveryNumbers(SharedConsumerGroup group, ShardIncarnation incarnation) {
        beforeChange(group);
        group.deliveryCounter = incarnation.skipLost(group.deliveryCounter);
    }

    long nextDeadline() {
        return schedule.firstMajor();
    }

    /** Processes at most this many due timers; returns how many. */
    long fireDueTimers(long limit, long now) {
        long processed = 0;
        while (processed < limit && schedule.firstMajor() <= now) {
            SharedConsumerGroup group = groups.get((int) schedule.firstMinor());
            if (group == null) {
                throw new IllegalStateException("something is due in a group that does not exist");
            }
            beforeChange(group);
            long previousProtectedOffset = group.protectedOffset();
            RedriveJob job = group.redrive;
            if (job != null && job.dueMillis() <= group.pendingEntries.firstDeadline()) {
                processed += deadLetterExecutor.step(group, job, now);
            } else {
                ackExecutor.fireFirstTimer(group, now);
                processed++;
            }
            afterChange(group, previousProtectedOffset);
        }
        return processed;
    }

    /** Creates a group without a position. */
    SharedConsumerGroup create(StreamRoom room, byte[] name, Config config) {
        SharedConsumerGroup group = newGroup(room, name, nextNumber(), config);
        add(group);
        return group;
    }

    private void add(SharedConsumerGroup group) {
        register(group);
        RoomConsumerGroups roomGroups = getOrCreateRoomGroups(group.room);
        roomGroups.add(group);
        memory.addUsedBytes(SharedConsumerGroup.OVERHEAD_BYTES + (long) group.name().length);
        if (journal.isOpen()) {
            journal.add(() -> {
                roomGroups.unlink(group);
                unregister(group);
                freeLater(group);
            });
        }
    }

    private void register(SharedConsumerGroup group) {
        groups.put(group.number, group);
        count = groups.size();
        units.add(group);
    }

    private SharedConsumerGroup newGroup(StreamRoom room, byte[] name, int number, Config config) {
        return new SharedConsumerGroup(room, name, number, config, memory, units, hashSeed);
    }

    RoomConsumerGroups getOrCreateRoomGroups(StreamRoom room) {
        RoomConsumerGroups roomGroups = room.groups;
        if (roomGroups == null) {
            roomGroups = new RoomConsumerGroups(room, hashSeed);
            room.groups = roomGroups;
        }
        return roomGroups;
    }

    GroupConsumer createConsumer(SharedConsumerGroup group, byte[] name, long now) {
        // Skip 0 when the counter wraps around, because 0 means "no consumer" in a shard image.
        group.lastConsumerNumber += group.lastConsumerNumber == -1 ? 2 : 1;
        GroupConsumer consumer = new GroupConsumer(name, group.lastConsumerNumber, now);
        group.addConsumer(consumer);
        memory.addUsedBytes(SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + (long) name.length);
        return consumer;
    }

    /**
     * The consumer with this name, which is created if it does not exist.
     *
     * @return null if there are too many consumers; then the outcome contains the error
     */
    @Nullable
    GroupConsumer findOrCreateConsumer(
            SharedConsumerGroup group,
            long name,
            int nameLength,
            int consumersMax,
            long now,
            OperationOutcome outcome) {
        GroupConsumer consumer = group.consumer(name, nameLength);
        if (consumer == null) {
            if (group.consumerCount() >= consumersMax) {
                outcome.markRejected(ErrorCode.LIMIT_REACHED, 0);
                return null;
            }
            consumer = createConsumer(group, RawMemory.toArray(name, nameLength), now);
        }
        consumer.markSeen(now);
        return consumer;
    }

    void removeConsumer(SharedConsumerGroup group, GroupConsumer consumer) {
        group.removeConsumer(consumer);
        memory.addUsedBytes(-SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES - (long) consumer.name().length);
    }

    private void delete(SharedConsumerGroup group) {
        RoomConsumerGroups roomGroups = getOrCreateRoomGroups(group.room);
        retire(group);
        if (journal.isOpen()) {
            journal.add(() -> roomGroups.add(group));
        }
        roomGroups.remove(group);
        if (group.config.retainsUnprocessed()) {
            rooms.reapplyRetention(group.room);
        }
        // Clients that wait for the group must learn that it was removed.
        rooms.notifyReady(group.room);
    }

    /** Removes the groups of a room that is removed. */
    void onRoomRemoved(StreamRoom room) {
        RoomConsumerGroups roomGroups = room.groups;
        if (roomGroups != null) {
            roomGroups.all().forEach(this::retire);
            roomGroups.clear();
            room.groups = null;
            if (journal.isOpen()) {
                journal.add(() -> room.groups = roomGroups);
            }
        }
    }

    /** Removes a group from the state; its pending events are freed in small steps. */
    private void retire(SharedConsumerGroup group) {
        beforeChange(group);
        unregister(group);
        // A rollback leaves this number, which only makes a later group with this name skip some delivery numbers.
        deletedDeliveries.add(group.room.name(), group.name(), group.deliveryCounter);
        memory.addUsedBytes(-group.usedBytes());
        if (!journal.isOpen()) {
            freeLater(group);
            return;
        }
        journal.add(new UndoJournal.Entry() {
            @Override
            public void rollBack() {
                register(group);
            }

            @Override
            public void commit() {
                freeLater(group);
            }
        });
    }

    private void unregister(SharedConsumerGroup group) {
        units.remove(group);
        schedule(group, Long.MAX_VALUE);
        groups.remove(group.number);
        count = groups.size();
    }

    private void freeLater(SharedConsumerGroup group) {
        retiredGroups.add(new RetiredGroup(group, group.pendingEntries.retire()));
    }

    /** Returns the next group number: the highest plus one, or the lowest free number if that would overflow. */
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

    /** Reads an item's group number. Returns {@code numberOverride} instead, unless that is 0. */
    private int readGroupNumber(long item, int numberOverride) {
        int storedNumber = body.wrap(item).getInt();
        return numberOverride == 0 ? storedNumber : numberOverride;
    }

    /**
     * Restores a group's metadata from a snapshot item.
     *
     * @param numberOverride the number for the group of a copied room; 0 to keep the stored number
     */
    void restoreGroup(StreamRoom room, long item, int numberOverride) {
        int number = readGroupNumber(item, numberOverride);
        byte[] name = body.getByteArray();
        PartlyRestoredGroup partialGroup = restoring.computeIfAbsent(number, _ -> new PartlyRestoredGroup());
        SharedConsumerGroup group = newGroup(room, name, number, SharedGroupOperationCodec.readConfig(body));
        if (partialGroup.group != null || number <= 0) {
            throw new IllegalStateException("image: a group occurs twice");
        }
        partialGroup.group = group;
        ConsumerGroupImageCodec.read(group, body);
    }

    /** Restores pending events or dead letters. */
    void restoreEntries(long item, int numberOverride) {
        int number = readGroupNumber(item, numberOverride);
        PartlyRestoredGroup partialGroup = restoring.computeIfAbsent(number, _ -> new PartlyRestoredGroup());
        while (body.hasMore()) {
            partialGroup.add(ConsumerGroupImageCodec.readEntry(body, number, memory));
        }
    }

    void restoreEnd() {
        for (PartlyRestoredGroup partialGroup : restoring.values()) {
            SharedConsumerGroup group = partialGroup.group;
            if (group == null) {
                throw new IllegalStateException("image: pending events of a group that does not exist");
            }
            add(group);
            for (GroupConsumer consumer : group.consumers()) {
                memory.addUsedBytes(SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + (long) consumer.name().length);
            }
            partialGroup.attach(group);
            reschedule(group);
        }
        restoring.clear();
    }

    /** Frees a slice of the removed groups, and defragments. Returns true if there is more to do. */
    boolean reclaimMemory() {
        boolean more = freeSlice();
        return memory.blocks.defragment(this::relocateEntry) || more;
    }

    /** Returns true if more can be freed now; data that an image still has to read is kept. */
    private boolean freeSlice() {
        RetiredGroup first = retiredGroups.peek();
        if (first == null || units.hasOpenImage(first.lastImage())) {
            return false;
        }
        if (!first.group().pendingEntries.freeSlice(FREED_PER_SLICE)) {
            retiredGroups.remove();
        }
        return !retiredGroups.isEmpty();
    }

    /** Relocates a pending entry of a live or removed group for defragmentation. Does nothing if the block is free. */
    private void relocateEntry(long block) {
        SharedConsumerGroup group = groups.get(PendingStreamEntry.group(block));
        for (RetiredGroup retired : retiredGroups) {
            SharedConsumerGroup removed = retired.group();
            if (removed.number == PendingStreamEntry.group(block) && removed.pendingEntries.contains(block)) {
                group = removed;
            }
        }
        if (group == null || !group.pendingEntries.contains(block)) {
            return;
        }
        long target = memory.blocks.allocate(PendingStreamEntry.BYTES);
        RawMemory.copy(block, target, PendingStreamEntry.BYTES);
        group.pendingEntries.onRelocated(target);
        memory.blocks.free(block);
    }

    long digest(ShardDigestRange range) {
        long digest = 0;
        for (SharedConsumerGroup group : groups.values()) {
            digest = KeyHash.mix(digest, ConsumerGroupDigest.of(group, range));
        }
        return digest;
    }

    void reset() {
        groups.clear();
        count = 0;
        retiredGroups.clear();
        restoring.clear();
        schedule.clearWithoutFreeing();
        memory.freeAll();
    }

    /** The physical bytes of blocks and nodes. */
    long slabBytes() {
        return memory.blocks.pageBytes() + memory.failures.pageBytes() + memory.indexes.pageBytes();
    }
}
