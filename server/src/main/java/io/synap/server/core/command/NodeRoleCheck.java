package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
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
            case REPLICA -> !command.writes() && !LeaderForwardingPolicy.isForLeader(node, command, client);
            case LOADING -> !command.needsData();
        };
        return allowed || client.runsOnMember() ? null : node.refusal();
    }

    /** A primary keeps its role while it serves. */
    @Override
    public boolean isOpen() {
        return node.role() == ReplicationRole.PRIMARY;
    }
}
