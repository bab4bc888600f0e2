package io.synap.server.transport.http;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.RequestRoute;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.MemberLinks;
import io.synap.server.transport.http.header.HeaderNames;
import java.util.Objects;

/** Decides which HTTP requests a follower serves itself, after a fence. Thread-safe. */
record HttpMemberRouting(DataNode node) {
    boolean servesHere(HttpServerExchange exchange) {
        if (!LeaderForwardingPolicy.servesOwnClients(node) || exchange.connection.isFromMember()) {
            return false;
        }
        MemberLinks links = Objects.requireNonNull(node.leadership()).links();
        if (!exchange.hasFence() && links.isCutOff() && links.toLeader() != null) {
            // This node is far behind, and its leader can serve the client.
            return false;
        }
        HttpRoute route = exchange.route().chosenBy(exchange);
        boolean subscribes =
                route.spec().has(CommandTrait.ON_MEMBER) && route.media().contains(HeaderNames.EVENTS.toString());
        return exchange.opensSocket || subscribes || LeaderForwardingPolicy.isMemberRead(node, route.spec());
    }

    /** The role can have changed since the request was admitted. */
    RequestRoute route(HttpServerExchange exchange, CommandSpec command) {
        if (!LeaderForwardingPolicy.isForLeader(node, command, exchange)
                || !LeaderForwardingPolicy.servesOwnClients(node)) {
            return RequestRoute.UNROUTED;
        }
        return servesHere(exchange) ? RequestRoute.FENCED : RequestRoute.FORWARDED;
    }
}
