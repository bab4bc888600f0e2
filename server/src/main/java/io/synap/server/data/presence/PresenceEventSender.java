package io.synap.server.data.presence;

import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.dispatch.SubscriptionSink;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** Sends a room's changes to one subscriber. Confined to its event loop. */
public final class PresenceEventSender {
    private static final int EARLY_EVENTS_MAX = 256;

    private final PresenceFanOutRegistry feeds;
    private final SubscriptionSink sink;
    private @Nullable PresenceFanOut feed;
    private boolean started;
    private boolean sent;
    private boolean missed;

    /** The events that arrive while the subscription is registered with the leader, such as its own join. */
    private final ArrayList<SubscriptionEvent> early = new ArrayList<>();

    PresenceEventSender(PresenceFanOutRegistry feeds, PresenceFanOut feed, SubscriptionSink sink) {
        this.feeds = feeds;
        this.feed = feed;
        this.sink = sink;
    }

    /** Starts to send events, or continues when the sink has capacity again. */
    public void resume() {
        started = true;
        early.forEach(this::send);
        early.clear();
        early.trimToSize();
        endTurn(false);
    }

    void send(SubscriptionEvent event) {
        if (started && sink.capacity() > 0) {
            sink.send(event);
            sent = true;
        } else if (!started && early.size() < EARLY_EVENTS_MAX) {
            early.add(event);
        } else {
            missed = true;
        }
    }

    /** @param more whether changes were dropped before they reached this subscriber */
    void endTurn(boolean more) {
        missed |= more;
        PresenceFanOut from = feed;
        if (started && missed && from != null && sink.capacity() > 0) {
            missed = false;
            sink.send(from.missed());
            sent = true;
        }
        if (sent) {
            sent = false;
            sink.flush(0);
        }
    }

    /** Stops sending events; a second call does nothing. */
    public void close() {
        PresenceFanOut from = feed;
        if (from != null) {
            feed = null;
            started = false;
            feeds.left(from, this);
        }
    }
}
