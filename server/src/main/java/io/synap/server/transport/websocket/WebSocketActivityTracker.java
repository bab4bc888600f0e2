package io.synap.server.transport.websocket;

import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.security.ConnectionAuthState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The buffered bytes of one connection, and when it was last active. Confined to its event loop. */
final class WebSocketActivityTracker {
    /** A connection that buffers less than this is not closed when all buffers together exceed their limit. */
    static final long SPARED_BYTES = 64 * 1024;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** The authentication timeout of a new connection. */
    private static final long LOGIN_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

    private final WebSocketSettings settings;
    private final long openedNanos;
    private long heldBytes;
    private long bytesAfterTurn;
    private boolean hasLargeReply;
    private long receivedNanos;
    /** Start of the idle time, unless the client has sent something since. */
    private long idleSinceNanos;

    private long pingedNanos;
    private boolean reading = true;
    private long stalledBytes;
    private long stalledSinceNanos;

    WebSocketActivityTracker(WebSocketSettings settings, long now) {
        this.settings = settings;
        this.openedNanos = now;
        this.receivedNanos = now;
        this.pingedNanos = now;
        this.idleSinceNanos = now;
        this.stalledSinceNanos = now;
    }

    /** Restarts the idle time: the client has not read all output, so it cannot have seen a ping either. */
    void restartIdle(long now) {
        idleSinceNanos = now;
    }

    void received(long now) {
        receivedNanos = now;
    }

    long receivedNanos() {
        return receivedNanos;
    }

    /** The server reads again. The idle time restarts, because nothing can arrive while reading is paused. */
    void readingResumed() {
        if (!reading) {
            reading = true;
            idleSinceNanos = System.nanoTime();
        }
    }

    void readingPaused() {
        reading = false;
    }

    /** The buffered bytes, as counted in the budget of all connections. */
    long heldBytes() {
        return heldBytes;
    }

    void heldBytes(long bytes) {
        heldBytes = bytes;
    }

    void largeReplyWritten() {
        hasLargeReply = true;
    }

    /**
     * The setting that the buffers exceed at the end of a turn; null for none. Replies were admitted before their commands.
     *
     * @param isUnadmitted whether the turn has buffered events or input
     */
    @Nullable
    String exceededLimit(boolean isUnadmitted, long outputBytes, ConnectionBufferBudget budget) {
        long before = bytesAfterTurn;
        bytesAfterTurn = heldBytes;
        hasLargeReply &= outputBytes > SPARED_BYTES;
        if (!isUnadmitted || hasLargeReply || heldBytes <= before) {
            return null;
        }
        if (heldBytes > settings.outputBytesMax() && before > settings.outputBytesMax() / 2) {
            return "websocket.output_bytes_max";
        }
        return heldBytes > SPARED_BYTES && budget.isExceeded() ? "websocket.buffers_bytes_max" : null;
    }

    /** Why the client loses its connection: it has not authenticated in time, or other permissions allowed its work. Null for neither. */
    @Nullable
    String lostAuthorization(ConnectionAuthState client, long now, WebSocketCommandPipeline commands) {
        if (commands.onlyChangesAccounts()) {
            return null;
        }
        boolean changed = client.hasChanged();
        if (!client.identity().isValid() && (changed || now - openedNanos > LOGIN_NANOS_MAX)) {
            return "the client is not authenticated";
        }
        return changed && commands.hasAuthorizedWork() ? "the permissions of the client have changed" : null;
    }

    /** Whether a ping is due. The caller must then send it. */
    boolean isPingDue(long now) {
        boolean due = settings.pingMillis() > 0 && now - pingedNanos >= settings.pingMillis() * NANOS_PER_MILLI;
        if (due) {
            pingedNanos = now;
        }
        return due;
    }

    boolean isIdle(long now) {
        return reading
                && settings.idleMillis() > 0
                && now - Math.max(receivedNanos, idleSinceNanos) > settings.idleMillis() * NANOS_PER_MILLI;
    }

    /** Whether output waits, but the client has read nothing for too long. */
    boolean isStalled(long now, long unsentBytes, long sentBytes, boolean isMemoryShort) {
        long before = stalledBytes;
        stalledBytes = sentBytes;
        if (unsentBytes == 0 || sentBytes > before) {
            stalledSinceNanos = now;
            return false;
        }
        return settings.stallMillis() > 0
                && now - stalledSinceNanos
                        > ConnectionBufferBudget.stallMillis(settings.stallMillis(), isMemoryShort) * NANOS_PER_MILLI;
    }
}
