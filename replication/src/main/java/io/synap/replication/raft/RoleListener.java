package io.synap.replication.raft;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Receives the Raft role changes and RPCs of a member. Called by Ratis' threads; must not block. */
public interface RoleListener {
    /** This member is the leader, and has applied all committed entries. */
    void onLeaderReady(long term);

    /** Another member leads; null if nobody does, or if it is not known. */
    void onLeaderChanged(@Nullable String leader);

    /** This member has stepped down. */
    void onStepDown();

    /**
     * Transfers the leadership. Completes when another member leads, or at once if this member does not lead.
     *
     * @param client the connection of the client of this member that wants it; 0 for none
     * @param successor empty for any voter
     */
    CompletableFuture<Void> transferLeadership(long client, String successor);

    /** This leader has not reached a follower for some time. */
    void onFollowerUnreachable(String member);

    /** This member lags so far that it needs a full sync from that member. */
    void onFullSyncNeeded(String member);

    /**
     * The data of another member differs from the leader's after an entry.
     *
     * @param term in which the entry's operations were executed
     * @return whether this member has compared its data after the same entry, and has the leader's
     */
    boolean onDivergence(String member, long term, long number);

    /** Handles an RPC of another shard group, see {@link ShardGroupRpcConnection}. */
    CompletableFuture<byte[]> handleRpc(ByteBuffer request);

    /** This member has failed, and must restart. */
    void onFailure(Throwable reason);
}
