package io.synap.cli.command;

import io.synap.cli.output.ProgressBar;
import io.synap.client.transport.Caller;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;

/** Limits the number of in-flight calls, and advances a progress bar as they complete. Confined to one thread. */
public final class CliInFlightLimiter {
    private static final int CALLS_MAX = 8;

    private record Call(CompletionStage<?> result, int items) {}

    private final ProgressBar progress;
    private final Deque<Call> calls = new ArrayDeque<>();

    public CliInFlightLimiter(ProgressBar progress) {
        this.progress = progress;
    }

    /**
     * Adds a call. At the limit, it first waits for the oldest one.
     *
     * @param items the number of items that the call sends
     * @throws io.synap.client.error.SynapClientException if the oldest call failed
     */
    public void add(CompletionStage<?> result, int items) {
        if (calls.size() == CALLS_MAX) {
            awaitOldest();
        }
        calls.add(new Call(result, items));
    }

    /** Waits for all calls. */
    public void finish() {
        while (!calls.isEmpty()) {
            awaitOldest();
        }
    }

    private void awaitOldest() {
        Call oldest = calls.remove();
        Caller.await(oldest.result());
        progress.advance(oldest.items());
    }
}
