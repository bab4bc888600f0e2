package io.synap.server.cluster.discovery;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.ShardGroupNameRegistry;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.ShardGroupTopology;
import org.jspecify.annotations.Nullable;

/**
 * Refuses client requests until a named shard group has been added to the cluster. Until then the group owns all shards
 * and has no accounts, and would acknowledge writes that the cluster never sees. Thread-safe.
 */
public final class PendingGroupRule implements AccessControl.Rule {
    /** The reason that a node of a pending group gives for not being ready. */
    public static final String REASON = "the group of this node has not been added to the cluster yet";

    private final DataNode node;
    private volatile boolean isAdded;

    public PendingGroupRule(DataNode node) {
        this.node = node;
    }

    @Override
    public @Nullable SynapException refusal(CommandSpec command, AccessControl.Client client) {
        return isOpen() || ClientIdentity.SERVER.equals(client.identity()) || !(command.needsData() || command.writes())
                ? null
                : new SynapException(ErrorCode.NO_LEADER, REASON);
    }

    @Override
    public boolean isOpen() {
        // A shard group has the default number FIRST until it is added to the cluster.
        if (!isAdded && ShardGroupNameRegistry.storedGroupNumber(node) != ShardGroupTopology.FIRST) {
            isAdded = true;
        }
        return isAdded;
    }
}
