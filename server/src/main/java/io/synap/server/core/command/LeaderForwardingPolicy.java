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
     * Whether this node must forward the command to the leader. A command runs locally if it concerns only this node,
     * or if it is a read and the client accepts stale reads. Commands of in-process clients are never forwarded.
     */
    public static boolean mustForward(DataNode node, CommandSpec command, AccessControl.Client client) {
        LeaderTracker leaderTracker = node.leaderTracker();
        if (leaderTracker == null || !forwards(node, client) || !usesReplicatedState(command)) {
            return false;
        }
        if (command.has(CommandTrait.SIGN_IN)) {
            // A login runs locally only if the leader is unreachable and the client accepts stale reads.
            return leaderTracker.hasLeaderContact() || !client.allowsStaleReads();
        }
        if (client.isClusterAware() && command.redisName().equals("SCRIPT")) {
            // Cluster clients send SCRIPT to every member, because each member has its own script cache.
            return false;
        }
        // A follower serves a stale read only if the command cannot write, its data is loaded, and it is in contact
        // with the leader.
        boolean isStaleReadAllowed = client.allowsStaleReads()
                && command.needsData()
                && !command.writes()
                && !(command.keys().hasKeys() && command.mayWrite())
                && node.role() == ReplicationRole.REPLICA
                && leaderTracker.hasLeaderContact();
        return !isStaleReadAllowed;
    }

    /** Whether this node forwards the client's leader-only commands. */
    public static boolean forwards(DataNode node, AccessControl.Client client) {
        return node.leaderTracker() != null
                && node.isNonLeaderMember()
                && !client.authState().isInProcess();
    }

    /** Whether a command uses replicated state, and not only that of one node or connection. */
    public static boolean usesReplicatedState(CommandSpec command) {
        return command.domain() != PermissionDomain.ADMIN
                || command.family() == CommandFamily.LOGS
                || command.writes()
                || command.has(CommandTrait.ON_LEADER);
    }

    /**
     * Whether this node serves its client connections itself as a follower, instead of tunnelling them to the leader.
     */
    public static boolean servesOwnClients(DataNode node) {
        LeaderTracker leaderTracker = node.leaderTracker();
        return leaderTracker != null && leaderTracker.links().isEnabled();
    }

    /**
     * Whether a follower can serve this read linearizably after a read fence (Raft ReadIndex). That covers key-value
     * reads and blocking stream reads that name their keys or rooms. Statistics and open transactions are known only to
     * the leader.
     */
    public static boolean isMemberRead(DataNode node, CommandSpec command) {
        LeaderTracker leaderTracker = node.leaderTracker();
        if (leaderTracker == null
                || !leaderTracker.links().servesReads()
                || !command.has(RedisCommandFlag.READONLY)
                || command.has(CommandTrait.ON_LEADER)
                || command.family() == CommandFamily.SCRIPT
                || (command.resourceArguments().isEmpty() && !command.keys().hasKeys())) {
            return false;
        }
        return command.domain() == PermissionDomain.KV
                || (command.domain() == PermissionDomain.STREAM && command.mayBlock());
    }
}
