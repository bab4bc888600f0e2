package io.synap.server.transport.websocket;

import io.synap.server.core.limit.RequestHeapBudget;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The heap memory of one message's commands. It is released when the last of them finishes. Confined to one event loop.
 */
final class WebSocketHeapReservation {
    private long bytes;
    private int commands;
    private int stages;
    private boolean released;

    WebSocketHeapReservation(long bytes, int commands) {
        this.bytes = bytes;
        this.commands = commands;
    }

    void commandDone() {
        if (--commands == 0) {
            release();
        }
    }

    /** Delays the release until a stage completes. */
    void keepUntil(CompletionStage<?> stage, Executor loop) {
        stages++;
        var _ = stage.whenCompleteAsync((_, _) -> stageDone(), loop);
    }

    private void stageDone() {
        stages--;
        if (released) {
            release();
        }
    }

    /** Releases the memory. Further calls do nothing. */
    void release() {
        released = true;
        if (stages == 0) {
            RequestHeapBudget.OF_PROCESS.release(bytes);
            bytes = 0;
        }
    }
}
