package io.synap.server.data.stream.event;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.oplog.StreamOperation.EventId;
import io.synap.server.data.stream.StreamDescriptors;
import io.synap.server.data.stream.StreamIdCodec;
import io.synap.server.transport.resp.RespCaller;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** XREAD: reads events after an id, at once or when they arrive. Confined to one event loop. */
public final class RespXReadCommand {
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
        final long countMax;
        /** The shards of the rooms; bit i is shard i. */
        final long shards;

        Request(int rooms, long countMax, long shards) {
            this.shards = shards;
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
        long shards = options.shards(call);
        Request request;
        call.access().begin(shards);
        try {
            request = parseRequest(call, shards);
            if (tryReply(call, request)) {
                return;
            }
        } finally {
            call.access().commit();
        }
        RespCaller caller = call.caller();
        // Block if BLOCK was given, and otherwise reply with null.
        options.await(call, request.names, (reply, timedOut) -> tryReplyBlocked(caller, reply, request, timedOut));
    }

    private Request parseRequest(RespCommandContext call, long shards) {
        Request request = new Request(options.roomCount, options.count == 0 ? Long.MAX_VALUE : options.count, shards);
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
        request.names.forEach(reader::checkReadable);
        if (!hasEvents(request)) {
            return false;
        }
        if (!tryWriteShortRead(call.reply(), request)) {
            addRanges(new SlicedStreamRead(call, reader, /* withRoomNames= */ true), request)
                    .replyOrSuspend(call);
        }
        return true;
    }

    /**
     * Retries a blocked command, and returns whether it has replied. As in Redis, it keeps waiting while none of its
     * rooms has events, even if a key has taken a room's name, and is then executed again in full.
     */
    private boolean tryReplyBlocked(RespCaller caller, RespReplyEncoder reply, Request request, boolean timedOut) {
        if (timedOut) {
            reply.nullArray();
            return true;
        }
        // Only a connection blocks.
        SuspendedCommand blocked = ((RespConnection) caller).suspendedCommand();
        reader.access().begin(request.shards);
        try {
            if (!hasEvents(request)) {
                return false;
            }
            if (tryWriteShortRead(reply, request)) {
                return true;
            }
            request.names.forEach(reader::checkReadable);
            SlicedStreamRead read = new SlicedStreamRead(caller, reply.isResp3(), reader, /* withRoomNames= */ true);
            return addRanges(read, request).replyOrContinue(blocked);
        } finally {
            reader.access().commit();
        }
    }

    private boolean hasEvents(Request request) {
        for (int i = 0; i < request.rooms(); i++) {
            StreamRoom room = reader.open(request.names.get(i));
            try {
                if (firstOffset(room, request, i) >= 0) {
                    return true;
                }
            } finally {
                reader.close();
            }
        }
        return false;
    }

    /** Replies if the request names one room and gets few of its events, and returns whether it did. */
    private boolean tryWriteShortRead(RespReplyEncoder reply, Request request) {
        if (request.rooms() > 1) {
            return false;
        }
        StreamRoom opened = reader.open(request.names.getFirst());
        try {
            StreamRoom room = Objects.requireNonNull(opened);
            long first = firstOffset(room, request, 0);
            long last = StoredStreamEvent.offset(room.lastEvent());
            long events = reader.count(room, first, last, request.countMax);
            boolean isShort = RespStreamReader.fitsSingleRead(room, events);
            if (isShort) {
                write(reply, room, first, last, (int) events);
            }
            return isShort;
        } finally {
            reader.close();
        }
    }

    /** Adds the requested events of each room that has any. */
    private SlicedStreamRead addRanges(SlicedStreamRead read, Request request) {
        for (int i = 0; i < request.rooms(); i++) {
            StreamRoom room = reader.open(request.names.get(i));
            try {
                long first = firstOffset(room, request, i);
                if (room != null && first >= 0) {
                    long last = StoredStreamEvent.offset(room.lastEvent());
                    read.addRange(room, /* reverse= */ false, first, last, request.countMax);
                }
            } finally {
                reader.close();
            }
        }
        return read;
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
