package io.synap.server.transport.http;

import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.dispatch.HookNamespaceAuthorizer;
import io.synap.server.core.dispatch.SubscriptionRoute;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.hook.HookSession;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.core.value.NativeByteString;
import java.util.List;
import java.util.Objects;

/** The checks before an HTTP request becomes a subscription. Stateless. */
public final class SubscriptionPrechecks {
    private SubscriptionPrechecks() {}

    /**
     * Checks that this shard group serves the subscription's shard.
     *
     * @throws io.synap.server.core.topology.ShardNotServedException if not; the whole connection is then forwarded
     *     to the group that does
     */
    public static void ensureServed(HttpServerExchange exchange, SubscriptionRoute route) {
        ShardAccessor access = exchange.dispatcher.commands().access();
        if (!access.groups().servesAll()) {
            access.requireShardsServed(shardMask(exchange, route));
        }
    }

    /** Returns a mask with one of the shards that the subscription needs; 0 if it needs none. */
    private static long shardMask(HttpServerExchange exchange, SubscriptionRoute route) {
        long needed = route.source().shards(exchange.query());
        if (needed != 0 || exchange.pathVariableCount() == 0) {
            return Long.lowestOneBit(needed);
        }
        NativeByteString name = new NativeByteString();
        exchange.decodePathVariable(0, name);
        return CommandShards.ofNames(CommandCatalogue.get(route.command()), List.of(name.toArray()))
                .mask();
    }

    /** Returns whether the connect hook, a callback to the application's backend, must authorize this client. */
    public static boolean needsHook(HttpServerExchange exchange) {
        HookClient hookClient = exchange.dispatcher.commands().hookClient();
        return hookClient != null
                && hookClient.settings().onConnect()
                && !exchange.identity().hasAccount();
    }

    /**
     * Starts the hook session of a request for server-sent events, and calls the connect hook as
     * {@link HookNamespaceAuthorizer#authorizeConnect} does.
     */
    public static void connect(HttpServerExchange exchange, SubscriptionRoute route) {
        HookClient hookClient = exchange.dispatcher.commands().hookClient();
        if (hookClient == null) {
            return;
        }
        if (exchange.hookSession() == null) {
            exchange.setHookSession(HookSession.of(
                    hookClient,
                    "sse",
                    exchange.clientAddress(),
                    exchange.request().headers()::getAll));
        }
        if (needsHook(exchange)) {
            ensureServed(exchange, route);
            HookNamespaceAuthorizer.authorizeConnect(exchange, Objects.requireNonNull(exchange.hookSession()));
            exchange.setIdentity(exchange.authState().identity());
        }
    }
}
