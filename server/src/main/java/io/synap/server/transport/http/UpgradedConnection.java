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
        return upgrade().client().identity().user();
    }

    /** The common fields of a client list entry. */
    default Map<String, Object> describeClient(long nowNanos) {
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("protocol", "websocket");
        facts.put("id", id());
        facts.put("addr", address());
        facts.put("user", user());
        facts.put("age", (nowNanos - upgrade().openedNanos()) / NANOS_PER_SECOND);
        return facts;
    }
}
