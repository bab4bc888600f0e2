package io.synap.logs.analysis.signal;

/** Infers the timestamp precision of a series: millisecond, second or minute. Confined to one thread. */
public final class TimestampResolution {
    /** Minute precision needs this many records, because scheduled jobs log at whole minutes in any format. */
    private static final int MINUTE_RECORDS_MIN = 30;

    private long unitMillis = 60_000;
    private long records;

    public void add(long millis) {
        records++;
        if (millis % unitMillis != 0) {
            unitMillis = millis % 1000 == 0 ? 1000 : 1;
        }
    }

    public long millis() {
        return records < MINUTE_RECORDS_MIN ? Math.min(unitMillis, 1000) : unitMillis;
    }
}
