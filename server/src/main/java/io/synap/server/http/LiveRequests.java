package io.synap.server.http;

import io.synap.protocol.Slots;
import io.synap.server.call.LivePath;
import io.synap.server.call.NamespaceDoor;
import io.synap.server.hook.Backend;
import io.synap.server.hook.Visit;
import io.synap.server.node.Access;
import io.synap.server.value.NativeText;
import java.util.Objects;

/** The checks before an HTTP request becomes a subscription. Stateless. */
public final class LiveRequests {
    private LiveRequests() {}

    /** @throws io.synap.server.node.ShardAwayException so that the whole connection goes to the group that serves the path's shard */
    public static void ensureServed(Exchange exchange, LivePath path) {
        Access access = exchange.dispatcher.commands().access();
        if (!access.groups().servesAll()) {
            access.ensureServed(shard(exchange, path));
        }
    }

    /** A shard of a path's subscription, as a set; none if it needs none. */
    private static long shard(Exchange exchange, LivePath path) {
        long needed = path.source().shards(exchange.query());
        if (needed != 0 || exchange.pathParameters() == 0) {
            return Long.lowestOneBit(needed);
        }
        NativeText name = new NativeText();
        exchange.path(0, name);
        return 1L << Slots.shardOf(name.toArray());
    }

    /** Whether the connect hook decides about the client. */
    public static boolean needsHook(Exchange exchange) {
        Backend backend = exchange.dispatcher.commands().backend();
        return backend != null
                && backend.settings().onConnect()
                && !exchange.identity().hasAccount();
    }

    /**
     * Starts the hook session of a request for server-sent events, and calls the connect hook as
     * {@link NamespaceDoor#connect} does.
     */
    public static void connect(Exchange exchange, LivePath path) {
        Backend backend = exchange.dispatcher.commands().backend();
        if (backend == null) {
            return;
        }
        if (exchange.visit() == null) {
            exchange.visit(Visit.of(
                    backend, "sse", exchange.clientAddress(), exchange.request().headers()::getAll));
        }
        if (needsHook(exchange)) {
            ensureServed(exchange, path);
            NamespaceDoor.connect(exchange, Objects.requireNonNull(exchange.visit()));
            exchange.identity(exchange.who().identity());
        }
    }
}
