package io.synap.bench.row;

import io.synap.bench.load.OpenLoopGenerator;
import java.time.Duration;

/**
 * Finds the highest request rate that a server sustains. The rate doubles until the server falls behind; then the last
 * interval is bisected three times, which leaves an error of 9 %. Confined to the measuring thread.
 */
final class MaxRateSearch {
    /**
     * The highest median latency at which a rate counts as sustained. A growing backlog raises the median, but a single
     * pause does not.
     */
    static final Duration MEDIAN_MAX = Duration.ofMillis(5);

    private static final int DOUBLINGS_MAX = 10;
    private static final int BISECTIONS = 3;

    /** The limiting side, if any. */
    enum Limit {
        NONE,
        SERVER,
        GENERATOR
    }

    private double rate;
    private double sustained;
    private double lowestFailedRate;
    private int doublings;
    private int bisections;
    private Limit limit = Limit.NONE;

    MaxRateSearch(double firstRate) {
        rate = firstRate;
    }

    /** The rate to try next. */
    double rate() {
        return rate;
    }

    /** Whether the search is in its doubling phase, whose rates are the same for all servers and rounds. */
    boolean isDoubling() {
        return limit == Limit.NONE;
    }

    boolean isDone() {
        return isDoubling() ? doublings > DOUBLINGS_MAX : sustained == 0 || bisections == BISECTIONS;
    }

    void record(OpenLoopGenerator.Outcome outcome) {
        if (isDoubling()) {
            doublings++;
        } else {
            bisections++;
        }
        long median = outcome.latencyNanos().getValueAtPercentile(50);
        if (median <= MEDIAN_MAX.toNanos()) {
            sustained = rate;
        } else {
            lowestFailedRate = rate;
            // A lagging generator delays both sending and reading, so it is the bottleneck once its lag exceeds a
            // quarter of the latency.
            limit = outcome.latenessNanos().getValueAtPercentile(50) > median / 4 ? Limit.GENERATOR : Limit.SERVER;
        }
        // Bisection uses the geometric mean, so three steps narrow a factor of 2 to 2^(1/8), about 1.09.
        rate = isDoubling() ? rate * 2 : Math.sqrt(sustained * lowestFailedRate);
    }

    /** The highest rate that was sustained; 0 if none was. */
    double sustained() {
        return sustained;
    }

    /** The bottleneck at the lowest rate that was not sustained. */
    Limit limit() {
        return limit;
    }
}
