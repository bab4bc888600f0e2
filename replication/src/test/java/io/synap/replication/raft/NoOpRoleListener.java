package io.synap.replication.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Ignores everything but failures, which end the test. */
class NoOpRoleListener implements RoleListener {
    @Override
    public void onLeaderReady(long term) {}

    @Override
    public void onLeaderChanged(@Nullable String leader, long term) {}

    @Override
    public void onStepDown() {}

    @Override
    public CompletableFuture<Void> transferLeadership(long clientId, String successor) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void onFollowerUnreachable(String member) {}

    @Override
    public void onFullSyncNeeded(String member) {}

    @Override
    public boolean onDivergence(String member, long term, long number) {
        return true;
    }

    @Override
    public CompletableFuture<byte[]> handleRpc(ByteBuffer question) {
        return CompletableFuture.failedFuture(new IOException("this cluster has one group"));
    }

    @Override
    public void onFailure(Throwable reason) {
        throw new AssertionError("the member has failed", reason);
    }
}
