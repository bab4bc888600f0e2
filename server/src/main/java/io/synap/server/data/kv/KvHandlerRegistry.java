package io.synap.server.data.kv;

import io.synap.engine.StorageEngine;
import io.synap.server.control.admin.ServerAdmin;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.transport.http.HttpRouteBinder;
import java.util.random.RandomGenerator;

/** Registers the key-value handlers. Confined to one event loop. */
public final class KvHandlerRegistry {
    private final KvServiceAdapter adapter;
    private final KvReplyWriter replies;

    /** Adds the commands to the registry. */
    public KvHandlerRegistry(
            KvService kvService,
            StorageEngine engine,
            CommandLimits limits,
            ServerAdmin admin,
            RandomGenerator random,
            CommandRegistry registry) {
        adapter = new KvServiceAdapter(kvService);
        replies = new KvReplyWriter(adapter, engine, admin, random);
        MultiKeyOperations multiKey = new MultiKeyOperations(adapter, limits);
        new KvHandlers(adapter, multiKey, replies).register(registry);
        new KeyHandlers(adapter, multiKey, replies).register(registry);
        new RateLimitHandlers(adapter).register(registry);
        new SingleKeyRestHandlers(adapter, replies).register(registry);
        new MultiKeyRestHandlers(adapter, multiKey, replies).register(registry);
    }

    public void register(HttpRouteBinder routes) {
        new KvValueHttpHandlers(adapter, replies).register(routes);
    }
}
