package io.synap.server.data.stream.event;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XREAD: reads events after an id, at once or when they arrive. Confined to one event loop. */
public final class RespXReadCommand {
    /** Maximum number of events in the reply of a command that has blocked. */
    private static final int COUNT_AFTER_WAIT = 1000;

    private static final String GROUP_REQUIRED_MESSAGE =
            "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

    private final RespStreamReader reader;
    private final XReadArguments options = new XReadArguments();
    private final StreamIdCodec id = new StreamIdCodec();

    /** Copies of the arguments, kept while the command blocks: the rooms, and the ids after which to read. */
    private static final class Request {
        final List<byte[]> names = new ArrayList<>();
        final long[] millis;
        final long[] sequences;
        /** Maximum number of events of each room. */
        long countMax;

        Request(int rooms, long countMax) {
            this.millis = new long[rooms];
            this.sequences = new long[rooms];
            this.countMax = countMax;
        }

        int rooms() {
            return millis.length;
        }
    }

    public RespXReadCommand(RespStreamReader reader) {
        this.reader = reader;
    }

    public void register(RespCommandTable table) {
        table.add(StreamDescriptors.XREAD, this::read);
    }

    private void read(RespCommandContext call) {
        options.read(call, /* grouped= */ false);
        Request request;
        call.access().begin(options.shards(call));
        try {
            request = parseRequest(call);
            if (tryReply(call, request)) {
                return;
            }
        } finally {
            call.access().commit();
        }
        request.countMax = Math.min(request.countMax, COUNT_AFTER_WAIT);
        // Block if BLOCK was given, and otherwise reply with null.
        options.await(call, request.names, (reply, lastAttempt) -> tryReplyBlocked(reply, request, lastAttempt));
    }

    private Request parseRequest(RespCommandContext call) {
        Request request = new Request(options.roomCount, options.count == 0 ? Long.MAX_VALUE : options.count);
        for (int i = 0; i < options.roomCount; i++) {
            int room = options.firstRoomIndex + i;
            reader.checkReadable(call.checkedName(room));
            readId(call, room, options.idIndex(i));
            request.names.add(call.arguments().bytes(room));
            request.millis[i] = id.millis();
            request.sequences[i] = id.sequence();
        }
        return request;
    }

    private void readId(RespCommandContext call, int roomArgument, int argument) {
        if (call.is(argument, "$")) {
            StreamRoom streamRoom = reader.open(call.checkedName(roomArgument));
            id.set(
                    streamRoom == null ? 0 : streamRoom.lastIdMillis(),
                    streamRoom == null ? 0 : streamRoom.lastIdNumber());
            reader.close();
        } else if (call.is(argument, "+")) {
            beforeLastEvent(reader.open(call.checkedName(roomArgument)));
            reader.close();
        } else if (call.is(argument, ">")) {
            throw RespCommandContext.error(GROUP_REQUIRED_MESSAGE);
        } else {
            RespStreamCommands.readId(call, argument, id);
        }
    }

    /** Sets {@link #id} to just before the room's last event; 0-0 if the room is empty or missing. */
    private void beforeLastEvent(@Nullable StreamRoom room) {
        long last = room == null ? 0 : room.lastEvent();
        if (last == 0) {
            id.set(0, 0);
        } else {
            var _ = id.set(StoredStreamEvent.idMillis(last), StoredStreamEvent.idNumber(last))
                    .decrement();
        }
    }

    /** Replies with all events that exist; returns false, without a reply, when there are none. */
    private boolean tryReply(RespCommandContext call, Request request) {
        SlicedStreamRead slicedRead = null;
        boolean multipleRooms = request.rooms() > 1;
        for (int i = 0; i < request.rooms(); i++) {
            StreamRoom room = reader.openToRead(request.names.get(i));
            try {
                long first = firstOffset(room, request, i);
                if (room == null || first < 0) {
                    continue;
                }
                long last = StoredStreamEvent.offset(room.lastEvent());
                // A read of several rooms always goes through SlicedStreamRead, which assembles the combined reply.
                long events = multipleRooms ? Long.MAX_VALUE : reader.count(room, first, last, request.countMax);
                if (RespStreamReader.fitsSingleRead(room, events)) {
                    write(call.reply(), room, first, last, (int) events);
                    return true;
                }
                slicedRead =
                        slicedRead == null ? new SlicedStreamRead(call, reader, /* withRoomNames= */ true) : slicedRead;
                slicedRead.addRange(room, /* reverse= */ false, first, last, request.countMax);
            } finally {
                reader.close();
            }
        }
        if (slicedRead != null) {
            slicedRead.replyOrSuspend(call);
        }
        return slicedRead != null;
    }

    /**
     * Retries a blocked command: replies with the events of the first room that has any, and returns whether it has
     * replied.
     */
    private boolean tryReplyBlocked(RespReplyEncoder reply, Request request, boolean lastAttempt) {
        for (int i = 0; i < request.rooms(); i++) {
            StreamRoom room = reader.open(request.names.get(i));
            try {
                long first = firstOffset(room, request, i);
                if (room != null && first >= 0) {
                    long newest = StoredStreamEvent.offset(room.lastEvent());
                    write(reply, room, first, newest, reader.countForSingleRead(room, first, newest, request.countMax));
                    return true;
                }
            } finally {
                reader.close();
            }
        }
        if (lastAttempt) {
            reply.nullArray();
        }
        return lastAttempt;
    }

    private void write(RespReplyEncoder reply, StreamRoom room, long first, long last, int events) {
        RespStreamReader.beginRooms(reply, 1);
        RespStreamReader.beginRoom(reply);
        reply.bulk(room.name());
        reply.array(events);
        reader.readAll(reply, room, /* reverse= */ false, first, last, events);
    }

    /** The offset of the first requested event of a room; -1 when there is none. */
    private long firstOffset(@Nullable StreamRoom room, Request request, int index) {
        if (room == null) {
            return -1;
        }
        id.set(request.millis[index], request.sequences[index]);
        if (EventId.compare(room.lastIdMillis(), room.lastIdNumber(), id.millis(), id.sequence()) <= 0) {
            return -1;
        }
        var _ = id.increment();
        return room.ceilingOfId(id.millis(), id.sequence());
    }
}
