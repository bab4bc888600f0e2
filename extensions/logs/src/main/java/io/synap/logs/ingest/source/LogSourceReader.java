package io.synap.logs.ingest.source;

import java.io.IOException;

/** Reads a running source. Confined to one thread at a time. */
interface LogSourceReader extends AutoCloseable {
    /**
     * Reads and commits the available lines. The runner retries after a failure.
     *
     * @return the milliseconds until the next step
     */
    long step() throws IOException;

    /** The status after a successful step. */
    default LogSourceStatus status() {
        return LogSourceStatus.RUNNING;
    }

    @Override
    void close();
}
