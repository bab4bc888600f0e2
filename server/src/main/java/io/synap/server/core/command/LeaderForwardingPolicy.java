package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;

/** Decides which commands a follower forwards to the leader. Stateless. */
public final class LeaderForwardingPolicy {

    private LeaderForwardingPolicy() {}

    /**
     * Whether this node forwards a command. The others are about the node itself, or the client accepts stale reads; a
     * client in this process always does.
     */
    public static boolean isForLeader(DataNode node, CommandSpec command, AccessControl.Client client) {
        LeaderTracker leadership = node.leadership();
        if (leadership == null || !forwards(node, client) || !isAboutData(command)) {
            return false;
        }
        if (command.has(CommandTrait.SIGN_IN)) {
            return leadership.hasLeaderContact() || !client.allowsStaleReads();
        }
        if (client.isClusterAware() && command.redisName().equals("SCRIPT")) {
            // Cluster clients send it to each member, because each has its own cache.
            return false;
        }
        boolean mayBeOlder = client.allowsStaleReads()
                && command.needsData()
                && !command.writes()
                && !(command.keys().any() && command.mayWrite())
                && node.role() == ReplicationRole.REPLICA
                && leadership.hasLeaderContact();
        return !mayBeOlder;
    }

    /** Whether this node forwards those commands of a client that only the leader can execute. */
    public static boolean forwards(DataNode node, AccessControl.Client client) {
        return node.leadership() != null
                && node.isBehindLeader()
                && !client.who().isInProcess();
    }

    /** Whether a command uses replicated state, and not only that of one node or connection. */
    public static boolean isAboutData(CommandSpec command) {
        return command.domain() != PermissionDomain.ADMIN
                || command.family() == CommandFamily.LOGS
                || command.writes()
                || command.has(CommandTrait.ON_LEADER);
    }

    /** Whether this node keeps its connections when it does not lead, instead of tunnelling them. */
    public static boolean servesOwnClients(DataNode node) {
        LeaderTracker leadership = node.leadership();
        return leadership != null && leadership.links().isEnabled();
    }

    /** Whether a follower answers this read after a fence. Statistics and open transactions are known only to the leader. */
    public static boolean isMemberRead(DataNode node, CommandSpec command) {
        LeaderTracker leadership = node.leadership();
        if (leadership == null
                || !leadership.links().servesReads()
                || !command.has(RedisCommandFlag.READONLY)
                || command.has(CommandTrait.ON_LEADER)
                || command.family() == CommandFamily.SCRIPT
                || (command.names().isEmpty() && !command.keys().any())) {
            return false;
        }
        return command.domain() == PermissionDomain.KV
                || (command.domain() == PermissionDomain.STREAM && command.waits());
    }
}
