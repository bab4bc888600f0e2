package io.synap.logs.analysis.signal;

/** The coarsest unit in which all timestamps of a series are whole: a millisecond, a second or a minute. Confined to one thread. */
public final class TimestampResolution {
    /** A few records of a scheduled job are at whole minutes whatever their format. */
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
