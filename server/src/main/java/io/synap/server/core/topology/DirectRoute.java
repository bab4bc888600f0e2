package io.synap.server.core.topology;

import io.synap.server.core.topology.LeaderTracker.Server;

/**
 * Decides whether a follower sends one request directly to the <em>owner</em>, the leader of the other shard group that
 * serves its shard, or to its own leader. Confined to the request's event loop.
 *
 * <p>The decision is repeated for each attempt, from a topology that may be stale. That is safe, because a leader
 * executes a request only if it serves the shard. Another group's leader is known only after that group has recognized
 * this one, so a restored copy has no direct routes. A write changes its path only as far as the {@link LostWriteFence}
 * allows.
 */
public final class DirectRoute {
    /** Where the earlier requests of the connection for the same shard are, which have no reply yet. */
    public enum Earlier {
        NONE,
        AT_OWNER,
        AT_OWN_LEADER
    }

    private enum Choice {
        PREFER_OWNER,
        PREFER_OWN_LEADER,
        ONLY_OWN_LEADER
    }

    private final ShardGroupTopology topology;
    private final LeaderTracker leaderTracker;
    private final int shard;
    private final boolean isWrite;
    private Choice choice = Choice.PREFER_OWNER;

    public DirectRoute(ShardGroupTopology topology, LeaderTracker leaderTracker, int shard, boolean isWrite) {
        this.topology = topology;
        this.leaderTracker = leaderTracker;
        this.shard = shard;
        this.isWrite = isWrite;
    }

    /** The only shard that the request names. */
    public int shard() {
        return shard;
    }

    /** The bit mask of that shard; 0 for a read. */
    public long writtenShards() {
        return isWrite ? 1L << shard : 0;
    }

    /**
     * Returns the group of the next attempt: the owner's number, or {@link ShardGroupTopology#OWN}.
     *
     * @param hasOwnLeader whether this follower can forward to its own leader
     */
    public int nextGroup(boolean hasOwnLeader, Earlier earlier) {
        int owner = topology.servingGroup(shard);
        if (owner == 0
                || owner == topology.ownGroup()
                || choice == Choice.ONLY_OWN_LEADER
                || (isWrite && leaderTracker.lostWrites().blocksDirectPath(shard))) {
            return ShardGroupTopology.OWN;
        }
        boolean isDirect = switch (earlier) {
            case AT_OWNER -> true;
            case AT_OWN_LEADER -> false;
            case NONE -> {
                Server leader = topology.leader(owner);
                yield leader != null && leader.ports().http() != 0 && (!hasOwnLeader || prefers(leader));
            }
        };
        return isDirect ? owner : ShardGroupTopology.OWN;
    }

    /** Whether an attempt that follows no other request would go to the owner. */
    public boolean leadsToOwner() {
        return nextGroup(/* hasOwnLeader= */ true, Earlier.NONE) != ShardGroupTopology.OWN;
    }

    private boolean prefers(Server owner) {
        return choice == Choice.PREFER_OWNER
                && !leaderTracker.unreachableOwners().contains(owner);
    }

    /** Sends the next attempt to this follower's own leader, if there is one and the order of the requests allows it. */
    public void preferOwnLeader() {
        if (choice == Choice.PREFER_OWNER) {
            choice = Choice.PREFER_OWN_LEADER;
        }
    }

    /** Sends all attempts to this follower's own leader. */
    public void requireOwnLeader() {
        choice = Choice.ONLY_OWN_LEADER;
    }

    /** Prefers the other path, because this group was unreachable or has returned the request unexecuted. */
    public void onNotExecuted(int group) {
        if (choice != Choice.ONLY_OWN_LEADER) {
            choice = group == ShardGroupTopology.OWN ? Choice.PREFER_OWNER : Choice.PREFER_OWN_LEADER;
        }
        if (group != ShardGroupTopology.OWN) {
            topology.reportPossiblyStale(group);
        }
    }
}
