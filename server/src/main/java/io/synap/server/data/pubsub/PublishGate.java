package io.synap.server.data.pubsub;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Holds publishers on a new leader until the other members have registered their subscribers, or until a timeout. Thread-safe. */
final class PublishGate {
    static final long WAIT_MILLIS_MAX = 250;

    private final Executor timeoutExecutor;

    /**
     * Incomplete while the node is a follower, so that no publisher passes between the node's election and
     * {@link #becomeLeader}.
     */
    private volatile CompletableFuture<Void> opened = new CompletableFuture<>();

    /** The members that have not registered yet; null if the members are unknown. Guarded by this. */
    private @Nullable Set<String> awaitedMembers;

    /** @param timeoutExecutor runs a task after {@link #WAIT_MILLIS_MAX} */
    PublishGate(Executor timeoutExecutor) {
        this.timeoutExecutor = timeoutExecutor;
    }

    CompletableFuture<Void> opened() {
        return opened;
    }

    synchronized void becomeFollower() {
        CompletableFuture<Void> previous = opened;
        opened = new CompletableFuture<>();
        awaitedMembers = null;
        previous.complete(null);
    }

    /** Sets the members to wait for if this node is elected. */
    synchronized void expect(Set<String> members) {
        awaitedMembers = new HashSet<>(members);
    }

    void becomeLeader() {
        CompletableFuture<Void> current = opened;
        timeoutExecutor.execute(() -> current.complete(null));
    }

    synchronized void markRegistered(String member) {
        if (awaitedMembers != null && awaitedMembers.remove(member) && awaitedMembers.isEmpty()) {
            opened.complete(null);
        }
    }
}
