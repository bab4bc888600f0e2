package io.synap.server.transport.resp;

import io.synap.server.transport.resp.limit.BufferLimitException;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs and counts errors that close connections. Stateless. */
final class ConnectionErrorReporter {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionErrorReporter.class);

    private ConnectionErrorReporter() {}

    static void report(RespConnection connection, Throwable cause) {
        RespClientState client = connection.client();
        switch (cause) {
            case BufferLimitException limit -> {
                connection.loop().metrics().bufferLimitExceeded();
                LOG.warn(
                        "connection {} from {} closed: {} is exceeded",
                        client.id(),
                        client.address(),
                        limit.getMessage());
            }
            case IOException reset -> LOG.debug("connection {}: {}", client.id(), reset.getMessage());
            default -> LOG.error("connection {} closed after an error", client.id(), cause);
        }
    }
}
