package io.synap.server.transport.resp.stats;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs connections that send HTTP or TLS to the port of the Redis protocol. It logs once a minute at most, because a
 * web page can repeat such requests. Thread-safe.
 */
public final class WrongProtocolLogger {
    private static final Logger LOG = LoggerFactory.getLogger(WrongProtocolLogger.class);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private boolean logged;
    private long loggedNanos;
    private long suppressedCount;

    public synchronized void logRefusal(long clientId, String address) {
        long now = System.nanoTime();
        if (logged && now - loggedNanos < LOG_INTERVAL_NANOS) {
            suppressedCount++;
            return;
        }
        LOG.warn(
                "connection {} from {} closed: it sent HTTP or TLS to the port of the Redis protocol. Its address is"
                        + " wrong, or a web page tries to send commands ({} more since this was last logged)",
                clientId,
                address,
                suppressedCount);
        logged = true;
        loggedNanos = now;
        suppressedCount = 0;
    }
}
