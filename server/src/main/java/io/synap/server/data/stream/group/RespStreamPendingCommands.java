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
import org.jspecify.annotations.Nullable;

/** XACK and XPENDING: acknowledges and lists pending events. Confined to one event loop. */
final class RespStreamPendingCommands {
    /** Pending events that are visited while the shard stays locked. */
    private static final int SLICE = 256;

    private final RespConsumerGroupContext scope;
    private final SharedGroupDeliveryService deliveries;
    private final RespStreamReader reader;
    private final StreamIdCodec start = new StreamIdCodec();
    private final StreamIdCodec end = new StreamIdCodec();

    // The list that XPENDING is writing.
    private @Nullable RespReplyEncoder target;
    private @Nullable SharedConsumerGroup group;
    private long idleMillis;
    private long left;
    private long now;
    private int listed;
    private boolean ended;

    RespStreamPendingCommands(RespConsumerGroupContext scope) {
        this.scope = scope;
        this.deliveries = scope.commands().deliveries();
        this.reader = scope.reader();
    }

    void register(RespCommandTable table) {
        table.add(SharedGroupDescriptors.ACK, this::acknowledge);
        table.add(SharedGroupDescriptors.PENDING_COMMAND, this::pending);
    }

    private void acknowledge(RespCommandContext call) {
        SlicedCommandProgress progress = call.progress();
        if (progress.next() < 3) {
            for (int i = 3; i < call.count(); i++) {
                if (!start.read(call.argument(i), 0)) {
                    if (scope.exists(call, 1, 2)) {
                        throw new SynapException(ErrorCode.INVALID_EVENT_ID);
                    }
                    call.reply().integer(0);
                    return;
                }
            }
            progress.addResults(2, 0);
        }
        while (progress.next() < call.count()) {
            int ids = Math.min(call.count() - progress.next(), RespStreamCommands.IDS_PER_STEP);
            if (call.isSliceOver(ids)
                    || !call.hasLogSpace(call.length(1) + call.length(2) + (long) RespStreamCommands.ID_BYTES * ids)) {
                return;
            }
            OperationOutcome outcome = acknowledge(call, progress.next(), ids);
            ErrorCode error = outcome.rejection();
            if (error == ErrorCode.ROOM_NOT_FOUND || error == ErrorCode.GROUP_NOT_FOUND) {
                reader.look(call.nameAt(1));
                call.missed();
                break;
            }
            if (call.rejected(outcome)) {
                return;
            }
            progress.addResults(ids, outcome.number());
        }
        call.reply().integer(progress.total());
    }

    private OperationOutcome acknowledge(RespCommandContext call, int from, int ids) {
        deliveries.beginAck(call.nameAt(1), call.argument(2));
        for (int i = from; i < from + ids; i++) {
            var _ = start.read(call.argument(i), 0);
            deliveries.id(start.millis(), start.sequence());
        }
        return deliveries.settle();
    }

    private void pending(RespCommandContext call) {
        int count = call.count();
        if (count == 3) {
            summary(call);
            return;
        }
        if (count < 6 || count > 9) {
            throw RespCommandContext.syntax();
        }
        int at = 3;
        idleMillis = 0;
        if (call.is(3, "IDLE")) {
            idleMillis = call.integer(4);
            if (count < 8) {
                throw RespCommandContext.syntax();
            }
            at = 5;
        }
        left = Math.max(0, call.integer(at + 2));
        RespStreamCommands.readBound(call, at, start, false);
        RespStreamCommands.readBound(call, at + 1, end, true);
        list(call, at + 3 < count ? at + 3 : 0);
    }

    private void summary(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        StreamRoom room = reader.openToRead(call.nameAt(1));
        try {
            SharedConsumerGroup found = RespConsumerGroupContext.find(room, call.argument(2));
            if (found == null) {
                throw RespConsumerGroupContext.missing(call, 1, 2, "");
            }
            reply.array(4);
            reply.integer(found.pendingCount());
            if (found.pendingCount() == 0) {
                reply.nullBulk();
                reply.nullBulk();
                reply.nullArray();
                return;
            }
            id(reply, found.pending(found.firstPending()));
            id(reply, found.pending(found.lastPending()));
            int holders = 0;
            for (GroupConsumer each : found.consumers()) {
                holders += each.pending() > 0 ? 1 : 0;
            }
            reply.array(holders);
            for (GroupConsumer each : found.consumers()) {
                if (each.pending() > 0) {
                    reply.array(2);
                    reply.bulk(each.name());
                    reply.bulk(Long.toString(each.pending()));
                }
            }
        } finally {
            reader.close();
        }
    }

    static void id(RespReplyEncoder reply, long pending) {
        RespStreamEntryWriter.id(reply, PendingStreamEntry.idMillis(pending), PendingStreamEntry.idNumber(pending));
    }

    /** Lists pending events in slices, which keeps the shard locked only briefly. */
    private void list(RespCommandContext call, int consumer) {
        RespReplyEncoder items = call.loop().newReply(call.reply().isResp3());
        target = items;
        now = call.access().now();
        listed = 0;
        ended = false;
        try {
            long next = 0;
            boolean first = true;
            while (next >= 0) {
                next = slice(call, consumer, first, next);
                first = false;
            }
            call.reply().array(listed);
            call.reply().append(items);
        } catch (Throwable failed) {
            items.discard();
            throw failed;
        } finally {
            target = null;
            group = null;
        }
    }

    private long slice(RespCommandContext call, int consumer, boolean first, long from) {
        StreamRoom room = reader.openToRead(call.nameAt(1));
        try {
            SharedConsumerGroup found = RespConsumerGroupContext.find(room, call.argument(2));
            if (found == null) {
                throw RespConsumerGroupContext.missing(call, 1, 2, "");
            }
            GroupConsumer only = consumer == 0 ? null : found.consumer(call.address(consumer), call.length(consumer));
            boolean unknown = consumer != 0 && only == null;
            long offset = first ? found.pendingCeilingOfId(start.millis(), start.sequence()) : from;
            if (unknown || left == 0 || offset < 0) {
                return -1;
            }
            group = found;
            long next = found.visitPending(only, offset, SLICE, this::visit);
            return left == 0 || ended ? -1 : next;
        } finally {
            reader.close();
        }
    }

    /** Adds an event to the list; returns false when the list is complete. */
    private boolean visit(long pending) {
        SharedConsumerGroup of = group;
        RespReplyEncoder reply = target;
        ended = StreamIdCodec.compare(
                        PendingStreamEntry.idMillis(pending),
                        PendingStreamEntry.idNumber(pending),
                        end.millis(),
                        end.sequence())
                > 0;
        if (of == null || reply == null || ended || left == 0) {
            return false;
        }
        long idle = Math.max(0, now - PendingStreamEntry.deliveredAt(pending));
        if (idle >= idleMillis) {
            GroupConsumer holder = of.holder(pending);
            reply.array(4);
            id(reply, pending);
            reply.bulk(holder == null ? new byte[0] : holder.name());
            reply.integer(idle);
            reply.integer(PendingStreamEntry.deliveries(pending));
            listed++;
            left--;
        }
        return true;
    }
}
