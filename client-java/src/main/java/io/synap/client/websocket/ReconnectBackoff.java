package io.synap.client.websocket;

import io.synap.client.work.Backoff;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * The delay before the next connection attempt. Confined to its thread.
 *
 * <p>All endpoints are tried one after another; between these rounds there is a pause, which doubles each time. Half of
 * the pause is random, so that clients that lost the same server do not reconnect at the same moment.
 */
final class ReconnectBackoff {
    private final int endpoints;
    private final Backoff rounds;
    private int failures;

    ReconnectBackoff(int endpoints, long minMillis, long maxMillis, RandomGenerator random) {
        this.endpoints = endpoints;
        this.rounds =
                new Backoff(Duration.ofMillis(Math.min(minMillis, maxMillis)), Duration.ofMillis(maxMillis), random);
    }

    /** Records a failed attempt, and returns the delay before the next one in milliseconds. */
    long failed() {
        failures++;
        return failures % endpoints != 0 ? 0 : Math.max(1, rounds.next().toMillis());
    }

    /** Resets the backoff after a stable connection. */
    void reset() {
        failures = 0;
        rounds.reset();
    }
}
