package io.synap.server.data.stream.subscription;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;
import io.synap.server.data.stream.StreamEventCopyBuffer;
import io.synap.server.data.stream.event.EventJsonWriter;
import io.synap.server.data.stream.event.EventJsonWriter.Data;
import io.synap.server.data.stream.event.RoomIdentity;

/** {@code event}: an event of a room in the form of {@link EventJsonWriter}. Confined to one event loop. */
final class RoomSubscriptionEvent extends SubscriptionEvent {
    private final RoomSliceReader reader;
    private final long sliceGeneration;
    private final RoomIdentity room;
    private final StreamEventCopyBuffer batch;
    private final int index;
    private final Data form;

    RoomSubscriptionEvent(
            RoomSliceReader reader,
            long sliceGeneration,
            RoomIdentity room,
            StreamEventCopyBuffer batch,
            int index,
            Data form) {
        super("event", RoomCursor.text(room.epoch(), batch.offset(index)));
        this.reader = reader;
        this.sliceGeneration = sliceGeneration;
        this.room = room;
        this.batch = batch;
        this.index = index;
        this.form = form;
    }

    @Override
    protected void writeFields(ResultEncoder out) {
        reader.json(sliceGeneration).writeMembers(out, room, batch, index, form);
    }

    /** {@code gap}: {@code {room, from, to}}, the first and the last offset of events that the subscriber has missed. */
    static final class Gap extends SubscriptionEvent {
        private final RoomIdentity room;
        private final long from;
        private final long to;

        Gap(RoomIdentity room, long from, long to) {
            super("gap", RoomCursor.text(room.epoch(), to));
            this.room = room;
            this.from = from;
            this.to = to;
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            out.name("room")
                    .text(room.name())
                    .name("from")
                    .number(from)
                    .name("to")
                    .number(to);
        }
    }

    /** The {@code deleted} event, {@code {room}}, which tells a subscriber that its room was deleted. */
    static final class Deleted extends SubscriptionEvent {
        private final RoomIdentity room;

        Deleted(RoomIdentity room) {
            super("deleted", null);
            this.room = room;
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            out.name("room").text(room.name());
        }
    }
}
