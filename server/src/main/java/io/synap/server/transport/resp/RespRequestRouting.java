package io.synap.server.transport.resp;

import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;

/** Applies {@link LeaderForwardingPolicy} to Redis requests, whose routes also depend on their arguments. Stateless. */
final class RespRequestRouting {
    /** The classes of requests that are routed differently. */
    enum Kind {
        SUBSCRIBE,
        /** A command that needs neither data nor a leader. */
        UNFENCED,
        RESET,
        /** A command about this node, such as INFO or CLIENT LIST; see {@link RespCommandEntry#isNodeLocal}. */
        NODE,
        /** A read of a Redis Cluster client, which gets a redirect or stale data. */
        CLUSTER_READ,
        /** Any other command of a Redis Cluster client that does not open an upstream. */
        CLUSTER_OTHER,
        BLOCKING_READ,
        READ,
        OTHER
    }

    private RespRequestRouting() {}

    /** Classifies a request on a follower, or on a newly elected leader whose connection still has an upstream. */
    static Kind classify(DataNode node, RespClientState client, RespCommandEntry command, RespArguments arguments) {
        if (!command.acceptsArgumentCount(arguments.count()) || client.transaction() != null) {
            return Kind.OTHER;
        }
        Kind kind = switch (command.lowerName()) {
            case "subscribe", "psubscribe", "ssubscribe" -> Kind.SUBSCRIBE;
            case "unsubscribe", "punsubscribe", "sunsubscribe" -> Kind.UNFENCED;
            case "reset" -> Kind.RESET;
            default -> client.isSubscriberMode() ? Kind.UNFENCED : Kind.OTHER;
        };
        if (kind != Kind.OTHER) {
            return kind == Kind.RESET || LeaderForwardingPolicy.servesOwnClients(node) ? kind : Kind.OTHER;
        }
        if (command.isNodeLocal(arguments)) {
            return Kind.NODE;
        }
        if (client.isClusterAware()) {
            if (command.spec().has(RedisCommandFlag.PUBSUB)
                    || command.lowerName().equals("ping")) {
                return Kind.OTHER;
            }
            return command.spec().has(RedisCommandFlag.READONLY) ? Kind.CLUSTER_READ : Kind.CLUSTER_OTHER;
        }
        if (!LeaderForwardingPolicy.servesOwnClients(node)) {
            return Kind.OTHER;
        }
        if (command.isBlockingRead(arguments)) {
            return Kind.BLOCKING_READ;
        }
        return LeaderForwardingPolicy.isMemberRead(node, command.spec()) ? Kind.READ : Kind.OTHER;
    }

    /**
     * Returns whether a follower must not execute the command. Besides data commands, that covers MULTI, CLIENT
     * TRACKING ON, WAIT and the ACL user commands.
     */
    static boolean needsLeader(
            DataNode node, RespClientState client, RespCommandEntry command, RespArguments arguments) {
        if (command.lowerName().equals("multi") || command.turnsTrackingOn(arguments) || command.awaitsReplicas()) {
            return !client.isClusterAware() && LeaderForwardingPolicy.forwards(node, client);
        }
        return command.isAclUserCommand(arguments)
                ? LeaderForwardingPolicy.forwards(node, client)
                : LeaderForwardingPolicy.mustForward(node, command.spec(), client);
    }
}
