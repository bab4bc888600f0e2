package io.synap.logs.export;

import java.io.IOException;

/** Writes the rows of a table in one format, and keeps none of them. Confined to one thread. */
interface ExportRowWriter {
    void add(ExportRow row) throws IOException;

    /** @param missing records that belong to the table and are no longer stored */
    void end(long rows, long missing) throws IOException;

    /** Ends the file so that no reader takes it as whole, also if a proxy hides that the response broke. */
    void fail(String reason) throws IOException;
}
