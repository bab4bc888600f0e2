package io.synap.server.transport.websocket;

import io.synap.server.transport.http.ProtocolUpgrade;
import io.synap.server.transport.http.UpgradedConnection;
import java.util.Map;

/** A WebSocket in the list of connections. Thread-safe; its numbers may be slightly outdated. */
record WebSocketClientListEntry(
        WebSocketConnection connection,
        ProtocolUpgrade upgrade,
        WebSocketActivityTracker activity,
        WebSocketBufferAccounting buffers)
        implements UpgradedConnection {
    @Override
    public void disconnect() {
        connection.executor().execute(() -> connection.close(CloseCode.DISCONNECTED, "closed by an operator"));
    }

    @Override
    public Map<String, Object> describe(long nowNanos) {
        Map<String, Object> fields = describeClient(nowNanos);
        fields.put("idle", Math.max(0, nowNanos - activity.receivedNanos()) / NANOS_PER_SECOND);
        fields.put("path", upgrade.template());
        fields.put("subprotocol", connection.codec().subprotocol());
        fields.put("subscriptions", connection.subscriptionCount());
        fields.put("unsent", buffers.heldBytes());
        return fields;
    }

    @Override
    public boolean equals(Object other) {
        return this == other;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(upgrade.id());
    }
}
