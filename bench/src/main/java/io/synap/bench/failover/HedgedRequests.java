package io.synap.bench.failover;

import io.synap.bench.system.MeasurementException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Starts a request every 25 ms until one succeeds. It does not wait for earlier ones, so a request that went to a dead
 * leader adds no client timeout to the measured time. Thread-safe, no state.
 */
public final class HedgedRequests {
    private static final long PERIOD_MILLIS = 25;
    private static final int OUTSTANDING_MAX = 80;

    /** One attempt, which signals failure by throwing an exception. */
    public interface Request<T> {
        T send(int attempt) throws IOException;
    }

    private HedgedRequests() {}

    /** Returns the result of the first successful request, after cancelling and awaiting the others. */
    public static <T> T firstSuccess(Duration timeout, Request<T> request) throws InterruptedException {
        BlockingQueue<T> result = new ArrayBlockingQueue<>(1);
        AtomicReference<String> lastFailure = new AtomicReference<>("no response");
        Deque<Future<?>> outstanding = new ArrayDeque<>();
        long start = System.nanoTime();
        // An interrupt closes the socket on which a virtual thread waits.
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (int i = 0; System.nanoTime() - start < timeout.toNanos(); i++) {
                    int attempt = i;
                    if (outstanding.size() == OUTSTANDING_MAX) {
                        outstanding.remove().cancel(true);
                    }
                    outstanding.add(threads.submit(() -> {
                        try {
                            var _ = result.offer(request.send(attempt));
                        } catch (IOException | RuntimeException e) {
                            lastFailure.set(e.toString());
                        }
                    }));
                    T first = result.poll(PERIOD_MILLIS, TimeUnit.MILLISECONDS);
                    if (first != null) {
                        return first;
                    }
                }
                throw new MeasurementException(
                        "no request succeeded within " + timeout.toSeconds() + " s: " + lastFailure.get());
            } finally {
                threads.shutdownNow();
            }
        }
    }
}
