package io.synap.server.call.presence;

import io.synap.server.call.LiveEvent;
import io.synap.server.call.Outlet;
import org.jspecify.annotations.Nullable;

/** Sends a room's changes to one subscriber. Confined to its event loop. */
public final class PresenceView {
    private final PresenceFeeds feeds;
    private final Outlet outlet;
    private @Nullable PresenceFeed feed;
    private boolean started;
    private boolean sent;
    private boolean missed;

    PresenceView(PresenceFeeds feeds, PresenceFeed feed, Outlet outlet) {
        this.feeds = feeds;
        this.feed = feed;
        this.outlet = outlet;
    }

    /** Starts to send events, or continues when the outlet has capacity again. */
    public void resume() {
        started = true;
        endTurn(false);
    }

    void send(LiveEvent event) {
        if (started && outlet.room() > 0) {
            outlet.send(event);
            sent = true;
        } else {
            missed = true;
        }
    }

    /** @param more whether changes were dropped before they reached this subscriber */
    void endTurn(boolean more) {
        missed |= more;
        PresenceFeed from = feed;
        if (started && missed && from != null && outlet.room() > 0) {
            missed = false;
            outlet.send(from.missed());
            sent = true;
        }
        if (sent) {
            sent = false;
            outlet.flush(0);
        }
    }

    /** Stops sending events; a second call does nothing. */
    public void close() {
        PresenceFeed from = feed;
        if (from != null) {
            feed = null;
            started = false;
            feeds.left(from, this);
        }
    }
}
