package io.synap.server.transport.http;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.dispatch.RequestRoute;
import io.synap.server.core.node.DataNode;
import io.synap.server.transport.http.header.HeaderNames;

/** Decides which HTTP requests a follower serves itself, after a fence. Thread-safe. */
record HttpMemberRouting(DataNode node) {
    boolean servesHere(HttpServerExchange exchange) {
        if (!LeaderForwardingPolicy.servesOwnClients(node) || exchange.connection.isFromMember()) {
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
