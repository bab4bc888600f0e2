package io.synap.server;

import org.assertj.core.api.ThrowingConsumer;

/** For checks of a timer whose clock cannot be injected. A stalled thread spoils one attempt; a fault spoils all. No state. */
public final class TimingRetries {
    private static final int MAX = 10;

    private TimingRetries() {}

    /** Repeats a check, which gets the number of the attempt, until it passes. Fails with the last failure. */
    public static void untilOnePasses(ThrowingConsumer<Integer> check) {
        for (int attempt = 1; ; attempt++) {
            try {
                check.accept(attempt);
                return;
            } catch (AssertionError | RuntimeException e) {
                if (attempt == MAX) {
                    throw e;
                }
            }
        }
    }
}
