package io.synap.client.websocket;

import java.security.SecureRandom;
import java.util.BitSet;

/**
 * The session that makes retries idempotent, and its call numbers. Thread-safe.
 *
 * <p>The server remembers the results of a window of numbers. A number is assigned only if every number that is a whole
 * window older is answered. So the result of a repeated call is always remembered.
 */
final class ClientIdempotencySession {
    /** The same as the server's. */
    static final int WINDOW = 4096;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final byte[] id = randomId();
    private final BitSet answered = new BitSet(WINDOW);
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

    /** The next number; 0 if the window is full. */
    synchronized long take() {
        return next - lowest < WINDOW ? next++ : 0;
    }

    synchronized boolean isFull() {
        return next - lowest >= WINDOW;
    }

    /**
     * The call with this number will not be repeated: it was answered or has failed. 0 stands for a call without a
     * number.
     */
    void done(long number) {
        if (number != 0) {
            forget(number);
        }
    }

    private synchronized void forget(long number) {
        answered.set((int) (number % WINDOW));
        while (lowest < next && answered.get((int) (lowest % WINDOW))) {
            answered.clear((int) (lowest % WINDOW));
            lowest++;
        }
    }

    /** The lowest number that is not done; all numbers below it are. */
    synchronized long answeredBelow() {
        return lowest;
    }
}
