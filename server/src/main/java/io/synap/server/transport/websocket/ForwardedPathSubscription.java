package io.synap.server.transport.websocket;

import io.synap.server.transport.http.ShardGroupConnector;

/** A subscription by path that needs the leader. The link to the leader opens the same path. Confined to its event loop. */
final class ForwardedPathSubscription {
    private final ShardGroupConnector.Target target;
    private final boolean resumable;
    private boolean confirmed;

    /** @param resumable whether the same handshake continues it on another leader */
    ForwardedPathSubscription(ShardGroupConnector.Target target, boolean resumable) {
        this.target = target;
        this.resumable = resumable;
    }

    ShardGroupConnector.Target target() {
        return target;
    }

    /** A leader has opened it. Returns whether that is the first one. */
    boolean confirm() {
        boolean first = !confirmed;
        confirmed = true;
        return first;
    }

    boolean survivesFailover() {
        return resumable || !confirmed;
    }
}
