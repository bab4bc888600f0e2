package io.synap.server.cluster.grid;

import java.util.List;
import java.util.function.BiConsumer;

/**
 * The directory of all nodes, and a bus between them. Thread-safe; no method blocks.
 *
 * <p>A message is a hint. It arrives at most once, in the order of its sender, and can be lost without notice. It is signed
 * but not encrypted, so it must contain no payload and no secret. Listeners run on a thread of the grid and must not block.
 */
public interface ClusterGrid {
    /** The maximum size of a message's body. */
    int BODY_BYTES_MAX = 64 * 1024;

    /** The grid of a server without {@code grid.enabled}: it has no nodes, and drops every message. */
    ClusterGrid NONE = new ClusterGrid() {
        @Override
        public boolean isEnabled() {
            return false;
        }

        @Override
        public List<GridNode> others() {
            return List.of();
        }

        @Override
        public Registration onChange(Runnable listener) {
            return () -> {};
        }

        @Override
        public boolean publish(String topic, byte[] body) {
            return false;
        }

        @Override
        public Registration consume(String topic, BiConsumer<GridNode, byte[]> listener) {
            return () -> {};
        }
    };

    /** Removes a listener. */
    @FunctionalInterface
    interface Registration extends AutoCloseable {
        @Override
        void close();
    }

    /** Whether a grid is configured. It may still be starting, stopped or partitioned. */
    boolean isEnabled();

    /**
     * Returns the other nodes on this side of any network partition, sorted by address; empty while the grid is not
     * running.
     */
    List<GridNode> others();

    /** Calls the listener after a node has joined, restarted or left. Messages may have been lost at such a change. */
    Registration onChange(Runnable listener);

    /**
     * Sends a message to all other nodes.
     *
     * @return false if it was dropped at once, because the grid does not run or this node sends more than 1 MB per second
     * @throws IllegalArgumentException if the body exceeds {@link #BODY_BYTES_MAX}
     */
    boolean publish(String topic, byte[] body);

    /** Calls the listener with the sender and the body of each message on this topic. It can be called before the grid runs. */
    Registration consume(String topic, BiConsumer<GridNode, byte[]> listener);
}
