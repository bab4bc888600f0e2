package io.synap.server.data.stream.event;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.protocol.oplog.StreamOperation.Trim;
import io.synap.server.core.node.RestrictionException;
import io.synap.server.core.node.ShardTransaction;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.StreamService;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The RESP handlers of XADD, XLEN, XRANGE, XREVRANGE, XDEL, XTRIM and XSETID. A room is this server's term for a
 * stream, and an event is a stream entry. Confined to one event loop.
 */
public final class RespStreamCommands {
    /** Maximum number of events that one operation removes or acknowledges; other commands run between two operations. */
    public static final int IDS_PER_STEP = 2048;

    /** The size of an id in the log. */
    public static final int ID_BYTES = 16;

    private final StreamService streamService;
    private final RespStreamReader reader;
    private final StreamTrimArguments options = new StreamTrimArguments();

    /** With {@link #end}, a reusable id. They hold the bounds of XRANGE, and serve XDEL and XSETID as scratch space. */
    private final StreamIdCodec start = new StreamIdCodec();

    private final StreamIdCodec end = new StreamIdCodec();
    private final OperationResultSink idRecorder = this::recordId;

    /** The millisecond part of the ID that the last XADD assigned, captured by {@link #idRecorder}. */
    private long addedIdMillis;

    private long addedIdSequence;

    public RespStreamCommands(StreamService streamService, RespStreamReader reader) {
        this.streamService = streamService;
        this.reader = reader;
    }

    public void register(RespCommandTable table) {
        table.add(StreamDescriptors.PUBLISH, this::xadd);
        table.add(StreamDescriptors.XLEN, this::xlen);
        table.add(StreamDescriptors.XRANGE, call -> xrange(call, /* reverse= */ false));
        table.add(StreamDescriptors.XREVRANGE, call -> xrange(call, /* reverse= */ true));
        table.add(StreamDescriptors.XDEL, this::xdel);
        table.add(StreamDescriptors.XTRIM, this::xtrim);
        table.add(StreamDescriptors.XSETID, this::xsetid);
    }

    private void xadd(RespCommandContext call) {
        int idIndex = options.read(call, /* isXadd= */ true);
        int fieldArgumentCount = call.count() - idIndex - 1;
        if (fieldArgumentCount < 2 || fieldArgumentCount % 2 != 0) {
            throw call.arityError();
        }
        if (options.hasId && options.id.kind() == EventId.Kind.EXPLICIT && options.id.isZero()) {
            throw new SynapException(ErrorCode.EVENT_ID_ZERO);
        }
        // Try without creating the room first. It nearly always exists, and only a creation needs the check of the room
        // limit.
        OperationOutcome outcome = append(call, idIndex, /* create= */ false);
        if (outcome.rejection() == ErrorCode.ROOM_NOT_FOUND && !options.existingOnly) {
            outcome = reader.writeCreatingRoom(call, 1, () -> append(call, idIndex, /* create= */ true));
        }
        if (outcome.rejection() == ErrorCode.ROOM_NOT_FOUND) {
            // Throws WRONG_TYPE if the name belongs to a key.
            var _ = reader.exists(call.checkedName(1));
            call.recordMiss();
            call.reply().nullBulk();
        } else if (!call.replyIfRejected(outcome)) {
            RespStreamEntryWriter.writeId(call.reply(), addedIdMillis, addedIdSequence);
        }
    }

    private OperationOutcome append(RespCommandContext call, int idIndex, boolean create) {
        streamService.beginAppend(call.checkedName(1), create);
        if (options.trims()) {
            ensureTrimKeepsUndelivered(call, options.trim());
            streamService.withTrim(options.trim());
        }
        if (options.hasId) {
            streamService.beginEvent(options.id.kind(), options.id.millis(), options.id.sequence());
        } else {
            streamService.beginEvent();
        }
        for (int i = idIndex + 1; i < call.count(); i += 2) {
            streamService.field(call.argument(i), call.argument(i + 1));
        }
        return streamService.append(idRecorder);
    }

    /**
     * An earlier XREADGROUP of the same transaction may have been refused by a limit that Redis lacks, and the trim of
     * XADD must not remove the events that this read would have delivered.
     *
     * @throws RestrictionException if the trim could remove such events
     */
    private void ensureTrimKeepsUndelivered(RespCommandContext call, Trim trim) {
        if (!call.access().transaction().hasRefusedRead(call.checkedName(1))) {
            return;
        }
        try {
            StreamRoom room = streamService.lockAndFindRoom(call.checkedName(1));
            RoomConsumerGroups groups = room == null ? null : room.groups();
            if (groups == null) {
                return;
            }
            for (SharedConsumerGroup group : groups.all()) {
                if (canRemoveUndelivered(trim, group)) {
                    throw new RestrictionException(
                            ErrorCode.LIMIT_REACHED, ShardTransaction.UNDELIVERED_EVENTS_MESSAGE);
                }
            }
        } finally {
            streamService.unlock();
        }
    }

    /**
     * Whether the trim can reach events that the group has not read. {@code trim.bound()} is the MAXLEN, or the
     * millisecond part of the MINID.
     */
    private static boolean canRemoveUndelivered(Trim trim, SharedConsumerGroup group) {
        if (trim.by() == Trim.By.LENGTH) {
            return group.lag() >= trim.bound();
        }
        int order = Long.compareUnsigned(trim.bound(), group.lastIdMillis());
        return order > 0 || (order == 0 && Long.compareUnsigned(trim.number(), group.lastIdNumber()) > 0);
    }

    private void recordId(long event) {
        addedIdMillis = StoredStreamEvent.idMillis(event);
        addedIdSequence = StoredStreamEvent.idNumber(event);
    }

    private void xlen(RespCommandContext call) {
        StreamRoom room = reader.openToRead(call.checkedName(1));
        long length = room == null ? 0 : room.length();
        reader.close();
        if (room == null) {
            call.recordMiss();
        }
        call.reply().integer(length);
    }

    private void xrange(RespCommandContext call, boolean reverse) {
        readBound(call, reverse ? 3 : 2, start, /* isEnd= */ false);
        readBound(call, reverse ? 2 : 3, end, /* isEnd= */ true);
        long count = -1;
        for (int i = 4; i < call.count(); i += 2) {
            if (i + 1 == call.count() || !call.is(i, "COUNT")) {
                throw RespCommandContext.syntaxError();
            }
            count = Math.max(0, call.integer(i + 1));
        }
        call.access().begin(call.shardMaskOf(1, 1));
        try {
            replyWithRange(call, reverse, count);
        } finally {
            call.access().commit();
        }
    }

    /**
     * Replies with the events between {@link #start} and {@link #end}.
     *
     * @param count the maximum number of events; -1 for all
     */
    private void replyWithRange(RespCommandContext call, boolean reverse, long count) {
        SlicedStreamRead slicedRead = null;
        RespReplyEncoder reply = call.reply();
        StreamRoom room = reader.openToRead(call.checkedName(1));
        try {
            if (room == null) {
                call.recordMiss();
                reply.array(0);
            } else if (count == 0) {
                reply.nullArray();
            } else {
                slicedRead = writeRangeOrDefer(call, room, reverse, count < 0 ? Long.MAX_VALUE : count);
            }
        } finally {
            reader.close();
        }
        if (slicedRead != null) {
            slicedRead.replyOrSuspend(call);
        }
    }

    /**
     * Replies with the events between start and end, and returns null. If there are too many, returns a sliced read for
     * the caller to start instead.
     */
    private @Nullable SlicedStreamRead writeRangeOrDefer(
            RespCommandContext call, StreamRoom room, boolean reverse, long countMax) {
        long firstOffset = room.ceilingOfId(start.millis(), start.sequence());
        long lastOffset = room.floorOfId(end.millis(), end.sequence());
        if (firstOffset < 0 || lastOffset < firstOffset) {
            call.reply().array(0);
            return null;
        }
        long eventCount = reader.count(room, firstOffset, lastOffset, countMax);
        if (!RespStreamReader.fitsSingleRead(room, eventCount)) {
            SlicedStreamRead slicedRead = new SlicedStreamRead(call, reader, /* withRoomNames= */ false);
            return reverse
                    ? slicedRead.addRange(room, /* reverse= */ true, lastOffset, firstOffset, countMax)
                    : slicedRead.addRange(room, /* reverse= */ false, firstOffset, lastOffset, countMax);
        }
        call.reply().array((int) eventCount);
        if (reverse) {
            reader.readAll(call.reply(), room, /* reverse= */ true, lastOffset, firstOffset, (int) eventCount);
        } else {
            reader.readAll(call.reply(), room, /* reverse= */ false, firstOffset, lastOffset, (int) eventCount);
        }
        return null;
    }

    /** Parses a bound of an interval; an opening parenthesis excludes the id after it. */
    public static void readBound(RespCommandContext call, int argumentIndex, StreamIdCodec bound, boolean isEnd) {
        long address = call.address(argumentIndex);
        int length = call.length(argumentIndex);
        boolean excluded = length > 1 && RawMemory.getByte(address) == '(';
        // A missing sequence is 0 for the start, and the unsigned maximum (-1) for the end.
        boolean isId = excluded
                ? bound.read(address + 1, length - 1, isEnd ? -1 : 0)
                : bound.readBound(call.argument(argumentIndex), isEnd ? -1 : 0);
        if (!isId) {
            throw new SynapException(ErrorCode.INVALID_EVENT_ID);
        }
        if (excluded && !(isEnd ? bound.decrement() : bound.increment())) {
            throw RespCommandContext.error("invalid " + (isEnd ? "end" : "start") + " ID for the interval");
        }
    }

    /**
     * XDEL. It runs in time slices: after a return without a reply it is called again, and continues from its progress.
     */
    private void xdel(RespCommandContext call) {
        SlicedCommandProgress progress = call.getOrCreateProgress();
        // The first slice validates all ids before anything is removed.
        if (progress.nextArgument() < 2) {
            if (!reader.exists(call.checkedName(1))) {
                call.recordMiss();
                call.reply().integer(0);
                return;
            }
            for (int i = 2; i < call.count(); i++) {
                readId(call, i, start);
            }
            // Advances past the room's name.
            progress.addResults(1, 0);
        }
        while (progress.nextArgument() < call.count()) {
            int idCount = Math.min(call.count() - progress.nextArgument(), IDS_PER_STEP);
            if (call.postponeIfSliceOver(idCount)
                    || !call.ensureLogSpaceOrPostpone(call.length(1) + (long) ID_BYTES * idCount)) {
                return;
            }
            List<EventId> idsToRemove = new ArrayList<>(idCount);
            for (int i = 0; i < idCount; i++) {
                readId(call, progress.nextArgument() + i, start);
                idsToRemove.add(new EventId(EventId.Kind.EXPLICIT, start.millis(), start.sequence()));
            }
            OperationOutcome outcome = streamService.remove(call.checkedName(1), idsToRemove);
            progress.addResults(idCount, outcome.rejection() == ErrorCode.ROOM_NOT_FOUND ? 0 : outcome.number());
        }
        call.reply().integer(progress.total());
    }

    /**
     * Parses an argument as a stream ID into {@code target}.
     *
     * @throws SynapException INVALID_EVENT_ID
     */
    public static void readId(RespCommandContext call, int argumentIndex, StreamIdCodec target) {
        if (!target.read(call.argument(argumentIndex), 0)) {
            throw new SynapException(ErrorCode.INVALID_EVENT_ID);
        }
    }

    private void xtrim(RespCommandContext call) {
        var _ = options.read(call, /* isXadd= */ false);
        OperationOutcome outcome = streamService.trim(call.checkedName(1), options.trim());
        boolean missing = outcome.rejection() == ErrorCode.ROOM_NOT_FOUND;
        // exists() throws WRONG_TYPE if the name belongs to a key.
        if (missing) {
            var _ = reader.exists(call.checkedName(1));
            call.recordMiss();
        }
        call.reply().integer(missing ? 0 : outcome.number());
    }

    private void xsetid(RespCommandContext call) {
        readId(call, 2, start);
        end.set(0, 0);
        long entriesAdded = -1;
        for (int i = 3; i < call.count(); i += 2) {
            boolean hasValue = i + 1 < call.count();
            if (call.is(i, "ENTRIESADDED") && hasValue) {
                entriesAdded = call.integer(i + 1);
                if (entriesAdded < 0) {
                    throw RespCommandContext.error("entries_added must be positive");
                }
            } else if (call.is(i, "MAXDELETEDID") && hasValue) {
                readId(call, i + 1, end);
                if (EventId.compare(start.millis(), start.sequence(), end.millis(), end.sequence()) < 0) {
                    throw RespCommandContext.error(
                            "The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
                }
            } else {
                throw RespCommandContext.syntaxError();
            }
        }
        OperationOutcome outcome = streamService.setLastId(call.checkedName(1), start, entriesAdded, end);
        if (outcome.rejection() == ErrorCode.ROOM_NOT_FOUND) {
            var _ = reader.exists(call.checkedName(1));
            // exists() has thrown WRONG_TYPE instead if the name belongs to a key.
            throw new SynapException(ErrorCode.KEY_NOT_FOUND);
        }
        if (!call.replyIfRejected(outcome)) {
            call.reply().ok();
        }
    }
}
