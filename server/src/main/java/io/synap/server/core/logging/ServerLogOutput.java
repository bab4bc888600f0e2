package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** The destination of an {@link AsyncLogAppender}. Confined to the appender's writer thread. */
interface ServerLogOutput {
    /** The linger time of a batch of lines. */
    default long lingerMillis() {
        return 0;
    }

    /**
     * Writes a batch of lines. It may block; further lines are queued meanwhile.
     *
     * @param stopping reaches 0 when the server stops, which ends retries
     * @return how many lines were written
     */
    int write(List<ILoggingEvent> lines, CountDownLatch stopping) throws InterruptedException;

    void close();
}
