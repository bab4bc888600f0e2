package io.synap.server.transport.http;

import io.synap.server.control.admin.ClientListEntry;
import java.util.LinkedHashMap;
import java.util.Map;

/** A connection in the client list that has switched from HTTP to WebSocket. Thread-safe. */
public interface UpgradedConnection extends ClientListEntry {
    long NANOS_PER_SECOND = 1_000_000_000;

    /** The upgrade, which knows the client. */
    ProtocolUpgrade upgrade();

    @Override
    default long id() {
        return upgrade().id();
    }

    @Override
    default String address() {
        return upgrade().address();
    }

    @Override
    default String user() {
        return upgrade().authState().identity().user();
    }

    /** The common fields of a client list entry. */
    default Map<String, Object> describeClient(long nowNanos) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("protocol", "websocket");
        fields.put("id", id());
        fields.put("addr", address());
        fields.put("user", user());
        fields.put("age", (nowNanos - upgrade().openedNanos()) / NANOS_PER_SECOND);
        return fields;
    }
}
