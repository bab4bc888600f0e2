package io.synap.server.transport.websocket;

import java.util.IdentityHashMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The counted memory of one WebSocket's running commands. A waiting command keeps its message after the client has left, so it counts
 * until its wait ends, or the server stops. Confined to its event loop.
 */
final class RunningCommandMemory {
    private final WebSocketConnection connection;
    private final IdentityHashMap<WebSocketCall, WebSocketHeapReservation> reservations = new IdentityHashMap<>();

    /** The number of incomplete stages that refer to a counted command. */
    private int stages;

    RunningCommandMemory(WebSocketConnection connection) {
        this.connection = connection;
    }

    void put(WebSocketCall call, WebSocketHeapReservation taken) {
        reservations.put(call, taken);
    }

    @Nullable
    WebSocketHeapReservation remove(WebSocketCall call) {
        return reservations.remove(call);
    }

    void countUntil(WebSocketCall call, CompletionStage<?> stage) {
        if (reservations.containsKey(call)) {
            stages++;
            var _ = stage.whenCompleteAsync((_, _) -> stageDone(), connection.executor());
        }
    }

    private void stageDone() {
        stages--;
        releaseIfUnused();
    }

    /** Does nothing while the client is connected. */
    void releaseIfUnused() {
        if (!connection.isClosing()) {
            return;
        }
        boolean waits = stages > 0 || connection.commands().isHeld();
        if (!connection.loop().retain(this, waits)) {
            reservations.values().forEach(WebSocketHeapReservation::release);
        }
    }
}
