package io.synap.client.work;

/**
 * Statistics of a worker. Immutable.
 *
 * @param handled the number of items whose handler succeeded
 * @param failed the number of items whose handler failed
 * @param unused the number of items released before a handler received or completed them; this includes postponed
 *     messages and cancelled jobs
 * @param running the number of items being processed
 * @param waiting the number of items that wait for a handler
 */
public record WorkerFigures(long handled, long failed, long unused, int running, int waiting) {}
