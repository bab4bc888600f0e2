package io.synap.server.core.dispatch;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.TopicPartitioner;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.topology.DirectRoute;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the shard of a request on a follower, without running its handler. Confined to one event loop.
 *
 * <p>A request without a {@link DirectRoute} goes to the follower's own leader.
 */
public final class DirectRouteResolver {
    /** The argument that makes a write part of a transaction, which the follower's own leader holds. */
    private static final String TRANSACTION_ARGUMENT = "client_id";

    private final DataNode node;
    private final AccessControl accessControl;
    private final NativeByteString name = new NativeByteString();

    DirectRouteResolver(DataNode node, AccessControl accessControl) {
        this.node = node;
        this.accessControl = accessControl;
    }

    /** Whether this node is a follower that can send requests directly to other shard groups. */
    public boolean isEnabled() {
        return !node.groups().otherGroups().isEmpty()
                && node.isNonLeaderMember()
                && LeaderForwardingPolicy.servesOwnClients(node)
                && !accessControl.countsForwardedRequests();
    }

    /** Resolves a request whose arguments are in a payload. Requires {@link #isEnabled}. */
    public @Nullable DirectRoute resolve(CommandSpec command, JsonObjectReader payload, ClientIdentity client) {
        String argument = LeaderForwardingPolicy.shardArgument(command);
        JsonNode value = argument == null ? null : payload.find(argument);
        if (argument == null
                || value == null
                || !(value.isTextual() || value instanceof BinaryNode)
                || (command.writes() && payload.find(TRANSACTION_ARGUMENT) != null)) {
            return null;
        }
        return resolveName(command, target -> JsonObjectReader.copyValue(value, argument, target), client);
    }

    /**
     * Resolves a command that has a {@link LeaderForwardingPolicy#shardArgument}. Requires {@link #isEnabled}.
     *
     * @param nameReader copies the value of that argument
     */
    public @Nullable DirectRoute resolveName(
            CommandSpec command, Consumer<NativeByteString> nameReader, ClientIdentity client) {
        try {
            nameReader.accept(name);
        } catch (SynapException _) {
            // The leader reports why the name is invalid.
            return null;
        }
        DirectRoute route = new DirectRoute(
                node.groups(),
                Objects.requireNonNull(node.leaderTracker()),
                HashSlots.shardOf(name.address(), name.length()),
                RequestShards.writes(command));
        if (command.domain() == PermissionDomain.STREAM && TopicPartitioner.partitionOfRoom(name.toArray()) >= 0) {
            // Only the leader can order the request against those of the partition's topic.
            route.requireOwnLeader();
        }
        if (!isAllowed(command, client)) {
            // The leader decides, because its accounts can be more recent than those of this node and of the owner.
            route.requireOwnLeader();
        }
        return route;
    }

    private boolean isAllowed(CommandSpec command, ClientIdentity client) {
        return AccessControl.isPermitted(command, client)
                && command.requiredPermissions().stream()
                        .allMatch(permission -> client.permissions()
                                .allows(command.domain(), permission, name.address(), name.length()));
    }
}
