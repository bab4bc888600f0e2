package io.synap.server.data.stream.group;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.family.OperationResultSink;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.stream.SharedGroupDeliveryService;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.event.RespStreamCommands;
import io.synap.server.data.stream.event.RespStreamEntryWriter;
import io.synap.server.data.stream.event.RespStreamReader;
import io.synap.server.data.stream.event.XReadArguments;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespEventLoop;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * XREADGROUP: delivers the events of rooms (streams) to a consumer, at once or when they arrive. The id {@code >}
 * requests unread events, and any other id the consumer's own pending events. A group is full when its limit of pending
 * events or the memory limit stops further deliveries. Confined to one event loop.
 */
final class RespXReadGroupCommand {
    private static final String GROUP_NOT_FOUND_SUFFIX = " in XREADGROUP with GROUP option";
    private static final String DOLLAR_ID_ERROR =
            "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by"
                    + " specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty"
                    + " result set.";

    /** Once the reply exceeds this size, unread events of further rooms are not added. */
    private static final long REPLY_BYTES_SOFT_MAX = 8L << 20;

    private final RespConsumerGroupContext context;
    private final RespStreamReader reader;
    private final XReadArguments options = new XReadArguments();
    private final StreamIdCodec id = new StreamIdCodec();
    private final NativeByteString roomName = new NativeByteString();
    private final NativeByteString groupName = new NativeByteString();
    private final NativeByteString consumerName = new NativeByteString();

    /** Copies of the arguments, kept while the command blocks. */
    private static final class Request {
        final List<byte[]> rooms = new ArrayList<>();
        final byte[] group;
        final byte[] consumer;
        final boolean noAck;
        final int countMax;
        /** The shards of the rooms; bit i is shard i. */
        final long shards;
        /** For each room, the id after which the consumer's pending events are read; unused for unread events. */
        final long[] afterIdMillis;

        final long[] afterIdSequences;
        /** For each room, whether unread events are requested. */
        final boolean[] requestsUnread;

        /** The number of rooms in the reply. */
        int roomsWritten;

        /** The rejection for which the last attempt skipped a room whose group is full; null if there was none. */
        @Nullable
        ErrorCode groupFullRejection;

        Request(int rooms, byte[] group, byte[] consumer, boolean noAck, int countMax, long shards) {
            this.shards = shards;
            this.group = group;
            this.consumer = consumer;
            this.noAck = noAck;
            this.countMax = countMax;
            this.afterIdMillis = new long[rooms];
            this.afterIdSequences = new long[rooms];
            this.requestsUnread = new boolean[rooms];
        }
    }

    RespXReadGroupCommand(RespConsumerGroupContext context) {
        this.context = context;
        this.reader = context.reader();
    }

    void register(RespCommandTable table) {
        table.add(SharedGroupDescriptors.XREADGROUP, this::read);
    }

    private void read(RespCommandContext call) {
        options.read(call, /* grouped= */ true);
        long shards = options.shards(call);
        RespEventLoop loop = call.loop();
        Request request;
        call.access().begin(shards);
        try {
            request = parseRequest(call, shards);
            boolean replied = tryReply(call.reply(), request, loop);
            markSeen(request, replied, /* mayCreate= */ request.groupFullRejection == null);
            if (replied) {
                return;
            }
        } finally {
            call.access().commit();
        }
        if (request.groupFullRejection != null && !options.blocks()) {
            throw SharedGroupDeliveryService.groupFullError(request.groupFullRejection);
        }
        options.await(call, request.rooms, (reply, timedOut) -> tryReplyBlocked(reply, request, loop, timedOut));
    }

    /** Resets the consumer's idle time also in the rooms that had nothing for it. */
    private void markSeen(Request request, boolean replied, boolean mayCreate) {
        if (replied && request.rooms.size() == 1) {
            return;
        }
        groupName.set(request.group);
        consumerName.set(request.consumer);
        for (byte[] room : request.rooms) {
            context.groupService().deliveries().markSeen(roomName.set(room), groupName, consumerName, mayCreate);
        }
    }

    private Request parseRequest(RespCommandContext call, long shards) {
        int limit = context.groupService().limits().countMax();
        int countMax = (int) (options.count == 0 ? limit : Math.min(options.count, limit));
        Request request = new Request(
                options.roomCount,
                call.arguments().bytes(options.groupIndex),
                call.arguments().bytes(options.groupIndex + 1),
                options.noAck,
                countMax,
                shards);
        for (int i = 0; i < options.roomCount; i++) {
            int roomArgumentIndex = options.firstRoomIndex + i;
            if (!context.exists(call, roomArgumentIndex, options.groupIndex)) {
                throw RespConsumerGroupContext.groupNotFound(
                        call, roomArgumentIndex, options.groupIndex, GROUP_NOT_FOUND_SUFFIX);
            }
            int idArgumentIndex = options.idIndex(i);
            if (call.is(idArgumentIndex, "$")) {
                throw RespCommandContext.error(DOLLAR_ID_ERROR);
            }
            request.requestsUnread[i] = call.is(idArgumentIndex, ">");
            if (!request.requestsUnread[i]) {
                RespStreamCommands.readId(call, idArgumentIndex, id);
                request.afterIdMillis[i] = id.millis();
                request.afterIdSequences[i] = id.sequence();
            }
            request.rooms.add(call.arguments().bytes(roomArgumentIndex));
        }
        return request;
    }

    /** Writes the reply; returns false, without a reply, when no room has events. */
    private boolean tryReply(RespReplyEncoder reply, Request request, RespEventLoop loop) {
        if (request.rooms.size() == 1) {
            return deliverAndWriteRoom(
                    reply, request, /* index= */ 0, /* headerRoomCount= */ 1, /* hasEarlierDeliveries= */ false);
        }
        RespReplyEncoder buffer = loop.newReply(reply.isResp3());
        request.roomsWritten = 0;
        try {
            context.groupService()
                    .deliveries()
                    .executeAtomically(
                            request.rooms, () -> planDiskLoads(request), () -> deliverAndWriteRooms(buffer, request));
            if (request.roomsWritten > 0) {
                RespStreamReader.beginRooms(reply, request.roomsWritten);
                reply.append(buffer);
            }
        } catch (Throwable e) {
            buffer.discard();
            throw e;
        }
        return request.roomsWritten > 0;
    }

    /**
     * The planning pass of a read of several rooms. It makes the same calls as {@link #deliverAndWriteRooms}, which then deliver
     * nothing and only record the events to load from disk.
     */
    private void planDiskLoads(Request request) {
        for (int i = 0; i < request.rooms.size(); i++) {
            if (!request.requestsUnread[i]
                    || reader.access().historyReader().collectedBytes() <= REPLY_BYTES_SOFT_MAX) {
                roomName.set(request.rooms.get(i));
                groupName.set(request.group);
                var _ = deliver(request, i, ShardAccessor.noSink());
            }
        }
    }

    private void deliverAndWriteRooms(RespReplyEncoder target, Request request) {
        for (int i = 0; i < request.rooms.size(); i++) {
            if (request.requestsUnread[i] && target.bytes() > REPLY_BYTES_SOFT_MAX) {
                continue;
            }
            try {
                request.roomsWritten += deliverAndWriteRoom(target, request, i, 0, request.roomsWritten > 0) ? 1 : 0;
            } catch (SynapException e) {
                // Events of earlier rooms are already pending for this consumer, so an error must not replace them in
                // the reply.
                if (request.roomsWritten == 0) {
                    if (e.code().isCapacityRefusal()) {
                        // Record the refused read, so that a later command of this transaction cannot trim the
                        // undelivered events.
                        request.rooms.forEach(
                                room -> reader.access().transaction().noteRefusedRead(roomName.set(room)));
                    }
                    throw e;
                }
            }
        }
    }

    /** Executes a blocked command again in full, as Redis does, and returns whether it has replied. */
    private boolean tryReplyBlocked(RespReplyEncoder reply, Request request, RespEventLoop loop, boolean timedOut) {
        request.groupFullRejection = null;
        reader.access().begin(request.shards);
        try {
            request.rooms.forEach(room -> requireGroup(room, request.group));
            if (tryReply(reply, request, loop)) {
                markSeen(request, /* replied= */ true, /* mayCreate= */ false);
                return true;
            }
            if (!timedOut) {
                // Creating the consumer would undo XGROUP DELCONSUMER, which also wakes the command.
                markSeen(request, /* replied= */ false, /* mayCreate= */ false);
                return false;
            }
        } finally {
            reader.access().commit();
        }
        if (request.groupFullRejection != null) {
            throw SharedGroupDeliveryService.groupFullError(request.groupFullRejection);
        }
        reply.nullArray();
        return true;
    }

    /** @throws SynapException WRONG_TYPE, GROUP_NOT_FOUND */
    private void requireGroup(byte[] room, byte[] group) {
        boolean exists = RespConsumerGroupContext.find(reader.open(roomName.set(room)), groupName.set(group)) != null;
        reader.close();
        if (!exists) {
            throw RespConsumerGroupContext.groupNotFound(room, group, GROUP_NOT_FOUND_SUFFIX);
        }
    }

    /**
     * Delivers a room's events and writes them; returns false when the room has none.
     *
     * @param headerRoomCount the number of rooms with which to begin the reply; 0 if the caller does it
     * @param hasEarlierDeliveries whether the reply contains deliveries of other rooms, which an error would lose
     */
    private boolean deliverAndWriteRoom(
            RespReplyEncoder reply, Request request, int index, int headerRoomCount, boolean hasEarlierDeliveries) {
        byte[] room = request.rooms.get(index);
        roomName.set(room);
        groupName.set(request.group);
        if (request.requestsUnread[index] && !hasDeliverableEvents()) {
            return false;
        }
        GroupDeliveryCopyBuffer batch = context.beginBatch(roomName, request.countMax);
        OperationOutcome outcome = deliver(request, index, batch);
        ErrorCode rejection = outcome.rejection();
        if (SharedGroupDeliveryService.isGroupFull(outcome)) {
            request.groupFullRejection = rejection;
        } else if (rejection != null && !hasEarlierDeliveries) {
            throw context.groupService().deliveries().rejectedReadError(rejection);
        }
        // As in Redis, a read of pending events lists the room even if it has none.
        boolean includesRoom = rejection == null && (batch.count() > 0 || !request.requestsUnread[index]);
        if (includesRoom) {
            if (headerRoomCount > 0) {
                RespStreamReader.beginRooms(reply, headerRoomCount);
            }
            RespStreamReader.beginRoom(reply);
            reply.bulk(room);
            writeEntries(reply, batch);
        }
        batch.clear();
        return includesRoom;
    }

    /** Whether the group can deliver events. Without this check, each empty read would execute an operation. */
    private boolean hasDeliverableEvents() {
        try {
            StreamRoom room = reader.open(roomName);
            @Nullable SharedConsumerGroup group = RespConsumerGroupContext.find(room, groupName);
            // Either events await redelivery, or one exists at or after the group's read position.
            return room != null && group != null && (group.availableCount() > 0 || room.ceiling(group.cursor()) >= 0);
        } finally {
            reader.close();
        }
    }

    private OperationOutcome deliver(Request request, int index, OperationResultSink sink) {
        SharedGroupDeliveryService deliveries = context.groupService().deliveries();
        consumerName.set(request.consumer);
        return request.requestsUnread[index]
                ? deliveries.read(roomName, groupName, consumerName, request.countMax, request.noAck, 0, sink)
                : deliveries.redeliverPending(
                        roomName,
                        groupName,
                        consumerName,
                        request.afterIdMillis[index],
                        request.afterIdSequences[index],
                        request.countMax,
                        sink);
    }

    private void writeEntries(RespReplyEncoder reply, GroupDeliveryCopyBuffer batch) {
        reply.array(batch.count());
        for (int i = 0; i < batch.count(); i++) {
            int event = batch.eventIndex(i);
            if (event < 0) {
                RespStreamEntryWriter.writeDeletedEntry(reply, batch.millis(i), batch.sequence(i));
            } else {
                reader.entryWriter().writeEvent(reply, batch.events(), event);
            }
        }
    }
}
