package io.synap.server.data.stream.event;

import io.synap.engine.family.DataTypeStore;
import io.synap.engine.stream.StreamRoom;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import java.util.List;
import java.util.function.Consumer;

/**
 * Replies with a page of a room's events, and can wait for the first one. Confined to one event loop.
 *
 * @param most maximum number of events
 */
public record StreamPageLongPoll(
        StreamServiceAdapter store,
        StreamPageStart start,
        boolean back,
        int most,
        StreamPageWriter.Item item,
        Consumer<ResultEncoder> beginning,
        StreamPageWriter.Ending ending) {

    public StreamPageLongPoll(
            StreamServiceAdapter store,
            StreamPageStart start,
            boolean back,
            int most,
            Data form,
            Consumer<ResultEncoder> beginning,
            StreamPageWriter.Ending ending) {
        this(
                store,
                start,
                back,
                most,
                (out, room, batch, index) -> store.json().write(out, room, batch, index, form),
                beginning,
                ending);
    }

    /**
     * Writes the page, in slices if it is long.
     *
     * @param waitMillis how long to wait while there are no events
     */
    public void answer(CommandCall call, long waitMillis) {
        ResultEncoder out = call.out();
        long from = store.with(this::first);
        boolean empty = store.with(room -> !back && room.ceiling(from) < 0);
        if (!empty || waitMillis < 1) {
            beginning.accept(out);
            StreamPageWriter page = store.with(room -> page(room, from)).endingAt(call.pageBytesMax());
            if (!page.write(out)) {
                call.defer(page);
            }
            return;
        }
        byte[] name = store.room.toArray();
        call.poll(DataTypeStore.Kind.ROOM, List.of(name), waitMillis, (into, last) -> attempt(name, from, into, last));
    }

    private long first(StreamRoom room) {
        return back ? start.backwards(room) : start.forwards(room);
    }

    private boolean attempt(byte[] name, long from, ResultEncoder out, boolean last) {
        store.room.set(name);
        StreamPageWriter page = store.with(room -> {
            // The room may have been deleted and created again, so the offset is checked again.
            long first = new StreamPageStart.Offset(from).forwards(room);
            return last || room.ceiling(first) >= 0 ? page(room, first) : null;
        });
        if (page == null) {
            return false;
        }
        page.writeAtOnce(out, beginning);
        return true;
    }

    private StreamPageWriter page(StreamRoom room, long from) {
        return new StreamPageWriter(store, room, back, from, back ? 0 : room.nextOffset() - 1, most, item, ending);
    }
}
