package io.synap.server.data.stream.group;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.PendingStreamEntry;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.data.stream.SharedGroupDeliveryService;
import io.synap.server.data.stream.SharedGroupDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.event.RespStreamCommands;
import io.synap.server.data.stream.event.RespStreamEntryWriter;
import io.synap.server.data.stream.event.RespStreamReader;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SlicedCommandProgress;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/** XACK and XPENDING: acknowledges and lists pending events. Confined to one event loop. */
final class RespStreamPendingCommands {
    private final RespConsumerGroupContext context;
    private final SharedGroupDeliveryService deliveries;
    private final RespStreamReader reader;
    private final StreamIdCodec id = new StreamIdCodec();

    RespStreamPendingCommands(RespConsumerGroupContext context) {
        this.context = context;
        this.deliveries = context.groupService().deliveries();
        this.reader = context.reader();
    }

    void register(RespCommandTable table) {
        table.add(SharedGroupDescriptors.ACK, this::acknowledge);
        table.add(SharedGroupDescriptors.LIST_PENDING, this::pending);
    }

    private void acknowledge(RespCommandContext call) {
        SlicedCommandProgress progress = call.getOrCreateProgress();
        // XACK key group id... runs in time slices. The first slice validates all ids before any is acknowledged.
        if (progress.nextArgument() < 3) {
            for (int i = 3; i < call.count(); i++) {
                if (!id.read(call.argument(i), 0)) {
                    // As in Redis, a missing stream or group yields 0 even if an id is invalid.
                    if (context.exists(call, 1, 2)) {
                        throw new SynapException(ErrorCode.INVALID_EVENT_ID);
                    }
                    call.reply().integer(0);
                    return;
                }
            }
            // Advances past the key and the group.
            progress.addResults(2, 0);
        }
        while (progress.nextArgument() < call.count()) {
            int ids = Math.min(call.count() - progress.nextArgument(), RespStreamCommands.IDS_PER_STEP);
            if (call.postponeIfSliceOver(ids)
                    || !call.ensureLogSpaceOrPostpone(
                            call.length(1) + call.length(2) + (long) RespStreamCommands.ID_BYTES * ids)) {
                return;
            }
            OperationOutcome outcome = acknowledge(call, progress.nextArgument(), ids);
            ErrorCode error = outcome.rejection();
            if (error == ErrorCode.ROOM_NOT_FOUND || error == ErrorCode.GROUP_NOT_FOUND) {
                reader.checkReadable(call.checkedName(1));
                call.recordMiss();
                break;
            }
            if (call.replyIfRejected(outcome)) {
                return;
            }
            progress.addResults(ids, outcome.number());
        }
        call.reply().integer(progress.total());
    }

    private OperationOutcome acknowledge(RespCommandContext call, int from, int ids) {
        deliveries.beginAck(call.checkedName(1), call.argument(2));
        for (int i = from; i < from + ids; i++) {
            var _ = id.read(call.argument(i), 0);
            deliveries.addId(id.millis(), id.sequence());
        }
        return deliveries.executeBatch();
    }

    private void pending(RespCommandContext call) {
        if (call.count() == 3) {
            summary(call);
        } else {
            call.runResumable(new RespPendingListCommand(reader, call));
        }
    }

    private void summary(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        StreamRoom room = reader.openToRead(call.checkedName(1));
        try {
            SharedConsumerGroup group = RespConsumerGroupContext.find(room, call.argument(2));
            if (group == null) {
                throw RespConsumerGroupContext.groupNotFound(call, 1, 2, "");
            }
            reply.array(4);
            reply.integer(group.pendingCount());
            if (group.pendingCount() == 0) {
                reply.nullBulk();
                reply.nullBulk();
                reply.nullArray();
                return;
            }
            writeId(reply, group.pending(group.firstPendingOffset()));
            writeId(reply, group.pending(group.lastPendingOffset()));
            int consumersWithPending = 0;
            for (GroupConsumer consumer : group.consumers()) {
                consumersWithPending += consumer.pending() > 0 ? 1 : 0;
            }
            reply.array(consumersWithPending);
            for (GroupConsumer consumer : group.consumers()) {
                if (consumer.pending() > 0) {
                    reply.array(2);
                    reply.bulk(consumer.name());
                    reply.bulk(Long.toString(consumer.pending()));
                }
            }
        } finally {
            reader.close();
        }
    }

    static void writeId(RespReplyEncoder reply, long entryAddress) {
        RespStreamEntryWriter.writeId(
                reply, PendingStreamEntry.idMillis(entryAddress), PendingStreamEntry.idNumber(entryAddress));
    }
}
