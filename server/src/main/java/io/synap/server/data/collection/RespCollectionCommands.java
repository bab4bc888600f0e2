package io.synap.server.data.collection;

/** The handlers of this package. */
public final class RespCollectionCommands {

    /** Executes a request and writes its reply. Confined to one thread. */
    public interface Handler {
        void execute(RespCommandRequest request);
    }

    /** Receives the handlers by their names in the Redis protocol. */
    public interface Table {
        void add(String name, Handler handler);
    }

    private RespCollectionCommands() {}

    /** Creates the handlers for one thread. */
    public static void register(Table table, CollectionAccessor keys) {
        new RespHashCommands(keys).register(table);
        new RespHashFieldTtlCommands(keys).register(table);
        new RespSetCommands(keys).register(table);
        new RespListCommands(keys).register(table);
        new RespListPopCommands(keys).register(table);
    }
}
