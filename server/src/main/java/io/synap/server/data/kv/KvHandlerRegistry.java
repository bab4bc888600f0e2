package io.synap.server.data.kv;

import io.synap.engine.StorageEngine;
import io.synap.server.core.admin.ServerAdmin;
import io.synap.server.core.dispatch.CommandLimits;
import io.synap.server.core.dispatch.CommandRegistry;
import java.util.random.RandomGenerator;

/** Registers the key-value handlers. Confined to one event loop. */
public final class KvHandlerRegistry {
    private final KvServiceAdapter store;
    private final KvReplyWriter replies;
    private final SingleKeyRestHandlers key;
    private final MultiKeyRestHandlers keys;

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
        key = new SingleKeyRestHandlers(store, replies);
        keys = new MultiKeyRestHandlers(store, batches, replies);
    }

    public KvServiceAdapter store() {
        return store;
    }

    public KvReplyWriter replies() {
        return replies;
    }

    public SingleKeyRestHandlers key() {
        return key;
    }

    public MultiKeyRestHandlers keys() {
        return keys;
    }
}
