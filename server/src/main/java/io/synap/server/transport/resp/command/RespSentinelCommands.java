package io.synap.server.transport.resp.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.RedisClusterAddress;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The queries of Redis Sentinel. Each member answers as a sentinel: the leader of its group is the master, and the other members are
 * replicas. Confined to one event loop.
 */
final class RespSentinelCommands {
    private final DataNode node;
    private final String masterName;

    RespSentinelCommands(DataNode node, String masterName) {
        this.node = node;
        this.masterName = masterName;
    }

    void register(RespCommandTable table) {
        SubcommandDispatcher sentinel = new SubcommandDispatcher("SENTINEL")
                .add("GET-MASTER-ADDR-BY-NAME", 3, "Return the address of the leader.", this::address)
                .add("GET-PRIMARY-ADDR-BY-NAME", 3, "Return the address of the leader.", this::address)
                .add("MASTERS", 2, "Describe the leader, in a list.", this::masters)
                .add("PRIMARIES", 2, "Describe the leader, in a list.", this::masters)
                .add("MASTER", 3, "Describe the leader.", this::master)
                .add("PRIMARY", 3, "Describe the leader.", this::master)
                .add("REPLICAS", 3, "Describe the followers.", this::replicas)
                .add("SLAVES", 3, "Describe the followers.", this::replicas)
                .add("SENTINELS", 3, "Describe the other members.", this::sentinels)
                .add("CKQUORUM", 3, "Check whether the members have a quorum.", this::checkQuorum);
        table.add(ServerCommandDescriptors.SENTINEL, sentinel);
    }

    private LeaderTracker leaderTracker() {
        return RespClusterCommands.requireCluster(node);
    }

    /** Returns the leader, or null if this member has no contact with one. The client then asks the next sentinel. */
    private @Nullable Server findLeader() {
        LeaderTracker leaderTracker = leaderTracker();
        return leaderTracker.isLeader(leaderTracker.self()) ? leaderTracker.leader() : leaderTracker.otherLeader();
    }

    private Server requireLeader() {
        Server leader = findLeader();
        if (leader == null) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        return leader;
    }

    private void requireMasterName(RespCommandContext call) {
        if (!call.text(2).equals(masterName)) {
            throw RespCommandContext.error("No such master with that name");
        }
    }

    private void address(RespCommandContext call) {
        Server leader = requireLeader();
        if (!call.text(2).equals(masterName)) {
            call.reply().nullArray();
            return;
        }
        call.reply().array(2);
        call.reply().bulk(RedisClusterAddress.host(leader));
        call.reply().bulk(Integer.toString(leader.ports().resp()));
    }

    private void masters(RespCommandContext call) {
        writeAll(call.reply(), List.of(describeLeader()));
    }

    private void master(RespCommandContext call) {
        requireMasterName(call);
        write(call.reply(), describeLeader());
    }

    private Map<String, Object> describeLeader() {
        Server leader = requireLeader();
        int followerCount = membersExcept(leader.name()).size();
        Map<String, Object> fields = describe(leader, masterName, "master");
        fields.put("role-reported", "master");
        fields.put("num-slaves", followerCount);
        fields.put("num-other-sentinels", followerCount);
        return fields;
    }

    private void replicas(RespCommandContext call) {
        requireMasterName(call);
        Server leader = requireLeader();
        writeAll(
                call.reply(),
                membersExcept(leader.name()).stream()
                        .map(member -> describeFollower(member, leader))
                        .toList());
    }

    private Map<String, Object> describeFollower(Server follower, Server leader) {
        Map<String, Object> fields = describe(follower, RedisClusterAddress.of(follower), "slave");
        fields.put("role-reported", "slave");
        fields.put("master-link-status", "ok");
        fields.put("master-host", RedisClusterAddress.host(leader));
        fields.put("master-port", leader.ports().resp());
        return fields;
    }

    private void sentinels(RespCommandContext call) {
        requireMasterName(call);
        writeAll(
                call.reply(),
                membersExcept(leaderTracker().self()).stream()
                        .map(member -> describe(member, id(member), "sentinel"))
                        .toList());
    }

    /** Handles CKQUORUM. A leader steps down when it loses its quorum, so having a leader proves a quorum. */
    private void checkQuorum(RespCommandContext call) {
        requireMasterName(call);
        String usable = leaderTracker().servers().size() + " usable Sentinels. ";
        if (findLeader() == null) {
            call.reply().error("NOQUORUM " + usable + "This member has no leader");
        } else {
            call.reply().simple("OK " + usable + "Quorum and failover authorization can be reached");
        }
    }

    /** Returns the reachable members that have a RESP port, except the named one. */
    private List<Server> membersExcept(String name) {
        return leaderTracker().servers().stream()
                .filter(member -> !member.name().equals(name) && member.ports().resp() > 0)
                .toList();
    }

    private Map<String, Object> describe(Server member, String name, String flags) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("name", name);
        fields.put("ip", RedisClusterAddress.host(member));
        fields.put("port", member.ports().resp());
        fields.put("runid", id(member));
        fields.put("flags", flags);
        return fields;
    }

    private String id(Server member) {
        return RespClusterCommands.nodeId(node.groups().ownGroup(), member.name());
    }

    private static void writeAll(RespReplyEncoder reply, List<Map<String, Object>> members) {
        reply.array(members.size());
        members.forEach(member -> write(reply, member));
    }

    /** Writes the fields as a map. As in Sentinel, numbers are sent as strings. */
    private static void write(RespReplyEncoder reply, Map<String, Object> fields) {
        reply.map(fields.size());
        fields.forEach((name, value) -> reply.field(name, value.toString()));
    }
}
