package io.synap.logs.ingest.source;

import java.io.IOException;

/** Reads a running source. Confined to one thread at a time. */
interface LogSourceReader extends AutoCloseable {
    /**
     * Commits what there is to read. After a failure it is called again later.
     *
     * @return the milliseconds until the next step
     */
    long step() throws IOException;

    /** After a step without a failure. */
    default LogSourceStatus status() {
        return LogSourceStatus.RUNNING;
    }

    @Override
    void close();
}
