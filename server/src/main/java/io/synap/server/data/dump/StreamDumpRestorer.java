package io.synap.server.data.dump;

import io.synap.engine.StorageEngine;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.OperationFlags;
import io.synap.protocol.oplog.OperationType;
import io.synap.protocol.oplog.SharedGroupOperation;
import io.synap.protocol.oplog.SharedGroupOperation.Config;
import io.synap.protocol.oplog.SharedGroupOperation.Start;
import io.synap.protocol.oplog.SharedGroupOperation.Target;
import io.synap.protocol.oplog.StreamOperation;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.protocol.rdb.RdbValueElement.StreamId;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.node.OperationBatch;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.SharedGroupLimits;
import io.synap.server.data.stream.SharedGroupService;
import io.synap.server.data.stream.StreamLimits;
import io.synap.server.data.stream.StreamService;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Converts the items of a dumped Redis stream to the operations that recreate it as a room (this server's stream). The
 * items are passed twice: first to {@link #validateAndCollect}, then to {@link #encodeItem}. Confined to one command.
 *
 * <p>A consumer group's pending entries list can refer to deleted events, but the claim operation that restores an
 * entry needs the event to exist. A placeholder event is therefore appended for each such ID, and removed at the end.
 */
final class StreamDumpRestorer {

    /** The index of the operation that creates the room. The one before it removes a key with the name. */
    static final int CREATE_OPERATION_INDEX = 1;

    /** The approximate memory of a room with its first chunk. */
    private static final int ROOM_BYTES = 600;

    /** The approximate memory of a pending entry with its index items. */
    private static final int PENDING_ENTRY_BYTES = 120;

    private static final List<byte[]> PLACEHOLDER_FIELDS = List.of(new byte[0], new byte[0]);

    private final StreamService streamService;
    private final StreamLimits limits;
    private final SharedGroupLimits groupLimits;
    private final NativeRange key;
    private final Bytes name;
    private final OperationBatch batch;
    private final NativeByteString field = new NativeByteString();
    private final NativeByteString value = new NativeByteString();
    private final Set<Bytes> groups = new HashSet<>();

    /** The stream's last ID, its number of entries ever added, and its highest deleted ID. */
    private RdbValueElement.Counters counters = new RdbValueElement.Counters(StreamId.ZERO, 0, StreamId.ZERO);

    /** The numbers of consumers and pending entries of the group that is being validated. */
    private int consumersInGroup;

    private int pendingInGroup;

    /** The ids of pending events that are not appended yet. */
    private final TreeSet<StreamId> pendingIdsToAppend = new TreeSet<>();

    /**
     * The placeholders that follow the first real event, which are removed by ID. Those before it are removed by
     * trimming.
     */
    private final List<EventId> placeholderIds = new ArrayList<>();

    /** The approximate heap of the groups and their consumers. */
    private long heapBytes;

    /** The approximate memory of the events and pending entries. A stored event is about as large as an encoded one. */
    private long nativeBytes;

    /** The number of events appended so far, without placeholders. */
    private long eventCount;

    /** Whether an append operation is open, which {@link #endAppend} has yet to add to the batch. */
    private boolean isAppending;

    StreamDumpRestorer(StreamService streamService, StreamLimits limits, NativeRange key, OperationBatch batch) {
        this.streamService = streamService;
        this.limits = limits;
        this.groupLimits = limits.groups();
        this.key = key;
        this.name = Bytes.of(key);
        this.batch = batch;
        StreamLimits.checkName(key.length());
        batch.add(
                OperationType.DELETE,
                /* flags= */ 0,
                key.address(),
                key.length(),
                0,
                /* valueLength= */ 0,
                /* deadline= */ 0,
                /* argument= */ 0);
        var unlimited = new StreamOperation.Settings(
                /* eventsMax= */ null, /* bytesMax= */ null, /* ageMillisMax= */ null, /* compacted= */ null);
        batch.add(new StreamOperation.Configure(name, StreamOperation.Mode.CREATE, unlimited));
    }

    /** Rejects anything that would make an operation fail after others have been applied. */
    void validateAndCollect(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Counters streamCounters -> counters = streamCounters;
            case RdbValueElement.Group group -> {
                if (!groups.add(validatedName(group.name()))) {
                    throw KeyDumpRestorer.badFormat();
                }
                ensureAtMost(groups.size(), groupLimits.groupsMax(), "groups");
                heapBytes += SharedConsumerGroup.OVERHEAD_BYTES + group.name().length;
                consumersInGroup = 0;
                pendingInGroup = 0;
            }
            case RdbValueElement.Reader consumer -> {
                var _ = validatedName(consumer.name());
                heapBytes += SharedConsumerGroup.CONSUMER_OVERHEAD_BYTES + consumer.name().length;
                ensureAtMost(++consumersInGroup, groupLimits.consumersMax(), "consumers in a group");
            }
            case RdbValueElement.Pending event -> {
                ensureAtMost(++pendingInGroup, groupLimits.pendingMax(), "pending events in a group");
                // No placeholder is made for 0-0, which is not a valid ID, or for an ID above the stream's last ID,
                // which XSETID can leave behind and a later append may assign again.
                if (event.id().compareTo(counters.last()) <= 0 && !event.id().equals(StreamId.ZERO)) {
                    pendingIdsToAppend.add(event.id());
                }
            }
            default -> {}
        }
    }

    private static Bytes validatedName(byte[] name) {
        ensureAtMost(name.length, SharedGroupService.NAME_BYTES_MAX, "bytes in the name of a group or consumer");
        return Bytes.of(name);
    }

    private static void ensureAtMost(int count, int max, String description) {
        if (count > max) {
            throw new SynapException(ErrorCode.LIMIT_REACHED, "a stream can have at most " + max + " " + description);
        }
    }

    /** Encodes one item in the second pass. A {@code Reader} item is a consumer of a group. */
    void encodeItem(RdbValueElement item) {
        switch (item) {
            case RdbValueElement.Event event -> {
                appendPlaceholders(event.id());
                pendingIdsToAppend.remove(event.id());
                append(event.id(), event.fields());
                eventCount++;
            }
            // The counters follow the last event.
            case RdbValueElement.Counters _ -> {
                appendPlaceholders(null);
                endAppend();
            }
            case RdbValueElement.Group group ->
                batch.add(new SharedGroupOperation.Create(
                        name,
                        Bytes.of(group.name()),
                        Config.withoutLeases(groupLimits.pendingMax()),
                        new Start.AfterId(group.last().millis(), group.last().number()),
                        group.read(),
                        /* createsRoom= */ false,
                        groupLimits.groupsMax()));
            case RdbValueElement.Reader consumer ->
                batch.add(new SharedGroupOperation.CreateConsumer(
                        name, Bytes.of(consumer.group()), Bytes.of(consumer.name()), groupLimits.consumersMax()));
            case RdbValueElement.Pending event -> restorePendingEntry(event);
            default -> throw new IllegalStateException("not an item of a stream");
        }
    }

    /**
     * Appends placeholders for the pending events that no longer exist.
     *
     * @param before the exclusive upper bound of their IDs; null for all
     */
    private void appendPlaceholders(@Nullable StreamId before) {
        while (!pendingIdsToAppend.isEmpty()
                && (before == null || pendingIdsToAppend.first().compareTo(before) < 0)) {
            StreamId id = pendingIdsToAppend.removeFirst();
            append(id, PLACEHOLDER_FIELDS);
            if (eventCount > 0) {
                placeholderIds.add(new EventId(EventId.Kind.EXPLICIT, id.millis(), id.number()));
            }
        }
    }

    private void append(StreamId id, List<byte[]> fields) {
        if (!isAppending) {
            streamService.beginAppend(key, /* create= */ false);
            isAppending = true;
        }
        streamService.beginEvent(EventId.Kind.EXPLICIT, id.millis(), id.number());
        for (int i = 0; i < fields.size(); i += 2) {
            streamService.field(field.set(fields.get(i)), value.set(fields.get(i + 1)));
        }
        if (streamService.encodedBytes() > KeyDumpRestorer.CHUNK_BYTES) {
            endAppend();
        }
    }

    private void endAppend() {
        if (isAppending) {
            nativeBytes += streamService.encodedBytes();
            batch.add(streamService.endAppend());
            isAppending = false;
        }
    }

    /** Restores a pending entry with its consumer, delivery time and delivery count, like XCLAIM with FORCE. */
    private void restorePendingEntry(RdbValueElement.Pending event) {
        nativeBytes += PENDING_ENTRY_BYTES;
        batch.add(new SharedGroupOperation.Claim(
                name,
                Bytes.of(event.group()),
                Bytes.of(event.reader()),
                /* minIdleMillis= */ 0,
                streamService.access().ofWall(Math.max(0, event.deliveredAt())),
                event.deliveries(),
                /* force= */ true,
                /* justIds= */ true,
                /* lastIdMillis= */ 0,
                /* lastIdSequence= */ 0,
                groupLimits.consumersMax(),
                List.of(new Target.Id(event.id().millis(), event.id().number()))));
    }

    /**
     * Removes the placeholders, and restores the stream's counters and expiry time.
     *
     * @param deadline the expiry time; 0 for none
     */
    void addFinalOperations(long deadline) {
        for (int from = 0; from < placeholderIds.size(); from += StreamService.BATCH_MAX) {
            int to = Math.min(placeholderIds.size(), from + StreamService.BATCH_MAX);
            batch.add(new StreamOperation.Remove(name, placeholderIds.subList(from, to)));
        }
        batch.add(new StreamOperation.TrimRoom(
                name, new Trim(Trim.By.LENGTH, /* approximate= */ false, eventCount, /* number= */ 0, /* limit= */ 0)));
        StreamId last = counters.last();
        StreamId maxDeletedId = counters.removed();
        batch.add(new StreamOperation.SetId(
                name, last.millis(), last.number(), counters.added(), maxDeletedId.millis(), maxDeletedId.number()));
        if (deadline != 0) {
            batch.add(
                    OperationType.ROOM_EXPIRE,
                    OperationFlags.HAS_DEADLINE,
                    key.address(),
                    key.length(),
                    0,
                    /* valueLength= */ 0,
                    deadline,
                    /* argument= */ 0);
        }
    }

    /** Estimates the room's memory use, once all items are added. */
    long estimatedBytes() {
        return heapBytes + nativeBytes + ROOM_BYTES + key.length();
    }

    /**
     * Checks the heap, room and consumer group limits.
     *
     * @param replaced the existing room of this name, or null
     * @throws SynapException LIMIT_REACHED if the restore would exceed a limit
     */
    void ensureWithinLimits(StorageEngine engine, @Nullable StreamRoom replaced) {
        RetainedHeapLimit.check();
        StreamLimits.checkHeapCapacity(heapBytes);
        if (replaced == null) {
            limits.checkCanCreateRoom(engine);
        }
        RoomConsumerGroups replacedGroups = replaced == null ? null : replaced.groups();
        limits.checkCanCreateGroups(engine, groups.size() - (replacedGroups == null ? 0 : replacedGroups.size()));
    }
}
