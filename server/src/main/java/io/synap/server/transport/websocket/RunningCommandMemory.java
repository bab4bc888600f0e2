package io.synap.server.transport.websocket;

import java.util.IdentityHashMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The heap reservations of one WebSocket's running commands. A waiting command retains its message after the client has
 * disconnected, so its memory stays reserved until the wait ends or the server stops. Confined to its event loop.
 */
final class RunningCommandMemory {
    private final WebSocketConnection connection;
    private final IdentityHashMap<WebSocketCall, WebSocketHeapReservation> reservations = new IdentityHashMap<>();

    /** The number of pending asynchronous operations that still reference a command with a reservation. */
    private int pendingStages;

    RunningCommandMemory(WebSocketConnection connection) {
        this.connection = connection;
    }

    void put(WebSocketCall call, WebSocketHeapReservation reservation) {
        reservations.put(call, reservation);
    }

    @Nullable
    WebSocketHeapReservation remove(WebSocketCall call) {
        return reservations.remove(call);
    }

    void reserveUntil(WebSocketCall call, CompletionStage<?> stage) {
        if (reservations.containsKey(call)) {
            pendingStages++;
            var _ = stage.whenCompleteAsync((_, _) -> stageDone(), connection.executor());
        }
    }

    private void stageDone() {
        pendingStages--;
        releaseIfUnused();
    }

    /** Releases all reservations if the connection is closing and no command waits any more. */
    void releaseIfUnused() {
        if (!connection.isClosing()) {
            return;
        }
        boolean waits = pendingStages > 0 || connection.pipeline().awaitsLogCapacityOrHook();
        if (!connection.endpoint().retainWhileWaiting(this, waits)) {
            reservations.values().forEach(WebSocketHeapReservation::release);
        }
    }
}
