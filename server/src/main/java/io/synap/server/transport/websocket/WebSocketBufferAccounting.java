package io.synap.server.transport.websocket;

import io.synap.server.core.limit.ConnectionBufferBudget;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the buffers of one connection in the budget that all connections share, and checks their limits.
 * Confined to its event loop.
 */
final class WebSocketBufferAccounting {
    /** A connection that buffers less than this is not closed when all buffers together exceed their limit. */
    static final long EXEMPT_BYTES = 64 * 1024;

    /**
     * A separate limit for incomplete messages. They are on the heap, whereas the shared budget is derived from the
     * direct memory.
     */
    private static final long INPUT_BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;

    private final WebSocketSettings settings;
    private final ConnectionBufferBudget budget;
    private long heldBytes;
    private long bytesAtLastCheck;
    private int inputBytes;
    private int inputBytesAtLastCheck;

    /** Whether a large reply is still buffered. The output limits are suspended until it has drained. */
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
     * Reports the current buffer sizes to the budget.
     *
     * @param input the bytes of the incomplete message
     * @param other the bytes of all other buffers
     */
    void update(int input, long other) {
        budget.adjust(input + other - heldBytes);
        heldBytes = input + other;
        if (input != inputBytes) {
            budget.adjustInput(input - inputBytes);
            inputBytes = input;
        }
    }

    void largeReplyWritten() {
        hasLargeReply = true;
    }

    /**
     * Returns the name of the limit that the buffers exceed at the end of an iteration; null for none. Replies do not
     * trigger it, because their memory was checked before their commands ran.
     *
     * @param hasEvents whether this iteration has buffered events
     */
    @Nullable
    String exceededLimit(boolean hasEvents, long outputBytes) {
        long previousBytes = bytesAtLastCheck;
        boolean hasMoreInput = inputBytes > inputBytesAtLastCheck;
        bytesAtLastCheck = heldBytes;
        inputBytesAtLastCheck = inputBytes;
        hasLargeReply &= outputBytes > EXEMPT_BYTES;
        if (hasMoreInput && budget.inputBytes() > inputBytesMax()) {
            return "websocket.buffers_bytes_max or the heap for incomplete messages";
        }
        // Only growth that comes from events or from a large incomplete message can exceed the remaining limits.
        if (!(hasEvents || inputBytes > EXEMPT_BYTES) || hasLargeReply || heldBytes <= previousBytes) {
            return null;
        }
        // A single burst is tolerated: the buffers must already have been over half the limit at the previous check.
        if (heldBytes > settings.outputBytesMax() && previousBytes > settings.outputBytesMax() / 2) {
            return "websocket.output_bytes_max";
        }
        return heldBytes > EXEMPT_BYTES && budget.isExceeded() ? "websocket.buffers_bytes_max" : null;
    }

    /**
     * Returns the limit for the incomplete messages of all connections. It is higher if this connection's message is
     * small, so that large messages cannot crowd it out.
     */
    private long inputBytesMax() {
        long max = Math.min(settings.buffersBytesMax(), INPUT_BYTES_MAX);
        return inputBytes > EXEMPT_BYTES ? max : max + max / 4;
    }
}
