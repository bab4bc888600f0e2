package io.synap.server.data.presence;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.value.ResultEncoder;

/**
 * The {@code join} or {@code leave} event for a room's watchers, with the fields {@code room, member, info, members}.
 * Confined to one event loop.
 */
final class PresenceEvent extends SubscriptionEvent {
    private final String room;
    private final PresenceChange change;

    PresenceEvent(String room, PresenceChange change) {
        super(change.joined() ? "join" : "leave", null);
        this.room = room;
        this.change = change;
    }

    @Override
    protected void writeFields(ResultEncoder out) {
        out.name("room").text(room).name("member").text(change.member().id());
        PresenceJsonWriter.writeInfo(out, change.member());
        out.name("members").number(change.members());
    }

    /**
     * {@code presence}: {@code {room, members}}. Replaces events that were not sent; the client can request the list of
     * members.
     */
    static final class Missed extends SubscriptionEvent {
        private final String room;
        private final int count;

        Missed(String room, int count) {
            super("presence", null);
            this.room = room;
            this.count = count;
        }

        @Override
        public int credit() {
            return 0;
        }

        @Override
        protected void writeFields(ResultEncoder out) {
            out.name("room").text(room).name("members").number(count);
        }
    }
}
