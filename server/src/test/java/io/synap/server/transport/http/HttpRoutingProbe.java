package io.synap.server.transport.http;

import io.synap.protocol.command.CommandSpec;
import io.synap.server.core.command.AccessControl;
import io.synap.server.core.command.LeaderForwardingPolicy;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.ConnectionAuthState;
import java.util.List;

/** Names the routing and retry decisions of HTTP, without a connection. Stateless. */
public final class HttpRoutingProbe {
    public enum Session {
        PLAIN,
        STALE,
        EVENTS,
        UPGRADE
    }

    private record Client(
            long clientId, ClientIdentity identity, ConnectionAuthState authState, boolean allowsStaleReads)
            implements AccessControl.Client {}

    private HttpRoutingProbe() {}

    public static String route(DataNode node, Session session, CommandSpec command) {
        ConnectionAuthState authState = new ConnectionAuthState(ClientIdentity.OPEN, "127.0.0.1");
        Client client = new Client(1, ClientIdentity.OPEN, authState, session == Session.STALE);
        if (!LeaderForwardingPolicy.mustForward(node, command, client)) {
            return "-";
        }
        List<String> mediaTypes = List.of(session == Session.EVENTS ? "text/event-stream" : "application/json");
        return new HttpMemberRouting(node).servesLocally(command, mediaTypes, session == Session.UPGRADE)
                ? "fenced"
                : "forwarded";
    }

    public static String retry(CommandSpec command) {
        return "plain %b, numbered %b"
                .formatted(
                        HttpMemberRouting.mayRetry(command, /* isNumbered= */ false),
                        HttpMemberRouting.mayRetry(command, /* isNumbered= */ true));
    }
}
