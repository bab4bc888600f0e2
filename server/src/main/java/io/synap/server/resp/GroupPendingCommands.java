package io.synap.server.resp;

import io.synap.engine.family.Outcome;
import io.synap.engine.stream.Group;
import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.Pending;
import io.synap.engine.stream.Room;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.stream.DeliveryCommands;
import io.synap.server.stream.EventIdText;
import org.jspecify.annotations.Nullable;

/** XACK and XPENDING: acknowledges and lists pending events. Confined to one event loop. */
final class GroupPendingCommands {
    /** Pending events that are visited while the shard stays locked. */
    private static final int SLICE = 256;

    private final GroupScope scope;
    private final DeliveryCommands deliveries;
    private final RoomReader reader;
    private final EventIdText start = new EventIdText();
    private final EventIdText end = new EventIdText();

    // The list that XPENDING is writing.
    private @Nullable Reply target;
    private @Nullable Group group;
    private long idleMillis;
    private long left;
    private long now;
    private int listed;
    private boolean ended;

    GroupPendingCommands(GroupScope scope) {
        this.scope = scope;
        this.deliveries = scope.commands().deliveries();
        this.reader = scope.reader();
    }

    void register(CommandTable table) {
        table.add("XACK", this::acknowledge);
        table.add("XPENDING", this::pending);
    }

    private void acknowledge(Call call) {
        Progress progress = call.progress();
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
            progress.did(2, 0);
        }
        while (progress.next() < call.count()) {
            int ids = Math.min(call.count() - progress.next(), RoomCommands.IDS_PER_STEP);
            if (call.isSliceOver(ids)
                    || !call.hasLogSpace(call.length(1) + call.length(2) + (long) RoomCommands.ID_BYTES * ids)) {
                return;
            }
            Outcome outcome = acknowledge(call, progress.next(), ids);
            ErrorCode error = outcome.rejection();
            if (error == ErrorCode.ROOM_NOT_FOUND || error == ErrorCode.GROUP_NOT_FOUND) {
                reader.look(call.nameAt(1));
                call.missed();
                break;
            }
            if (call.rejected(outcome)) {
                return;
            }
            progress.did(ids, outcome.number());
        }
        call.reply().integer(progress.total());
    }

    private Outcome acknowledge(Call call, int from, int ids) {
        deliveries.beginAck(call.nameAt(1), call.argument(2));
        for (int i = from; i < from + ids; i++) {
            var _ = start.read(call.argument(i), 0);
            deliveries.id(start.millis(), start.sequence());
        }
        return deliveries.settle();
    }

    private void pending(Call call) {
        int count = call.count();
        if (count == 3) {
            summary(call);
            return;
        }
        if (count < 6 || count > 9) {
            throw Call.syntax();
        }
        int at = 3;
        idleMillis = 0;
        if (call.is(3, "IDLE")) {
            idleMillis = call.integer(4);
            if (count < 8) {
                throw Call.syntax();
            }
            at = 5;
        }
        left = Math.max(0, call.integer(at + 2));
        RoomCommands.readBound(call, at, start, false);
        RoomCommands.readBound(call, at + 1, end, true);
        list(call, at + 3 < count ? at + 3 : 0);
    }

    private void summary(Call call) {
        Reply reply = call.reply();
        Room room = reader.openToRead(call.nameAt(1));
        try {
            Group found = GroupScope.find(room, call.argument(2));
            if (found == null) {
                throw GroupScope.missing(call, 1, 2, "");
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

    static void id(Reply reply, long pending) {
        EventReply.id(reply, Pending.idMillis(pending), Pending.idNumber(pending));
    }

    /** Lists pending events in slices, which keeps the shard locked only briefly. */
    private void list(Call call, int consumer) {
        Reply items = call.loop().newReply(call.reply().isResp3());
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

    private long slice(Call call, int consumer, boolean first, long from) {
        Room room = reader.openToRead(call.nameAt(1));
        try {
            Group found = GroupScope.find(room, call.argument(2));
            if (found == null) {
                throw GroupScope.missing(call, 1, 2, "");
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
        Group of = group;
        Reply reply = target;
        ended = EventIdText.compare(Pending.idMillis(pending), Pending.idNumber(pending), end.millis(), end.sequence())
                > 0;
        if (of == null || reply == null || ended || left == 0) {
            return false;
        }
        long idle = Math.max(0, now - Pending.deliveredAt(pending));
        if (idle >= idleMillis) {
            GroupConsumer holder = of.holder(pending);
            reply.array(4);
            id(reply, pending);
            reply.bulk(holder == null ? new byte[0] : holder.name());
            reply.integer(idle);
            reply.integer(Pending.deliveries(pending));
            listed++;
            left--;
        }
        return true;
    }
}
