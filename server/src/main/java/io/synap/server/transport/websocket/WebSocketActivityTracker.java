package io.synap.server.transport.websocket;

import io.synap.server.core.limit.ConnectionBufferBudget;
import io.synap.server.core.security.ConnectionAuthState;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The timeouts of one connection, and the check of its permissions. Confined to its event loop. */
final class WebSocketActivityTracker {
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** The authentication timeout of a new connection. */
    private static final long LOGIN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final WebSocketSettings settings;
    private final long openedNanos;
    private long receivedNanos;
    /** Start of the idle time, unless the client has sent something since. */
    private long idleSinceNanos;

    private long pingedNanos;
    private boolean reading = true;
    private long lastSentBytes;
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

    /**
     * Returns the reason to close the connection if the client has not authenticated in time, or if its permissions
     * have changed while it has subscriptions or pending commands. Otherwise returns null.
     */
    @Nullable
    String lostAuthorization(ConnectionAuthState authState, long now, WebSocketCommandPipeline commands) {
        if (commands.onlyChangesAccounts()) {
            return null;
        }
        boolean changed = authState.pollPermissionsChanged();
        if (!authState.identity().isValid() && (changed || now - openedNanos > LOGIN_TIMEOUT_NANOS)) {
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
    boolean isStalled(long now, long unsentBytes, long sentBytes, boolean isMemoryLow) {
        long previousSentBytes = lastSentBytes;
        lastSentBytes = sentBytes;
        if (unsentBytes == 0 || sentBytes > previousSentBytes) {
            stalledSinceNanos = now;
            return false;
        }
        return settings.stallMillis() > 0
                && now - stalledSinceNanos
                        > ConnectionBufferBudget.stallMillis(settings.stallMillis(), isMemoryLow) * NANOS_PER_MILLI;
    }
}
