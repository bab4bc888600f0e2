package io.synap.server.shards;

import io.synap.protocol.Slots;
import io.synap.replication.clock.ClusterTime;
import io.synap.replication.consensus.Member;
import io.synap.replication.shipping.ClientPorts;
import io.synap.server.node.Leadership.Server;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The status of a shard group, from its leader. Immutable.
 *
 * @param moves its shards, with how often each one has migrated
 * @param leaving those that are migrating to another group; bit i is shard i
 * @param usedBytes the size of its data
 */
public record GroupState(
        Server leader,
        List<Member> members,
        ClusterTime time,
        NavigableMap<Integer, Long> moves,
        long leaving,
        long keys,
        long usedBytes,
        GroupList list) {

    static final String QUESTION = "state";

    void writeTo(DataOutputStream out) throws IOException {
        out.writeUTF(leader.name());
        out.writeUTF(leader.host());
        out.writeInt(leader.ports().http());
        out.writeInt(leader.ports().resp());
        out.writeUTF(leader.pass());
        out.writeUTF(GroupList.print(members));
        out.writeLong(time.stateMillis());
        out.writeLong(time.wallAheadMillis());
        out.writeLong(time.shownAheadMillis());
        for (int shard = 0; shard < Slots.SHARDS; shard++) {
            out.writeLong(moves.getOrDefault(shard, -1L));
        }
        out.writeLong(leaving);
        out.writeLong(keys);
        out.writeLong(usedBytes);
        out.writeUTF(list.print());
    }

    static GroupState ask(GroupClient client) throws IOException {
        DataInputStream in = client.ask(QUESTION, GroupClient.Body.NONE);
        Server leader =
                new Server(in.readUTF(), in.readUTF(), new ClientPorts(in.readInt(), in.readInt()), in.readUTF());
        List<Member> members = GroupList.members(in.readUTF());
        ClusterTime time = new ClusterTime(in.readLong(), in.readLong(), in.readLong());
        NavigableMap<Integer, Long> moves = new TreeMap<>();
        for (int shard = 0; shard < Slots.SHARDS; shard++) {
            long count = in.readLong();
            if (count >= 0) {
                moves.put(shard, count);
            }
        }
        return new GroupState(
                leader,
                members,
                time,
                moves,
                in.readLong(),
                in.readLong(),
                in.readLong(),
                GroupList.parse(in.readUTF()));
    }
}
