package io.synap.logs.analysis.anomaly;

import io.synap.logs.query.records.LogRecordQuery.Found;

/** Gives a line of a file that has no time that of the line read before it, instead of that of the upload. Confined to one thread. */
public final class RecordTimeResolver {
    private String source = "";
    private long millis;

    /** The record, with the time of its neighbour if it needs and has one. */
    public Found resolve(Found record) {
        if (hasOwnTime(record)) {
            source = record.source();
            millis = record.timeMillis();
            return record;
        }
        return canResolve(record)
                ? new Found(
                        record.project(),
                        record.batch(),
                        record.index(),
                        millis,
                        source,
                        record.patternId(),
                        record.stored())
                : record;
    }

    boolean canResolve(Found record) {
        return hasOwnTime(record) || source.equals(record.source());
    }

    private static boolean hasOwnTime(Found record) {
        return record.entry().timeNanos() != 0 || !LogCountSeries.isFile(record.source());
    }
}
