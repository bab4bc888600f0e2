package io.synap.server.data.presence;

import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.HashMap;
import java.util.Map;

/** The presence fan-outs of one event loop. Confined to it. */
public final class PresenceFanOutRegistry {
    private final PresenceService presence;
    private final Map<Bytes, PresenceFanOut> fanOuts = new HashMap<>();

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
    public PresenceEventSender subscribe(Bytes room, SubscriptionSink sink) {
        PresenceFanOut fanOut = fanOuts.get(room);
        if (fanOut == null) {
            fanOut = new PresenceFanOut(presence, room, sink.loop());
            fanOuts.put(room, fanOut);
        }
        PresenceEventSender sender = new PresenceEventSender(this, fanOut, sink);
        fanOut.add(sender);
        return sender;
    }

    void unsubscribe(PresenceFanOut fanOut, PresenceEventSender sender) {
        if (fanOut.remove(sender)) {
            fanOuts.remove(fanOut.name());
        }
    }
}
