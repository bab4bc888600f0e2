package io.synap.server.transport.websocket;

import io.synap.server.core.limit.RequestHeapBudget;

/**
 * The heap memory of one message's commands. It is released when the last of them finishes. Confined to one event loop.
 */
final class WebSocketHeapReservation {
    private long bytes;
    private int commands;

    WebSocketHeapReservation(long bytes, int commands) {
        this.bytes = bytes;
        this.commands = commands;
    }

    void commandDone() {
        if (--commands == 0) {
            release();
        }
    }

    /** Releases the memory. Further calls do nothing. */
    void release() {
        RequestHeapBudget.GLOBAL.release(bytes);
        bytes = 0;
    }
}
