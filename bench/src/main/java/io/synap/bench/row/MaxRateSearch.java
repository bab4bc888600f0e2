package io.synap.bench.row;

import io.synap.bench.load.OpenLoopGenerator;
import java.time.Duration;

/**
 * Finds the highest rate that a server sustains. The rate doubles until it is not sustained; then the range between the
 * last two rates is halved three times, which leaves an error of 9 %. Confined to the measuring thread.
 */
final class MaxRateSearch {
    /** A backlog that grows delays most requests. A single pause does not, so this is a limit for the median. */
    static final Duration MEDIAN_MAX = Duration.ofMillis(5);

    private static final int DOUBLINGS_MAX = 10;
    private static final int HALVINGS = 3;

    /** The limiting side, if any. */
    enum Limit {
        NONE,
        SERVER,
        GENERATOR
    }

    private double rate;
    private double sustained;
    private double failed;
    private int doublings;
    private int halvings;
    private Limit limit = Limit.NONE;

    MaxRateSearch(double firstRate) {
        rate = firstRate;
    }

    /** The rate to try next. */
    double rate() {
        return rate;
    }

    /** Whether that rate is one of the doubled ones, which are the same for all servers and rounds. */
    boolean doubling() {
        return limit == Limit.NONE;
    }

    boolean ended() {
        return doubling() ? doublings > DOUBLINGS_MAX : sustained == 0 || halvings == HALVINGS;
    }

    void record(OpenLoopGenerator.Outcome outcome) {
        if (doubling()) {
            doublings++;
        } else {
            halvings++;
        }
        long median = outcome.latencyNanos().getValueAtPercentile(50);
        if (median <= MEDIAN_MAX.toNanos()) {
            sustained = rate;
        } else {
            failed = rate;
            // A request that is sent late by some time finds a turn of the generator that is as long, and is read late
            // too.
            limit = outcome.latenessNanos().getValueAtPercentile(50) > median / 4 ? Limit.GENERATOR : Limit.SERVER;
        }
        rate = doubling() ? rate * 2 : Math.sqrt(sustained * failed);
    }

    /** The highest rate that was sustained; 0 if none was. */
    double sustained() {
        return sustained;
    }

    /** The cause at the lowest rate that was not sustained. */
    Limit limit() {
        return limit;
    }
}
