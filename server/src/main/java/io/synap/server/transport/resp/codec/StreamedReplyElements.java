package io.synap.server.transport.resp.codec;

/** The rest of a long reply, which is written as fast as the client reads. Confined to one event loop. It reads no shard. */
public interface StreamedReplyElements extends AutoCloseable {
    /** Writes the next element, or returns false after the last one. */
    boolean writeNext(RespReplyEncoder reply);

    /** Writes all that are left, and closes this. */
    default void writeAll(RespReplyEncoder reply) {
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
