package io.synap.server.transport.websocket;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Names the routing and retry decisions of WebSockets, without a connection. Stateless. */
public final class WebSocketRoutingProbe {
    public enum Session {
        PLAIN,
        ANONYMOUS
    }

    private WebSocketRoutingProbe() {}

    public static String route(DataNode node, Session session, CommandSpec command) {
        if (!node.isNonLeaderMember() || !LeaderForwardingPolicy.servesOwnClients(node)) {
            return "-";
        }
        return WebSocketRequestRouting.routeOnFollower(node, command, session == Session.PLAIN)
                .name()
                .toLowerCase(Locale.ROOT);
    }

    public static String retry(CommandSpec command) {
        return "plain %s, numbered %s, subscription or lease %s"
                .formatted(
                        retries(command, /* isRecoverable= */ false, /* isSequenced= */ false),
                        retries(command, /* isRecoverable= */ false, /* isSequenced= */ true),
                        retries(command, /* isRecoverable= */ true, /* isSequenced= */ false));
    }

    private static String retries(CommandSpec command, boolean isRecoverable, boolean isSequenced) {
        return Stream.of(false, true)
                .map(mayBeReordered -> IntStream.range(0, 10)
                        .filter(retries ->
                                ForwardedRequest.mayRetry(command, isRecoverable, isSequenced, mayBeReordered, retries))
                        .count())
                .map(String::valueOf)
                .collect(Collectors.joining("/"));
    }
}
