package io.synap.server.data.stream.group;

import io.synap.engine.stream.GroupConsumer;
import io.synap.engine.stream.PendingStreamEntry;
import io.synap.engine.stream.RoomConsumerGroups;
import io.synap.engine.stream.SharedConsumerGroup;
import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.event.RespStreamEntryWriter;
import io.synap.server.data.stream.event.RespStreamReader;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import org.jspecify.annotations.Nullable;

/**
 * XINFO: describes rooms (streams), consumer groups and consumers. Events and pending entries are passed as native
 * addresses, where 0 means none. Confined to one event loop.
 */
final class RespXInfoCommand {
    private static final int COUNT_DEFAULT = 10;
    /** Maximum number of items in each list of FULL; a greater COUNT has no effect. */
    private static final long COUNT_MAX = 1_000;

    private final RespStreamReader reader;

    RespXInfoCommand(RespStreamReader reader) {
        this.reader = reader;
    }

    void register(RespCommandTable table) {
        SubcommandDispatcher info = new SubcommandDispatcher("XINFO");
        info.add("STREAM", -3, "Describe a room: <key> [FULL [COUNT n]].", this::stream);
        info.add("GROUPS", 3, "List the groups of a room: <key>.", this::groups);
        info.add("CONSUMERS", 4, "List the consumers of a group: <key> <group>.", this::consumers);
        info.add("RETENTION", 3, "Show the limits of a room, as SCONFIGURE sets them: <key>.", this::retention);
        table.add(StreamDescriptors.XINFO, info);
    }

    private void retention(RespCommandContext call) {
        StreamRoom.Config config = open(call).config();
        reader.close();
        RespReplyEncoder reply = call.reply();
        reply.map(4);
        writeField(reply, "maxlen", config.eventsMax());
        writeField(reply, "maxbytes", config.bytesMax());
        writeField(reply, "maxage", config.ageMillisMax());
        writeField(reply, "memorybytes", config.memoryBytes());
    }

    /** Opens a room that exists. The caller must close the reader. */
    private StreamRoom open(RespCommandContext call) {
        StreamRoom room = reader.openToRead(call.checkedName(2));
        if (room == null) {
            reader.close();
            throw new SynapException(ErrorCode.KEY_NOT_FOUND);
        }
        return room;
    }

    private void stream(RespCommandContext call) {
        boolean full = call.count() > 3;
        long count = full ? parseFullCount(call) : 0;
        RespReplyEncoder reply = call.reply();
        StreamRoom room = open(call);
        try {
            reply.map(full ? 9 : 10);
            writeSummary(reply, room);
            if (full) {
                writeFull(reply, room, count == 0 ? COUNT_MAX : Math.min(count, COUNT_MAX));
            } else {
                reply.bulk("groups");
                reply.integer(groupCount(room));
                reply.bulk("first-entry");
                writeEntry(reply, room, room.firstEvent());
                reply.bulk("last-entry");
                writeEntry(reply, room, room.lastEvent());
            }
        } finally {
            reader.close();
        }
    }

    private static long parseFullCount(RespCommandContext call) {
        boolean hasCount = call.count() == 6 && call.is(4, "COUNT");
        if (!call.is(3, "FULL") || (call.count() != 4 && !hasCount)) {
            throw SubcommandDispatcher.wrongArguments(call, "XINFO");
        }
        long count = hasCount ? call.integer(5) : COUNT_DEFAULT;
        return count < 0 ? COUNT_DEFAULT : count;
    }

    private void writeSummary(RespReplyEncoder reply, StreamRoom room) {
        writeField(reply, "length", room.length());
        // A room has no radix tree, so these two Redis fields are derived from its number of chunks.
        writeField(reply, "radix-tree-keys", room.chunkCount());
        writeField(reply, "radix-tree-nodes", room.chunkCount() + 1L);
        reply.bulk("last-generated-id");
        RespStreamEntryWriter.writeId(reply, room.lastIdMillis(), room.lastIdNumber());
        reply.bulk("max-deleted-entry-id");
        RespStreamEntryWriter.writeId(reply, room.maxDeletedIdMillis(), room.maxDeletedIdNumber());
        writeField(reply, "entries-added", room.entriesAdded());
        reply.bulk("recorded-first-entry-id");
        long first = room.firstEvent();
        RespStreamEntryWriter.writeId(
                reply,
                first == 0 ? 0 : StoredStreamEvent.idMillis(first),
                first == 0 ? 0 : StoredStreamEvent.idNumber(first));
    }

    private static void writeField(RespReplyEncoder reply, String name, long number) {
        reply.bulk(name);
        reply.integer(number);
    }

    private void writeEntry(RespReplyEncoder reply, StreamRoom room, long event) {
        if (event == 0) {
            reply.nullBulk();
        } else {
            reader.write(reply, reader.access().historyReader().readEventWithFields(room, event));
        }
    }

    private static long groupCount(StreamRoom room) {
        RoomConsumerGroups groups = room.groups();
        return groups == null ? 0 : groups.size();
    }

    private void writeFull(RespReplyEncoder reply, StreamRoom room, long count) {
        reply.bulk("entries");
        if (room.length() == 0) {
            reply.array(0);
        } else {
            long first = room.firstOffset();
            long last = StoredStreamEvent.offset(room.lastEvent());
            int events = reader.countForSingleRead(room, first, last, count);
            reply.array(events);
            reader.readAll(reply, room, /* reverse= */ false, first, last, events);
        }
        reply.bulk("groups");
        reply.array((int) groupCount(room));
        RoomConsumerGroups groups = room.groups();
        if (groups != null) {
            for (SharedConsumerGroup group : groups.all()) {
                writeFullGroup(reply, group, count);
            }
        }
    }

    private void writeFullGroup(RespReplyEncoder reply, SharedConsumerGroup group, long count) {
        reply.map(7);
        reply.bulk("name");
        reply.bulk(group.name());
        writePosition(reply, group);
        writeField(reply, "pel-count", group.pendingCount());
        reply.bulk("pending");
        writePending(reply, group, null, group.pendingCount(), count);
        reply.bulk("consumers");
        reply.array(group.consumerCount());
        for (GroupConsumer consumer : group.consumers()) {
            reply.map(5);
            reply.bulk("name");
            reply.bulk(consumer.name());
            writeField(reply, "seen-time", reader.access().toWall(consumer.seenMillis()));
            writeField(
                    reply,
                    "active-time",
                    consumer.activeMillis() == 0 ? -1 : reader.access().toWall(consumer.activeMillis()));
            writeField(reply, "pel-count", consumer.pending());
            reply.bulk("pending");
            writePending(reply, group, consumer, consumer.pending(), count);
        }
    }

    private static void writePosition(RespReplyEncoder reply, SharedConsumerGroup group) {
        reply.bulk("last-delivered-id");
        RespStreamEntryWriter.writeId(reply, group.lastIdMillis(), group.lastIdNumber());
        reply.bulk("entries-read");
        numberOrNull(reply, group.entriesRead());
        reply.bulk("lag");
        numberOrNull(reply, group.lag());
    }

    private static void numberOrNull(RespReplyEncoder reply, long number) {
        if (number < 0) {
            reply.nullBulk();
        } else {
            reply.integer(number);
        }
    }

    /**
     * Writes up to {@code count} pending entries of a consumer, or of the whole group with their owners if
     * {@code consumer} is null.
     */
    private void writePending(
            RespReplyEncoder reply,
            SharedConsumerGroup group,
            @Nullable GroupConsumer consumer,
            long pendingCount,
            long count) {
        int shown = (int) Math.min(pendingCount, count);
        reply.array(shown);
        if (shown == 0) {
            return;
        }
        var _ = group.visitPending(consumer, 0, shown, pending -> {
            reply.array(consumer == null ? 4 : 3);
            RespStreamPendingCommands.writeId(reply, pending);
            if (consumer == null) {
                GroupConsumer holder = group.holder(pending);
                reply.bulk(holder == null ? new byte[0] : holder.name());
            }
            reply.integer(reader.access().toWall(PendingStreamEntry.deliveredAt(pending)));
            reply.integer(PendingStreamEntry.deliveries(pending));
            return true;
        });
    }

    private void groups(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        StreamRoom room = open(call);
        try {
            reply.array((int) groupCount(room));
            RoomConsumerGroups groups = room.groups();
            if (groups == null) {
                return;
            }
            for (SharedConsumerGroup group : groups.all()) {
                reply.map(6);
                reply.bulk("name");
                reply.bulk(group.name());
                writeField(reply, "consumers", group.consumerCount());
                writeField(reply, "pending", group.pendingCount());
                writePosition(reply, group);
            }
        } finally {
            reader.close();
        }
    }

    private void consumers(RespCommandContext call) {
        RespReplyEncoder reply = call.reply();
        StreamRoom room = open(call);
        try {
            SharedConsumerGroup group = RespConsumerGroupContext.find(room, call.argument(3));
            if (group == null) {
                throw RespConsumerGroupContext.groupNotFoundInRoom(call, 2, 3);
            }
            long now = call.access().now();
            reply.array(group.consumerCount());
            for (GroupConsumer consumer : group.consumers()) {
                reply.map(4);
                reply.bulk("name");
                reply.bulk(consumer.name());
                writeField(reply, "pending", consumer.pending());
                writeField(reply, "idle", Math.max(0, now - consumer.seenMillis()));
                writeField(
                        reply,
                        "inactive",
                        consumer.activeMillis() == 0 ? -1 : Math.max(0, now - consumer.activeMillis()));
            }
        } finally {
            reader.close();
        }
    }
}
