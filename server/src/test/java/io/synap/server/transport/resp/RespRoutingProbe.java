package io.synap.server.transport.resp;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.security.ClientIdentity;
import java.util.Locale;
import java.util.Objects;

/** Names the routing and retry decisions for one Redis request, without a connection. Confined to one thread. */
public final class RespRoutingProbe {
    public enum Session {
        PLAIN,
        CLUSTER,
        READONLY,
        SUBSCRIBER
    }

    private final RespCommandEntry command;
    private final RespArguments arguments;

    /** Adds arguments to the request until it has the arity of its command. */
    public RespRoutingProbe(String request) {
        String[] words = request.split(" ", -1);
        CommandSpec spec = Objects.requireNonNull(CommandCatalogue.ofRedis(words[0]));
        command = RespCommandEntry.of(0, spec, _ -> {});
        arguments = TestRespArguments.of(request + " x".repeat(Math.max(0, Math.abs(spec.arity()) - words.length)));
    }

    public String route(DataNode node, Session session) {
        RespClientState client = new RespClientState(1, "127.0.0.1:1", "", 0, ClientIdentity.OPEN);
        if (session == Session.CLUSTER || session == Session.READONLY) {
            client.markClusterAware();
        }
        client.setAllowsStaleReads(session == Session.READONLY);
        client.setSubscriptionCounts(session == Session.SUBSCRIBER ? 1 : 0, 0, 0);
        String kind = node.leaderTracker() == null
                ? "-"
                : RespRequestRouting.classify(node, client, command, arguments)
                        .name()
                        .toLowerCase(Locale.ROOT);
        return RespRequestRouting.needsLeader(node, client, command, arguments) ? kind + "*" : kind;
    }

    public String retry() {
        return String.valueOf(command.isRetryable());
    }
}
