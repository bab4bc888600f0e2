package io.synap.client.queue;

import io.synap.client.wire.Arguments;

/** The count and rate limits of a dead-letter redrive. Immutable: each method returns a changed copy. */
public final class RedriveOptions {
    private static final RedriveOptions NONE = new RedriveOptions(0, 0);

    private final long limit;
    private final int ratePerSecond;

    private RedriveOptions(long limit, int ratePerSecond) {
        this.limit = limit;
        this.ratePerSecond = ratePerSecond;
    }

    /** All dead letters, without a rate limit. */
    public static RedriveOptions none() {
        return NONE;
    }

    /** The maximum number of dead letters. */
    public RedriveOptions limit(long letters) {
        if (letters < 1) {
            throw new IllegalArgumentException("limit must be positive, not " + letters);
        }
        return new RedriveOptions(letters, ratePerSecond);
    }

    public RedriveOptions ratePerSecond(int letters) {
        return new RedriveOptions(
                limit, ClientQueueArgumentChecks.requireInRange("ratePerSecond", letters, 1, Integer.MAX_VALUE));
    }

    Arguments writeTo(Arguments arguments) {
        if (limit > 0) {
            arguments.integer("limit", limit);
        }
        return ratePerSecond > 0 ? arguments.integer("rate_per_second", ratePerSecond) : arguments;
    }
}
