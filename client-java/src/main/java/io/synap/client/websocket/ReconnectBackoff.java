package io.synap.client.websocket;

import java.util.random.RandomGenerator;

/**
 * How long to wait before the next attempt to connect. Confined to its thread.
 *
 * <p>All endpoints are tried one after another; between these rounds there is a pause, which doubles each time. Half of
 * the pause is random, so that clients that lost the same server do not reconnect at the same moment.
 */
final class ReconnectBackoff {
    private final int endpoints;
    private final long minMillis;
    private final long maxMillis;
    private final RandomGenerator random;
    private int failures;

    ReconnectBackoff(int endpoints, long minMillis, long maxMillis, RandomGenerator random) {
        this.endpoints = endpoints;
        this.minMillis = minMillis;
        this.maxMillis = maxMillis;
        this.random = random;
    }

    /** Another attempt failed; returns the milliseconds until the next one. */
    long failed() {
        failures++;
        if (failures % endpoints != 0) {
            return 0;
        }
        int round = Math.min(failures / endpoints - 1, 20);
        long pause = Math.max(1, Math.min(maxMillis, minMillis << round));
        return pause - pause / 2 + random.nextLong(pause / 2 + 1);
    }

    /** A connection was stable. */
    void reset() {
        failures = 0;
    }
}
