package io.synap.server.http;

import io.synap.server.relay.Tunnel;
import java.util.Map;

/** A WebSocket that another member of the cluster serves, in the list of connections. Thread-safe. */
record ListedTunnel(Tunnel tunnel, Upgrade upgrade) implements UpgradedConnection {
    @Override
    public void disconnect() {
        tunnel.close();
    }

    @Override
    public Map<String, Object> describe(long nowNanos) {
        Map<String, Object> facts = describeClient(nowNanos);
        facts.put("path", upgrade.template());
        facts.put("served_by", "leader");
        return facts;
    }
}
