package io.synap.server.command;

import io.synap.server.node.Leadership;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.security.Domain;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides which commands a follower forwards to the leader. Stateless. */
public final class LeaderCommands {
    /** They carry other commands, which are not known yet, or are about accounts, which the leader knows first, or about custom metrics, which its rules read. */
    private static final Set<String> OTHERS = Stream.concat(
                    Stream.of(
                            "server.call",
                            "server.mcp",
                            "server.connect",
                            "performance.record_metric",
                            "performance.list_metrics",
                            "performance.delete_metric"),
                    AccountCatalogue.ALL.stream().map(CommandSpec::name))
            .collect(Collectors.toUnmodifiableSet());

    /** An operator needs them most while there is no leader. */
    private static final Set<String> SIGN_IN = Set.of("auth.login", "auth.me");

    private LeaderCommands() {}

    /**
     * Whether this node forwards a command. The others are about the node itself, or the client accepts stale reads; a
     * client in this process always does.
     */
    public static boolean isForLeader(Node node, CommandSpec command, AccessControl.Client client) {
        Leadership leadership = node.leadership();
        if (leadership == null || !passesOn(node, client) || !isAboutData(command)) {
            return false;
        }
        if (isSignIn(command)) {
            return leadership.isHeard() || !client.acceptsOlderData();
        }
        if (client.knowsSlots() && command.redisName().equals("SCRIPT")) {
            // Cluster clients send it to each member, because each has its own cache.
            return false;
        }
        boolean mayBeOlder = client.acceptsOlderData()
                && command.needsData()
                && !command.writes()
                && !(command.keys().any() && RowCatalogue.mayWrite(command))
                && node.role() == Role.REPLICA
                && leadership.isHeard();
        return !mayBeOlder;
    }

    /** Whether a member that hears no leader answers it, if the client accepts stale reads. */
    public static boolean isSignIn(CommandSpec command) {
        return SIGN_IN.contains(command.name());
    }

    /** Whether this node forwards those commands of a client that only the leader can execute. */
    public static boolean passesOn(Node node, AccessControl.Client client) {
        return node.leadership() != null
                && node.isBehindLeader()
                && !client.who().isInProcess();
    }

    private static boolean isAboutData(CommandSpec command) {
        return command.domain() != Domain.ADMIN
                || command.family() == Family.LOGS
                || command.writes()
                || OTHERS.contains(command.name());
    }
}
