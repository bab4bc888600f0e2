package io.synap.client.websocket;

import java.security.SecureRandom;
import java.util.BitSet;

/**
 * Assigns the sequence numbers by which the server deduplicates retries. Thread-safe.
 *
 * <p>The server caches the results of a sliding window of sequence numbers. A number is assigned only if all calls at
 * least one window older have completed, so the result of a retried call is always still cached.
 */
final class ClientIdempotencySession {
    /** The size of the deduplication window, which must match the server's. */
    static final int WINDOW = 4096;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final byte[] id = randomId();
    private final BitSet completed = new BitSet(WINDOW);
    private long lowest = 1;
    private long next = 1;

    static byte[] randomId() {
        byte[] random = new byte[16];
        RANDOM.nextBytes(random);
        return random;
    }

    byte[] id() {
        return id;
    }

    /** Assigns the next sequence number; returns 0 if the window is full. */
    synchronized long nextSequence() {
        return next - lowest < WINDOW ? next++ : 0;
    }

    synchronized boolean isFull() {
        return next - lowest >= WINDOW;
    }

    /**
     * Releases the sequence number of a call that has completed or failed, and will not be retried. Ignores 0, which
     * means no number.
     */
    void release(long number) {
        if (number != 0) {
            markCompleted(number);
        }
    }

    private synchronized void markCompleted(long number) {
        completed.set((int) (number % WINDOW));
        while (lowest < next && completed.get((int) (lowest % WINDOW))) {
            completed.clear((int) (lowest % WINDOW));
            lowest++;
        }
    }

    /** Returns the lowest sequence number that is still outstanding. */
    synchronized long lowWaterMark() {
        return lowest;
    }
}
