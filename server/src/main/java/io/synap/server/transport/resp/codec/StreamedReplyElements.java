package io.synap.server.transport.resp.codec;

/** The rest of a long reply, which is written as fast as the client reads. Confined to one event loop. It reads no shard. */
public interface StreamedReplyElements extends AutoCloseable {
    /** Writes the next element, or returns false after the last one. */
    boolean writeNext(RespReplyEncoder reply);

    /** Writes all remaining elements, and closes this object. */
    default void writeAll(RespReplyEncoder reply) {
        try {
            while (writeNext(reply)) {
                // The reply size limit ends the loop with an exception if there are too many elements.
            }
        } finally {
            close();
        }
    }

    @Override
    void close();
}
