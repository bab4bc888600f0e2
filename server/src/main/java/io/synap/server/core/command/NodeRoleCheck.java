package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.ReplicationRole;
import org.jspecify.annotations.Nullable;

/** Refuses the commands that the node cannot execute in its role. Thread-safe. */
public final class NodeRoleCheck implements AccessControl.Rule {
    private final DataNode node;

    public NodeRoleCheck(DataNode node) {
        this.node = node;
    }

    @Override
    public @Nullable SynapException refusal(CommandSpec command, AccessControl.Client client) {
        boolean allowed = switch (node.role()) {
            case PRIMARY -> true;
            case REPLICA -> !command.writes() && !LeaderForwardingPolicy.mustForward(node, command, client);
            case LOADING -> !command.needsData();
        };
        if (!allowed && !client.runsOnNonLeader()) {
            return node.writeRefusal();
        }
        return isAdminCommand(command) ? CutOffAdminCheck.refusal(node, client.authState()) : null;
    }

    /** Whether the command is an admin command. ROLE is exempt, because health checks use it. */
    private static boolean isAdminCommand(CommandSpec command) {
        return command.permission() == Permission.ADMIN
                && command.domain() == PermissionDomain.ADMIN
                && !command.redisName().equals("ROLE");
    }

    /** A primary allows every command, and keeps its role while it executes a batch. */
    @Override
    public boolean isOpen() {
        return node.role() == ReplicationRole.PRIMARY;
    }
}
