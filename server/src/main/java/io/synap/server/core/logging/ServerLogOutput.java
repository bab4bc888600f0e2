package io.synap.server.core.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/** Where the lines of a {@link AsyncLogAppender} are written. Confined to the queue's thread. */
interface ServerLogOutput {
    /** The linger time of a batch of lines. */
    default long lingerMillis() {
        return 0;
    }

    /**
     * Writes lines, and may take long, because others wait in the queue.
     *
     * @param stopping reaches 0 when the server stops; then nothing is tried again
     * @return how many lines were written
     */
    int write(List<ILoggingEvent> lines, CountDownLatch stopping) throws InterruptedException;

    void close();
}
