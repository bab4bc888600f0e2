package io.synap.server.data.collection;

import io.synap.server.transport.resp.RespCommandTable;

/** The handlers of this package. */
public final class RespCollectionFamily {

    private RespCollectionFamily() {}

    /** Creates the handlers for one thread. */
    public static void register(RespCommandTable table, CollectionAccessor keys) {
        new RespHashCommands(keys).register(table);
        new RespHashFieldTtlCommands(keys).register(table);
        new RespSetCommands(keys).register(table);
        new RespListCommands(keys).register(table);
        new RespListPopCommands(keys).register(table);
    }
}
