package io.synap.server.data.stream.group;

import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.PendingStreamEntry;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.data.stream.event.RespStreamCommands;
import io.synap.server.data.stream.event.RespStreamReader;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.ResumableCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;

/**
 * One execution of {@code XPENDING key group [IDLE ms] start end count [consumer]}. It runs in steps, each of which
 * locks the shard briefly. Entries that change between two steps may be missing. Confined to one event loop.
 */
final class RespPendingListCommand implements ResumableCommand {
    private static final int ENTRIES_PER_STEP = 1024;

    private final RespStreamReader reader;
    private final StreamIdCodec start = new StreamIdCodec();
    private final StreamIdCodec end = new StreamIdCodec();
    private final long idleMillis;
    private final long countMax;
    /** The argument index of the consumer's name; 0 for none. */
    private final int consumerIndex;

    private final RespReplyEncoder items;
    private int listed;
    private boolean isPastEnd;
    /** The offset at which the next step begins; -1 before the first step and after the last entry. */
    private long next = -1;

    RespPendingListCommand(RespStreamReader reader, RespCommandContext call) {
        this.reader = reader;
        int count = call.count();
        if (count < 6 || count > 9) {
            throw RespCommandContext.syntaxError();
        }
        int startIndex = call.is(3, "IDLE") ? 5 : 3;
        idleMillis = startIndex == 5 ? call.integer(4) : 0;
        if (count < startIndex + 3) {
            throw RespCommandContext.syntaxError();
        }
        countMax = Math.max(0, call.integer(startIndex + 2));
        RespStreamCommands.readBound(call, startIndex, start, /* isEnd= */ false);
        RespStreamCommands.readBound(call, startIndex + 1, end, /* isEnd= */ true);
        consumerIndex = startIndex + 3 < count ? startIndex + 3 : 0;
        items = call.getOrCreateProgress().partialReply(call);
        // Discard earlier output, because the command restarts after waiting for a busy shard.
        items.discard();
    }

    @Override
    public boolean step(RespCommandContext call) {
        StreamRoom room = reader.openToRead(call.checkedName(1));
        try {
            SharedConsumerGroup group = RespConsumerGroupContext.find(room, call.argument(2));
            if (group == null) {
                throw RespConsumerGroupContext.groupNotFound(call, 1, 2, "");
            }
            GroupConsumer consumerFilter =
                    consumerIndex == 0 ? null : group.consumer(call.address(consumerIndex), call.length(consumerIndex));
            long from = next < 0 ? group.pendingCeilingOfId(start.millis(), start.sequence()) : next;
            long now = call.access().now();
            // The list is empty if nothing is pending from the start id on, or if the requested consumer does not
            // exist.
            next = from < 0 || (consumerIndex != 0 && consumerFilter == null)
                    ? -1
                    : group.visitPending(
                            consumerFilter, from, ENTRIES_PER_STEP, entryAddress -> visit(group, entryAddress, now));
        } finally {
            reader.close();
        }
        if (next >= 0 && !isPastEnd && listed < countMax) {
            return false;
        }
        call.reply().array(listed);
        call.reply().append(items);
        return true;
    }

    /** Adds an event to the list; returns false when the list is complete. */
    private boolean visit(SharedConsumerGroup group, long entryAddress, long now) {
        isPastEnd = EventId.compare(
                        PendingStreamEntry.idMillis(entryAddress),
                        PendingStreamEntry.idNumber(entryAddress),
                        end.millis(),
                        end.sequence())
                > 0;
        if (isPastEnd || listed == countMax) {
            return false;
        }
        long idle = Math.max(0, now - PendingStreamEntry.deliveredAt(entryAddress));
        if (idle >= idleMillis) {
            GroupConsumer holder = group.holder(entryAddress);
            items.array(4);
            RespStreamPendingCommands.writeId(items, entryAddress);
            items.bulk(holder == null ? new byte[0] : holder.name());
            items.integer(idle);
            items.integer(PendingStreamEntry.deliveries(entryAddress));
            listed++;
        }
        return true;
    }

    @Override
    public void close() {}
}
