package io.synap.logs.query.logql;

import io.synap.protocol.error.SynapException;

/** The evaluation timestamps of a metric query. */
public record QueryTimeSteps(long startNanos, long stepNanos, int count) {
    /** The most steps after the start time, as in Loki. */
    public static final int STEPS_MAX = 11_000;

    /** The latest supported time, in the year 2128. Adding the longest duration to it does not overflow. */
    private static final long NANOS_MAX = 5_000_000_000_000_000_000L;

    /**
     * The start, and every step after it up to and including the end.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static QueryTimeSteps of(long startNanos, long endNanos, long stepNanos) {
        if (endNanos < startNanos) {
            throw LogQlQuery.invalidQuery("end timestamp must not be before start time");
        }
        if (startNanos < 0 || endNanos > NANOS_MAX) {
            throw LogQlQuery.invalidQuery("the time of a metric query must be between 1970 and 2128");
        }
        if (stepNanos <= 0) {
            throw LogQlQuery.invalidQuery(
                    "zero or negative query resolution step widths are not accepted. Try a positive integer");
        }
        long steps = (endNanos - startNanos) / stepNanos;
        if (steps > STEPS_MAX) {
            throw LogQlQuery.invalidQuery(
                    "exceeded maximum resolution of 11,000 points per time series. Try increasing the value of the"
                            + " step parameter");
        }
        return new QueryTimeSteps(startNanos, stepNanos, (int) steps + 1);
    }

    /** The single timestamp of an instant query. */
    public static QueryTimeSteps at(long nanos) {
        return of(nanos, nanos, 1);
    }

    public long nanos(int step) {
        return startNanos + step * stepNanos;
    }
}
