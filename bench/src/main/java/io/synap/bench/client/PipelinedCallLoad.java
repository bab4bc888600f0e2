package io.synap.bench.client;

import io.synap.bench.system.CpuStopwatch;
import io.synap.bench.system.MeasurementException;
import io.synap.bench.system.OperationCost;
import io.synap.bench.system.ServerCpuClock;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Issues calls continuously with a bounded number in flight, and verifies every response. Confined to the measuring
 * thread.
 */
public final class PipelinedCallLoad {
    private static final int FLUSH_CALLS = 64;
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    private static final String VALUE_PADDING = "x".repeat(64);

    /**
     * The calls to make.
     *
     * @param writes whether to set keys; otherwise it reads keys, which must exist
     */
    public record Plan(boolean writes, int keys, int window) {}

    private final Plan plan;
    private final ClientBenchDriver driver;
    private final Semaphore inFlightPermits;
    private final AtomicReference<Optional<String>> lastError = new AtomicReference<>(Optional.empty());

    public PipelinedCallLoad(Plan plan, ClientBenchDriver driver) {
        this.plan = plan;
        this.driver = driver;
        this.inFlightPermits = new Semaphore(plan.window());
    }

    /** Issues this many calls, and waits for all responses. */
    public OperationCost run(long calls, ServerCpuClock cpu) throws IOException, InterruptedException {
        CpuStopwatch watch = new CpuStopwatch(cpu);
        for (long i = 0; i < calls; i++) {
            if (i % FLUSH_CALLS == 0) {
                driver.flush();
            }
            if (!inFlightPermits.tryAcquire()) {
                driver.flush();
                acquire(1);
            }
            call((int) (i % plan.keys()));
        }
        driver.flush();
        acquire(plan.window());
        inFlightPermits.release(plan.window());
        OperationCost cost = watch.costPerOperation(calls);
        lastError.get().ifPresent(message -> {
            throw new MeasurementException(message);
        });
        return cost;
    }

    /** The median time in microseconds of a blocking call. */
    public double medianSequentialMicros(int calls) throws InterruptedException {
        long[] nanos = new long[calls];
        for (int i = 0; i < calls; i++) {
            String key = "key:" + i % plan.keys();
            long startNanos = System.nanoTime();
            CompletionStage<String> pending = driver.get(key);
            driver.flush();
            try {
                var _ = pending.toCompletableFuture().get(RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException e) {
                throw new MeasurementException("a call failed: " + e);
            }
            nanos[i] = System.nanoTime() - startNanos;
        }
        Arrays.sort(nanos);
        return nanos[calls / 2] / 1e3;
    }

    private void acquire(int permits) throws InterruptedException {
        if (!inFlightPermits.tryAcquire(permits, RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            throw new MeasurementException("no answer arrived within " + RESPONSE_TIMEOUT);
        }
    }

    private void call(int index) {
        String key = "key:" + index;
        String value = value(index);
        CompletionStage<?> pending = plan.writes() ? driver.set(key, value) : driver.get(key);
        var _ = pending.whenComplete((response, failure) -> {
            if (failure != null) {
                lastError.set(Optional.of("a call failed: " + failure));
            } else if (!plan.writes() && !value.equals(response)) {
                lastError.set(Optional.of("a call answered '" + response + "' instead of '" + value + "'"));
            }
            inFlightPermits.release();
        });
    }

    /** Returns a 64-character value that is unique to the key. */
    private static String value(int index) {
        String number = Integer.toString(index);
        return number + VALUE_PADDING.substring(number.length());
    }
}
