package io.synap.server.resp;

import io.synap.engine.stream.Event;
import io.synap.engine.stream.Room;
import io.synap.server.stream.EventIdText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XREAD: reads events after an id, at once or when they arrive. Confined to one event loop. */
final class RoomReads {
    /** Maximum number of events in the reply of a command that has waited. */
    private static final int COUNT_AFTER_WAIT = 1000;

    private static final String NOT_GROUPED =
            "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.";

    private final RoomReader reader;
    private final ReadArguments options = new ReadArguments();
    private final EventIdText id = new EventIdText();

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

    RoomReads(RoomReader reader) {
        this.reader = reader;
    }

    void register(CommandTable table) {
        table.add("XREAD", this::read);
    }

    private void read(Call call) {
        options.read(call, false);
        Request request = request(call);
        if (!answer(call, request)) {
            request.countMax = Math.min(request.countMax, COUNT_AFTER_WAIT);
            options.await(call, request.names, (reply, last) -> answerWaiting(reply, request, last));
        }
    }

    private Request request(Call call) {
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

    private void readId(Call call, int room, int argument) {
        if (call.is(argument, "$")) {
            Room found = reader.open(call.nameAt(room));
            id.set(found == null ? 0 : found.lastIdMillis(), found == null ? 0 : found.lastIdNumber());
            reader.close();
        } else if (call.is(argument, ">")) {
            throw Call.error(NOT_GROUPED);
        } else {
            RoomCommands.readId(call, argument, id);
        }
    }

    /** Replies with all events that exist; returns false, without a reply, when there are none. */
    private boolean answer(Call call, Request request) {
        SlicedRead all = null;
        boolean several = request.rooms() > 1;
        for (int i = 0; i < request.rooms(); i++) {
            Room room = reader.openToRead(request.names.get(i));
            try {
                long first = first(room, request, i);
                if (room == null || first < 0) {
                    continue;
                }
                long last = Event.offset(room.lastEvent());
                long events = several ? Long.MAX_VALUE : reader.count(room, first, last, request.countMax);
                if (RoomReader.isFew(room, events)) {
                    write(call.reply(), room, first, last, (int) events);
                    return true;
                }
                all = all == null ? new SlicedRead(call, reader, true) : all;
                all.add(room, false, first, last, request.countMax);
            } finally {
                reader.close();
            }
        }
        if (all != null) {
            all.start();
        }
        return all != null;
    }

    /** Writes the reply of a command that has waited: events of the first room that has any. */
    private boolean answerWaiting(Reply reply, Request request, boolean last) {
        for (int i = 0; i < request.rooms(); i++) {
            Room room = reader.open(request.names.get(i));
            try {
                long first = first(room, request, i);
                if (room != null && first >= 0) {
                    long newest = Event.offset(room.lastEvent());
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

    private void write(Reply reply, Room room, long first, long last, int events) {
        RoomReader.beginRooms(reply, 1);
        RoomReader.beginRoom(reply);
        reply.bulk(room.name());
        reply.array(events);
        reader.read(reply, room, first, last, events, Long.MAX_VALUE);
    }

    /** The offset of the first requested event of a room; -1 when there is none. */
    private long first(@Nullable Room room, Request request, int index) {
        if (room == null) {
            return -1;
        }
        id.set(request.millis[index], request.sequences[index]);
        if (EventIdText.compare(room.lastIdMillis(), room.lastIdNumber(), id.millis(), id.sequence()) <= 0) {
            return -1;
        }
        var _ = id.increment();
        return room.ceilingOfId(id.millis(), id.sequence());
    }
}
