package io.synap.server.data.presence;

import io.synap.protocol.operation.Bytes;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.HashMap;
import java.util.Map;

/** The presence fan-outs of one event loop. Confined to it. */
public final class PresenceFanOutRegistry {
    private final PresenceService presence;
    private final Map<Bytes, PresenceFanOut> feeds = new HashMap<>();

    public PresenceFanOutRegistry(PresenceService presence) {
        this.presence = presence;
    }

    public PresenceService presence() {
        return presence;
    }

    /**
     * Watches a room. Events are sent after {@link PresenceEventSender#resume}.
     *
     * @throws io.synap.protocol.error.SynapException LIMIT_REACHED
     */
    public PresenceEventSender view(Bytes room, SubscriptionSink sink) {
        PresenceFanOut feed = feeds.get(room);
        if (feed == null) {
            feed = new PresenceFanOut(presence, room, sink.loop());
            feeds.put(room, feed);
        }
        PresenceEventSender view = new PresenceEventSender(this, feed, sink);
        feed.add(view);
        return view;
    }

    void left(PresenceFanOut feed, PresenceEventSender view) {
        if (feed.remove(view)) {
            feeds.remove(feed.name());
        }
    }
}
