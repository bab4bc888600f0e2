package io.synap.server.transport.websocket;

import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.transport.http.ShardGroupConnector;
import org.jspecify.annotations.Nullable;

/**
 * A subscription that was opened by the URL path of a WebSocket and needs the leader. The forwarding link to the leader
 * opens the same path. Tracks the progress that is needed to resume it after a failover. Confined to its event loop.
 */
final class ForwardedPathSubscription {
    /** The name of the path subscription on a forwarding link. No named subscription can have this name. */
    static final String NAME = "";

    /** The request number of the path subscription on a forwarding link. Commands are numbered from 1. */
    static final long NUMBER = 0;

    private final ShardGroupConnector.Target target;

    /** The sink while this node serves the subscription and it is resumable; otherwise null. */
    private @Nullable ConnectionSubscriptionSink localSink;

    /** The position to resume from; null unless a leader has reported that the subscription is resumable. */
    private @Nullable SubscriptionProgress progress;

    private boolean confirmed;

    ForwardedPathSubscription(ShardGroupConnector.Target target) {
        this.target = target;
    }

    /** Returns the URI and headers of the handshake that opens or resumes the subscription. */
    ShardGroupConnector.Target target() {
        return progress == null
                ? target
                : new ShardGroupConnector.Target(progress.applyTo(target.uri()), target.headers());
    }

    /** Records that a leader has confirmed the subscription. Returns whether this is the first confirmation. */
    boolean confirm() {
        boolean first = !confirmed;
        confirmed = true;
        return first;
    }

    void attach(ConnectionSubscriptionSink resumable) {
        localSink = resumable;
    }

    /** Saves the progress when this node stops serving the subscription. */
    void detach() {
        if (localSink != null) {
            progress = SubscriptionProgress.of(localSink);
            localSink = null;
        }
    }

    /** Returns whether the progress has changed. */
    boolean advance(SubscriptionProgress reached) {
        boolean changed = !reached.equals(progress);
        progress = reached;
        return changed;
    }

    /** Returns whether another leader can open the subscription: its position is known, or it has not started yet. */
    boolean survivesFailover() {
        return localSink != null || progress != null || !confirmed;
    }
}
