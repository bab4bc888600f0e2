package io.synap.server.cluster.sharding;

import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftGroupClient;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the members of a shard group that answer. It asks them in order, but does not wait for the timeout of a silent
 * member before it asks the next one. Confined to one thread, which it blocks.
 */
final class HedgedDiscovery {
    /** The hedging delay: the time after which the next member gets the request too. */
    private static final long HEDGE_MILLIS = 250;

    /** The timeout of the pending requests after the first response. It covers a first TLS handshake. */
    private static final long GRACE_MILLIS = 1_000;

    private final RaftGroupClient raftClient;
    private final List<ClusterMember> members;
    private final Iterator<ClusterMember> unasked;
    private final Consumer<Throwable> onFailure;
    private final BlockingQueue<CompletableFuture<Optional<RaftGroupClient>>> completed;
    private int pendingCount;
    private boolean hasFoundAny;

    /** @param raftClient the client of this node's group, whose certificates are used */
    HedgedDiscovery(RaftGroupClient raftClient, List<ClusterMember> members, Consumer<Throwable> onFailure) {
        this.raftClient = raftClient;
        this.members = members;
        this.unasked = members.iterator();
        this.onFailure = onFailure;
        this.completed = new LinkedBlockingQueue<>(Math.max(1, members.size()));
    }

    /**
     * Returns a client with the cluster ID and the member list of the next member that answers, or null if there is
     * none. After the first result, it gives up on silent members sooner.
     */
    @Nullable
    RaftGroupClient next() throws IOException {
        while (unasked.hasNext() || pendingCount > 0) {
            if (unasked.hasNext()) {
                ask(unasked.next());
            }
            CompletableFuture<Optional<RaftGroupClient>> response = awaitResponse();
            if (response == null) {
                if (!unasked.hasNext()) {
                    break;
                }
                continue;
            }
            pendingCount--;
            if (response.isCompletedExceptionally()) {
                onFailure.accept(response.exceptionNow());
            } else if (response.resultNow().isPresent()) {
                hasFoundAny = true;
                return response.resultNow().orElseThrow();
            }
        }
        return null;
    }

    private void ask(ClusterMember member) {
        RaftGroupClient client = raftClient.newClientFor(members);
        CompletableFuture<Optional<RaftGroupClient>> response = raftClient
                .scheduler()
                .submit(
                        "synap-group-discovery",
                        () -> client.discoverAndAdoptCluster(member) == RaftGroupClient.BootstrapStage.EXISTS
                                ? Optional.of(client)
                                : Optional.empty());
        pendingCount++;
        var _ = response.whenComplete((_, _) -> completed.add(response));
    }

    private @Nullable CompletableFuture<Optional<RaftGroupClient>> awaitResponse() throws InterruptedIOException {
        try {
            if (unasked.hasNext()) {
                return completed.poll(HEDGE_MILLIS, TimeUnit.MILLISECONDS);
            }
            // Each call ends after its own timeout.
            return hasFoundAny ? completed.poll(GRACE_MILLIS, TimeUnit.MILLISECONDS) : completed.take();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the discovery of a shard group was interrupted");
        }
    }
}
