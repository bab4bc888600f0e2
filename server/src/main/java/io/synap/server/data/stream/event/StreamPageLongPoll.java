package io.synap.server.data.stream.event;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import java.util.List;
import java.util.function.Consumer;

/**
 * Responds with a page of a room's events, and can long-poll for the first event. Confined to one event loop.
 *
 * @param countMax maximum number of events
 * @param item writes each event
 * @param header writes the part of the response before the events
 * @param footer writes the part after the events
 */
public record StreamPageLongPoll(
        StreamServiceAdapter adapter,
        StreamPageStart start,
        boolean reverse,
        int countMax,
        StreamPageWriter.EventWriter item,
        Consumer<ResultEncoder> header,
        StreamPageWriter.FooterWriter footer) {

    public StreamPageLongPoll(
            StreamServiceAdapter adapter,
            StreamPageStart start,
            boolean reverse,
            int countMax,
            Data form,
            Consumer<ResultEncoder> header,
            StreamPageWriter.FooterWriter footer) {
        this(
                adapter,
                start,
                reverse,
                countMax,
                (out, room, batch, index) -> adapter.json().write(out, room, batch, index, form),
                header,
                footer);
    }

    /**
     * Writes the page, in slices if it is long.
     *
     * @param waitMillis how long to wait while there are no events
     */
    public void respond(CommandCall call, long waitMillis) {
        ResultEncoder out = call.out();
        long from = adapter.withRoom(this::first);
        boolean empty = adapter.withRoom(room -> !reverse && room.ceiling(from) < 0);
        if (!empty || waitMillis < 1) {
            header.accept(out);
            StreamPageWriter page = adapter.withRoom(room -> page(room, from)).withBytesMax(call.pageBytesMax());
            if (!page.write(out)) {
                call.defer(page);
            }
            return;
        }
        byte[] name = adapter.room.toArray();
        call.poll(
                DataTypeStore.Kind.ROOM,
                List.of(name),
                waitMillis,
                (encoder, lastAttempt) -> attempt(name, from, encoder, lastAttempt));
    }

    private long first(StreamRoom room) {
        return reverse ? start.backwards(room) : start.forwards(room);
    }

    private boolean attempt(byte[] name, long from, ResultEncoder out, boolean lastAttempt) {
        adapter.room.set(name);
        StreamPageWriter page = adapter.withRoom(room -> {
            // The room may have been deleted and created again, so the offset is checked again.
            long first = new StreamPageStart.Offset(from).forwards(room);
            return lastAttempt || room.ceiling(first) >= 0 ? page(room, first) : null;
        });
        if (page == null) {
            return false;
        }
        page.writeAtOnce(out, header);
        return true;
    }

    private StreamPageWriter page(StreamRoom room, long from) {
        return new StreamPageWriter(
                adapter, room, reverse, from, reverse ? 0 : room.nextOffset() - 1, countMax, item, footer);
    }
}
