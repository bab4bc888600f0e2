package io.synap.server.transport.resp;

import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.LeaderForwardingPolicy.Role;
import io.synap.server.core.command.LeaderForwardingPolicy.Scope;
import io.synap.server.core.command.LeaderForwardingPolicy.Session;
import io.synap.server.core.command.RequestRoute;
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
        Kind candidate = candidateKind(client, command, arguments);
        Scope scope = switch (candidate) {
            case SUBSCRIBE, BLOCKING_READ -> Scope.SUBSCRIPTION;
            case UNFENCED -> Scope.CONNECTION;
            case READ -> Scope.LEADER;
            // RESET always runs here, and the dispatcher routes the other kinds with needsLeader.
            case RESET, NODE, CLUSTER_READ, CLUSTER_OTHER, OTHER -> Scope.DECLARED;
        };
        boolean isForwarded = scope != Scope.DECLARED
                && LeaderForwardingPolicy.route(Role.asFollower(node), command.spec(), scope, Session.DEFAULT)
                        == RequestRoute.FORWARDED;
        return isForwarded ? Kind.OTHER : candidate;
    }

    /** Returns the kind that a request has if the policy lets a follower serve it. */
    private static Kind candidateKind(RespClientState client, RespCommandEntry command, RespArguments arguments) {
        return switch (command.lowerName()) {
            case "subscribe", "psubscribe", "ssubscribe" -> Kind.SUBSCRIBE;
            case "unsubscribe", "punsubscribe", "sunsubscribe" -> Kind.UNFENCED;
            case "reset" -> Kind.RESET;
            default ->
                client.isSubscriberMode() ? Kind.UNFENCED : kindOutsideSubscriberMode(client, command, arguments);
        };
    }

    private static Kind kindOutsideSubscriberMode(
            RespClientState client, RespCommandEntry command, RespArguments arguments) {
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
        return command.isBlockingRead(arguments) ? Kind.BLOCKING_READ : Kind.READ;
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
