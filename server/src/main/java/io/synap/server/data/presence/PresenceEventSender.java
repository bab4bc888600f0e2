package io.synap.server.data.presence;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** Sends a room's changes to one subscriber. Confined to its event loop. */
public final class PresenceEventSender {
    private static final int EARLY_EVENTS_MAX = 256;

    private final PresenceFanOutRegistry registry;
    private final SubscriptionSink sink;
    private @Nullable PresenceFanOut fanOut;
    private boolean started;
    private boolean needsFlush;
    private boolean hasDroppedEvents;

    /** The events that arrive while the subscription is registered with the leader, such as its own join. */
    private final ArrayList<SubscriptionEvent> earlyEvents = new ArrayList<>();

    PresenceEventSender(PresenceFanOutRegistry registry, PresenceFanOut fanOut, SubscriptionSink sink) {
        this.registry = registry;
        this.fanOut = fanOut;
        this.sink = sink;
    }

    /** Starts to send events, or continues when the sink has capacity again. */
    public void resume() {
        started = true;
        earlyEvents.forEach(this::send);
        earlyEvents.clear();
        earlyEvents.trimToSize();
        endBatch(false);
    }

    void send(SubscriptionEvent event) {
        if (started && sink.capacity() > 0) {
            sink.send(event);
            needsFlush = true;
        } else if (!started && earlyEvents.size() < EARLY_EVENTS_MAX) {
            earlyEvents.add(event);
        } else {
            hasDroppedEvents = true;
        }
    }

    /**
     * Flushes the batch, and sends the member count if events were dropped.
     *
     * @param droppedUpstream whether changes were dropped before they reached this subscriber
     */
    void endBatch(boolean droppedUpstream) {
        hasDroppedEvents |= droppedUpstream;
        PresenceFanOut currentFanOut = fanOut;
        if (started && hasDroppedEvents && currentFanOut != null && sink.capacity() > 0) {
            hasDroppedEvents = false;
            sink.send(currentFanOut.missedEvent());
            needsFlush = true;
        }
        if (needsFlush) {
            needsFlush = false;
            sink.flush(0);
        }
    }

    /** Stops sending events; a second call does nothing. */
    public void close() {
        PresenceFanOut currentFanOut = fanOut;
        if (currentFanOut != null) {
            fanOut = null;
            started = false;
            registry.unsubscribe(currentFanOut, this);
        }
    }
}
