package io.synap.server.data.stream.event;

import io.synap.engine.stream.StoredStreamEvent;
import io.synap.engine.stream.StreamRoom;
import io.synap.protocol.operation.StreamOperation.EventId;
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
    /** Maximum number of events in the reply of a command that has waited. */
    private static final int COUNT_AFTER_WAIT = 1000;

    private static final String NOT_GROUPED =
            "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

    private final RespStreamReader reader;
    private final XReadArguments options = new XReadArguments();
    private final StreamIdCodec id = new StreamIdCodec();

    /** Copies of the arguments, which a waiting command needs after its call: rooms, and the ids after which to read. */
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
        options.read(call, false);
        Request request;
        call.access().begin(options.shards(call));
        try {
            request = request(call);
            if (answer(call, request)) {
                return;
            }
        } finally {
            call.access().commit();
        }
        request.countMax = Math.min(request.countMax, COUNT_AFTER_WAIT);
        options.await(call, request.names, (reply, last) -> answerWaiting(reply, request, last));
    }

    private Request request(RespCommandContext call) {
        Request request = new Request(options.rooms, options.count == 0 ? Long.MAX_VALUE : options.count);
        for (int i = 0; i < options.rooms; i++) {
            int room = options.firstRoom + i;
            reader.look(call.nameAt(room));
            readId(call, room, options.id(i));
            request.names.add(call.arguments().bytes(room));
            request.millis[i] = id.millis();
            request.sequences[i] = id.sequence();
        }
        return request;
    }

    private void readId(RespCommandContext call, int room, int argument) {
        if (call.is(argument, "$")) {
            StreamRoom found = reader.open(call.nameAt(room));
            id.set(found == null ? 0 : found.lastIdMillis(), found == null ? 0 : found.lastIdNumber());
            reader.close();
        } else if (call.is(argument, "+")) {
            beforeLastEvent(reader.open(call.nameAt(room)));
            reader.close();
        } else if (call.is(argument, ">")) {
            throw RespCommandContext.error(NOT_GROUPED);
        } else {
            RespStreamCommands.readId(call, argument, id);
        }
    }

    /** Sets the id after which the last event follows, or in an empty room the next one. */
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
    private boolean answer(RespCommandContext call, Request request) {
        SlicedStreamRead all = null;
        boolean several = request.rooms() > 1;
        for (int i = 0; i < request.rooms(); i++) {
            StreamRoom room = reader.openToRead(request.names.get(i));
            try {
                long first = first(room, request, i);
                if (room == null || first < 0) {
                    continue;
                }
                long last = StoredStreamEvent.offset(room.lastEvent());
                long events = several ? Long.MAX_VALUE : reader.count(room, first, last, request.countMax);
                if (RespStreamReader.isFew(room, events)) {
                    write(call.reply(), room, first, last, (int) events);
                    return true;
                }
                all = all == null ? new SlicedStreamRead(call, reader, true) : all;
                all.add(room, false, first, last, request.countMax);
            } finally {
                reader.close();
            }
        }
        if (all != null) {
            all.start(call);
        }
        return all != null;
    }

    /** Writes the reply of a command that has waited: events of the first room that has any. */
    private boolean answerWaiting(RespReplyEncoder reply, Request request, boolean last) {
        for (int i = 0; i < request.rooms(); i++) {
            StreamRoom room = reader.open(request.names.get(i));
            try {
                long first = first(room, request, i);
                if (room != null && first >= 0) {
                    long newest = StoredStreamEvent.offset(room.lastEvent());
                    write(reply, room, first, newest, reader.countFew(room, first, newest, request.countMax));
                    return true;
                }
            } finally {
                reader.close();
            }
        }
        if (last) {
            reply.nullArray();
        }
        return last;
    }

    private void write(RespReplyEncoder reply, StreamRoom room, long first, long last, int events) {
        RespStreamReader.beginRooms(reply, 1);
        RespStreamReader.beginRoom(reply);
        reply.bulk(room.name());
        reply.array(events);
        reader.readAll(reply, room, false, first, last, events);
    }

    /** The offset of the first requested event of a room; -1 when there is none. */
    private long first(@Nullable StreamRoom room, Request request, int index) {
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
