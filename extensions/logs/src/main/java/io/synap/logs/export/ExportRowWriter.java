package io.synap.logs.export;

import java.io.IOException;

/** Streams the rows of a table in one format, without retaining them. Confined to one thread. */
interface ExportRowWriter {
    void add(ExportRow row) throws IOException;

    /** @param missing records that belong to the table and are no longer stored */
    void end(long rows, long missing) throws IOException;

    /**
     * Ends the file with invalid syntax, so that parsers detect the truncation even if a proxy hides the aborted
     * response.
     */
    void fail(String reason) throws IOException;
}
