package io.synap.server.cluster.grid;

import java.io.IOException;
import java.util.Collection;

/**
 * Unauthenticated membership and broadcast, underneath a {@link SignedGrid}. A single thread calls the blocking methods
 * {@code start}, {@code repair} and {@code close}; the other methods are thread-safe.
 */
public interface GridTransport {
    /** Receives untrusted input: anyone on the network may have sent it. */
    interface Listener {
        /** Reports the directory entries of all current members. */
        void onMembers(Collection<String> entries);

        /** Delivers a message from any member, including the local one. */
        void onMessage(byte[] message);
    }

    /**
     * Joins the grid. It is called again after a failure, and after the transport has stopped.
     *
     * @param entry the directory entry of this member
     */
    void start(String entry, Listener listener) throws IOException;

    /** Whether the transport has started and has not stopped since. */
    boolean isRunning();

    /** Restores state that was lost in a network partition or the merge after it. Called periodically. */
    default void repair() {}

    /** Sends a message to all members, in the order of the calls; does not block. Returns false if it was dropped. */
    boolean publish(byte[] message);

    /** Leaves the grid. */
    void close();
}
