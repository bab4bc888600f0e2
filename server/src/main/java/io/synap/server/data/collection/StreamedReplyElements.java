package io.synap.server.data.collection;

/** The rest of a long reply, see {@link RespCommandRequest#stream}. Confined to one event loop. It reads no shard. */
public interface StreamedReplyElements extends AutoCloseable {
    /** Writes the next element, or returns false after the last one. */
    boolean writeNext(RespReplyWriter reply);

    /** Writes all that are left, and closes this. */
    default void writeAll(RespReplyWriter reply) {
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
