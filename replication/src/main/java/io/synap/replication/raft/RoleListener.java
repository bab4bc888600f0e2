package io.synap.replication.raft;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Receives the Raft role changes and RPCs of a member. Called by Ratis' threads; must not block. */
public interface RoleListener {
    /** Called when this member is the leader and has applied all committed entries. */
    void onLeaderReady(long term);

    /** Called when another member has become the leader. {@code leader} is null if no leader is known. */
    void onLeaderChanged(@Nullable String leader, long term);

    /** Called when this member has stepped down. */
    void onStepDown();

    /**
     * Transfers the leadership. Completes when another member is the leader, or at once if this member is not the
     * leader.
     *
     * @param clientId the id of the requesting client's connection to this member; 0 for none
     * @param successor the name of the successor; empty for any voter
     */
    CompletableFuture<Void> transferLeadership(long clientId, String successor);

    /** Called on the leader when a follower has been unreachable for some time. */
    void onFollowerUnreachable(String member);

    /** Called when this member needs a full sync from the given member. */
    void onFullSyncNeeded(String member);

    /** Called on the leader for each heartbeat of a server that is in a full sync. */
    default void onFullSyncProgress(FullSyncProgress progress) {}

    /**
     * Called when another member's data differs from the leader's after an entry.
     *
     * @param term the term in which the entry's operations were executed
     * @return whether this member has compared its own data after that entry, and it matched the leader's
     */
    boolean onDivergence(String member, long term, long number);

    /** Handles an RPC of another shard group, see {@link ShardGroupRpcConnection}. */
    CompletableFuture<byte[]> handleRpc(ByteBuffer request);

    /** Called when this member has failed and must restart. */
    void onFailure(Throwable reason);
}
