package io.synap.server.cluster.sharding;

import io.synap.protocol.HashSlots;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.replica.ClientPorts;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The status of a shard group, as reported by its leader. Immutable.
 *
 * @param moves the migration count of each shard that the group owns, by shard index
 * @param leaving the shards that are migrating to another group; bit i is shard i
 * @param usedBytes the size of the group's data
 * @param featureLevel the level that all members support; optional on the wire, because earlier versions neither send
 *     nor read it
 * @param revision see {@link ShardGroupAnnouncer}; also optional on the wire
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
        long revision) {

    static final String REQUEST = "state";

    void writeTo(DataOutputStream out) throws IOException {
        out.writeUTF(leader.name());
        out.writeUTF(leader.host());
        out.writeInt(leader.ports().http());
        out.writeInt(leader.ports().resp());
        out.writeUTF(leader.token());
        out.writeUTF(ClusterTopology.encode(members));
        out.writeLong(time.stateMillis());
        out.writeLong(time.wallAheadMillis());
        out.writeLong(time.shownAheadMillis());
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            out.writeLong(moves.getOrDefault(shard, -1L));
        }
        out.writeLong(leaving);
        out.writeLong(keys);
        out.writeLong(usedBytes);
        out.writeUTF(topology.encode());
        out.writeInt(featureLevel);
        out.writeLong(revision);
    }

    static ShardGroupStatus fetch(ShardLeaderClient client) throws IOException {
        return read(client.call(REQUEST, ShardLeaderClient.Body.NONE));
    }

    static ShardGroupStatus read(DataInputStream in) throws IOException {
        Server leader =
                new Server(in.readUTF(), in.readUTF(), new ClientPorts(in.readInt(), in.readInt()), in.readUTF());
        List<ClusterMember> members = ClusterTopology.parseMembers(in.readUTF());
        ClusterTime time = new ClusterTime(in.readLong(), in.readLong(), in.readLong());
        NavigableMap<Integer, Long> moves = new TreeMap<>();
        for (int shard = 0; shard < HashSlots.SHARDS; shard++) {
            long count = in.readLong();
            if (count >= 0) {
                moves.put(shard, count);
            }
        }
        return new ShardGroupStatus(
                leader,
                members,
                time,
                moves,
                in.readLong(),
                in.readLong(),
                in.readLong(),
                ClusterTopology.parse(in.readUTF()),
                in.available() > 0 ? in.readInt() : ShardGroupTopology.UNREPORTED_LEVEL,
                in.available() > 0 ? in.readLong() : ShardGroupHints.NO_REVISION);
    }
}
