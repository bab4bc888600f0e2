package io.synap.server.call.kv;

import io.synap.engine.Engine;
import io.synap.server.call.CallLimits;
import io.synap.server.call.CommandRegistry;
import io.synap.server.call.system.Admin;
import io.synap.server.kv.KvCommands;
import java.util.random.RandomGenerator;

/** Registers the key-value handlers. Confined to one event loop. */
public final class KvFamily {
    private final KvStore store;
    private final KvReplies replies;
    private final KeyResource key;
    private final KeyCollection keys;

    /** Adds the commands to the registry. */
    public KvFamily(
            KvCommands commands,
            Engine engine,
            CallLimits limits,
            Admin admin,
            RandomGenerator random,
            CommandRegistry registry) {
        store = new KvStore(commands);
        replies = new KvReplies(store, engine, admin, random);
        KvBatches batches = new KvBatches(store, limits);
        new KvCalls(store, batches, replies).register(registry);
        new KeyCalls(store, batches, replies).register(registry);
        new LimitCalls(store).register(registry);
        key = new KeyResource(store, replies);
        keys = new KeyCollection(store, batches, replies);
    }

    public KvStore store() {
        return store;
    }

    public KvReplies replies() {
        return replies;
    }

    public KeyResource key() {
        return key;
    }

    public KeyCollection keys() {
        return keys;
    }
}
