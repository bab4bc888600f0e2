package io.synap.server.transport.http;

import io.synap.server.cluster.forwarding.TcpTunnel;
import java.util.Map;

/** The client list entry of a WebSocket that is tunnelled to another member. Thread-safe. */
record TunnelClientListEntry(TcpTunnel tunnel, ProtocolUpgrade upgrade) implements UpgradedConnection {
    @Override
    public void disconnect() {
        tunnel.close();
    }

    @Override
    public Map<String, Object> describe(long nowNanos) {
        Map<String, Object> fields = describeClient(nowNanos);
        fields.put("path", upgrade.template());
        fields.put("served_by", "leader");
        return fields;
    }
}
