package io.synap.server.transport.resp.command;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The cluster in Redis' format, for clients that find the right server by themselves: the leader of a group has its
 * slots, and the other members are its replicas. Confined to one event loop.
 */
final class RespClusterCommands {
    private static final String DISABLED = "This instance has cluster support disabled";

    private final DataNode node;

    RespClusterCommands(DataNode node) {
        this.node = node;
    }

    void register(RespCommandTable table) {
        SubcommandDispatcher cluster = new SubcommandDispatcher("CLUSTER")
                .add("INFO", 2, "Return the state of the cluster.", this::info)
                .add(
                        "MYID",
                        2,
                        "Return the id of this member.",
                        call -> call.reply().bulk(ownId()))
                .add("KEYSLOT", 3, "Return the slot of a key.", RespClusterCommands::keySlot)
                .add("SLOTS", 2, "Return which members have which slots.", this::slots)
                .add("SHARDS", 2, "Return the members with their slots.", this::shards)
                .add("NODES", 2, "Return the members as lines of text.", this::nodes);
        table.add(ServerCommandDescriptors.CLUSTER, cluster);
        table.add(ConnectionCommandDescriptors.READONLY, call -> setStaleReads(call, true));
        table.add(ConnectionCommandDescriptors.READWRITE, call -> setStaleReads(call, false));
        table.add(ConnectionCommandDescriptors.ASKING, call -> {
            leadership();
            call.reply().ok();
        });
    }

    private LeaderTracker leadership() {
        return joined(node);
    }

    static LeaderTracker joined(DataNode member) {
        LeaderTracker leadership = member.leadership();
        if (leadership == null) {
            throw RespCommandContext.error(DISABLED);
        }
        return leadership;
    }

    private void setStaleReads(RespCommandContext call, boolean accepts) {
        leadership();
        call.connection().client().allowsStaleReads(accepts);
        call.connection().client().learnsSlots();
        call.reply().ok();
    }

    private static void keySlot(RespCommandContext call) {
        call.reply().integer(HashSlots.slotOf(call.address(2), call.length(2)));
    }

    private String ownId() {
        return id(node.groups().self(), leadership().self());
    }

    /** Members are known by names, which other groups can use too; Redis has 40 hexadecimal digits. */
    static String id(int group, String member) {
        String name = group == ShardGroupTopology.FIRST ? member : group + " " + member;
        try {
            byte[] hash = MessageDigest.getInstance("SHA-1").digest(name.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * A shard group.
     *
     * @param members its leader first; none if that is not known
     * @param ranges the first and the last slot of each
     */
    private record ShardGroupView(int group, List<Server> members, List<int[]> ranges) {

        String id(Server member) {
            return RespClusterCommands.id(group, member.name());
        }

        boolean leads(Server member) {
            return member.equals(members.getFirst());
        }
    }

    /** The own group, and the leaders of the others. */
    private List<ShardGroupView> parts() {
        ShardGroupTopology groups = node.groups();
        LeaderTracker leadership = leadership();
        List<ShardGroupView> parts = new ArrayList<>();
        Server leader = leadership.leader();
        Stream<Server> own = leader == null
                ? Stream.of()
                : Stream.concat(Stream.of(leader), leadership.servers().stream().filter(each -> !each.equals(leader)));
        parts.add(part(groups.self(), own));
        groups.others().forEach(group -> parts.add(part(group, Stream.ofNullable(groups.leader(group)))));
        return parts;
    }

    private ShardGroupView part(int group, Stream<Server> members) {
        List<int[]> ranges = new ArrayList<>();
        for (long rest = node.groups().shardsOf(group); rest != 0; ) {
            int first = Long.numberOfTrailingZeros(rest);
            int end = first + Long.numberOfTrailingZeros(~(rest >>> first));
            ranges.add(new int[] {HashSlots.firstSlot(first), HashSlots.firstSlot(end) - 1});
            rest = end == HashSlots.SHARDS ? 0 : rest & -1L << end;
        }
        return new ShardGroupView(
                group, members.filter(each -> each.ports().resp() > 0).toList(), ranges);
    }

    private void info(RespCommandContext call) {
        List<ShardGroupView> parts = parts();
        int served = parts.stream()
                .filter(each -> !each.members.isEmpty())
                .flatMap(each -> each.ranges.stream())
                .mapToInt(range -> range[1] - range[0] + 1)
                .sum();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("cluster_state", served == HashSlots.SLOTS ? "ok" : "fail");
        facts.put("cluster_slots_assigned", HashSlots.SLOTS);
        facts.put("cluster_slots_ok", served);
        facts.put("cluster_slots_pfail", 0);
        facts.put("cluster_slots_fail", HashSlots.SLOTS - served);
        facts.put(
                "cluster_known_nodes",
                leadership().servers().size()
                        + parts.stream()
                                .skip(1)
                                .mapToInt(each -> each.members.size())
                                .sum());
        facts.put(
                "cluster_size",
                parts.stream().filter(each -> !each.ranges.isEmpty()).count());
        StringBuilder text = new StringBuilder();
        facts.forEach(
                (name, value) -> text.append(name).append(':').append(value).append("\r\n"));
        call.reply().verbatim(text.toString());
    }

    /** The groups that have a leader. */
    private List<ShardGroupView> groupsWithLeader(RespCommandContext call) {
        LeaderTracker leadership = leadership();
        call.connection().client().learnsSlots();
        if (leadership.leader() == null) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        return parts().stream().filter(each -> !each.members.isEmpty()).toList();
    }

    private void slots(RespCommandContext call) {
        List<ShardGroupView> parts = groupsWithLeader(call);
        RespReplyEncoder reply = call.reply();
        reply.array(parts.stream().mapToInt(each -> each.ranges.size()).sum());
        for (ShardGroupView part : parts) {
            for (int[] range : part.ranges) {
                reply.array(2 + part.members.size());
                reply.integer(range[0]);
                reply.integer(range[1]);
                for (Server each : part.members) {
                    reply.array(4);
                    reply.bulk(RedisClusterAddress.host(each));
                    reply.integer(each.ports().resp());
                    reply.bulk(part.id(each));
                    reply.map(0);
                }
            }
        }
    }

    private void shards(RespCommandContext call) {
        List<ShardGroupView> parts = groupsWithLeader(call);
        RespReplyEncoder reply = call.reply();
        reply.array(parts.size());
        for (ShardGroupView part : parts) {
            reply.map(2);
            reply.bulk("slots");
            reply.array(2 * part.ranges.size());
            part.ranges.stream().flatMapToInt(IntStream::of).forEach(reply::integer);
            reply.bulk("nodes");
            reply.array(part.members.size());
            for (Server each : part.members) {
                reply.map(7);
                reply.field("id", part.id(each));
                reply.field("port", each.ports().resp());
                reply.field("ip", RedisClusterAddress.host(each));
                reply.field("endpoint", RedisClusterAddress.host(each));
                reply.field("role", part.leads(each) ? "master" : "replica");
                reply.field("replication-offset", 0);
                reply.field("health", "online");
            }
        }
    }

    private void nodes(RespCommandContext call) {
        StringBuilder text = new StringBuilder();
        for (ShardGroupView part : groupsWithLeader(call)) {
            for (Server each : part.members) {
                boolean leads = part.leads(each);
                StringJoiner line = new StringJoiner(" ", "", "\n");
                line.add(part.id(each));
                line.add(RedisClusterAddress.of(each) + "@" + each.ports().resp());
                line.add((part.id(each).equals(ownId()) ? "myself," : "") + (leads ? "master" : "slave"));
                line.add(leads ? "-" : part.id(part.members.getFirst()));
                line.add("0 0 " + part.group + " connected");
                if (leads) {
                    part.ranges.forEach(range -> line.add(range[0] + "-" + range[1]));
                }
                text.append(line);
            }
        }
        call.reply().verbatim(text.toString());
    }
}
