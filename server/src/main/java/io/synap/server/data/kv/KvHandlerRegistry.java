package io.synap.server.data.kv;

import io.synap.engine.StorageEngine;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.transport.http.HttpRouteBinder;
import java.util.random.RandomGenerator;

/** Registers the key-value handlers. Confined to one event loop. */
public final class KvHandlerRegistry {
    private final KvServiceAdapter store;
    private final KvReplyWriter replies;

    /** Adds the commands to the registry. */
    public KvHandlerRegistry(
            KvService commands,
            StorageEngine engine,
            CommandLimits limits,
            ServerAdmin admin,
            RandomGenerator random,
            CommandRegistry registry) {
        store = new KvServiceAdapter(commands);
        replies = new KvReplyWriter(store, engine, admin, random);
        MultiKeyOperations batches = new MultiKeyOperations(store, limits);
        new KvHandlers(store, batches, replies).register(registry);
        new KeyHandlers(store, batches, replies).register(registry);
        new RateLimitHandlers(store).register(registry);
        new SingleKeyRestHandlers(store, replies).register(registry);
        new MultiKeyRestHandlers(store, batches, replies).register(registry);
    }

    public void register(HttpRouteBinder routes) {
        new KvValueHttpHandlers(store, replies).register(routes);
    }
}
