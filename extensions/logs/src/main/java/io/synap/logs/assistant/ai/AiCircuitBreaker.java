package io.synap.logs.assistant.ai;

import java.time.Clock;
import java.time.Duration;

/** The circuit breaker of one model of a provider. Thread-safe. */
final class AiCircuitBreaker {
    /**
     * @param state {@code closed}, {@code open} or {@code half_open}
     * @param failures in a row
     * @param retryInMs until it is half open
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

    /** Grows when it opens, probes or is reset, so that the end of an earlier call changes nothing. */
    private long round;

    AiCircuitBreaker(String provider, int failuresMax, Duration open, Clock clock) {
        this.provider = provider;
        this.failuresMax = failuresMax;
        this.openMillis = open.toMillis();
        this.clock = clock;
    }

    /**
     * Admits a call, which must {@link #releasePermit} with the result of this method.
     *
     * @throws AiProviderFailure BREAKER_OPEN
     */
    synchronized long acquirePermit() {
        if (!isOpen()) {
            return round;
        }
        long wait = retryInMillis();
        if (wait > 0 || isProbing) {
            throw new AiProviderFailure(
                    AiProviderFailure.Kind.BREAKER_OPEN,
                    "its circuit breaker is open after " + failures + " failures; try again in "
                            + Math.max(1, Math.ceilDiv(wait, 1000)) + " s, or reset the breaker");
        }
        isProbing = true;
        return ++round;
    }

    synchronized void succeeded(long call) {
        if (call == round) {
            failures = 0;
        }
    }

    /** Returns whether this failure has opened it. */
    synchronized boolean failed(long call, String error) {
        if (call != round) {
            return false;
        }
        failures++;
        lastError = error;
        if (isOpen()) {
            openedMillis = clock.millis();
            isProbing = false;
            round++;
        }
        return isOpen();
    }

    /** After every call. If a probe has shown nothing about the provider, the next call is one. */
    synchronized void releasePermit(long call) {
        isProbing &= call != round;
    }

    synchronized void reset() {
        failures = 0;
        isProbing = false;
        round++;
    }

    synchronized boolean isOpen() {
        return failures >= failuresMax;
    }

    synchronized Status status() {
        long wait = isOpen() ? retryInMillis() : 0;
        return new Status(provider, wait > 0 ? "open" : isOpen() ? "half_open" : "closed", failures, wait, lastError);
    }

    /** A clock that is set back ends the wait. */
    private long retryInMillis() {
        long passed = clock.millis() - openedMillis;
        return passed < 0 ? 0 : Math.max(0, openMillis - passed);
    }
}
