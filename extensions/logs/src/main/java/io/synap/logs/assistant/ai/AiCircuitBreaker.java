package io.synap.logs.assistant.ai;

import io.synap.protocol.text.Plural;
import java.time.Clock;
import java.time.Duration;

/** The circuit breaker of one model of a provider. Thread-safe. */
final class AiCircuitBreaker {
    /**
     * @param state {@code closed}, {@code open} or {@code half_open}
     * @param failures the number of consecutive failures
     * @param retryInMs the time until the breaker becomes half-open
     */
    record Status(String provider, String state, int failures, long retryInMs, String lastError) {}

    private final String provider;
    private final int failuresMax;
    private final long openMillis;
    private final Clock clock;
    private int failures;
    private long openedMillis;
    private boolean isProbing;
    private String lastError = "";

    /** Incremented when the breaker opens, probes or is reset, so that results of earlier calls are ignored. */
    private long generation;

    AiCircuitBreaker(String provider, int failuresMax, Duration open, Clock clock) {
        this.provider = provider;
        this.failuresMax = failuresMax;
        this.openMillis = open.toMillis();
        this.clock = clock;
    }

    /**
     * Admits a call and returns a permit, which must be passed to {@link #releasePermit}.
     *
     * @throws AiProviderFailure BREAKER_OPEN
     */
    synchronized long acquirePermit() {
        if (!isOpen()) {
            return generation;
        }
        long wait = retryInMillis();
        if (wait > 0 || isProbing) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.BREAKER_OPEN,
                    "its circuit breaker is open after " + Plural.of(failures, "failure") + "; try again in "
                            + Math.max(1, Math.ceilDiv(wait, 1000)) + " s, or reset the breaker");
        }
        isProbing = true;
        return ++generation;
    }

    synchronized void recordSuccess(long permit) {
        if (permit == generation) {
            failures = 0;
        }
    }

    /** Records a failure and returns whether it opened the breaker. */
    synchronized boolean recordFailure(long permit, String error) {
        if (permit != generation) {
            return false;
        }
        failures++;
        lastError = error;
        if (isOpen()) {
            openedMillis = clock.millis();
            isProbing = false;
            generation++;
        }
        return isOpen();
    }

    /** Must be called after every call. If a probe was inconclusive, the next call becomes the probe. */
    synchronized void releasePermit(long permit) {
        isProbing &= permit != generation;
    }

    synchronized void reset() {
        failures = 0;
        isProbing = false;
        generation++;
    }

    synchronized boolean isOpen() {
        return failures >= failuresMax;
    }

    synchronized Status status() {
        long wait = isOpen() ? retryInMillis() : 0;
        return new Status(provider, wait > 0 ? "open" : isOpen() ? "half_open" : "closed", failures, wait, lastError);
    }

    /** Returns the remaining open time, or 0 if the clock was set back. */
    private long retryInMillis() {
        long elapsedMillis = clock.millis() - openedMillis;
        return elapsedMillis < 0 ? 0 : Math.max(0, openMillis - elapsedMillis);
    }
}
