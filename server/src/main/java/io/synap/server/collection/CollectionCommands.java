package io.synap.server.collection;

/** The handlers of this package. */
public final class CollectionCommands {

    /** Executes a request and writes its reply. Confined to one thread. */
    public interface Handler {
        void execute(Request request);
    }

    /** Receives the handlers by their names in the Redis protocol. */
    public interface Table {
        void add(String name, Handler handler);
    }

    private CollectionCommands() {}

    /** Creates the handlers for one thread. */
    public static void register(Table table, CollectionKeys keys) {
        new HashCommands(keys).register(table);
        new FieldDeadlines(keys).register(table);
        new SetCommands(keys).register(table);
        new ListCommands(keys).register(table);
        new ListPops(keys).register(table);
    }
}
