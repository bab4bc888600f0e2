package io.synap.server.simulation.recovery;

import java.io.IOException;
import java.util.List;

/**
 * The only user of one key, queue, room or topic, which it creates again if a recovery has lost it. It has one request
 * in flight, so the numbers in its replies must rise. Confined to one simulated thread at a time.
 */
interface NumberClient {
    /**
     * Writes once, and checks the numbers in the replies.
     *
     * @throws IOException if a request has failed
     */
    void write(CommandConnection connection) throws IOException;

    /** Lets the consumers read from their positions; those that sleep through a recovery only if {@code all} is set. */
    default void consume(CommandConnection connection, boolean all) throws IOException {}

    /** Describes the events that a consumer must still receive. */
    default List<String> missingEvents() {
        return List.of();
    }

    /** Declares that all events so far may be lost, including those of the request in flight. */
    default void onGroupLost() {}
}
