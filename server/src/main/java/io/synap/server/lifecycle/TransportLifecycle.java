package io.synap.server.lifecycle;

import io.synap.server.core.socket.PortBindAwaiter;
import io.synap.server.transport.http.HttpApiServer;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits for transports to start and stop on their event loops. No state. */
final class TransportLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(SynapServer.class);
    private static final long STOP_SECONDS_MAX = 20;

    private TransportLifecycle() {}

    static <T> T await(Future<T> starting, String edge, String host, int port) throws IOException {
        try {
            return PortBindAwaiter.await(starting);
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof HttpApiServer.GrpcPortException refused) {
                throw refused;
            }
            if (failed.getCause() instanceof IOException refused) {
                throw new PortBindException(edge, host, port, refused);
            }
            throw new IOException("the " + edge + " listener cannot start: " + failed.getCause(), failed);
        }
    }

    /** Returns whether it has stopped cleanly. */
    static boolean stop(String what, @Nullable Future<?> stopping) {
        if (stopping == null) {
            return true;
        }
        try {
            stopping.await(STOP_SECONDS_MAX, TimeUnit.SECONDS);
            return true;
        } catch (TimeoutException | RuntimeException failed) {
            LOG.error("{} did not stop cleanly", what, failed);
            return false;
        }
    }
}
