package io.synap.server.data.pubsub;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Holds publishers on a new leader until the other members have registered their subscribers, or until a timeout. Thread-safe. */
final class PublishGate {
    static final long WAIT_MILLIS_MAX = 250;

    private final Executor timeout;

    /** Incomplete while the node follows, so that no publisher passes between its election and {@link #lead}. */
    private volatile CompletableFuture<Void> opened = new CompletableFuture<>();

    /** Null if the members are not known. Guarded by this. */
    private @Nullable Set<String> missing;

    /** @param timeout runs a task after the longest wait */
    PublishGate(Executor timeout) {
        this.timeout = timeout;
    }

    CompletableFuture<Void> opened() {
        return opened;
    }

    synchronized void follow() {
        CompletableFuture<Void> earlier = opened;
        opened = new CompletableFuture<>();
        missing = null;
        earlier.complete(null);
    }

    /** Sets for whom to wait if this node is elected. */
    synchronized void expect(Set<String> members) {
        missing = new HashSet<>(members);
    }

    void lead() {
        CompletableFuture<Void> present = opened;
        timeout.execute(() -> present.complete(null));
    }

    synchronized void registered(String member) {
        if (missing != null && missing.remove(member) && missing.isEmpty()) {
            opened.complete(null);
        }
    }
}
