package io.synap.server.transport.websocket;

import io.synap.server.core.limit.ConnectionBufferBudget;
import org.jspecify.annotations.Nullable;

/** Counts the buffers of one connection in the budget of all, and checks their limits. Confined to its event loop. */
final class WebSocketBufferAccounting {
    /** A connection that buffers less than this is not closed when all buffers together exceed their limit. */
    static final long SPARED_BYTES = 64 * 1024;

    /** The budget is derived from the direct memory, but incomplete messages are on the heap. */
    private static final long INPUT_BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;

    private final WebSocketSettings settings;
    private final ConnectionBufferBudget budget;
    private long heldBytes;
    private long bytesAfterTurn;
    private int inputBytes;
    private int inputAfterTurn;
    private boolean hasLargeReply;

    WebSocketBufferAccounting(WebSocketSettings settings, ConnectionBufferBudget budget) {
        this.settings = settings;
        this.budget = budget;
    }

    /** The buffered bytes, as counted in the budget. */
    long heldBytes() {
        return heldBytes;
    }

    /**
     * @param input the bytes of the incomplete message
     * @param other those of all other buffers
     */
    void update(int input, long other) {
        budget.changed(input + other - heldBytes);
        heldBytes = input + other;
        if (input != inputBytes) {
            budget.inputChanged(input - inputBytes);
            inputBytes = input;
        }
    }

    void largeReplyWritten() {
        hasLargeReply = true;
    }

    /**
     * The limit that the buffers exceed at the end of a turn; null for none. Replies were admitted before their commands.
     *
     * @param hasEvents whether the turn has buffered events
     */
    @Nullable
    String exceededLimit(boolean hasEvents, long outputBytes) {
        long before = bytesAfterTurn;
        boolean hasMoreInput = inputBytes > inputAfterTurn;
        bytesAfterTurn = heldBytes;
        inputAfterTurn = inputBytes;
        hasLargeReply &= outputBytes > SPARED_BYTES;
        if (hasMoreInput && budget.input() > inputBytesMax()) {
            return "websocket.buffers_bytes_max or the heap for incomplete messages";
        }
        if (!(hasEvents || inputBytes > SPARED_BYTES) || hasLargeReply || heldBytes <= before) {
            return null;
        }
        if (heldBytes > settings.outputBytesMax() && before > settings.outputBytesMax() / 2) {
            return "websocket.output_bytes_max";
        }
        return heldBytes > SPARED_BYTES && budget.isExceeded() ? "websocket.buffers_bytes_max" : null;
    }

    /** The limit of all incomplete messages. That for a small one is higher, so that large ones cannot displace it. */
    private long inputBytesMax() {
        long max = Math.min(settings.buffersBytesMax(), INPUT_BYTES_MAX);
        return inputBytes > SPARED_BYTES ? max : max + max / 4;
    }
}
