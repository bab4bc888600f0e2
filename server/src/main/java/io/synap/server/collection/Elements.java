package io.synap.server.collection;

/** The rest of a long reply, see {@link Request#stream}. Confined to one event loop. It reads no shard. */
public interface Elements extends AutoCloseable {
    /** Writes the next element, or returns false after the last one. */
    boolean writeNext(Replies reply);

    /** Writes all that are left, and closes this. */
    default void writeAll(Replies reply) {
        try {
            while (writeNext(reply)) {
                // The limit of the reply ends a long one.
            }
        } finally {
            close();
        }
    }

    @Override
    void close();
}
