package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.command.LeaderForwardingPolicy.Role;
import io.synap.server.core.command.LeaderForwardingPolicy.Scope;
import io.synap.server.core.command.LeaderForwardingPolicy.Session;
import io.synap.server.core.command.RequestRoute;
import io.synap.server.core.dispatch.RequestCancellation;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.ShardGroupTopology;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/** Applies {@link LeaderForwardingPolicy} to WebSocket requests, and keeps them in the client's order. Stateless. */
final class WebSocketRequestRouting {
    private static final int NAMES_MAX = 16;
    private static final int NAME_CHARS_MAX = 1024;

    private WebSocketRequestRouting() {}

    static RequestRoute route(WebSocketCommandCall call, CommandSpec command) {
        WebSocketEndpoint endpoint = call.connection.endpoint();
        WebSocketCommandPipeline pipeline = call.connection.pipeline();
        ForwardingLinkServer link = pipeline.linkServer();
        if (command.equals(RequestCancellation.CANCEL)) {
            return RequestRoute.LOCAL;
        }
        // Another node has forwarded this request, but this node no longer executes its requests. The request is sent
        // back.
        if (link != null && (link.isDraining() || endpoint.isFollower())) {
            return RequestRoute.FORWARDED;
        }
        if (!endpoint.isFollower()) {
            // A node that was just elected queues the request behind those still pending for the former leader.
            return pipeline.hasForwardedBefore(call.requestNumber(), ForwardedRequest::isForLeader)
                    ? RequestRoute.FORWARDED
                    : RequestRoute.UNROUTED;
        }
        RequestRoute route =
                routeOnFollower(endpoint.node(), command, call.identity().isValid());
        // A read follows the earlier requests that it must not overtake to the leader.
        boolean isBehindForwarded = route == RequestRoute.FENCED
                && !command.has(CommandTrait.ON_MEMBER)
                && pipeline.hasForwardedBefore(call.requestNumber(), earlier -> earlier.mustPrecede(command));
        if (!call.isForPathSubscription()) {
            call.routingShard = LeaderForwardingPolicy.routingShard(
                    endpoint.node(), command, call.payload(), call.shards(), call.identity());
        }
        // A read of another group's shard needs no fence from this group's leader.
        boolean isRemoteRead = route == RequestRoute.FENCED
                && LeaderForwardingPolicy.destination(endpoint.node(), call.routingShard) != ShardGroupTopology.OWN;
        return isBehindForwarded || isRemoteRead ? RequestRoute.FORWARDED : route;
    }

    /** Routes a request on a follower, without regard to the earlier requests of its connection. */
    static RequestRoute routeOnFollower(DataNode node, CommandSpec command, boolean isAuthenticated) {
        // A WebSocket has no stale reads, and the leader also executes its commands about a node.
        Scope scope = Scope.LEADER;
        if (command.has(CommandTrait.ON_MEMBER)) {
            scope = Scope.SUBSCRIPTION;
        } else if (command.family() == CommandFamily.CONNECTION
                || (!isAuthenticated && !command.has(RedisCommandFlag.NO_AUTH))) {
            scope = Scope.CONNECTION;
        }
        return LeaderForwardingPolicy.route(Role.asFollower(node), command, scope, Session.DEFAULT);
    }

    /**
     * Returns the names in a request to which its connection is subscribed on this node. The leader needs them, because
     * a namespace can restrict publishing to subscribers.
     */
    static List<String> subscribedNames(WebSocketCommandCall call) {
        CommandSpec command = call.command();
        if (command == null || call.hookSession() == null || command.permission() != Permission.WRITE) {
            return List.of();
        }
        return StreamSupport.stream(call.payload().names().spliterator(), false)
                .limit(NAMES_MAX)
                .map(field -> bytes(call.payload().find(field)))
                .filter(name -> name.length > 0 && call.isSubscribedTo(command.domain(), name))
                .map(HexFormat.of()::formatHex)
                .toList();
    }

    private static byte[] bytes(@Nullable JsonNode value) {
        if (value instanceof BinaryNode binary) {
            return binary.binaryValue();
        }
        return value != null && value.isTextual() && value.textValue().length() <= NAME_CHARS_MAX
                ? value.textValue().getBytes(StandardCharsets.UTF_8)
                : new byte[0];
    }
}
