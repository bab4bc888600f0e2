package io.synap.server.transport.websocket;

import io.synap.server.core.dispatch.ConnectionSubscriptionSink;
import io.synap.server.transport.http.ShardGroupConnector;
import org.jspecify.annotations.Nullable;

/** A subscription by path that needs the leader. The link to the leader opens the same path. Confined to its event loop. */
final class ForwardedPathSubscription {
    /** Its name on a link. No named subscription has it. */
    static final String NAME = "";

    /** Its request number on a link. Those of commands start at 1. */
    static final long NUMBER = 0;

    private final ShardGroupConnector.Target target;

    /** Set while this node serves it, if it can be resumed. */
    private @Nullable ConnectionSubscriptionSink local;

    /** Null unless a leader has reported that it can be resumed. */
    private @Nullable SubscriptionProgress progress;

    private boolean confirmed;

    ForwardedPathSubscription(ShardGroupConnector.Target target) {
        this.target = target;
    }

    /** The handshake that opens or resumes it. */
    ShardGroupConnector.Target target() {
        return progress == null
                ? target
                : new ShardGroupConnector.Target(progress.applyTo(target.uri()), target.headers());
    }

    /** A leader has opened it. Returns whether that is the first one. */
    boolean confirm() {
        boolean first = !confirmed;
        confirmed = true;
        return first;
    }

    void attach(ConnectionSubscriptionSink resumable) {
        local = resumable;
    }

    /** This node stops serving it. */
    void detach() {
        if (local != null) {
            progress = SubscriptionProgress.of(local);
            local = null;
        }
    }

    /** Returns whether the progress has changed. */
    boolean advance(SubscriptionProgress reached) {
        boolean changed = !reached.equals(progress);
        progress = reached;
        return changed;
    }

    boolean survivesFailover() {
        return local != null || progress != null || !confirmed;
    }
}
