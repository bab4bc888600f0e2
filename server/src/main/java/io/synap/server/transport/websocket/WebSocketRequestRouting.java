package io.synap.server.transport.websocket;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.RequestCancellation;
import io.synap.server.core.dispatch.RequestRoute;
import io.synap.server.core.node.DataNode;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Decides where a cluster member executes a WebSocket request. Stateless. The routes are UNROUTED (normal execution, as
 * on a leader), LOCAL (on this node at once), FENCED (on this follower after a read fence, as with Raft's ReadIndex)
 * and FORWARDED (handed to the forwarding logic).
 */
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
        return isBehindForwarded ? RequestRoute.FORWARDED : route;
    }

    /** Routes a request on a follower, without regard to the earlier requests of its connection. */
    static RequestRoute routeOnFollower(DataNode node, CommandSpec command, boolean isAuthenticated) {
        if (command.has(CommandTrait.ON_MEMBER)) {
            return RequestRoute.FENCED;
        }
        boolean isUnauthenticated = !isAuthenticated && !command.has(RedisCommandFlag.NO_AUTH);
        if (isUnauthenticated || command.family() == CommandFamily.CONNECTION) {
            return RequestRoute.LOCAL;
        }
        return LeaderForwardingPolicy.isMemberRead(node, command) ? RequestRoute.FENCED : RequestRoute.FORWARDED;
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
