package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import io.synap.server.core.topology.LeaderTracker;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides which commands a follower forwards to the leader. Stateless. */
public final class LeaderForwardingPolicy {
    /** They carry other commands, which are not known yet, or are about accounts, which the leader knows first, or about custom metrics, which its rules read. */
    private static final Set<String> OTHERS = Stream.concat(
                    Stream.of(
                            "server.call",
                            "server.mcp",
                            "server.connect",
                            "performance.record_metric",
                            "performance.list_metrics",
                            "performance.delete_metric"),
                    AccountCommandCatalogue.ALL.stream().map(CommandSpec::name))
            .collect(Collectors.toUnmodifiableSet());

    /** An operator needs them most while there is no leader. */
    private static final Set<String> SIGN_IN = Set.of("auth.login", "auth.me");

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
        if (isSignIn(command)) {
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

    /** Whether a member that hears no leader answers it, if the client accepts stale reads. */
    public static boolean isSignIn(CommandSpec command) {
        return SIGN_IN.contains(command.name());
    }

    /** Whether this node forwards those commands of a client that only the leader can execute. */
    public static boolean forwards(DataNode node, AccessControl.Client client) {
        return node.leadership() != null
                && node.isBehindLeader()
                && !client.who().isInProcess();
    }

    private static boolean isAboutData(CommandSpec command) {
        return command.domain() != PermissionDomain.ADMIN
                || command.family() == CommandFamily.LOGS
                || command.writes()
                || OTHERS.contains(command.name());
    }
}
