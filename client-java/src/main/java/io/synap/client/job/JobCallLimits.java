package io.synap.client.job;

/**
 * Limits the calls with which one client waits for jobs. Thread-safe.
 *
 * <p>A server stops reading from a connection with more than 1,024 long polls, and a full client sends nothing. The
 * client's own workers could then not complete the awaited jobs. Each purpose has its own limit, so that callers who
 * wait for results cannot delay a cancellation.
 */
public final class JobCallLimits {
    private static final int RESULT_WAITS_MAX = 640;
    private static final int CANCEL_WATCHES_MAX = 320;
    private static final int STARTS_MAX = 64;

    /** Each purpose may use this fraction of the client's calls in flight. */
    private static final int SHARE_DIVISOR = 4;

    final JobCallQueue resultWaits;
    final JobCallQueue cancelWatches;

    /**
     * The starts of awaited jobs whose waits must queue. Few are in flight, so that a wait is not sent behind thousands of
     * starts, after which its run could have left the history.
     */
    final JobCallQueue starts;

    /** @param inFlightMax the client's limit for all calls */
    public JobCallLimits(int inFlightMax) {
        int share = Math.max(1, inFlightMax / SHARE_DIVISOR);
        resultWaits = new JobCallQueue(Math.min(RESULT_WAITS_MAX, share));
        cancelWatches = new JobCallQueue(Math.min(CANCEL_WATCHES_MAX, share));
        starts = new JobCallQueue(Math.min(STARTS_MAX, share));
    }
}
