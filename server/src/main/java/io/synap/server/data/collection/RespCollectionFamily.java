package io.synap.server.data.collection;

import io.synap.server.transport.resp.RespCommandTable;

/** Registers the RESP handlers for hashes, sets and lists. */
public final class RespCollectionFamily {

    private RespCollectionFamily() {}

    /** Creates the handlers for one thread. */
    public static void register(RespCommandTable table, CollectionAccessor collections) {
        new RespHashCommands(collections).register(table);
        new RespHashFieldTtlCommands(collections).register(table);
        new RespSetCommands(collections).register(table);
        new RespListCommands(collections).register(table);
        new RespListPopCommands(collections).register(table);
    }
}
