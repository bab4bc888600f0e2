package io.synap.server.cluster.sharding;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.AdvertisedAddress;
import io.synap.replication.raft.ClusterMember;
import io.synap.server.core.topology.LeaderTracker.Server;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/**
 * The status of a shard group, as reported by its leader. Immutable.
 *
 * @param moves the migration count of each shard that the group owns, by shard index
 * @param leaving the shards that are migrating to another group; bit i is shard i
 * @param usedBytes the size of the group's data
 * @param featureLevel the level that all members support
 * @param revision see {@link ShardGroupAnnouncer}
 * @param leaderAdvertised the leader's address for clients, if it differs; the encoding of {@code leader} omits it
 */
public record ShardGroupStatus(
        Server leader,
        List<ClusterMember> members,
        ClusterTime time,
        NavigableMap<Integer, Long> moves,
        long leaving,
        long keys,
        long usedBytes,
        ClusterTopology topology,
        int featureLevel,
        long revision,
        Optional<AdvertisedAddress> leaderAdvertised) {

    static ShardGroupStatus fetch(ShardLeaderClient client) throws IOException {
        return client.call(TopologyRpcs.STATUS, Optional.empty());
    }
}
